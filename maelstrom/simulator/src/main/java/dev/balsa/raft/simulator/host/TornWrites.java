// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.trace.TraceEvent;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Follows the entries that power cuts have torn. It marks what becomes of them, and knows when a
 * group is right to wait.
 */
@NullMarked
public record TornWrites(Cluster<?> cluster) {
  /** The watch's view is still that of before the event. */
  void onTrace(Watch watch, TraceEvent event) {
    NodeView view = watch.view();
    Marks marks = cluster.marks();
    if (event instanceof TraceEvent.RoleChanged && view.firstTorn() != null) {
      long torn =
          replicasOf(watch.group(), any -> true).values().stream()
              .filter(replica -> replica.firstTorn() != null)
              .count();
      marks.on(torn > 1 ? Situation.TORN_ON_SEVERAL : Situation.TORN_FOUND);
    } else if (event instanceof TraceEvent.Truncated
        && view.role() == RoleType.CANDIDATE
        && view.firstTorn() != null) {
      marks.on(Situation.TORN_DROPPED);
      if (cluster.has(Feature.SHARDS)) {
        marks.on(Situation.TORN_DROPPED_WITH_SHARDS);
      }
      if (!view.membership().learners().isEmpty()) {
        marks.on(Situation.TORN_DROPPED_WITH_LEARNER);
      }
      if (view.membership().isJoint()) {
        marks.on(Situation.TORN_DROPPED_IN_JOINT);
      }
    }
  }

  /**
   * Whether a group has no leader because it needs an absent voter, which may hold a torn entry as
   * committed. If so, the seed is counted as excused.
   *
   * @param isHealed whether a machine has no fault left that keeps it from answering
   */
  public boolean excusesWait(Predicate<Machine> isHealed) {
    if (groups().anyMatch(group -> awaitsAbsentVoter(group, replicasOf(group, isHealed)))) {
      boolean mayReturn = !cluster.members().stream().allMatch(isHealed);
      cluster.marks().on(mayReturn ? Excuse.ABSENT_VOTER : Excuse.LOST_VOTER);
      return true;
    }
    return false;
  }

  private Stream<Long> groups() {
    return cluster.members().stream()
        .flatMap(machine -> machine.nodes().stream())
        .map(RaftNode::group)
        .distinct();
  }

  /** The running replicas of a group, by member id. */
  private Map<Long, NodeView> replicasOf(long group, Predicate<Machine> isIncluded) {
    Map<Long, NodeView> replicas = new TreeMap<>();
    for (Machine machine : cluster.members()) {
      if (isIncluded.test(machine) && machine.node(group).isPresent()) {
        replicas.put(machine.id(), machine.view(group));
      }
    }
    return replicas;
  }

  private boolean canElect(long group, Map<Long, NodeView> healed) {
    Map<Long, NodeView> voting = new TreeMap<>(healed);
    voting.keySet().removeIf(id -> isWithdrawn(group, id));
    return voting.values().stream().anyMatch(replica -> canWinByQuorum(group, replica, voting));
  }

  private boolean awaitsAbsentVoter(long group, Map<Long, NodeView> healed) {
    if (canElect(group, healed)) {
      return false;
    }
    // A stale directory is as good as absent.
    Map<Long, NodeView> present = new TreeMap<>(healed);
    present.keySet().removeIf(id -> isWithdrawn(group, id));
    if (cluster.has(Feature.SHARDS)) {
      // A replica that joins a founded shard abstains until a leader has reached it.
      present.values().removeIf(replica -> replica.membership().members().isEmpty());
    }
    for (NodeView replica : present.values()) {
      EntryId torn = replica.firstTorn();
      if (torn != null
          && present.values().stream().noneMatch(peer -> peer.hasIntact(torn))
          && lacksVoter(group, replica.membership(), present)) {
        return true;
      }
    }
    return false;
  }

  private boolean lacksVoter(long group, Membership members, Map<Long, NodeView> present) {
    return members.members().stream()
        .anyMatch(each -> members.isVoter(each.id()) && !isAmong(group, each, present));
  }

  private boolean canWinByQuorum(long group, NodeView candidate, Map<Long, NodeView> voting) {
    Membership members = candidate.membership();
    Map<Long, NodeView> supporters = new TreeMap<>(voting);
    supporters.values().removeIf(peer -> !candidate.lastId().isAtLeast(peer.lastId()));
    // An emptied founder goes by the first configuration, but abstains.
    return candidate.firstTorn() == null
        && candidate.lastIndex() > 0
        && Quorums.isQuorum(members, id -> isAmong(group, members.member(id), supporters));
  }

  /** A host that has lost its directory is another member. */
  private boolean isAmong(long group, Member voter, Map<Long, NodeView> replicas) {
    return replicas.containsKey(voter.id())
        && voter.memberId().matches(node(group, voter.id()).status().self());
  }

  private boolean isWithdrawn(long group, long id) {
    return node(group, id).condition().has(Limit.WITHDRAWN);
  }

  private RaftNode<?> node(long group, long id) {
    return cluster.member(id).node(group).orElseThrow();
  }
}
