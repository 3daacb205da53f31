// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One element of a {@link ClassPath}: a jar, the application in Spring Boot's jar or in a war, one
 * part of a shaded jar, or a folder. It has none of the {@link SharedCode}.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
final class Jar {
  /** Identifies it on this machine; see {@link OpenJars#rootOf}. */
  final String location;

  /** Its artifact, without a version. */
  final String name;

  /** By the path under which a class loader finds them. Empty for a folder, which can be large. */
  final Map<String, ZipEntry> entries = new LinkedHashMap<>();

  /** Null for a folder. */
  final @Nullable ZipFile file;

  private final File folder;

  Jar(String location, String name, ZipFile file) {
    this.location = location;
    this.name = name;
    this.file = file;
    this.folder = new File("");
  }

  Jar(String location, File folder) {
    this.location = location;
    this.name = artifactOf(folder.getName());
    this.file = null;
    this.folder = folder;
  }

  /** Such as {@code guava} for {@code guava-33.6.0-jre.jar}. */
  static String artifactOf(String fileName) {
    return fileName.replaceFirst("(?<=.)(-v?\\d.*|\\.[jw]ar)$", "").replaceAll("[\\s=:]", "_");
  }

  boolean isFolder() {
    return file == null;
  }

  boolean has(String path) {
    return isFolder()
        ? !path.contains("..") && new File(folder, path).isFile()
        : entries.containsKey(path);
  }

  /** Whether a file lies directly in this folder, whose path ends in a slash. */
  boolean hasFileIn(String path) {
    if (!isFolder()) {
      return entries.keySet().stream()
          .anyMatch(
              each ->
                  each.startsWith(path)
                      && !each.equals(path)
                      && each.indexOf('/', path.length()) < 0);
    }
    File[] files = path.contains("..") ? null : new File(folder, path).listFiles(File::isFile);
    return files != null && files.length > 0;
  }

  /** The paths of its class files; none for a folder. */
  Stream<String> classes() {
    return entries.keySet().stream().filter(Jar::isClass);
  }

  static boolean isClass(String path) {
    return path.endsWith(".class") && !path.endsWith("module-info.class");
  }

  byte[] read(String path) throws IOException {
    if (file == null) {
      return Files.readAllBytes(new File(folder, path).toPath());
    }
    try (InputStream in = file.getInputStream(Objects.requireNonNull(entries.get(path), path))) {
      return in.readAllBytes();
    }
  }

  Manifest manifest() throws IOException {
    return has(JarFile.MANIFEST_NAME)
        ? new Manifest(new ByteArrayInputStream(read(JarFile.MANIFEST_NAME)))
        : new Manifest();
  }

  /** The URLs in a manifest's Class-Path. */
  static List<String> classPathOf(@Nullable Manifest manifest) {
    String urls = manifest == null ? null : manifest.getMainAttributes().getValue("Class-Path");
    return Stream.of(Objects.toString(urls, "").split("\\s+")).filter(u -> !u.isEmpty()).toList();
  }

  /** A jar with its files, but without its own kept release, which would grow with each one. */
  byte[] copy() throws IOException {
    NavigableMap<String, byte[]> files = new TreeMap<>();
    for (String path : entries.keySet()) {
      files.put(path, read(path));
    }
    files.remove(ReleaseFile.NAME);
    // A copy lies alone in its folder. A Class-Path that leads out of it could find newer jars.
    Manifest manifest = manifest();
    if (classPathOf(manifest).stream().anyMatch(url -> url.matches("/.*|.*(\\.\\.|:).*"))) {
      manifest.getMainAttributes().remove(Attributes.Name.CLASS_PATH);
      manifest.getMainAttributes().putIfAbsent(Attributes.Name.MANIFEST_VERSION, "1.0");
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      manifest.write(text);
      files.put(JarFile.MANIFEST_NAME, text.toByteArray());
      files.keySet().removeIf(path -> path.matches("META-INF/[^/]+\\.SF")); // it signs the manifest
    }
    return Zips.write(files);
  }

  @Override
  public String toString() {
    return isFolder() ? folder.toString() : name;
  }
}
