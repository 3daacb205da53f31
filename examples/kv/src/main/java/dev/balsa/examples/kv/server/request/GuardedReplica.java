// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * A node that knows whether its store may be served. A store that starts empty or cut short lacks
 * keys, leases and users that this member has served before; without the users it would also let
 * anybody in. It is complete once a linearizable read has succeeded. An intact log only has to be
 * {@linkplain Replay replayed}.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
@NullMarked
public final class GuardedReplica implements Replica {
  private final RaftNode<Result> node;
  private final Duration maxLoopStall;
  private volatile boolean isBehind;
  private volatile boolean isCondemned;

  /** {@link Replay#NONE} once a linearizable read has shown that the store is current. */
  private volatile Replay replay;

  /**
   * Guards a node that has just started.
   *
   * @param lacksEntries whether its log may lack entries that it had applied before
   * @param replay what its log held
   * @param maxLoopStall how long its loop may be blocked until it needs a restart; zero for ever
   */
  public GuardedReplica(
      RaftNode<Result> node, boolean lacksEntries, Replay replay, Duration maxLoopStall) {
    this.node = node;
    this.replay = replay;
    this.maxLoopStall = maxLoopStall;
    this.isBehind =
        lacksEntries
            || node.repairs().stream().anyMatch(each -> each.kind() == RepairStatus.Kind.SNAPSHOT);
  }

  /** From now on the store is never served again. */
  public void condemn() {
    isCondemned = true;
  }

  @Override
  public boolean isStateIncomplete() {
    // The store is read directly, and a superseded one may hold writes that the cluster lacks.
    return isBehind || isCondemned || node.condition().has(Limit.SUPERSEDED) || isReplaying();
  }

  private boolean isReplaying() {
    long commitIndex = replay.commitIndex();
    return commitIndex > 0 && node.status().appliedIndex() < commitIndex;
  }

  /** Whether the store can become complete only with the help of other members. */
  public boolean isBehind() {
    return isBehind;
  }

  /**
   * Waits for the replay, at most for the request timeout. A call that arrived during the replay
   * would wait for a leader, although a serializable read needs none.
   */
  public void awaitReplay() {
    if (!isBehind) {
      node.readAtLeast(replay.commitIndex(), () -> true).exceptionally(failure -> false).join();
    }
  }

  @Override
  public Collection<AccountChange> unappliedAccountChanges() {
    NavigableMap<Long, AccountChange> changes = replay.accountChanges();
    return changes.isEmpty()
        ? List.of()
        : changes.tailMap(node.status().appliedIndex(), false).values();
  }

  @Override
  public boolean followsLeader() {
    return Replica.super.followsLeader() && !node.condition().has(Limit.DISK_BEHIND);
  }

  @Override
  public boolean isLoopStalled() {
    return node.host().isLoopStalled();
  }

  @Override
  public boolean needsRestart() {
    return !maxLoopStall.isZero() && node.host().loopBlockedTime().compareTo(maxLoopStall) >= 0;
  }

  @Override
  public Optional<String> snapshotProgress() {
    return node.snapshotProgress();
  }

  @Override
  public List<RepairStatus> repairs() {
    return node.repairs();
  }

  @Override
  public CompletableFuture<Long> readIndex() {
    if (!isBehind && replay.equals(Replay.NONE)) {
      return node.readIndex();
    }
    // Not a dependent stage, which would wrap the refusal that callers look for.
    CompletableFuture<Long> read = new CompletableFuture<>();
    var _ =
        node.readIndex()
            .whenComplete(
                (index, failure) -> {
                  if (failure == null) {
                    isBehind = false;
                    replay = Replay.NONE;
                    read.complete(index);
                  } else {
                    read.completeExceptionally(failure);
                  }
                });
    return read;
  }

  @Override
  public CompletableFuture<Result> propose(byte[] command) {
    return node.proposeNoCopy(command);
  }

  @Override
  public CompletableFuture<Membership> changeMembership(MembershipChange change) {
    return node.changeMembership(change);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(long target) {
    return node.transferLeadership(target);
  }

  @Override
  public Status status() {
    return node.status();
  }
}
