// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLDecoder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Opens the elements of a class path as the JVM does. The keep and the start both use it, so that
 * they see the same jars.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
final class OpenJars implements Closeable {
  private static final List<String> CLASS_FOLDERS =
      List.of("BOOT-INF/classes/", "WEB-INF/classes/");
  private static final Pattern NESTED_JAR =
      Pattern.compile("(BOOT|WEB)-INF/lib(-provided)?/[^/]+\\.jar");
  private static final Pattern SLASHES = Pattern.compile("//+");
  private static final Pattern ARCHIVE_PREFIX = Pattern.compile("^jar:(file|nested):");
  private static final Pattern ROOT_SUFFIX =
      Pattern.compile("(?:(?:/!|!/)(?:BOOT|WEB)-INF/classes/?)?!/(?:META-INF/versions/\\d+/)?$");

  final List<Jar> jars = new ArrayList<>();

  /** What the first jar's Class-Path names, but is not there. */
  final List<String> missing = new ArrayList<>();

  /** Whether one of the jars has Balsa, without which the class path is not a member's. */
  boolean hasBalsa;

  private final Set<String> roots = new HashSet<>();
  private final List<ZipFile> files = new ArrayList<>();

  /** Where nested jars are unpacked; null if a class loader serves them. */
  private @Nullable Path scratch;

  /** Adds what this loader and its parents search. */
  void addAllOf(ClassLoader loader) throws IOException {
    addDeclaredBy(loader);
    // This finds the jars of any other loader, and those on the module path.
    for (URL manifest : Collections.list(loader.getResources(JarFile.MANIFEST_NAME))) {
      addOwnerOf(manifest, JarFile.MANIFEST_NAME);
    }
  }

  @SuppressWarnings("ReferenceEquality") // class loaders have no other identity
  private void addDeclaredBy(@Nullable ClassLoader loader) throws IOException {
    if (loader == null) {
      return;
    }
    addDeclaredBy(loader.getParent());
    if (loader instanceof URLClassLoader known) {
      for (URL url : known.getURLs()) {
        add(url);
      }
    } else if (loader == ClassLoader.getSystemClassLoader()) {
      for (String name : System.getProperty("java.class.path", "").split(File.pathSeparator, -1)) {
        if (!name.isEmpty()) {
          add(new File(name).getCanonicalFile().toURI().toURL());
        }
      }
    }
  }

  /** Adds the jar or folder that has this resource. */
  @SuppressWarnings("deprecation") // only this constructor keeps a nested jar's URL handler
  void addOwnerOf(URL resource, String path) throws IOException {
    long segments = 1 + path.chars().filter(each -> each == '/').count();
    String tail = "(/META-INF/versions/\\d+)?(/[^/]+){" + segments + "}$";
    add(new URL(resource, resource.toString().replaceFirst(tail, "/")));
  }

  /**
   * Adds a class path as {@code java -cp} takes it, with wildcards, and the jars that are nested in
   * its elements.
   *
   * @param scratch an empty folder, which the caller deletes after {@link #close}
   */
  void addAllOf(String classPath, Path scratch) throws IOException {
    this.scratch = scratch;
    for (String name : classPath.split(File.pathSeparator, -1)) {
      for (Path path : expand(name)) {
        if (!Files.exists(path)) {
          throw new NoSuchFileException(path.toString());
        } else if (!Files.isDirectory(path)) {
          new ZipFile(path.toFile()).close(); // the JVM would skip a broken one silently
        }
        add(path.toRealPath().toUri().toURL());
      }
    }
  }

  private static List<Path> expand(String name) throws IOException {
    if (!new File(name).getName().equals("*")) {
      return name.isEmpty() ? List.of() : List.of(Path.of(name));
    }
    List<Path> found = new ArrayList<>();
    Path folder = Path.of(name.substring(0, name.length() - 1)).toAbsolutePath();
    // Unsorted, as the JVM lists them.
    try (DirectoryStream<Path> paths = Files.newDirectoryStream(folder, "*.{jar,JAR}")) {
      paths.forEach(found::add);
    }
    return found;
  }

  /** Adds a jar or folder, unless it is known or does not exist. */
  void add(URL url) throws IOException {
    String text = url.toString();
    boolean isPlainJar = url.getProtocol().equals("file") && !text.endsWith("/");
    String root = rootOf(isPlainJar ? "jar:" + text + "!/" : text, "");
    if (!roots.add(root)) {
      return;
    }
    if (url.getProtocol().equals("file")) {
      File file = new File(decode(url.getPath()));
      if (!file.exists()) {
        missing.add(file.getName());
      } else if (file.isDirectory()) {
        jars.add(new Jar(root, file));
      } else {
        addFile(root, url, file);
      }
    } else if (url.openConnection() instanceof JarURLConnection connection) {
      connection.setUseCaches(false); // closing a shared jar would break its other readers
      addArchive(root, connection.getJarFile());
    }
  }

  @SuppressWarnings("deprecation") // the JVM resolves Class-Path so, also names that no URI allows
  private void addFile(String root, URL url, File file) throws IOException {
    JarFile archive;
    try {
      archive = new JarFile(file, /* verify= */ false);
    } catch (ZipException e) {
      return; // as the JVM does; builds put POM files on a class path
    }
    boolean isFirst = files.isEmpty();
    addArchive(root, archive);
    for (String name : Jar.classPathOf(archive.getManifest())) {
      URL next = new URL(url, name);
      if (next.getProtocol().equals("file")) {
        int known = missing.size();
        add(next);
        // Libraries often name jars that no application has.
        missing.subList(isFirst ? missing.size() : known, missing.size()).clear();
      }
    }
    if (scratch != null) {
      addNestedJars(archive, scratch);
    }
  }

  private void addNestedJars(ZipFile archive, Path folder) throws IOException {
    for (ZipEntry entry : Collections.list(archive.entries())) {
      if (NESTED_JAR.matcher(entry.getName()).matches()) {
        Path nested =
            Files.createTempDirectory(folder, "jar").resolve(new File(entry.getName()).getName());
        try (InputStream in = archive.getInputStream(entry)) {
          Files.copy(in, nested);
        }
        // Spring Boot ignores the Class-Path of a nested jar.
        String root = rootOf("jar:" + nested.toUri() + "!/", "");
        addArchive(root, new JarFile(nested.toFile(), /* verify= */ false));
      }
    }
  }

  private void addArchive(String root, ZipFile archive) {
    files.add(archive);
    String folder = classFolderOf(archive);
    boolean isShaded = archive.getEntry(folder + SharedCode.BALSA) != null;
    hasBalsa |= isShaded;
    Jar main = new Jar(root, Jar.artifactOf(root.replaceFirst(".*/(.+)!/$", "$1")), archive);
    Map<String, Jar> parts = new LinkedHashMap<>(Map.of("", main));
    boolean hasSharedClass = false;
    for (ZipEntry entry : Collections.list(archive.entries())) {
      boolean isInFolder = entry.getName().startsWith(folder);
      String path = entry.getName().substring(isInFolder ? folder.length() : 0);
      if (SharedCode.isShared(path)) {
        hasSharedClass |= isInFolder && Jar.isClass(path);
      } else if (isInFolder ? !path.isEmpty() : path.startsWith("META-INF/")) {
        // Spring Boot leaves the application's META-INF outside its folder.
        String part = isShaded ? SharedCode.dependencyOf(path) : "";
        parts
            .computeIfAbsent(part, any -> new Jar(root + part, part, archive))
            .entries
            .put(path, entry);
      }
    }
    // The resources of Balsa's own jars, such as a license, must not make them part of a release.
    if (!hasSharedClass || main.classes().findAny().isPresent()) {
      ZipEntry manifest = archive.getEntry(JarFile.MANIFEST_NAME);
      if (manifest != null) {
        parts.values().forEach(part -> part.entries.put(JarFile.MANIFEST_NAME, manifest));
      }
      jars.addAll(parts.values());
    }
  }

  /** Where an application's archive has its classes; empty for a plain jar. */
  static String classFolderOf(ZipFile archive) {
    return CLASS_FOLDERS.stream()
        .filter(folder -> archive.getEntry(folder) != null)
        .findFirst()
        .orElse("");
  }

  /**
   * The jar or folder that has a resource, in a form that does not depend on how its loader writes
   * URLs. Spring Boot's jar and the classes in it have the same.
   */
  static String rootOf(String url, String path) {
    String text = SLASHES.matcher(decode(url.replace("#runtime", ""))).replaceAll("/");
    String root = text.endsWith(path) ? text.substring(0, text.length() - path.length()) : text;
    return ROOT_SUFFIX
        .matcher(ARCHIVE_PREFIX.matcher(root).replaceFirst("jar:"))
        .replaceFirst("!/");
  }

  private static String decode(String url) {
    return URLDecoder.decode(url.replace("+", "%2B"), UTF_8);
  }

  @Override
  public void close() throws IOException {
    for (ZipFile file : files) {
      file.close();
    }
  }
}
