// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.model.Membership;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/** The groups of a host by their ids. For any thread. */
public final class GroupTable<G extends PeerGroup> {
  private final Map<Long, G> groups = new ConcurrentHashMap<>();

  public void add(G group) {
    groups.put(group.id(), group);
  }

  public void remove(long id) {
    groups.remove(id);
  }

  public Set<Long> ids() {
    return new TreeSet<>(groups.keySet());
  }

  /** The current configuration of each group. */
  public Map<Long, Membership> memberships() {
    Map<Long, Membership> all = new TreeMap<>();
    groups.forEach((id, group) -> all.put(id, group.membership()));
    return all;
  }

  public int size() {
    return groups.size();
  }

  public Collection<G> all() {
    return groups.values();
  }

  /** The group with this id, null if there is none. */
  public G find(long id) {
    return groups.get(id);
  }
}
