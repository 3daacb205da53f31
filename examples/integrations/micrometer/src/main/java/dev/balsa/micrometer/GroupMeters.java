// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;

/** The gauges of each running group. */
@NullMarked
final class GroupMeters extends TaggedMeters {
  private final Supplier<Set<Long>> ids;
  private final LongFunction<Optional<RaftNode<?>>> nodes;

  GroupMeters(MeterSet parent, Supplier<Set<Long>> ids, LongFunction<Optional<RaftNode<?>>> nodes) {
    super(parent, "group");
    this.ids = ids;
    this.nodes = nodes;
  }

  @Override
  Set<Long> ids() {
    return ids.get();
  }

  @Override
  void register(MeterSet meters, long id) {
    meters.gauge(
        "group_leader",
        "1 if this member leads the group",
        view(id, node -> node.status().role() == RoleType.LEADER ? 1 : 0));
    meters.gauge(
        "group_has_leader",
        "1 if this member knows a leader",
        view(id, node -> node.status().leader() != 0 ? 1 : 0));
    meters.gauge(
        "group_failed",
        "1 if the group has failed here",
        view(id, node -> node.state() == NodeState.FAILED ? 1 : 0));
    meters.gauge("group_term", "Current term", view(id, node -> node.status().hardState().term()));
    meters.gauge(
        "group_commit_index",
        "Highest index known to be committed",
        view(id, node -> node.status().hardState().commit()));
    meters.gauge(
        "group_applied_index",
        "Highest index applied",
        view(id, node -> node.status().appliedIndex()));
    meters.gauge(
        "group_snapshot_index",
        "Index of the latest snapshot or flush",
        view(id, node -> node.status().snapshotIndex()));
    meters.gauge(
        "group_replication_lag",
        "Entries that the slowest peer lacks; 0 unless leader",
        view(id, node -> lag(node.status())));
    meters.gauge(
        "group_diverged",
        "1 if a state check has found that the replicas differ",
        view(
            id,
            node ->
                node.oddMembers().isEmpty() && RunningNode.of(node).undecidedMembers().isEmpty()
                    ? 0
                    : 1));
    meters.gauge(
        "group_odd_member",
        "Id of a member whose replica differs from the majority, or 0",
        view(id, node -> node.oddMembers().stream().findFirst().orElse(0L)));
  }

  /** Looks the node up each time, because a group can restart between two refreshes. */
  private Supplier<Number> view(long id, ToLongFunction<RaftNode<?>> value) {
    return () -> nodes.apply(id).map(node -> (double) value.applyAsLong(node)).orElse(Double.NaN);
  }

  private static long lag(Status status) {
    return status.progress().stream()
        .mapToLong(peer -> status.last().index() - peer.match())
        .max()
        .orElse(0);
  }
}
