// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;

/** The fields, size and checksum of one row of the session table. For any thread. */
@NullMarked
final class RowBytes {
  /** The heap that a tree node and two array headers take. Fixed, since it decides rejections. */
  static final int ROW_OVERHEAD = 80;

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private RowBytes() {}

  static void setLong(byte[] bytes, int offset, long value) {
    LONGS.set(bytes, offset, value);
  }

  static long longAt(byte[] bytes, int offset) {
    return (long) LONGS.get(bytes, offset);
  }

  /** The index in the row of a result or of an expired key, which follows its time. */
  static long indexOf(byte[] row) {
    return Math.abs(longAt(row, Long.BYTES));
  }

  static long sizeOf(byte[] key, byte[] value) {
    return (long) key.length + value.length + ROW_OVERHEAD;
  }

  static long checksumOf(byte[] key, byte[] value) {
    CRC32C crc = new CRC32C();
    crc.update(key);
    crc.update(value);
    return crc.getValue();
  }

  static IOException corrupt(String why) {
    return new IOException(
        "the stored session table is inconsistent: "
            + why
            + ". Store every putSessionRow and deleteSessionRow in the atomic write of commit, and"
            + " return exactly those rows from readSessionRows; if the code does, replace this"
            + " member");
  }
}
