// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.node.context.HostContext;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The links to the leaders that the groups of one loop follow; one for each leader.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class LeaderLinks {
  private final HostContext context;
  private final Map<Long, LeaderLink> links = new TreeMap<>();

  public LeaderLinks(HostContext context) {
    this.context = context;
  }

  /** The link to this leader at tick {@code now}. The caller releases it. */
  public LeaderLink acquire(long leader, long now) {
    LeaderLink link = links.get(leader);
    if (link == null) {
      links.values().removeIf(LeaderLink::isUnused);
      link = new LeaderLink(context.identity.member(), leader, context.options, now);
      links.put(leader, link);
    }
    link.acquire();
    return link;
  }
}
