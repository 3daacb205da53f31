// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.request;

import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What the services need of a {@link RaftNode}. */
public interface Replica {
  /** See {@link RaftNode#proposeNoCopy}. */
  CompletableFuture<Result> propose(byte[] command);

  /** See {@link RaftNode#readIndex}. */
  CompletableFuture<Long> readIndex();

  /** See {@link RaftNode#changeMembership}. */
  CompletableFuture<Membership> changeMembership(MembershipChange change);

  /** See {@link RaftNode#transferLeadership}. */
  CompletableFuture<Void> transferLeadership(long target);

  /** See {@link RaftNode#status}. */
  Status status();

  /** See {@link RaftNode#repairs}. */
  default List<RepairStatus> repairs() {
    return List.of();
  }

  /** See {@link RaftNode#snapshotProgress}. */
  default Optional<String> snapshotProgress() {
    return Optional.empty();
  }

  /** Whether the store must not be served yet; see {@link GuardedReplica}. */
  default boolean isStateIncomplete() {
    return false;
  }

  /** The changes of users and roles that it may have applied before its restart, and not since. */
  default Collection<AccountChange> unappliedAccountChanges() {
    return List.of();
  }

  /** Whether it knows a leader, and can store what that one commits. */
  default boolean followsLeader() {
    return status().leader() != 0;
  }

  /** Whether its event loop has stopped, for any reason. */
  default boolean isLoopStalled() {
    return false;
  }

  /** Whether its event loop has been blocked for {@code --max-loop-stall}. */
  default boolean needsRestart() {
    return false;
  }
}
