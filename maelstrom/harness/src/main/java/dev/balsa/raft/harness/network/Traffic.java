// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import dev.balsa.raft.harness.network.Network.Link;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** Counts the delivered messages that each node has exchanged with its peers. Thread-safe. */
@NullMarked
public final class Traffic {
  private final Map<String, Long> messages = new ConcurrentHashMap<>();

  Traffic() {}

  void onDelivered(Link link) {
    if (!link.from().equals(link.to())) {
      messages.merge(link.from(), 1L, Long::sum);
      messages.merge(link.to(), 1L, Long::sum);
    }
  }

  /** Starts counting from zero. */
  public void reset() {
    messages.clear();
  }

  /** The node with the most messages since the reset; the first in the list if there is a tie. */
  public String busiestOf(List<String> nodes) {
    Map<String, Long> counts = new HashMap<>(messages);
    return Collections.max(nodes, Comparator.comparingLong(node -> counts.getOrDefault(node, 0L)));
  }
}
