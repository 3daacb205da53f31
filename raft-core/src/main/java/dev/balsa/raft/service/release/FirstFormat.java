// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.digest.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The hash and the kept release that preview 14 has stored. Its hash covers only the machine's jar,
 * and its file has the loose files of that jar and of the team's modules. Neither may change.
 */
@NullMarked
final class FirstFormat {
  static final String HEADER = "META-INF/balsa-kept-release.txt";
  static final Pattern HEADER_TEXT =
      Pattern.compile("versions ([1-9]\\d{0,8}) to ([1-9]\\d{0,8})\nfiles (\\d{1,9})\n");

  private static final String MODULES = "META-INF/balsa-modules/";

  /** What it leaves out of a shaded jar. */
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

  private FirstFormat() {}

  static String hashOf(ZipFile jar) throws IOException {
    String folder = OpenJars.classFolderOf(jar);
    boolean isShaded = jar.getEntry(folder + SharedCode.BALSA) != null;
    List<String> paths =
        jar.stream()
            .filter(entry -> !entry.isDirectory() && entry.getName().startsWith(folder))
            .map(entry -> entry.getName().substring(folder.length()))
            .filter(path -> !path.endsWith("META-INF/MANIFEST.MF"))
            .filter(path -> !(isShaded && LIBRARY.matcher(path).matches()))
            .sorted()
            .distinct()
            .toList();
    MessageDigest digest = Sha256.newDigest();
    for (String path : paths) {
      if (!UNHASHED.matcher(path).matches()) {
        try (InputStream in = jar.getInputStream(jar.getEntry(folder + path))) {
          update(digest, path, in.readAllBytes());
        }
      }
    }
    return finish(digest);
  }

  static String hashOf(NavigableMap<String, byte[]> files) {
    MessageDigest digest = Sha256.newDigest();
    files.forEach(
        (path, file) -> {
          if (!UNHASHED.matcher(path).matches()) {
            update(digest, path, file);
          }
        });
    return finish(digest);
  }

  private static String finish(MessageDigest digest) {
    return HexFormat.of().formatHex(digest.digest(), 0, Long.BYTES);
  }

  private static void update(MessageDigest digest, String path, byte[] file) {
    byte[] hashed = hashedPart(path, file);
    if (hashed != null) {
      digest.update((path + "\0" + hashed.length + "\0").getBytes(UTF_8));
      digest.update(hashed);
    }
  }

  private static byte @Nullable [] hashedPart(String path, byte[] file) {
    if (!path.endsWith(".properties") && !path.startsWith("META-INF/services/")) {
      return file;
    }
    String text = COMMENT.matcher(new String(file, ISO_8859_1)).replaceAll("");
    if (path.endsWith(".properties")) {
      return text.getBytes(ISO_8859_1);
    }
    List<String> own =
        text.lines()
            .filter(line -> !line.isBlank() && !LIBRARY.matcher(line.replace('.', '/')).matches())
            .toList();
    return own.isEmpty() ? null : String.join("\n", own).getBytes(ISO_8859_1);
  }

  /** The entries of one jar with these files. Each folder has an entry, which scanners need. */
  static NavigableMap<String, byte[]> asOneJar(NavigableMap<String, byte[]> files) {
    NavigableMap<String, byte[]> entries = new TreeMap<>();
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      String path = file.getKey().replace(MODULES, "");
      // The machine's jar comes before the modules.
      entries.put(path, files.getOrDefault(path, file.getValue()));
      for (int end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
        entries.put(path.substring(0, end + 1), new byte[0]);
      }
    }
    return entries;
  }
}
