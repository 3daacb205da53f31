// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.digest.Sha256;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.LocalDateTime;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The files of a release, and their hash. Both the keep and the start read a jar through this
 * class, so that they agree.
 *
 * <p>Members store the hash. So a change in what it covers needs a new {@code
 * ReleaseRecord.METHOD}.
 *
 * <p><b>Threads.</b> Filled by one; then for any.
 */
@NullMarked
final class ReleaseContent {
  /** A kept release stays in memory. */
  static final int MAX_BYTES = 256 << 20;

  private static final int HASH_BYTES = 8;

  /** Only a shaded jar has this file. */
  static final String BALSA = "dev/balsa/raft/service/TypedMachine.class";

  /** Balsa and what it depends on. In a shaded jar, all else counts as the release's own. */
  private static final Pattern LIBRARY =
      Pattern.compile(
          String.join(
              "|",
              "dev/balsa/(raft|jdbc|rocksdb|remote|server|spring|micrometer|opentelemetry)/.*",
              "io/(netty|grpc|perfmark|micrometer|prometheus|opentelemetry)/.*",
              "org/(slf4j|sqlite|h2|rocksdb|jspecify|HdrHistogram|codehaus/mojo)/.*",
              "(com/google|google|android/annotation|javax/annotation)/.*",
              "META-INF/(native|native-image|versions|maven)/.*",
              "(balsa_remote|grpc_health)\\.proto|sqlite-jdbc\\.properties",
              "librocksdbjni-.*|HISTORY-JAVA\\.md"));

  /** What builds write their time or commit into, and settings that only the new release reads. */
  private static final Pattern UNHASHED =
      Pattern.compile(
          String.join(
              "|",
              "META-INF/(?!services/[^/]+$|[^/]+\\.xml$).*",
              "module-info\\.class|" + Pattern.quote(ReleaseFile.NAME),
              "(git|build|build-info|version)\\.(properties|json|txt)|banner\\.txt",
              "(config/)?application(-[^/]+)?\\.(properties|yml|yaml)",
              "(simplelogger|logback|log4j2)[^/]*\\.(properties|xml)"));

  private static final Pattern COMMENT = Pattern.compile("(?m)^[#!].*\\R?");

  /** By path; without folders. */
  final NavigableMap<String, byte[]> files = new TreeMap<>();

  private int bytes;

  /**
   * Reads a jar without its libraries.
   *
   * @param folder where the jar has its classes, such as {@code BOOT-INF/classes/}; or empty
   */
  static ReleaseContent of(ZipFile jar, String folder) throws IOException {
    ReleaseContent content = new ReleaseContent();
    boolean isShaded = jar.getEntry(folder + BALSA) != null;
    for (ZipEntry entry : Collections.list(jar.entries())) {
      boolean isInFolder = entry.getName().startsWith(folder);
      String path = entry.getName().substring(isInFolder ? folder.length() : 0);
      // Spring Boot leaves META-INF outside its folder, where the start cannot hash it.
      if ((isInFolder || path.startsWith("META-INF/")) && !(isShaded && isLibrary(path))) {
        try (InputStream in = jar.getInputStream(entry)) {
          content.add(isInFolder ? path : ReleaseFile.MODULES + path, in);
        }
      }
    }
    return content;
  }

  /** Reads all files of a zip, and closes the stream. */
  static ReleaseContent of(InputStream zip) throws IOException {
    ReleaseContent content = new ReleaseContent();
    try (ZipInputStream in = new ZipInputStream(zip)) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        content.add(entry.getName(), in);
      }
    }
    return content;
  }

  private void add(String path, InputStream in) throws IOException {
    // A manifest would describe the deployed jar, and name its libraries.
    if (!path.isEmpty() && !path.endsWith("/") && !path.endsWith("META-INF/MANIFEST.MF")) {
      put(path, in.readNBytes(MAX_BYTES - bytes + 1));
    }
  }

  void put(String path, byte[] file) throws IOException {
    bytes += file.length;
    if (bytes > MAX_BYTES) {
      throw new IOException(
          "a release may have %s MiB, but has more with %s; move large files into a library"
              .formatted(MAX_BYTES >> 20, path));
    }
    files.put(path, file);
  }

  static boolean isLibrary(String path) {
    return LIBRARY.matcher(path).matches();
  }

  /** The files whose paths begin with this prefix. */
  NavigableMap<String, byte[]> below(String prefix) {
    return files.subMap(prefix, true, prefix + Character.MAX_VALUE, false);
  }

  /** 16 hexadecimal digits. They guard against mistakes, and not against an attacker. */
  String hash() {
    var digest = Sha256.newDigest();
    files.forEach(
        (path, file) -> {
          byte[] hashed = hashedPart(path, file);
          if (hashed != null) {
            digest.update((path + "\0" + hashed.length + "\0").getBytes(UTF_8));
            digest.update(hashed);
          }
        });
    return HexFormat.of().formatHex(digest.digest(), 0, HASH_BYTES);
  }

  /** Null if the file does not count. */
  private static byte @Nullable [] hashedPart(String path, byte[] file) {
    if (UNHASHED.matcher(path).matches()) {
      return null;
    } else if (!path.endsWith(".properties") && !path.startsWith("META-INF/services/")) {
      return file;
    }
    // Properties.store writes the time into a comment.
    String text = COMMENT.matcher(new String(file, ISO_8859_1)).replaceAll("");
    if (path.endsWith(".properties")) {
      return text.getBytes(ISO_8859_1);
    }
    // A shaded jar also lists the service providers of Balsa's dependencies.
    List<String> own =
        text.lines().filter(line -> !line.isBlank() && !isLibrary(line.replace('.', '/'))).toList();
    return own.isEmpty() ? null : String.join("\n", own).getBytes(ISO_8859_1);
  }

  /** The same files give the same bytes. Each folder has an entry, which scanners need. */
  byte[] toZip() throws IOException {
    NavigableMap<String, byte[]> entries = new TreeMap<>(files);
    for (String path : List.copyOf(files.keySet())) {
      for (int end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
        entries.put(path.substring(0, end + 1), new byte[0]);
      }
    }
    ByteArrayOutputStream zip = new ByteArrayOutputStream();
    try (ZipOutputStream out = new ZipOutputStream(zip)) {
      for (Map.Entry<String, byte[]> file : entries.entrySet()) {
        ZipEntry entry = new ZipEntry(file.getKey());
        entry.setTimeLocal(LocalDateTime.of(2000, 1, 1, 0, 0));
        out.putNextEntry(entry);
        out.write(file.getValue());
      }
    }
    return zip.toByteArray();
  }
}
