// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.node.context.HostContext;
import java.lang.reflect.Field;

/** Lets a majority found a cluster's first group, as previews did, whose data still opens. */
public final class MajorityFounding {
  private MajorityFounding() {}

  /** Call it before the group is added. */
  public static void allow(RaftHost host, long group) {
    try {
      Field context = RaftHost.class.getDeclaredField("context");
      context.setAccessible(true);
      ((HostContext) context.get(host)).state.newGroups.add(group);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("RaftHost has no context", e);
    }
  }
}
