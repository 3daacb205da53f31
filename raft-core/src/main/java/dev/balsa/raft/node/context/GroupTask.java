// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.sched.Task;

/**
 * What a group's loop is to do for it, as a rule because a worker has done something. If it throws,
 * that ends the group, and no other of its host.
 */
public abstract class GroupTask extends Task {
  public final GroupHandle group;

  public GroupTask(GroupHandle group) {
    this.group = group;
  }

  /** Called by the loop, unless the group has stopped. */
  public abstract void act();

  @Override
  public final void run() {
    if (!group.isOut()) {
      try {
        act();
      } catch (Throwable e) {
        group.broke(e);
      }
    }
  }

  /** A task that does this. */
  public static GroupTask of(GroupHandle group, Runnable action) {
    return new GroupTask(group) {
      @Override
      public void act() {
        group.subscribeParts();
        action.run();
      }
    };
  }
}
