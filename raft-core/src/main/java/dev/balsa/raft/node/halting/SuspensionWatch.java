// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.halting;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.apply.RecoveryDriver;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.leadership.LeaderTerm;
import dev.balsa.raft.node.sched.Backoff;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The loop's side of a suspended replica: its timers, its reads from the log, and its leader
 * callbacks.
 *
 * <p><b>Threads.</b> The loop's, except for the methods of {@link RecoveryDriver}.
 */
@NullMarked
public final class SuspensionWatch implements GroupPart, RecoveryDriver {
  /** The longest pause before a database is reopened, in election timeouts. */
  private static final int MAX_PAUSE_TIMEOUTS = 4;

  private static final int READ_BYTES = 1 << 20;
  private static final int MAX_READ_FAILURES = 10;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final Supplier<Status> status;
  private final LeaderTerm leaderTerm;
  private final Runnable checkEntries;
  private final int electionTicks;
  private final Backoff backoff;
  private final TreeMap<Long, List<Runnable>> timers = new TreeMap<>();

  /** Whether the replica was suspended at the last change. */
  private boolean isSuspended;

  private long changedAt;

  public SuspensionWatch(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      Supplier<Status> status,
      LeaderTerm leaderTerm,
      Runnable checkEntries) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.status = status;
    this.leaderTerm = leaderTerm;
    this.checkEntries = checkEntries;
    this.electionTicks = context.options.electionTicks();
    this.backoff =
        new Backoff((int) Math.min(Integer.MAX_VALUE, (long) MAX_PAUSE_TIMEOUTS * electionTicks));
  }

  @Override
  public Status status() {
    return status.get();
  }

  @Override
  public void readLog(long first, long last, Consumer<List<Entry>> then) {
    read(new IndexRange(first, last), 0, then);
  }

  private void read(IndexRange range, int failures, Consumer<List<Entry>> then) {
    context.fetches.add(
        Task.of(
            () -> {
              try {
                List<Entry> entries = context.storage.read(group.id(), range, READ_BYTES);
                group.post(() -> then.accept(entries));
              } catch (IOException e) {
                group.post(() -> onReadFailed(range, failures + 1, then, e));
              }
            }));
  }

  private void onReadFailed(
      IndexRange range, int failures, Consumer<List<Entry>> then, IOException cause) {
    if (core.status().firstIndex() > range.first()) {
      then.accept(List.of()); // compacted during the read
      return;
    }
    boolean isRepairable =
        cause instanceof CorruptDataException
            && !context.storage.corruptEntries(group.id()).isEmpty();
    if (isRepairable) {
      checkEntries.run();
    } else if (failures >= MAX_READ_FAILURES) {
      group.health().fail("entries " + range + " could not be read", cause);
      return;
    }
    at(group.ticks() + electionTicks, () -> read(range, isRepairable ? 0 : failures, then));
  }

  @Override
  public void findSnapshot(Consumer<EntryId> then) {
    group.post(() -> then.accept(core.snapshotMetadata(core.status().snapshotIndex()).id()));
  }

  @Override
  public void afterBackoff(Runnable then) {
    group.post(
        () -> {
          // A database that opens may fail again at its first write, so only a quiet time counts.
          if (group.ticks() - backoff.until() > 2L * MAX_PAUSE_TIMEOUTS * electionTicks) {
            backoff.end();
          }
          backoff.begin(group.ticks());
          at(backoff.until(), then);
        });
  }

  private void at(long tick, Runnable action) {
    timers.computeIfAbsent(tick, key -> new ArrayList<>()).add(action);
    group.touch();
  }

  @Override
  public void onSuspensionChanged(boolean isNow) {
    group.post(
        () -> {
          if (isSuspended != isNow) {
            isSuspended = isNow;
            changedAt = group.ticks();
            leaderTerm.onSuspended(isNow);
          }
          group.touch();
        });
  }

  /** Whether the replica has been suspended for longer than a transfer of leadership takes. */
  public boolean isLasting() {
    return isSuspended && group.ticks() - changedAt >= electionTicks / 2;
  }

  @Override
  public long dueTick() {
    // Leader placement reads isLasting only in an iteration.
    long lasting = isSuspended && !isLasting() ? changedAt + electionTicks / 2 : NEVER;
    return timers.isEmpty() ? lasting : Math.min(lasting, timers.firstKey());
  }

  @Override
  public void onTick(long now) {
    while (!timers.isEmpty() && timers.firstKey() <= now) {
      timers.pollFirstEntry().getValue().forEach(Runnable::run);
    }
  }
}
