// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.Collection;
import java.util.List;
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
    RaftHost host, Catalog catalog, RaftNode<Applied<Change.Outcome>> node, Dispatcher dispatcher) {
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
    long end = dispatcher.millis() + host.options().requestTimeout().toMillis();
    return () -> dispatcher.millis() >= end;
  }

  List<Long> hostIds() {
    return members().members().stream()
        .map(Member::id)
        .filter(id -> !catalog.removed.contains(id))
        .toList();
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
  Stream<Long> targetsFor(Placement shard) {
    return hostIds().stream()
        .filter(id -> !catalog.draining.contains(id) && !shard.replicas().contains(id));
  }

  List<Long> unreachable(Collection<Long> hosts) {
    return hosts.stream().filter(id -> !host.isReachable(id)).toList();
  }

  boolean hasQuorum(Collection<Long> hosts) {
    return 2 * unreachable(hosts).size() < hosts.size();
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
        shard.phase(),
        shard.replicas(),
        move.from(),
        move.to(),
        shard.obsolete().keySet().stream().sorted().toList(),
        shard.version(),
        problemOf(shard));
  }

  private String problemOf(Placement shard) {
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
        && targetsFor(shard).noneMatch(host::isReachable)) {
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
    return node.readyTerm() != 0
        ? node.changeMembership(change)
        : node.requestMembershipChange(change);
  }
}
