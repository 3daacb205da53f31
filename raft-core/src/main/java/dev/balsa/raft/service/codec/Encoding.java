// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.snapshot.StateScope;
import dev.balsa.raft.service.snapshot.Wtf8;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The primitives that codecs, log entries and session rows share. */
@NullMarked
public final class Encoding {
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
  public static int swapVersion(int version) {
    int[] current = VERSION.get();
    int previous = current[0];
    current[0] = version;
    return previous;
  }

  public interface Content {
    void writeTo(DataOutputStream out) throws IOException;
  }

  public static byte[] bytes(Content content) {
    return bytes(null, content);
  }

  /** With a codec, a query that encodes a large value can be stopped. */
  public static byte[] bytes(@Nullable Object codec, Content content) {
    Output bytes = new Output();
    bytes.codec = codec;
    try {
      content.writeTo(new Streams.UnlockedOutput(bytes));
    } catch (IOException e) {
      throw new IllegalArgumentException("the value cannot be encoded: " + e.getMessage(), e);
    }
    return bytes.finish();
  }

  /** The default of {@link Codec#decode}, for the bytes from {@code offset} on. */
  public static <T> T decode(Codec<T> codec, byte[] bytes, int offset) throws IOException {
    ArrayInput in = ArrayInput.open(bytes, offset);
    try {
      T value = Objects.requireNonNull(codec.read(in), "the codec returned null");
      requireEnd(in);
      return value;
    } catch (RuntimeException e) {
      throw new IOException(e.toString(), e);
    } finally {
      in.release();
    }
  }

  /** The remaining bytes of a stream over an array, without a copy if {@link #decode} made it. */
  public static Payload rest(DataInputStream in) throws IOException {
    if (in instanceof ArrayInput array) {
      return new Payload(array.source.array(), array.source.take(in.available()));
    }
    return Payload.of(in.readAllBytes());
  }

  public static void writeBytes(byte[] value, DataOutputStream out) throws IOException {
    out.writeInt(value.length);
    out.write(value);
  }

  public static byte[] readBytes(DataInputStream in) throws IOException {
    int length = readCount(in);
    if (in instanceof ArrayInput array) {
      int start = array.source.take(length);
      return Arrays.copyOfRange(array.source.array(), start, start + length);
    }
    // Allocates as data arrives, so a corrupt length cannot exhaust the heap.
    byte[] value = in.readNBytes(length);
    if (value.length < length) {
      throw tooFew(length, value.length);
    }
    return value;
  }

  private static EOFException tooFew(int expected, int found) {
    return new EOFException("expected " + expected + " bytes, found " + found);
  }

  public static int readCount(DataInputStream in) throws IOException {
    int count = in.readInt();
    if (count < 0) {
      throw new IOException("negative length " + count);
    }
    return count;
  }

  public static void writeString(String value, DataOutputStream out) throws IOException {
    if (out instanceof Streams.UnlockedOutput unlocked && unlocked.tryWriteAscii(value)) {
      return;
    }
    // getBytes would turn every unpaired surrogate into '?', and so merge distinct keys.
    if (hasUnpairedSurrogate(value)) {
      StateScope.requireAnyString();
      writeBytes(Wtf8.encode(value), out);
    } else {
      writeBytes(value.getBytes(StandardCharsets.UTF_8), out);
    }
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

  public static String readString(DataInputStream in) throws IOException {
    if (in instanceof ArrayInput array) {
      int length = readCount(in);
      return textOf(array.source.array(), array.source.take(length), length);
    }
    byte[] utf8 = readBytes(in);
    return textOf(utf8, 0, utf8.length);
  }

  private static String textOf(byte[] utf8, int offset, int length) throws IOException {
    String text = new String(utf8, offset, length, StandardCharsets.UTF_8);
    // The constructor is fast, but replaces malformed input with U+FFFD. A decoder refuses it.
    if (text.indexOf(0xFFFD) < 0) {
      return text;
    }
    return StateScope.readsAnyString()
        ? Wtf8.decode(utf8, offset, length)
        : StandardCharsets.UTF_8
            .newDecoder()
            .decode(ByteBuffer.wrap(utf8, offset, length))
            .toString();
  }

  public static void requireEnd(InputStream in) throws IOException {
    if (in.read() >= 0) {
      throw new IOException("bytes are left over after the value");
    }
  }

  public static void requireVersion(String what, int version, int supported) throws IOException {
    if (version != supported) {
      throw new IOException(
          "%s has format version %s, but this release reads version %s; a newer release or an untyped state machine wrote it"
              .formatted(what, version, supported));
    }
  }

  /** Lets arrays and strings be built straight from the source, which only this class can reach. */
  private static final class ArrayInput extends DataInputStream {
    private static final byte[] UNUSED = {};

    /** Saves the allocation of a {@link DataInputStream} and its buffer for each value. */
    private static final ThreadLocal<ArrayInput> REUSED =
        ThreadLocal.withInitial(() -> new ArrayInput(new Input(UNUSED)));

    private final Input source;

    private ArrayInput(Input source) {
      super(source);
      this.source = source;
    }

    @SuppressWarnings("ReferenceEquality") // UNUSED is a marker
    static ArrayInput open(byte[] bytes, int offset) {
      ArrayInput reused = REUSED.get();
      // A codec may decode a part with another one, while its own stream is open.
      if (reused.source.array() != UNUSED) {
        return new ArrayInput(new Input(bytes, offset));
      }
      reused.source.restart(bytes, offset);
      return reused;
    }

    void release() {
      source.restart(UNUSED, 0);
      // readLine wraps the source, and a byte that it has pushed back must not reach the next
      // value.
      if (in != source) {
        in = source;
      }
    }
  }

  /** This and {@link Output} are for one thread. The JDK's streams take a lock for each byte. */
  @SuppressWarnings("UnsynchronizedOverridesSynchronized") // which is its purpose
  public static final class Input extends ByteArrayInputStream {
    public Input(byte[] bytes) {
      this(bytes, 0);
    }

    public Input(byte[] bytes, int offset) {
      super(bytes, offset, bytes.length - offset);
    }

    private void restart(byte[] bytes, int offset) {
      buf = bytes;
      pos = mark = offset;
      count = bytes.length;
    }

    private byte[] array() {
      return buf;
    }

    /** Skips so many bytes, and returns where they start in the array. */
    private int take(int length) throws EOFException {
      int start = pos;
      // Before the caller allocates, so that a corrupt length cannot exhaust the heap.
      if (length > count - start) {
        pos = count;
        throw tooFew(length, count - start);
      }
      pos += length;
      return start;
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

  public static final class Output extends OutputStream {
    /** A buffer that holds this much is set aside when it is full, instead of being copied. */
    private static final int PART_BYTES = 8 << 10;

    private byte[] bytes = new byte[32];
    private int count;

    /** What precedes {@link #bytes}; null for a small value. */
    private @Nullable List<ByteBuffer> parts;

    private int partsBytes;
    private @Nullable Object codec;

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
      if (length <= bytes.length - count) {
        return;
      }
      int needed = Math.addExact(size(), length);
      QueryGuard guard = needed > PART_BYTES ? QueryGuard.current() : null;
      if (guard != null && codec != null) {
        guard.onEncoding(codec, needed);
      }
      if (parts == null && count < PART_BYTES) {
        bytes = Arrays.copyOf(bytes, Math.max(needed, 2 * bytes.length));
        return;
      }
      if (parts == null) {
        parts = new ArrayList<>();
      }
      parts.add(ByteBuffer.wrap(bytes, 0, count));
      partsBytes += count;
      bytes = new byte[Math.max(length, PART_BYTES)];
      count = 0;
    }

    public int size() {
      return Math.addExact(partsBytes, count);
    }

    /** Returns a copy of the bytes, and starts again. */
    public byte[] drain() {
      byte[] copy = copy();
      if (parts != null) {
        bytes = new byte[copy.length + PART_BYTES]; // so that the next of this size needs no parts
        parts = null;
        partsBytes = 0;
      }
      count = 0;
      return copy;
    }

    private byte[] copy() {
      if (parts == null) {
        return Arrays.copyOf(bytes, count);
      }
      QueryGuard guard = QueryGuard.current();
      if (guard != null && codec != null) {
        guard.beforeAllocating(size());
      }
      ByteBuffer all = ByteBuffer.allocate(size());
      parts.forEach(part -> all.put(part.duplicate()));
      return all.put(bytes, 0, count).array();
    }

    /** Needs no copy if the only long write came last. */
    public byte[] finish() {
      return parts == null && count == bytes.length ? bytes : copy();
    }
  }
}
