// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.machine;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What the group's checks have found so far.
 *
 * @param index the log index of the last finished check; 0 if there was none
 * @param epochMillis when the last check began that was not an early one, or 0; by the wall clock
 *     of the member that ran it
 * @param odd the ids of the members that differed from a majority, and have not agreed since
 * @param undecided the same for members that differed from others while there was no majority
 */
@NullMarked
public record Findings(long index, long epochMillis, List<Long> odd, List<Long> undecided) {
  /** Before the first check. */
  public static final Findings NONE = new Findings(0, 0, List.of(), List.of());

  /** Copies the lists. */
  public Findings {
    odd = List.copyOf(odd);
    undecided = List.copyOf(undecided);
  }

  /** Whether any member is named. */
  public boolean hasDifference() {
    return !odd.isEmpty() || !undecided.isEmpty();
  }
}
