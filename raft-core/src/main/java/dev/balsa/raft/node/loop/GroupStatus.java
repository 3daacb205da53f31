// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Publishes one group's {@link Status} to other threads, with what only the host knows added.
 *
 * <p><b>Threads.</b> The loop publishes; any thread reads.
 */
@NullMarked
final class GroupStatus {
  /** Split votes can take a few election timeouts. */
  private static final int OVERDUE_ELECTIONS = 5;

  private final HostContext context;
  private final GroupCore core;
  private final IntSupplier snapshotFailures;
  private volatile Status published;

  /** Heartbeats change only the peers' progress, which is published when a reader wants it. */
  private volatile boolean wasRead;

  /** When the replica started, or last lost its leader. */
  private volatile long leaderLostAtNanos;

  /** From when on a replica without a leader should send its clients away. */
  private volatile long leaderlessAtNanos;

  /** Whether {@link ElectionPacer} has delayed the first election, and may do so again. */
  private volatile boolean isElectionDeferred;

  GroupStatus(HostContext context, GroupCore core, IntSupplier snapshotFailures) {
    this.context = context;
    this.leaderLostAtNanos = context.clock.nanoTime();
    this.leaderlessAtNanos = leaderLostAtNanos + timeoutsInNanos(OVERDUE_ELECTIONS);
    this.core = core;
    this.snapshotFailures = snapshotFailures;
    this.published = core.status();
  }

  /** The status as it was published. */
  Status last() {
    return published;
  }

  /** The status for a user, which the next iteration refreshes. */
  Status read(boolean isOut, String foundingConflict) {
    if (!wasRead) {
      wasRead = true;
    }
    return withConflict(isOut ? stopped(published) : published, foundingConflict);
  }

  /** Publishes the status if it may have changed; returns whether it did. */
  boolean maybePublish(boolean hasReady) {
    int failures = snapshotFailures.getAsInt();
    if (!core.pollStatusChange()
        && !hasReady
        && !wasRead
        && published.snapshotFailures() == failures) {
      return false;
    }
    if (wasRead) {
      wasRead = false;
    }
    Status next = withSnapshotFailures(core.status(), failures);
    if (next.leader() == 0 && published.leader() != 0) {
      leaderLostAtNanos = context.clock.nanoTime();
      // A leader that steps down for lack of a quorum has waited an election timeout already.
      boolean hasSteppedDown =
          published.leader() == next.self().id()
              && published.hardState().term() == next.hardState().term();
      leaderlessAtNanos = leaderLostAtNanos + timeoutsInNanos(hasSteppedDown ? 0 : 1);
    }
    published = next;
    return true;
  }

  /** See {@code RunningNode.isElectionOverdue}. */
  boolean isElectionOverdue() {
    return published.leader() == 0
        && context.clock.nanoTime() - leaderLostAtNanos > timeoutsInNanos(OVERDUE_ELECTIONS);
  }

  /** See {@code RunningNode.isLeaderless}. */
  boolean isLeaderless() {
    return published.leader() == 0
        && !isElectionDeferred
        && context.clock.nanoTime() - leaderlessAtNanos > 0;
  }

  /** Clients must not be sent away now, because it is their request that starts the election. */
  void onElectionDeferred() {
    isElectionDeferred = true;
  }

  /** A deferred election gets as long as one that began at the start. */
  void onPacingEnded() {
    if (isElectionDeferred) {
      leaderlessAtNanos = context.clock.nanoTime() + timeoutsInNanos(OVERDUE_ELECTIONS);
      isElectionDeferred = false;
    }
  }

  private long timeoutsInNanos(int electionTimeouts) {
    return electionTimeouts * context.options.tick().toNanos() * context.options.electionTicks();
  }

  private static Status withSnapshotFailures(Status status, int failures) {
    return failures == 0
        ? status
        : copy(
            status,
            status.role(),
            status.leader(),
            status.transferee(),
            status.progress(),
            failures,
            "");
  }

  private static Status withConflict(Status status, String conflict) {
    return conflict.isEmpty()
        ? status
        : copy(
            status,
            status.role(),
            status.leader(),
            status.transferee(),
            status.progress(),
            status.snapshotFailures(),
            conflict);
  }

  /** A member that has stopped or failed does not lead, and no longer knows who does. */
  private static Status stopped(Status status) {
    RoleType role = RoleType.FOLLOWER;
    return copy(status, role, 0, 0, List.of(), status.snapshotFailures(), "");
  }

  private static Status copy(
      Status status,
      RoleType role,
      long leader,
      long transferee,
      List<Status.PeerProgress> progress,
      int snapshotFailures,
      String conflict) {
    return new Status(
        status.self(),
        status.group(),
        role,
        leader,
        status.hardState(),
        status.last(),
        status.durableIndex(),
        status.appliedIndex(),
        status.firstIndex(),
        status.snapshotIndex(),
        status.storageFull(),
        status.diskStalled(),
        transferee,
        status.membership(),
        progress,
        snapshotFailures,
        conflict);
  }
}
