// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The primitives that codecs, log entries and session rows share. */
@NullMarked
final class Encoding {
  /**
   * Per thread, so that it reaches a derived codec through any codec that a user wraps around it.
   */
  private static final ThreadLocal<int[]> VERSION =
      ThreadLocal.withInitial(() -> new int[] {Integer.MAX_VALUE});

  private Encoding() {}

  /** The application version that this thread encodes for; by default the highest. */
  static int version() {
    return VERSION.get()[0];
  }

  /** Returns the previous version, which the caller must restore. */
  static int swapVersion(int version) {
    int[] current = VERSION.get();
    int previous = current[0];
    current[0] = version;
    return previous;
  }

  interface Content {
    void writeTo(DataOutputStream out) throws IOException;
  }

  static byte[] bytes(Content content) {
    Output bytes = new Output();
    try {
      content.writeTo(new Streams.UnlockedOutput(bytes));
    } catch (IOException e) {
      throw new IllegalArgumentException("the value cannot be encoded: " + e.getMessage(), e);
    }
    return bytes.finish();
  }

  static void writeBytes(byte[] value, DataOutputStream out) throws IOException {
    out.writeInt(value.length);
    out.write(value);
  }

  static byte[] readBytes(DataInputStream in) throws IOException {
    int length = readCount(in);
    // Allocates as data arrives, so a corrupt length cannot exhaust the heap.
    byte[] value = in.readNBytes(length);
    if (value.length < length) {
      throw new EOFException("expected " + length + " bytes, found " + value.length);
    }
    return value;
  }

  static int readCount(DataInputStream in) throws IOException {
    int count = in.readInt();
    if (count < 0) {
      throw new IOException("negative length " + count);
    }
    return count;
  }

  static void writeString(String value, DataOutputStream out) throws IOException {
    if (out instanceof Streams.UnlockedOutput unlocked && unlocked.tryWriteAscii(value)) {
      return;
    }
    // getBytes would turn every unpaired surrogate into '?', and so merge distinct keys.
    if (hasUnpairedSurrogate(value)) {
      throw new IOException("a string has an unpaired surrogate");
    }
    writeBytes(value.getBytes(StandardCharsets.UTF_8), out);
  }

  private static boolean hasUnpairedSurrogate(String text) {
    for (int i = 0; i < text.length(); i++) {
      char unit = text.charAt(i);
      if (Character.isSurrogate(unit)) {
        int codePoint =
            Character.isHighSurrogate(unit) ? text.codePointAt(i) : text.codePointBefore(i + 1);
        if (codePoint == unit) {
          return true;
        }
      }
    }
    return false;
  }

  static String readString(DataInputStream in) throws IOException {
    byte[] utf8 = readBytes(in);
    String text = new String(utf8, StandardCharsets.UTF_8);
    // The constructor is fast, but replaces malformed input with U+FFFD. A decoder refuses it.
    return text.indexOf(0xFFFD) < 0
        ? text
        : StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
  }

  static void requireEnd(InputStream in) throws IOException {
    if (in.read() >= 0) {
      throw new IOException("bytes are left over after the value");
    }
  }

  static void requireVersion(String what, int version, int supported) throws IOException {
    if (version != supported) {
      throw new IOException(
          "%s has format version %s, but this release reads version %s; a newer release or an untyped state machine wrote it"
              .formatted(what, version, supported));
    }
  }

  /** This and {@link Output} are for one thread. The JDK's streams take a lock for each byte. */
  @SuppressWarnings("UnsynchronizedOverridesSynchronized") // which is its purpose
  static final class Input extends ByteArrayInputStream {
    Input(byte[] bytes) {
      super(bytes);
    }

    @Override
    public int read() {
      return pos < count ? buf[pos++] & 0xff : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) {
      Objects.checkFromIndexSize(offset, length, into.length);
      if (pos >= count) {
        return -1;
      }
      int taken = Math.min(length, count - pos);
      System.arraycopy(buf, pos, into, offset, taken);
      pos += taken;
      return taken;
    }

    @Override
    public int available() {
      return count - pos;
    }
  }

  static final class Output extends OutputStream {
    private byte[] bytes = new byte[32];
    private int count;

    @Override
    public void write(int value) {
      reserve(1);
      bytes[count++] = (byte) value;
    }

    @Override
    public void write(byte[] from, int offset, int length) {
      Objects.checkFromIndexSize(offset, length, from.length);
      reserve(length);
      System.arraycopy(from, offset, bytes, count, length);
      count += length;
    }

    private void reserve(int length) {
      if (length > bytes.length - count) {
        bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(count, length), 2 * bytes.length));
      }
    }

    int size() {
      return count;
    }

    /** Returns a copy of the bytes, and starts again. */
    byte[] drain() {
      byte[] copy = Arrays.copyOf(bytes, count);
      count = 0;
      return copy;
    }

    /** Needs no copy if a long write came last. */
    byte[] finish() {
      return count == bytes.length ? bytes : Arrays.copyOf(bytes, count);
    }
  }
}
