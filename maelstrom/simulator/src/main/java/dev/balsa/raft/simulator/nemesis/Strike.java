// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import java.util.HexFormat;
import java.util.List;

/**
 * One fault of a run: a schedule of these is all harm that is done in it, apart from chance. It can
 * be written down, made shorter, and replayed when the draws behind it have changed.
 *
 * @param kind what
 * @param atNanos when it begins
 * @param forNanos how long it lasts, for a kind that does not end by itself
 * @param draw from which its choices follow, such as whom it befalls
 */
public record Strike(FaultKind kind, long atNanos, long forNanos, long draw)
    implements Comparable<Strike> {
  @Override
  public int compareTo(Strike other) {
    if (atNanos != other.atNanos) {
      return Long.compare(atNanos, other.atNanos);
    }
    return kind.compareTo(other.kind);
  }

  /** As {@link #parse} reads it. */
  @Override
  public String toString() {
    return kind + " " + atNanos + " " + forNanos + " " + HexFormat.of().toHexDigits(draw);
  }

  /**
   * A strike from its text.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static Strike parse(String text) {
    String[] parts = text.strip().split(" ");
    if (parts.length != 4) {
      throw new IllegalArgumentException("not a strike: " + text);
    }
    return new Strike(
        FaultKind.named(parts[0]),
        Long.parseLong(parts[1]),
        Long.parseLong(parts[2]),
        Long.parseUnsignedLong(parts[3], 16));
  }

  /** Whether there is but one kind of harm among these. */
  public static boolean areOfOneKind(List<Strike> strikes) {
    return strikes.stream().allMatch(strike -> strike.kind == strikes.get(0).kind);
  }
}
