// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the member that a client sends to, and stays with it until an attempt fails.
 *
 * <p><b>Threads.</b> Any.
 *
 * @param <R> the type of the results
 */
@NullMarked
final class Route<R> {
  private final Supplier<List<RaftNode<Applied<R>>>> members;
  private volatile @Nullable RaftNode<Applied<R>> current;

  Route(Supplier<List<RaftNode<Applied<R>>>> members) {
    this.members = members;
  }

  /** A running member, if there is any. */
  RaftNode<Applied<R>> current() {
    RaftNode<Applied<R>> node = current;
    return node != null && node.state() == NodeState.RUNNING && members.get().contains(node)
        ? node
        : next(node);
  }

  /** Moves to the first running member after {@code failed}, which itself is tried last. */
  RaftNode<Applied<R>> next(@Nullable RaftNode<Applied<R>> failed) {
    List<RaftNode<Applied<R>>> all = members.get();
    if (all.isEmpty()) {
      RaftNode<Applied<R>> last = current;
      if (last == null) {
        throw new IllegalStateException("the client has no member; give it at least one");
      }
      return last;
    }
    int first = failed == null ? 0 : all.indexOf(failed) + 1;
    RaftNode<Applied<R>> chosen = all.get(0);
    for (int i = 0; i < all.size(); i++) {
      RaftNode<Applied<R>> node = all.get((first + i) % all.size());
      if (node.state() == NodeState.RUNNING) {
        chosen = node;
        break;
      }
    }
    current = chosen;
    return chosen;
  }

  /** The member that leads in {@code term}; if none does, any, which then refuses. */
  RaftNode<Applied<R>> leaderOf(long term) {
    for (RaftNode<Applied<R>> node : members.get()) {
      Status status = node.status();
      if (status.role() == RoleType.LEADER && status.hardState().term() == term) {
        return node;
      }
    }
    return current();
  }
}
