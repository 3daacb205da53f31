// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Data streams without locks. The JDK's take one for each value, which costs more than encoding it.
 *
 * <p><b>Threads.</b> Each stream is for one thread.
 */
@NullMarked
@SuppressWarnings("UnsynchronizedOverridesSynchronized") // which is its purpose
public final class Streams {
  private Streams() {}

  /** The caller must flush the result. */
  public static DataOutputStream buffered(OutputStream out) {
    return new UnlockedOutput(new OutputBuffer(out));
  }

  /** Whether {@link #buffered} has made this stream, and the one below it has thrown. */
  public static boolean hasSinkFailed(DataOutputStream stream) {
    return stream instanceof UnlockedOutput unlocked
        && unlocked.sink() instanceof OutputBuffer buffer
        && buffer.isInSink;
  }

  public static DataInputStream buffered(InputStream in) {
    return new DataInputStream(new InputBuffer(in));
  }

  public static class UnlockedOutput extends DataOutputStream {
    private static final int MAX_ASCII_LENGTH = 1 << 10;
    private static final byte[] EMPTY = {};

    private byte[] ascii = EMPTY;

    public UnlockedOutput(OutputStream out) {
      super(out);
    }

    private OutputStream sink() {
      return out;
    }

    /**
     * Writes a short ASCII string as its length and bytes; returns false for any other. It reuses
     * one array, because an array for each string of a large state causes GC pauses.
     */
    public boolean tryWriteAscii(String text) throws IOException {
      int length = text.length();
      if (length > MAX_ASCII_LENGTH) {
        return false;
      }
      if (length > ascii.length) {
        ascii = new byte[length];
      }
      for (int i = 0; i < length; i++) {
        char unit = text.charAt(i);
        if (unit > Byte.MAX_VALUE) {
          return false;
        }
        ascii[i] = (byte) unit;
      }
      writeInt(length);
      write(ascii, 0, length);
      return true;
    }

    @Override
    public void write(byte[] from, int offset, int length) throws IOException {
      out.write(from, offset, length);
      written = (int) Math.min((long) written + length, Integer.MAX_VALUE);
    }
  }

  private static final class OutputBuffer extends BufferedOutputStream {
    /** Set during a call of the stream below, so it stays set if that throws. */
    private boolean isInSink;

    OutputBuffer(OutputStream out) {
      super(out);
    }

    @Override
    public void write(int value) throws IOException {
      if (count < buf.length) {
        buf[count++] = (byte) value;
      } else {
        isInSink = true;
        super.write(value);
        isInSink = false;
      }
    }

    @Override
    public void write(byte[] from, int offset, int length) throws IOException {
      if (length <= buf.length - count) {
        System.arraycopy(from, offset, buf, count, length);
        count += length;
      } else {
        isInSink = true;
        super.write(from, offset, length);
        isInSink = false;
      }
    }

    @Override
    public void flush() throws IOException {
      isInSink = true;
      super.flush();
      isInSink = false;
    }
  }

  private static final class InputBuffer extends BufferedInputStream {
    InputBuffer(InputStream in) {
      super(in);
    }

    @Override
    public int read() throws IOException {
      byte[] bytes = buf; // null once the stream is closed
      return bytes != null && pos < count ? bytes[pos++] & 0xff : super.read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      byte[] bytes = buf;
      if (bytes == null || length > count - pos) {
        return super.read(into, offset, length);
      }
      System.arraycopy(bytes, pos, into, offset, length);
      pos += length;
      return length;
    }
  }
}
