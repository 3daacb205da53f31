// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.UnexpectedReplica;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Checks by the committed configurations, not by the catalog, that no needed replica is given up.
 */
@NullMarked
final class PlacementChecker {
  /** The shards that the operator has asked to delete. */
  final Set<Long> doomed = new TreeSet<>();

  /** By shard: its number of replicas, where that is not {@link Deployment#REPLICAS}. */
  final Map<Long, Integer> sizes = new TreeMap<>();

  /** After a restore or a forced recovery, the configurations that it knows no longer apply. */
  boolean isOff;

  /** By shard: the fewest voters that a resize or a recovery has asked for. */
  private final Map<Long, Integer> fewest = new TreeMap<>();

  /** The copies that the operator has discarded, until they are deleted. */
  final List<UnexpectedReplica> discarded = new ArrayList<>();

  /** The copies that a drill's operator has discarded, until they are deleted. */
  private final List<UnexpectedReplica> discardedOnAdvice = new ArrayList<>();

  private final Verdict verdict;
  private final Marks marks;
  private final Map<Long, Membership> committed = new TreeMap<>();

  PlacementChecker(Verdict verdict, Marks marks) {
    this.verdict = verdict;
    this.marks = marks;
  }

  void allow(long shard, int voters) {
    fewest.merge(shard, voters, Math::min);
  }

  Membership of(long group) {
    return committed.getOrDefault(group, Membership.NONE);
  }

  /** Whether the shard has the usual number of voters, and no other member. */
  boolean isSettled(long shard) {
    Membership members = of(shard);
    return !members.isJoint()
        && members.learners().size() == 0
        && members.voters().size() == Deployment.REPLICAS;
  }

  /** The configurations of the catalog, and of the shards that are not being deleted. */
  List<Membership> all() {
    return committed.keySet().stream()
        .filter(group -> !doomed.contains(group))
        .map(this::of)
        .toList();
  }

  /** Returns whether the configuration is new. */
  boolean onCommitted(long group, Membership members) {
    if (members.id().index() <= of(group).id().index()) {
      return false;
    }
    committed.put(group, members);
    // A voter whose disk was emptied is a learner until it has caught up.
    long voters =
        members.members().stream()
            .filter(each -> members.isVoter(each.id()) || each.autoPromote())
            .count();
    if (group != Shards.CATALOG_GROUP
        && voters < sizes.getOrDefault(group, Deployment.REPLICAS)
        && voters < fewest.getOrDefault(group, Deployment.HOSTS)) {
      violated(
          "shard "
              + group
              + " gives up a replica before its successor votes: "
              + describe(members));
    }
    return true;
  }

  /** A drill's operator discards this host's replica, which may be among these. */
  void onDiscard(long shard, long host, List<UnexpectedReplica> unexpected) {
    for (UnexpectedReplica copy : unexpected) {
      if (copy.shard() == shard && copy.host() == host) {
        discardedOnAdvice.add(copy);
      }
    }
  }

  void onReplicaDeleted(long shard, long host) {
    // A learner that keeps the copy of an interrupted restore can join only once that is discarded.
    boolean isOfOtherFounding = takeOtherFounding(discarded, shard, host);
    // A learner that the shard has never bound has acknowledged nothing to it.
    boolean isUnbound =
        of(shard).learners().contains(host) && of(shard).member(host).memberId().incarnation() == 0;
    if (takeOtherFounding(discardedOnAdvice, shard, host) && isUnbound) {
      marks.on(Excuse.COPY_DISCARDED);
      return;
    }
    isOfOtherFounding |= of(shard).founding().isCopy() && isUnbound;
    boolean isNeeded = isOfOtherFounding ? of(shard).isVoter(host) : of(shard).contains(host);
    if (!doomed.contains(shard) && isNeeded) {
      violated(
          "host %s deletes its replica of shard %s, which still needs it: %s"
              .formatted(host, shard, describe(of(shard))));
    }
  }

  /** Removes this host's copy from the list, and returns whether it was of another founding. */
  private boolean takeOtherFounding(List<UnexpectedReplica> copies, long shard, long host) {
    List<UnexpectedReplica> own =
        copies.stream().filter(copy -> copy.shard() == shard && copy.host() == host).toList();
    copies.removeAll(own);
    return own.stream().anyMatch(copy -> !copy.founding().equals(of(shard).founding()));
  }

  private void violated(String detail) {
    if (isOff) {
      marks.on(Excuse.PLACEMENT_REWRITTEN);
    } else {
      verdict.violated(Property.LAST_COPY, detail);
    }
  }

  static String describe(Membership members) {
    return "voters "
        + members.voters()
        + (members.isJoint() ? " and " + members.outgoingVoters() : "")
        + ", learners "
        + members.learners()
        + " at "
        + members.id();
  }
}
