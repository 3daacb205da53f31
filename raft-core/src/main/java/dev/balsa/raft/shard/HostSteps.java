// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.placement.Zones;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The steps that concern whole hosts. The catalog's leader starts the moves of a drain and keeps
 * the catalog's own membership in order; every host publishes its client address.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
final class HostSteps implements Dispatcher.Follower {
  /** How many replicas leave a drained or dead host at once. */
  static final int MAX_MOVES = 8;

  private static final int MIN_VOTERS = 3;

  private final Cluster cluster;
  private final Catalog catalog;
  private final String clientAddress;
  private boolean isChanging;
  private boolean isStartingMove;

  HostSteps(Cluster cluster, String clientAddress) {
    this.cluster = cluster;
    this.catalog = cluster.catalog();
    this.clientAddress = clientAddress;
  }

  @Override
  public int run(Set<Long> changedShards, boolean isPoll) {
    if (isPoll) {
      maybeChangeMembers();
      maybeStartMove();
    }
    return 0;
  }

  private void maybeChangeMembers() {
    Membership members = cluster.members();
    MembershipChange change = MembershipChange.none().expecting(members.id());
    if (!clientAddress.isEmpty()
        && members.contains(cluster.self())
        && !members.clientAddress(cluster.self()).equals(Optional.of(clientAddress))) {
      change = change.updateClientAddress(members, cluster.self(), clientAddress);
    } else if (RunningNode.of(cluster.node()).servingTerm() != 0) {
      change = withRoles(change, members);
    }
    if (!isChanging && !change.steps().isEmpty()) {
      isChanging = true;
      cluster
          .dispatcher()
          .then(cluster.changeMembers(change), (next, failure) -> isChanging = false);
    }
  }

  /**
   * Removes a removed host, gives its vote to a learner, and grows a small catalog to three voters.
   */
  private MembershipChange withRoles(MembershipChange change, Membership members) {
    long voters = members.members().stream().filter(each -> hasVote(members, each.id())).count();
    // A vote that would only make the number even has been replaced by a resize, or adds nothing.
    boolean needsOwedVote = voters <= MIN_VOTERS || voters % 2 == 1;
    for (long id : catalog.removed) {
      if (members.contains(id)) {
        boolean passesVote = members.isVoter(id) || (hasVote(members, id) && needsOwedVote);
        return (passesVote ? withNewVoter(change, members, id) : change).remove(id);
      }
    }
    boolean grows =
        !catalog.hasPinnedVoters
            && voters < MIN_VOTERS
            && cluster.hostIds().stream().filter(cluster.host()::isReachable).count() >= MIN_VOTERS;
    return grows ? withNewVoter(change, members, 0) : change;
  }

  /** A voter that is being repaired is a learner for a while, and gets its vote back. */
  private static boolean hasVote(Membership members, long id) {
    return members.isVoter(id) || members.member(id).autoPromote();
  }

  /** Promotes the best learner, if any answers, in place of a host, or in addition for 0. */
  private MembershipChange withNewVoter(MembershipChange change, Membership members, long from) {
    List<Long> voters =
        members.members().stream().map(Member::id).filter(id -> hasVote(members, id)).toList();
    return cluster.node().status().progress().stream()
        .filter(Status.PeerProgress::active)
        .map(Status.PeerProgress::id)
        .filter(id -> members.learners().contains(id) && !voters.contains(id))
        .filter(id -> !catalog.removed.contains(id))
        .min(
            Comparator.<Long, Boolean>comparing(catalog.draining::contains)
                .thenComparing(bestTargetFirst(Zones.of(members), voters, from)))
        .map(change::promote)
        .orElse(change);
  }

  /** Zones only order the targets: if they ruled one out, a lost zone could not be drained. */
  Comparator<Long> bestTargetFirst(Zones zones, List<Long> voters, long from) {
    return zones.bestTargetFirst(voters, from).thenComparingInt(id -> catalog.shardsOf(id).size());
  }

  private void maybeStartMove() {
    if (isStartingMove || RunningNode.of(cluster.node()).servingTerm() == 0) {
      return;
    }
    for (long host : catalog.draining) {
      Change.Move move = nextMove(host);
      if (move != null) {
        isStartingMove = true;
        cluster
            .dispatcher()
            .then(
                cluster.client().propose(new Change.DrainMove(move)),
                (applied, failure) -> {
                  isStartingMove = false;
                  if (failure == null && applied.value().refusal().isEmpty()) {
                    maybeStartMove();
                  }
                });
        return;
      }
    }
  }

  /**
   * Leaves out the learners that an adopted group has brought along, which have addresses of their
   * own. The catalog does not record roles, so only a replica on this host can tell.
   */
  List<Long> votersOf(long id, Placement shard) {
    Membership members =
        cluster.host().find(id).map(node -> node.status().membership()).orElse(Membership.NONE);
    List<Long> learners =
        members.members().stream()
            .filter(each -> !members.isVoter(each.id()) && !each.autoPromote())
            .filter(each -> !Members.addressOf(each).equals(Members.sharedAddress(each.id())))
            .map(Member::id)
            .toList();
    return shard.replicas().stream().filter(host -> !learners.contains(host)).toList();
  }

  Change.@Nullable Move nextMove(long host) {
    if (catalog.moving.stream().filter(id -> catalog.known(id).move().from() == host).count()
        >= MAX_MOVES) {
      return null;
    }
    Zones zones = Zones.of(cluster.members());
    for (long id : catalog.shardsOf(host)) {
      Placement shard = catalog.known(id);
      if (shard.phase() == Phase.READY && cluster.hasQuorum(id, shard.replicas())) {
        Optional<Long> target =
            cluster
                .targetsFor(id)
                .filter(cluster::followsCatalog)
                .min(bestTargetFirst(zones, votersOf(id, shard), host));
        if (target.isPresent()) {
          return new Change.Move(id, host, target.get());
        }
      }
    }
    return null;
  }
}
