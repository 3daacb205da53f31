// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.settings;

import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a properties file as editors save it. It refuses what {@link Properties} would silently
 * read as another value, because a member with a changed path starts empty.
 */
@NullMarked
final class SettingsFile {
  private static final int MAX_BYTES = 1 << 20;
  private static final Pattern ESCAPE = Pattern.compile("\\\\([\\\\:=#! ]|u\\p{XDigit}{4}|$)");
  private static final Pattern COMMENT = Pattern.compile("\\h(#|//)");

  private SettingsFile() {}

  /** The names and values in the order of the file, with repetitions. */
  static List<Map.Entry<String, String>> read(Path file) {
    require(
        Files.exists(file) && !Files.isDirectory(file),
        "balsa.config",
        file.toAbsolutePath() + " is not a file");
    List<String> lines = naming("balsa.config", () -> decode(file) + "\n\n").lines().toList();
    List<Map.Entry<String, String>> entries = new ArrayList<>();
    StringBuilder entry = new StringBuilder();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (line.startsWith("#") || line.startsWith("!")) {
        continue;
      }
      String place = file + ", line " + (i + 1);
      check(place, line);
      require(
          !entry.isEmpty() || !line.matches("[\\w.-]+:?|[\\[{].*"),
          place,
          "is not name=value; write a properties file with lines such as balsa.id=1");
      entry.append(line).append('\n');
      if (!line.replace("\\\\", "").endsWith("\\")) {
        Properties parsed = naming(place, () -> parse(entry.toString()));
        parsed.forEach((name, value) -> entries.add(Map.entry((String) name, (String) value)));
        entry.setLength(0);
      }
    }
    return entries;
  }

  private static Properties parse(String entry) throws IOException {
    Properties parsed = new Properties();
    parsed.load(new StringReader(entry));
    return parsed;
  }

  private static void check(String place, String line) {
    require(
        !line.contains("\ufffd") && !line.contains("\0"),
        place,
        "is not UTF-8; save the file in that encoding");
    require(
        !ESCAPE.matcher(line).replaceAll("").contains("\\"),
        place,
        "has a single backslash, which a properties file drops; write / or \\\\");
    require(
        !COMMENT.matcher(line).find(),
        place,
        "has a comment that would be part of the value; put it on a line of its own");
  }

  private static String decode(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IllegalArgumentException(
          file + " is over the limit of 1 MiB; name a properties file");
    }
    // Windows PowerShell writes UTF-16, whose byte order mark begins with 0xFF or 0xFE.
    boolean isUtf16 = bytes.length > 0 && Byte.toUnsignedInt(bytes[0]) >= 0xFE;
    return new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
        .replaceAll("[\\ufeff\\u200b]", "")
        .replace('\u00a0', ' ');
  }
}
