// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * The digest of a snapshot's payload, by which two members know that they speak of the same bytes:
 * its CRC-32C, and its CRC-32 in the lower half. Every {@link SnapshotStore} uses this one, for it
 * travels from the sender's store to the receiver's.
 *
 * <p>The two polynomials have no factor in common, so together they are as good as one checksum of
 * 64 bits, and a processor takes each at several gigabytes a second. A cryptographic hash took a
 * quarter of a busy member's time, and would guard against nobody: whoever may send a snapshot may
 * send any state with a digest that fits.
 *
 * <p>Not safe for use by several threads.
 */
public final class SnapshotDigest {
  private final CRC32C high = new CRC32C();
  private final CRC32 low = new CRC32();

  /** Of no bytes yet. */
  public SnapshotDigest() {}

  /** Adds bytes. */
  public void update(byte[] bytes, int offset, int length) {
    high.update(bytes, offset, length);
    low.update(bytes, offset, length);
  }

  /** Adds what remains in {@code bytes}. */
  public void update(ByteBuffer bytes) {
    high.update(bytes.duplicate());
    low.update(bytes);
  }

  /** The digest of all bytes added so far. */
  public long value() {
    return high.getValue() << Integer.SIZE | low.getValue();
  }

  /** The digest of these bytes. */
  public static long of(byte[] bytes) {
    SnapshotDigest digest = new SnapshotDigest();
    digest.update(bytes, 0, bytes.length);
    return digest.value();
  }
}
