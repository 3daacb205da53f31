// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.storage.LogBudget;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the entries that a follower stores while its state machine is behind: they cannot be
 * compacted. Past the bound it drops the leader's appends and snapshot offers, like a lossy link,
 * and still votes and answers heartbeats. If the quorum needs it, the group slows to its pace;
 * otherwise it falls behind, and skips ahead with a snapshot.
 *
 * <p>Entries from before the start do not count, so members that all replay can elect a leader.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class ApplyBacklog implements GroupPart {
  /** A lower bound would be reached whenever a database is flushed. */
  private static final long MIN_LIMIT = 16 << 20;

  /** Appends are counted together up to this size, to bound the queue. */
  private static final long PIECE_BYTES = 64 << 10;

  /** The leader resends its window after each pause, so one lasts until this much is applied. */
  private static final long RESUME_BYTES = 2 << 20;

  private record Piece(long lastIndex, long bytes) {}

  private final GroupCore core;
  private final ApplyLag lag;
  private final LogBudget budget;
  private final LongSupplier stateBytes;
  private final long limit;

  private final ArrayDeque<Piece> pieces = new ArrayDeque<>(0);
  private long bytes;

  /** While paused, the backlog at which appends are accepted again. */
  private long resumeAt = Long.MAX_VALUE;

  ApplyBacklog(
      HostContext context,
      GroupCore core,
      ApplyLag lag,
      LogBudget budget,
      LongSupplier stateBytes) {
    this.core = core;
    this.lag = lag;
    this.budget = budget;
    this.stateBytes = stateBytes;
    this.limit = Math.max(MIN_LIMIT, context.options.snapshotEveryBytes());
  }

  @Override
  public boolean hasWork() {
    return !pieces.isEmpty() || resumeAt != Long.MAX_VALUE || lag.isBehind();
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof AppendEntries || message instanceof InstallSnapshot)) {
      return false;
    }
    // A halted or damaged replica needs these very messages to apply again.
    if (bytes <= resumeAt || !lag.isBehind() || !lag.isApplying()) {
      resumeAt = Long.MAX_VALUE;
      return false;
    }
    return true;
  }

  @Override
  public void onMessage(Message message) {
    if (!(message instanceof AppendEntries append) || !lag.isBehind()) {
      return;
    }
    long stored = core.status().last().index();
    for (Entry entry : append.entries()) {
      Piece last = pieces.peekLast();
      if (entry.index() <= stored && (last == null || entry.index() > last.lastIndex)) {
        long before = last != null && last.bytes < PIECE_BYTES ? pieces.removeLast().bytes : 0;
        pieces.add(new Piece(entry.index(), before + entry.bytes()));
        add(entry.bytes());
      }
    }
    // Up to the size of the state, entries are the cheaper way to catch up.
    long allowed = Math.max(stateBytes.getAsLong(), budget.backlogAllowed(limit, bytes));
    if (bytes > allowed) {
      resumeAt = Math.max(allowed / 2, allowed - RESUME_BYTES);
    }
  }

  @Override
  public void onStatus(Status status) {
    while (!pieces.isEmpty() && pieces.element().lastIndex <= status.appliedIndex()) {
      add(-pieces.remove().bytes);
    }
  }

  @Override
  public void stop() {
    add(-bytes);
  }

  private void add(long more) {
    bytes += more;
    budget.addBacklog(more);
  }
}
