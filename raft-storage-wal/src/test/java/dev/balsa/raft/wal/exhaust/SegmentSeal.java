// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.exhaust;

import dev.balsa.raft.wal.SegmentDecoder;
import java.nio.ByteBuffer;
import java.util.function.IntConsumer;
import java.util.zip.CRC32C;

/**
 * Puts right checksums on a segment whose bytes were changed, so that a decoder gets to see the
 * changes. Written after {@code docs/6-internals/wal-format.md}, apart from the code that it tries.
 */
final class SegmentSeal {
  static final int BLOCK_BYTES = 64;
  static final int TYPE = 5;
  static final int DATA_LENGTH = 24;
  static final int RECORDS_LENGTH = 28;

  static final int SECTOR = 12;
  static final int FILE_BYTES = 48;
  static final int EPOCH = 80;

  static final int BATCH = 1;
  private static final int ENTRY = 4;
  static final int MOVED = 9;

  private static final int RECORDS_CRC = 56;
  private static final int CRC = 60;
  private static final int HEADER_CRC = 88;

  private final CRC32C crc = new CRC32C();
  private byte[] segment = new byte[0];
  private ByteBuffer bytes = ByteBuffer.wrap(segment);
  private int mask;

  // Where the records are being read.
  private int next;
  private int end;

  /**
   * Seals the header, and all batches if {@code all}, or else the one that begins at {@code at}.
   */
  void seal(byte[] newSegment, int at, boolean all) {
    segment = newSegment;
    bytes = ByteBuffer.wrap(segment);
    bytes.putInt(HEADER_CRC, of(0, HEADER_CRC));
    mask = SegmentDecoder.mask(segment);
    int sector = bytes.getInt(SECTOR);
    if (sector < 512 || sector > segment.length) {
      return;
    }
    int batch = all ? sector : at;
    while (batch > 0 && batch + BLOCK_BYTES <= segment.length) {
      batch = sealBatch(batch, sector);
      if (!all) {
        return;
      }
    }
  }

  /** Seals what begins here; returns where the next batch does, -1 if there is none. */
  private int sealBatch(int at, int sector) {
    int type = segment[at + TYPE];
    if (type != BATCH) {
      if (type != 0) {
        sealHeader(at);
      }
      return -1;
    }
    long data = bytes.getInt(at + DATA_LENGTH);
    long records = bytes.getInt(at + RECORDS_LENGTH);
    long length = (BLOCK_BYTES + data + records + sector - 1) / sector * sector + sector;
    if (data < 0 || records < 0 || at + length > segment.length) {
      sealHeader(at);
      return -1;
    }
    sealRecords(segment, at, record -> {});
    int sum = of(at + BLOCK_BYTES + (int) data, (int) records);
    int trailer = at + (int) length - sector;
    for (int header : new int[] {at, trailer}) {
      bytes.putInt(header + DATA_LENGTH, (int) data).putInt(header + RECORDS_LENGTH, (int) records);
      bytes.putInt(header + RECORDS_CRC, sum);
      sealHeader(header);
    }
    return at + (int) length;
  }

  /** Puts the checksum of each entry's data into the records; tells where each of them begins. */
  void sealRecords(byte[] newSegment, int at, IntConsumer begins) {
    segment = newSegment;
    bytes = ByteBuffer.wrap(segment);
    int data = at + BLOCK_BYTES;
    int dataEnd = data + bytes.getInt(at + DATA_LENGTH);
    next = dataEnd;
    end = next + bytes.getInt(at + RECORDS_LENGTH);
    while (next < end) {
      begins.accept(next);
      int type = octet();
      number();
      number();
      number();
      if (type != ENTRY && type != MOVED) {
        long payload = number();
        next = payload < 0 || payload > end - next ? end : next + (int) payload;
        continue;
      }
      octet();
      long lengthAndOne = number();
      while (lengthAndOne != 0) {
        if (lengthAndOne < 0 || lengthAndOne - 1 > dataEnd - data || end - next < 4) {
          return;
        }
        int length = (int) lengthAndOne - 1;
        bytes.putInt(next, of(data, length));
        next += 4;
        data += length;
        lengthAndOne = number();
      }
    }
  }

  private int octet() {
    return next < end ? segment[next++] & 0xff : 0;
  }

  private long number() {
    long number = 0;
    int octet = 0x80;
    for (int shift = 0; shift < 64 && octet >= 0x80; shift += 7) {
      octet = octet();
      number |= (octet & 0x7fL) << shift;
    }
    return number;
  }

  private void sealHeader(int at) {
    bytes.putInt(at + CRC, of(at, CRC) ^ mask);
  }

  private int of(int at, int length) {
    crc.reset();
    crc.update(segment, at, length);
    return (int) crc.getValue();
  }
}
