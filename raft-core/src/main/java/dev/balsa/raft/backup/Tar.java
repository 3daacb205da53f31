// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The headers of a POSIX tar file that holds only regular files. A long or non-ASCII name is in a
 * PAX record, and a size from 8 GiB on is in base 256.
 */
@NullMarked
final class Tar {
  static final int BLOCK = 512;

  private static final int NAME_BYTES = 100;
  private static final int SIZE = 124;
  private static final int TIME = 136;
  private static final int CHECKSUM = 148;
  private static final int TYPE = 156;
  private static final int MAGIC = 257;
  private static final int PREFIX = 345;
  private static final long MAX_OCTAL = (1L << 33) - 1;
  private static final int MAX_PAX_BYTES = 4_096;
  private static final Pattern PAX_PATH = Pattern.compile("\\d+ path=(.*)\n", Pattern.DOTALL);

  record Header(String name, long size) {}

  private Tar() {}

  static void writeHeader(OutputStream out, String name, long size, Instant time)
      throws IOException {
    int length = name.getBytes(StandardCharsets.UTF_8).length;
    if (length > NAME_BYTES || length != name.length()) {
      // The record's length includes its own digits.
      int rest = " path=\n".length() + length;
      int total = rest + String.valueOf(rest + String.valueOf(rest).length()).length();
      out.write(block("PaxHeader", total, time, 'x'));
      out.write((total + " path=" + name + "\n").getBytes(StandardCharsets.UTF_8));
      out.write(new byte[padding(total)]);
      out.write(block("long-name", size, time, '0'));
    } else {
      out.write(block(name, size, time, '0'));
    }
  }

  static int padding(long size) {
    return Math.floorMod(-size, BLOCK);
  }

  private static byte[] block(String name, long size, Instant time, char type) {
    byte[] block = new byte[BLOCK];
    put(block, 0, name);
    put(block, NAME_BYTES, octal(0600, 7) + "\0" + octal(0, 7) + "\0" + octal(0, 7));
    if (size > MAX_OCTAL) {
      ByteBuffer.wrap(block).put(SIZE, (byte) 0x80).putLong(SIZE + 4, size);
    } else {
      put(block, SIZE, octal(size, 11));
    }
    put(block, TIME, octal(Math.max(1, Math.min(MAX_OCTAL, time.getEpochSecond())), 11));
    block[TYPE] = (byte) type;
    put(block, MAGIC, "ustar\0" + "00");
    put(block, CHECKSUM, checksum(block));
    return block;
  }

  private static void put(byte[] block, int offset, String ascii) {
    System.arraycopy(ascii.getBytes(StandardCharsets.US_ASCII), 0, block, offset, ascii.length());
  }

  private static String octal(long value, int digits) {
    String text = Long.toOctalString(value);
    return "0".repeat(digits - text.length()) + text;
  }

  private static String checksum(byte[] block) {
    int sum = 0;
    for (int i = 0; i < BLOCK; i++) {
      sum += i >= CHECKSUM && i < TYPE ? ' ' : block[i] & 0xff;
    }
    return octal(sum, 6) + "\0 ";
  }

  static Header readHeader(InputStream in) throws IOException {
    byte[] block = readBlock(in);
    String name = text(block, 0, NAME_BYTES);
    if (block[TYPE] == 'x' && size(block) <= MAX_PAX_BYTES) {
      byte[] bytes = readFully(in, (int) size(block));
      Matcher path = PAX_PATH.matcher(new String(bytes, StandardCharsets.UTF_8));
      if (!path.matches() || !path.group().startsWith(bytes.length + " ")) {
        throw BackupException.corrupt("an extended tar header is invalid");
      }
      name = path.group(1);
      skipPadding(in, bytes.length);
      block = readBlock(in);
    }
    // The tar program would unpack a link, or a file under another name than was checked here.
    if (block[TYPE] != '0' || block[PREFIX] != 0) {
      throw new BackupException(
          BackupException.Reason.UNSAFE_NAME,
          "\"%s\" in the backup is not a plain file; use the backup as Balsa wrote it"
              .formatted(Layout.printable(name)));
    }
    return new Header(name, size(block));
  }

  private static byte[] readBlock(InputStream in) throws IOException {
    byte[] block = readFully(in, BLOCK);
    if (!checksum(block).equals(new String(block, CHECKSUM, 8, StandardCharsets.US_ASCII))) {
      throw BackupException.corrupt("a tar header does not match its checksum");
    }
    return block;
  }

  private static long size(byte[] block) throws IOException {
    String digits = text(block, SIZE, 12);
    ByteBuffer binary = ByteBuffer.wrap(block);
    if (digits.matches("[0-7]{11}")) {
      return Long.parseLong(digits, 8);
    } else if (binary.getInt(SIZE) == Integer.MIN_VALUE && binary.getLong(SIZE + 4) >= 0) {
      return binary.getLong(SIZE + 4);
    }
    throw BackupException.corrupt("a tar header has no valid size");
  }

  private static String text(byte[] block, int offset, int maxLength) {
    int length = 0;
    while (length < maxLength && block[offset + length] != 0) {
      length++;
    }
    return new String(block, offset, length, StandardCharsets.UTF_8);
  }

  static void skipPadding(InputStream in, long size) throws IOException {
    requireZeros(readFully(in, padding(size)));
  }

  /** Reads the two empty blocks that end a tar file, and any padding after them. */
  static void readEnd(InputStream in) throws IOException {
    for (byte[] rest = readFully(in, 2 * BLOCK); rest.length > 0; rest = in.readNBytes(BLOCK)) {
      requireZeros(rest);
    }
  }

  private static void requireZeros(byte[] bytes) throws IOException {
    if (!Arrays.equals(bytes, new byte[bytes.length])) {
      throw BackupException.corrupt("it has bytes that belong to no file");
    }
  }

  private static byte[] readFully(InputStream in, int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw truncated();
    }
    return bytes;
  }

  static BackupException truncated() {
    return new BackupException(
        BackupException.Reason.TRUNCATED,
        "the backup is truncated: it was interrupted, or not copied whole; use another copy");
  }
}
