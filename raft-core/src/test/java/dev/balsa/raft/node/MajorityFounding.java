// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.node.impl.RunningHost;

/** Lets a majority found a cluster's first group, as previews did, whose data still opens. */
public final class MajorityFounding {
  private MajorityFounding() {}

  /** Call it before the group is added. */
  public static void allow(RaftHost host, long group) {
    RunningHost.of(host).context().state.newGroups.add(group);
  }
}
