// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Byte array streams for one thread. Those of the JDK take a lock for each byte of a number. */
@NullMarked
final class ArrayStreams {
  private ArrayStreams() {}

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

    /** Needs no copy if a long write came last. */
    byte[] finish() {
      return count == bytes.length ? bytes : Arrays.copyOf(bytes, count);
    }
  }
}
