// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.LocalDateTime;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;

/** Converts between a zip and its entries, by path. */
@NullMarked
final class Zips {
  /** A kept release is read into memory. */
  static final int MAX_BYTES = 256 << 20;

  private Zips() {}

  /** The files of a zip, without its folders. Closes the stream. */
  static NavigableMap<String, byte[]> read(InputStream zip) throws IOException {
    NavigableMap<String, byte[]> files = new TreeMap<>();
    int left = MAX_BYTES;
    try (ZipInputStream in = new ZipInputStream(zip)) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        byte[] file = in.readNBytes(left + 1);
        left -= file.length;
        if (left < 0) {
          throw new IOException("it has more than %s MiB".formatted(MAX_BYTES >> 20));
        } else if (!entry.isDirectory()) {
          files.put(entry.getName(), file);
        }
      }
    }
    return files;
  }

  /** The same entries give the same bytes. A folder's path ends in a slash. */
  static byte[] write(NavigableMap<String, byte[]> entries) throws IOException {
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
