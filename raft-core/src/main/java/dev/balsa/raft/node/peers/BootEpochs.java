// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.MemberId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * How often each peer's directory had been started when it connected last. Each start counts one
 * up, durably, before the member speaks; so one that comes with a lower number runs on an older
 * copy of its directory. So does one that comes with the same number and another random number: two
 * copies were started as often, and nobody can tell which of them has what was acknowledged.
 *
 * <p>Kept in memory only: a host that starts anew has seen nobody yet. Those who have not connected
 * for longest are forgotten first, so that strangers with ever new ids do not fill the memory.
 *
 * <p><b>Threads.</b> Any.
 */
final class BootEpochs {
  /** Many times the members that all groups of a host have. */
  static final int MAX_REMEMBERED = 16_384;

  /**
   * A start of a directory.
   *
   * @param epoch its number
   * @param mark its random number; 0 if it is not known
   */
  record Start(long epoch, long mark) {
    /** Whether a member with this start runs on a copy that lacks what the other one did. */
    boolean isOutdatedBy(Start other) {
      boolean isTwin = epoch == other.epoch && mark != 0 && other.mark != 0 && mark != other.mark;
      return epoch < other.epoch || isTwin;
    }

    /** A higher epoch alone proves nothing: a copy gets one by being restarted often enough. */
    boolean follows(Start other, List<Long> lineage) {
      return lineage.contains(supersedingMark(mark))
          || (epoch > other.epoch
              && (lineage.isEmpty() || other.mark == 0 || lineage.contains(other.mark)));
    }
  }

  /** In the lineage of the start with this mark: it has accounted for what all others promised. */
  static long supersedingMark(long mark) {
    return ~mark;
  }

  private final Map<MemberId, Start> seen = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * Takes note of a start of this directory; returns the highest one seen, this included. Of two
   * with one number that is the one that was there first. A start that does not descend from it is
   * not noted.
   */
  synchronized Start highest(MemberId from, Start start, List<Long> lineage) {
    Start highest =
        seen.merge(from, start, (known, now) -> now.follows(known, lineage) ? now : known);
    if (seen.size() > MAX_REMEMBERED) {
      seen.remove(seen.keySet().iterator().next());
    }
    return highest;
  }

  /** What {@link #highest} would return, without taking note of the start. */
  synchronized Start compare(MemberId from, Start start, List<Long> lineage) {
    Start known = seen.get(from);
    return known == null || start.follows(known, lineage) ? start : known;
  }
}
