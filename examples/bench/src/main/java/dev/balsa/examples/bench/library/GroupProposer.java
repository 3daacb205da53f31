// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.raft.node.RaftNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends raw commands or reads to a host's groups in rotation. */
@NullMarked
final class GroupProposer implements Proposer {
  private final List<RaftNode<?>> nodes;

  /** Not synchronized: a lost update only repeats a group. */
  private int next;

  GroupProposer(List<RaftNode<?>> nodes) {
    this.nodes = nodes;
  }

  @Override
  public boolean isLeader() {
    return nodes.get(0).readyTerm() != 0;
  }

  @Override
  public CompletableFuture<?> propose(byte[] command) {
    return nodes.get(Math.floorMod(next++, nodes.size())).propose(command);
  }

  @Override
  public @Nullable Function<byte[], CompletableFuture<?>> request(Mode mode) {
    if (nodes.stream().anyMatch(node -> node.status().leader() == 0)) {
      return null;
    }
    return switch (mode) {
      case GROUPS -> isBalanced() ? this::propose : null;
      case FOLLOWER -> leaderships() == 0 ? this::propose : null;
      case READS -> isLeader() ? _ -> nodes.get(0).read(() -> 0) : null;
      case LEASE_READS ->
          nodes.get(0).status().membership().leaseReads().isOn() ? request(Mode.READS) : null;
      default -> isLeader() ? this::propose : null;
    };
  }

  private long leaderships() {
    return nodes.stream().filter(node -> node.status().leader() == node.self().id()).count();
  }

  /** Only member 1 takes the load, so that the same code stays compiled. */
  private boolean isBalanced() {
    return nodes.get(0).self().id() == 1 && Math.abs(3 * leaderships() - nodes.size()) <= 3;
  }
}
