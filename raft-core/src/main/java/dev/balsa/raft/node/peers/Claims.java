// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the groups of a host say about one property of a peer, such as its address. The cost of a
 * change does not depend on the number of groups.
 *
 * <p><b>Threads.</b> Under the lock of the {@link PeerDirectory}.
 */
@NullMarked
final class Claims<T> {
  private final Map<Long, T> byGroup = new HashMap<>();

  /** How many groups claim each value; the value that was claimed last comes last. */
  private final Map<T, Integer> counts = new LinkedHashMap<>();

  /** Replaces the claim of this group; null withdraws it. */
  void set(long group, @Nullable T value) {
    T before = value == null ? byGroup.remove(group) : byGroup.put(group, value);
    if (before != null) {
      if (before.equals(value)) {
        return;
      }
      counts.computeIfPresent(before, (any, count) -> count == 1 ? null : count - 1);
    }
    if (value != null) {
      Integer others = counts.remove(value);
      counts.put(value, others == null ? 1 : others + 1);
    }
  }

  boolean contains(T value) {
    return counts.containsKey(value);
  }

  /** The distinct values, the latest last. */
  List<T> values() {
    return new ArrayList<>(counts.keySet());
  }

  T latestOr(T fallback) {
    T latest = fallback;
    for (T value : counts.keySet()) {
      latest = value;
    }
    return latest;
  }
}
