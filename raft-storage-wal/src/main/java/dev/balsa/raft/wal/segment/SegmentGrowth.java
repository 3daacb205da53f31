// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.SegmentHeader;
import org.jspecify.annotations.NullMarked;

/**
 * The rules by which segments grow with their heads, so that the head's share of the bytes written
 * is bounded however many groups and tombstones it repeats.
 *
 * <p>Shorter heads are no alternative. Every release removes a segment as soon as it holds no
 * needed entry, and relies on the next head for all votes and tombstones. Every release also reads
 * segments of any length.
 */
@NullMarked
final class SegmentGrowth {
  /** The size doubles while the head takes more than one part in so many. */
  private static final int GROW_SHARE = 4;

  /** It halves while the head takes at most one in so many. The gap keeps the size steady. */
  private static final int SHRINK_SHARE = 16;

  private static final int MAX_BYTES = 1 << 30;

  private SegmentGrowth() {}

  /**
   * The size of new segments.
   *
   * @param current the size so far: the configured one times a power of two
   * @param affordableBytes the size does not grow beyond this
   */
  static int fit(WalConfig config, int current, int headBytes, long affordableBytes) {
    int bytes = current;
    while (isCrowded(bytes, headBytes) && 2L * bytes <= Math.min(affordableBytes, MAX_BYTES)) {
      bytes *= 2;
    }
    while (bytes > config.segmentBytes() && bytes >= (long) SHRINK_SHARE * headBytes) {
      bytes /= 2;
    }
    return bytes;
  }

  static boolean isCrowded(int segmentBytes, int headBytes) {
    return segmentBytes < (long) GROW_SHARE * headBytes;
  }

  /** Whether a spare from before the last doubling is still worth its head. */
  static boolean isUsable(int spareBytes, int headBytes) {
    return spareBytes >= 2L * headBytes;
  }

  /** The most that these rules give a segment with this head. Only a large entry takes more. */
  static long maxBytes(WalConfig config, SegmentHeader header) {
    return Math.max(config.segmentBytes(), (long) SHRINK_SHARE * header.headBytes());
  }
}
