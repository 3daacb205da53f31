// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.common.HostNames;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a server stands for: one group, or a host with shards.
 *
 * @param main the only group, or the catalog; its members are the hosts
 */
@NullMarked
public record LocalGroups(
    RaftNode<?> main, @Nullable RaftHost host, @Nullable Shards<?, ?, ?> shards) {
  private static final long JVM_ID = new SecureRandom().nextLong();

  /** Gives the only group its real id, so that 0 is no way around the authorizer. */
  long resolve(long group) {
    return group == 0 && shards == null ? main.group() : group;
  }

  List<RaftNode<?>> all() {
    if (host == null) {
      return List.of(main);
    }
    List<RaftNode<?>> nodes = new ArrayList<>();
    for (long id : new TreeSet<>(host.runningGroups())) {
      host.find(id).ifPresent(nodes::add);
    }
    return List.copyOf(nodes);
  }

  public RaftNode<?> node(long group) {
    if (group == 0 || group == main.group()) {
      return main;
    }
    if (host == null) {
      throw new RequestRefusedException(
          "UNKNOWN_SHARD",
          "this service has only group " + main.group() + ", not " + group + "; name no shard");
    }
    return host.find(group)
        .orElseThrow(
            () ->
                new RequestRefusedException(
                    "NOT_HERE",
                    "host "
                        + main.self().id()
                        + " does not run group "
                        + group
                        + "; use one of its hosts"));
  }

  Shards<?, ?, ?> requireShards() {
    if (shards == null) {
      throw new RequestRefusedException(
          "INVALID",
          "this service has one group and no shards; add, promote and remove members instead");
    }
    return shards;
  }

  HostReport report() {
    return shards == null ? HostReport.of(main) : HostReport.of(shards);
  }

  CompletableFuture<RecoveryPlan> planRecovery(long group, long source) {
    return shards == null
        ? main.host().planRecovery(node(group).group(), source)
        : shards.planRecovery(group, source);
  }

  /** Asks the hosts alone, and not the catalog. */
  CompletableFuture<RecoveryPlan> previewRecovery(long group) {
    return shards == null ? planRecovery(group, 0) : main.host().planRecovery(group, 0);
  }

  CompletableFuture<Founding> recover(RecoveryPlan plan) {
    // node() refuses the host's other groups, which this server does not administer.
    return shards == null ? node(plan.group()).host().recover(plan) : shards.recover(plan);
  }

  /** The same on all servers of one host, and different for each host in a JVM. */
  long processId() {
    return JVM_ID + System.identityHashCode(main.host());
  }

  /** Identifies the cluster. It is 0 until committed, because another leader could replace it. */
  public long foundingId() {
    Status status = main.status();
    Founding founding = status.membership().founding();
    return status.hardState().commit() >= founding.index() ? founding.id() : 0;
  }

  Membership hosts() {
    return main.status().membership();
  }

  /** The names in the peer and client addresses of all hosts. */
  HostNames hostNames() {
    Membership hosts = hosts();
    List<String> addresses = new ArrayList<>();
    for (Member member : hosts.members()) {
      addresses.add(Members.addressOf(member));
      hosts.clientAddress(member.id()).ifPresent(addresses::add);
    }
    return new HostNames(addresses);
  }

  /** The client address of the group's leader, unless that is this host or unknown. */
  String otherLeader(RaftNode<?> node) {
    return RunningNode.of(node).servingTerm() != 0
        ? ""
        : hosts().clientAddress(node.status().leader()).orElse("");
  }
}
