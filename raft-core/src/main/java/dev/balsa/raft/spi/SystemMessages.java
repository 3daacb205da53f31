// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Translates the C library's error messages back into English. Java and RocksDB report most system
 * errors only by that text, which glibc translates according to {@code LANG}. Some of them, such as
 * an exceeded quota, cannot be distinguished from a failing disk in any other way.
 *
 * <p><b>Threads.</b> Any; it is immutable.
 */
@NullMarked
final class SystemMessages {
  /** The messages on which a decision depends. */
  private static final Set<String> KNOWN =
      Set.of(
          "No space left on device",
          "Disk quota exceeded",
          "Input/output error",
          "Read-only file system",
          "No such file or directory",
          "Too many open files",
          "Too many open files in system",
          "Cannot allocate memory",
          "Permission denied",
          "Connection reset by peer",
          "Broken pipe");

  private static final int CATALOG_MAGIC = 0x950412de;

  private final Map<String, String> englishByTranslation = new LinkedHashMap<>();

  private SystemMessages() {}

  static SystemMessages ofThisProcess() {
    try {
      new FileInputStream("").close();
    } catch (IOException expected) {
      // glibc maps its catalog into memory when it describes the first error.
    }
    return ofMappings(Path.of("/proc/self/maps"));
  }

  /** Reads the catalogs that a file in the format of {@code /proc/self/maps} lists. */
  static SystemMessages ofMappings(Path mappings) {
    SystemMessages messages = new SystemMessages();
    try {
      for (String line : Files.readAllLines(mappings, ISO_8859_1)) {
        if (line.endsWith("/libc.mo")) {
          Path catalog = Path.of(line.substring(line.indexOf('/')));
          messages.addCatalog(ByteBuffer.wrap(Files.readAllBytes(catalog)));
        }
      }
    } catch (IOException | RuntimeException e) {
      // Another system, or an unreadable catalog. The callers also look at the disk itself.
    }
    return messages;
  }

  /** In gettext's MO format, a header locates the tables of the originals and the translations. */
  private void addCatalog(ByteBuffer catalog) {
    if (catalog.getInt(0) != CATALOG_MAGIC) {
      catalog.order(ByteOrder.LITTLE_ENDIAN);
    }
    int count = catalog.getInt(8);
    int originals = catalog.getInt(12);
    int translations = catalog.getInt(16);
    String metadata = string(catalog, translations, 0, ISO_8859_1);
    Charset charset = Charset.forName(metadata.replaceFirst("(?s).*charset=(\\S+).*", "$1"));
    for (int i = 1; i < count; i++) {
      String english = string(catalog, originals, i, ISO_8859_1);
      if (KNOWN.contains(english)) {
        englishByTranslation.put(string(catalog, translations, i, charset), english);
      }
    }
  }

  /** Each row of a table has a string's length and its offset. */
  private static String string(ByteBuffer catalog, int table, int row, Charset charset) {
    int at = table + 8 * row;
    return charset.decode(catalog.slice(catalog.getInt(at + 4), catalog.getInt(at))).toString();
  }

  String inEnglish(String text) {
    String result = text;
    for (Map.Entry<String, String> message : englishByTranslation.entrySet()) {
      result = result.replace(message.getKey(), message.getValue());
    }
    return result;
  }
}
