// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.control.CheckControl.Progress;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * Hashes what a derived codec writes to it, in constant memory. A plain {@code Map} or {@code Set}
 * counts as the sum of its entries' hashes, which does not depend on their order.
 *
 * <p>The hash has 64 bits and is not cryptographic: it looks for accidents, and SHA-256 of each
 * entry would cost several times as much as encoding it.
 *
 * <p><b>Threads.</b> One.
 */
@NullMarked
public final class StateHasher extends Streams.UnlockedOutput {
  /** Raise it when any hash changes, or a rolling upgrade would report differences. */
  public static final int FORMAT = 1;

  private final Digest digest;

  private StateHasher(Digest digest) {
    super(digest);
    this.digest = digest;
  }

  public static long hash(Encoding.Content state, Progress progress) throws IOException {
    Digest digest = new Digest(progress);
    state.writeTo(new StateHasher(digest));
    long hash = digest.finish();
    digest.report();
    return hash;
  }

  /** Hashes entries whose order does not count. The writer may call this again. */
  <T> void writeUnordered(Iterable<T> entries, Codec.Writer<T> writer) throws IOException {
    long before = digest.finish();
    long sum = 0;
    for (T entry : entries) {
      writer.write(entry, this);
      sum += digest.finish();
    }
    digest.add(before);
    digest.add(sum);
  }

  /** Does not depend on how the bytes are split into writes, which differs between JDKs. */
  private static final class Digest extends OutputStream {
    private static final int BLOCK_BYTES = 1 << 10;
    private static final int REPORT_BYTES = 8 << 10;

    private final byte[] block = new byte[BLOCK_BYTES + Long.BYTES];
    private final ByteBuffer words = ByteBuffer.wrap(block);
    private final Progress progress;
    private int count;
    private int unreportedBytes;
    private long hash;

    Digest(Progress progress) {
      this.progress = progress;
    }

    @Override
    public void write(int value) throws IOException {
      if (count == BLOCK_BYTES) {
        addBlock();
      }
      block[count++] = (byte) value;
    }

    @Override
    public void write(byte[] from, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        if (count == BLOCK_BYTES) {
          addBlock();
        }
        int taken = Math.min(length - done, BLOCK_BYTES - count);
        System.arraycopy(from, offset + done, block, count, taken);
        count += taken;
        done += taken;
      }
    }

    /** Returns the hash of everything since the previous call. */
    long finish() throws IOException {
      addBlock();
      long result = hash;
      hash = 0;
      return result;
    }

    private void addBlock() throws IOException {
      words.putLong(count, 0); // pads the last word
      for (int i = 0; i < count; i += Long.BYTES) {
        add(words.getLong(i));
      }
      add(count);
      unreportedBytes += count;
      count = 0;
      if (unreportedBytes >= REPORT_BYTES) {
        report();
      }
    }

    /** A step of SplitMix64. With a linear hash, swapping two keys' values would keep the sum. */
    void add(long word) {
      long mixed = (hash ^ word) + 0x9E3779B97F4A7C15L;
      mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
      mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
      hash = mixed ^ (mixed >>> 31);
    }

    void report() throws IOException {
      progress.onHashed(unreportedBytes);
      unreportedBytes = 0;
    }
  }
}
