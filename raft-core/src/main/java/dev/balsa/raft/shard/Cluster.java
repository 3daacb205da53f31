// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.model.GatedFeature.SHARD_INVENTORIES;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.quorum.Quorum;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * This host's view of the cluster: its replica of the catalog, and the hosts that are its members.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
record Cluster(
    RunningHost host,
    Catalog catalog,
    RaftNode<Applied<Change.Outcome>> node,
    Dispatcher dispatcher) {
  long self() {
    return host.self().id();
  }

  Membership members() {
    return node.status().membership();
  }

  TypedClient<Change, Change.Outcome> client() {
    return TypedClient.of(Change.CODEC, node);
  }

  /** For a change that is harmless if it is lost, repeated or late. For any thread. */
  CompletableFuture<?> report(Change change) {
    return client().propose(change);
  }

  /** Becomes true when a request timeout has passed. */
  BooleanSupplier timeout() {
    return timeouts(1);
  }

  BooleanSupplier timeouts(int count) {
    long end = dispatcher.millis() + count * host.options().requestTimeout().toMillis();
    return () -> dispatcher.millis() >= end;
  }

  List<Long> hostIds() {
    return members().members().stream()
        .map(Member::id)
        .filter(id -> !catalog.removed.contains(id))
        .toList();
  }

  /** The catalog's voters. */
  List<Long> voters() {
    return hostIds().stream().filter(members()::isVoter).toList();
  }

  Member requireHost(long id) {
    catalog.requireNotRemoved(id);
    Member member = members().member(id);
    if (member == null) {
      throw new ShardException(
          Reason.UNKNOWN_HOST,
          "there is no host " + id + ", only " + hostIds() + "; add it with addHost");
    }
    return member;
  }

  /** The hosts that a replica of this shard could move to. */
  Stream<Long> targetsFor(long shard) {
    return hostIds().stream()
        .filter(
            id ->
                !catalog.draining.contains(id)
                    && !catalog.known(shard).replicas().contains(id)
                    && !catalog.inventory(shard).isKeptOn(id));
  }

  /** Whether the commands of the inventory may be proposed; an old catalog is lifted first. */
  boolean keepsInventory() {
    return !catalog.inventories.isEmpty() || SHARD_INVENTORIES.isOn(wantedLevel());
  }

  /** An offline recovery of the catalog drops the other hosts, whose disks are then emptied. */
  boolean isLost(long id) {
    return keepsInventory()
        && catalog.known(id).phase() != Phase.DELETED
        && (catalog.inventory(id).configuration().isAnnounced() || holders(id).isEmpty());
  }

  /** Whether the shard is a copy that has never served, so that its source has all its data. */
  boolean isUnfinishedCopy(long id) {
    Configuration recorded = catalog.inventory(id).configuration();
    Placement shard = catalog.shards.get(id);
    return recorded.isAnnounced()
        && recorded.founding().isCopy()
        && shard != null
        && shard.phase() != Phase.DELETED;
  }

  /** The hosts of the placement that may have the shard's data. */
  List<Long> holders(long id) {
    Placement shard = catalog.known(id);
    return shard.hosts().stream()
        .filter(each -> shard.replicas().contains(each) || shard.servers().contains(each))
        .filter(each -> !catalog.inventory(id).empty().contains(each) && members().contains(each))
        .toList();
  }

  /** These hosts as the members of a shard, which has no addresses of its own. */
  static Members sharedMembers(List<Long> hosts) {
    Members members = Members.none();
    for (long each : hosts) {
      members = members.and(each, Members.sharedAddress(each), "");
    }
    return members;
  }

  void requireNotLost(long id) {
    if (isLost(id)) {
      String state = isUnfinishedCopy(id) ? " does not serve yet: " : " is lost: ";
      throw new ShardException(Reason.LOST, "shard " + id + state + problemOf(id));
    }
  }

  boolean hasQuorum(Collection<Long> hosts) {
    return Quorum.of(hosts).isMetBy(host::isReachable);
  }

  /** Whether a majority of these hosts is reachable and has the shard's data. */
  boolean hasQuorum(long id, Collection<Long> hosts) {
    Set<Long> empty = catalog.inventory(id).empty();
    return Quorum.of(hosts).isMetBy(each -> host.isReachable(each) && !empty.contains(each));
  }

  /** The leftovers of a shard, without those that an ordinary move is about to delete. */
  List<UnexpectedReplica> unexpected(long id) {
    Placement shard = catalog.shards.get(id);
    List<UnexpectedReplica> found = new ArrayList<>();
    new TreeMap<>(catalog.inventory(id).leftovers())
        .forEach(
            (on, leftover) -> {
              if (shard == null) {
                found.add(leftover.describe(id, on, "the catalog has no such shard"));
              } else if (!shard.obsolete().containsKey(on) || !hasQuorum(id, shard.replicas())) {
                found.add(leftover.describe(id, on, leftover.reasonIn(shard.phase())));
              }
            });
    return found;
  }

  /** For the catalog's leader. A connection alone does not show that. */
  boolean followsCatalog(long id) {
    return id == self()
        || (host.isReachable(id)
            && node.status().progress().stream()
                .anyMatch(peer -> peer.id() == id && peer.active()));
  }

  List<Long> unreachable(Collection<Long> hosts) {
    return hosts.stream().filter(id -> !host.isReachable(id)).toList();
  }

  List<HostInfo> describeHosts(Collection<Long> ids) {
    return members().members().stream()
        .filter(member -> ids.contains(member.id()))
        .map(
            member ->
                new HostInfo(
                    member.id(),
                    Members.addressOf(member),
                    member.clientAddress(),
                    catalog.shardsOf(member.id()).size(),
                    catalog.draining.contains(member.id()),
                    host.isReachable(member.id())))
        .toList();
  }

  ShardInfo describe(long id) {
    Placement shard = catalog.known(id);
    Placement.Move move = shard.isMoving() ? shard.move() : Placement.Move.NONE;

    return new ShardInfo(
        id,
        isLost(id) ? Phase.LOST : shard.phase(),
        shard.replicas(),
        move.from(),
        move.to(),
        shard.obsolete().keySet().stream().sorted().toList(),
        shard.version(),
        problemOf(id));
  }

  private String problemOf(long id) {
    List<String> problems = new ArrayList<>(List.of(obstacleOf(id, catalog.known(id))));
    problems.remove("");
    if (catalog.refusals.holds(id)) {
      problems.add("it refused the last raise of the version: " + catalog.refusals.problemOf(id));
    }
    unexpected(id)
        .forEach(
            each ->
                problems.add(
                    ReplicaFailures.problemPrefix(each.host()) + Leftovers.problem(each.reason())));
    return String.join("; ", problems);
  }

  private String obstacleOf(long id, Placement shard) {
    if (isLost(id) && catalog.inventory(id).configuration().isAnnounced()) {
      return isUnfinishedCopy(id)
          ? "it is being copied from another shard; if that was interrupted, repeat 'create --from'"
          : "it is being restored from a backup; if that was interrupted, repeat it";
    } else if (isLost(id)) {
      return "none of hosts "
          + shard.replicas()
          + " has its data; bring back a disk, reinstate an unexpected replica, restore a backup, or delete the shard (shard-lost: run 'balsa-admin status', or see docs/4-operate/runbook.md#shard-lost)"
          + (shard.problem().isEmpty() ? "" : "; " + shard.problem());
    }
    List<Long> down = unreachable(shard.hosts());
    if (!down.isEmpty()) {
      return "hosts "
          + down
          + " are unreachable"
          + (shard.problem().isEmpty() ? "" : "; " + shard.problem());
    } else if (!shard.problem().isEmpty()) {
      return shard.problem();
    } else if (shard.phase() == Phase.JOINING) {
      return "host "
          + shard.move().to()
          + " has not started its replica yet; if this lasts, see its log";
    } else if (shard.replicas().stream().anyMatch(catalog.draining::contains)
        && targetsFor(id).noneMatch(host::isReachable)) {
      return "no reachable host can take the replica of a drained host; add one, or call cancelDrain";
    }
    return "";
  }

  /**
   * The feature level that shards are raised to: the catalog's, once it is committed; else 0. A
   * higher one would end a rollback that the operator has kept.
   */
  int wantedLevel() {
    Status status = node.status();
    return isCommitted(status) ? status.membership().featureLevel() : 0;
  }

  static boolean isCommitted(Status status) {
    return status.membership().id().index() <= status.hardState().commit()
        && !status.membership().isJoint();
  }

  /** Only a leader can change the members while a founder has never started. */
  CompletableFuture<Membership> changeMembers(MembershipChange change) {
    return RunningNode.of(node).servingTerm() != 0
        ? node.changeMembership(change)
        : node.requestMembershipChange(change);
  }
}
