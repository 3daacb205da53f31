// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import org.jspecify.annotations.NullMarked;

/**
 * Notifies the listener when {@link SelfWatch} finds that this member has been removed.
 *
 * <p><b>Threads.</b> The loop's alone, but for {@link #isRemoved}.
 */
@NullMarked
public final class SelfRemoval implements GroupPart {
  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final SelfWatch watch;

  public SelfRemoval(HostContext context, GroupHandle group, GroupCore core, RecoveredLog log) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.watch = new SelfWatch(context.identity.member(), context.options.electionTicks(), log);
  }

  /** For any thread. */
  public boolean isRemoved() {
    return watch.isRemoved();
  }

  @Override
  public boolean hasWork() {
    return !watch.isMember();
  }

  @Override
  public void onMessage(Message message) {
    watch.onMessage(message);
  }

  @Override
  public long dueTick() {
    return watch.dueTick();
  }

  @Override
  public void onTick(long now) {
    if (watch.dueTick() <= now) {
      core.invalidateStatus();
    }
  }

  @Override
  public void onStatus(Status status) {
    // A replacement replays configurations that name its predecessor, which is no removal.
    if (!core.isAbstaining() && watch.maybeRemove(status, group.ticks())) {
      // Requests that wait for a leader are refused in the next iteration.
      group.touch();
      context.listener.onRemoved(group.id(), status.membership());
    }
  }
}
