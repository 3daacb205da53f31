// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.transport;

import dev.balsa.raft.node.Members;
import java.util.List;
import java.util.TreeMap;

/**
 * The nodes of a cluster, whom Maelstrom knows by name and Raft by number: the number is the place
 * in Maelstrom's list, from 1, which is the same for each of them and whenever it is started.
 */
public record PeerNames(List<String> names) {
  public PeerNames {
    names = List.copyOf(names);
  }

  /** The number of this node, 0 if it is not one of them. */
  public long idOf(String name) {
    return names.indexOf(name) + 1;
  }

  /** All of them; each is reached by its name. */
  public Members members() {
    TreeMap<Long, String> addresses = new TreeMap<>();
    for (String name : names) {
      addresses.put(idOf(name), name);
    }
    return Members.of(addresses);
  }
}
