// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.ReleaseId.Artifact;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Hashes the jars of a release. A file counts with its path, size and CRC-32, which a jar's
 * directory has, so that a large library need not be unpacked.
 *
 * <p>Members store these hashes. After a change of what they cover, they would refuse their builds.
 */
@NullMarked
final class JarHash {
  /** What no command's result depends on, even if a library names it. */
  private static final Pattern NEVER_READ =
      Pattern.compile(
          String.join(
              "|",
              Pattern.quote(ReleaseFile.NAME),
              Pattern.quote(ReleaseId.RULES),
              "module-info\\.class",
              "(simplelogger|logback|log4j2)[^/]*\\.(properties|xml)"));

  /**
   * What builds write their time or commit into, and settings. The exceptions are files that only a
   * large library names, such as JPA's mappings and Spring Data's named queries.
   */
  private static final Pattern ONLY_IF_NAMED =
      Pattern.compile(
          String.join(
              "|",
              "META-INF/(?!services/[^/]+$|(?!maven/|sbom/).+\\.xml$|[^/]+-named-queries\\.properties$).*",
              "(git|build|build-info|version)\\.(properties|json|txt)|banner\\.txt",
              "(config/)?application(-[^/]+)?\\.(properties|yml|yaml)"));

  /** Properties.store writes the time into one. A line after a backslash continues a value. */
  private static final Pattern COMMENT = Pattern.compile("(?m)^(?<!\\\\\\n|\\\\\\r\\n)[#!].*\\R?");

  private JarHash() {}

  static boolean isNeverRead(String path) {
    return NEVER_READ.matcher(path).matches();
  }

  static ReleaseId idOf(Reach release) throws IOException {
    List<Artifact> jars = new ArrayList<>();
    for (Jar jar : release.jars.keySet()) {
      String name = jar.equals(release.own) ? ReleaseId.OWN : jar.name;
      jars.add(new Artifact(name, of(jar, release)));
    }
    Set<String> orders = ordersIn(release);
    if (!orders.isEmpty()) {
      jars.add(new Artifact(ReleaseId.ORDER, ReleaseId.hashOf(orders.toString())));
    }
    String jarHash = release.own.file == null ? "" : FirstFormat.hashOf(release.own.file);
    return new ReleaseId(jarHash, List.copyOf(jars), release.rules.same());
  }

  /** The order of jars counts only where they have different files under one path. */
  private static Set<String> ordersIn(Reach release) {
    Set<String> orders = new TreeSet<>();
    release.duplicates.forEach(
        (path, all) -> {
          List<Jar> owners = all.stream().filter(release.jars::containsKey).toList();
          if (owners.stream().map(jar -> checksumOf(jar.entries.get(path))).distinct().count()
              > 1) {
            orders.add(
                owners.stream()
                    .map(jar -> jar.equals(release.own) ? "" : jar.name)
                    .toList()
                    .toString());
          }
        });
    return orders;
  }

  static String of(Jar jar, Reach release) throws IOException {
    if (jar.isFolder()) {
      return ReleaseId.FOLDER;
    }
    Map<String, String> parts = new TreeMap<>();
    for (String entry : jar.entries.keySet()) {
      String part = entry.endsWith("/") ? null : partOf(entry, jar, release);
      if (part != null) {
        parts.put(entry, part);
      }
    }
    boolean hasVersions =
        parts.keySet().stream().anyMatch(it -> it.startsWith("META-INF/versions/"));
    jar.manifest()
        .getMainAttributes()
        .forEach(
            (key, value) -> {
              String name = key.toString();
              if (release.named.hasAttribute(jar, name)
                  || (hasVersions && name.equalsIgnoreCase("Multi-Release"))) {
                parts.put(JarFile.MANIFEST_NAME + "/" + name, value.toString());
              }
            });
    return ReleaseId.hashOf(parts.toString());
  }

  /** Null if the entry does not count. */
  private static @Nullable String partOf(String entry, Jar jar, Reach release) throws IOException {
    String path = SharedCode.withoutVersion(entry);
    if (Jar.isClass(path)) {
      ClassFile file = release.isEntered(jar) ? ClassFile.parse(jar.read(entry)) : null;
      return file == null ? checksumOf(jar.entries.get(entry)) : checksumOf(file.canonicalBytes());
    } else if (isNeverRead(path)
        || path.equals(JarFile.MANIFEST_NAME)
        || (ONLY_IF_NAMED.matcher(path).matches() && !release.named.has(path))) {
      return null;
    } else if (path.startsWith("META-INF/services/")) {
      // A shaded jar also lists the providers of Balsa and its dependencies.
      List<String> own =
          Reach.providersIn(jar.read(entry)).stream()
              .filter(type -> !SharedCode.isShared(type) && SharedCode.dependencyOf(type).isEmpty())
              .toList();
      return own.isEmpty() ? null : own.toString();
    } else if (path.endsWith(".properties")) {
      String text = new String(jar.read(entry), ISO_8859_1);
      return checksumOf(COMMENT.matcher(text).replaceAll("").getBytes(ISO_8859_1));
    }
    return checksumOf(jar.entries.get(entry));
  }

  private static String checksumOf(@Nullable ZipEntry entry) {
    return entry == null ? "" : entry.getSize() + ":" + entry.getCrc();
  }

  private static String checksumOf(byte[] file) {
    CRC32 crc = new CRC32();
    crc.update(file);
    return file.length + ":" + crc.getValue();
  }
}
