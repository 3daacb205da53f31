// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.impl;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calls of a node that need a typed state machine. The group's typed parts implement them, and
 * {@link RaftNode} describes them.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface TypedCalls {
  void raiseVersion(RunningNode<?> node, int version, CompletableFuture<@Nullable Void> result);

  /** Completes if the feature level may be raised; null if there is nothing to check. */
  @Nullable CompletableFuture<?> checkLevelRaise(RunningNode<?> node, int level);

  CompletableFuture<StateCheck> checkState();

  void chooseState();

  void skipEntry(long index, Set<Long> withoutMembers, CompletableFuture<@Nullable Void> result);
}
