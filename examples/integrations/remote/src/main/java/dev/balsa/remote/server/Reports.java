// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import com.google.protobuf.ByteString;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.shard.HostInfo;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.CheckReport;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.HaltReport;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.MemberReport;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.RepairReport;
import dev.balsa.remote.proto.ShardReport;
import dev.balsa.remote.proto.Target;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Describes a host for administrators. */
@NullMarked
final class Reports {
  private Reports() {}

  /** Reports one group, or all for 0. */
  static CompletableFuture<HostReport> inspect(
      LocalGroups groups, Target target, Executor executor) {
    long group = target.getGroup();
    // The authorizer may have allowed only this group, and a diagnosis covers all.
    boolean isDiagnosed = target.getDiagnosis() && group == 0;
    List<RaftNode<?>> nodes =
        groups.all().stream().filter(node -> group == 0 || node.group() == group).toList();
    // A leader refreshes its view of the followers in the loop iteration after a status() call. The
    // local read causes one; a stuck or stopped group is reported as it is.
    List<CompletableFuture<?>> refreshed = new ArrayList<>();
    for (RaftNode<?> node : nodes) {
      if (!node.status().progress().isEmpty()) {
        refreshed.add(
            node.readLocally(Calls.internal(() -> 0))
                .thenCompose(first -> node.readLocally(Calls.internal(() -> 0))));
      }
    }
    return CompletableFuture.allOf(refreshed.toArray(CompletableFuture<?>[]::new))
        .orTimeout(1, TimeUnit.SECONDS)
        .handleAsync((none, failure) -> host(groups, nodes, group, isDiagnosed), executor);
  }

  private static HostReport host(
      LocalGroups groups, List<RaftNode<?>> nodes, long group, boolean isDiagnosed) {
    RaftNode<?> main = groups.main();
    RaftHost host = groups.host();
    Status status = main.status();
    HostReport.Builder report =
        HostReport.newBuilder()
            .setId(main.self().id())
            .setFoundingId(groups.foundingId())
            .setProcessId(groups.processId())
            .setSharded(host != null)
            .setMainGroup(main.group())
            .setSupportedFeatureLevel(RaftHost.supportedFeatureLevel())
            .addAllHosts(members(status))
            .setHostsIndex(status.membership().id().index());
    nodes.forEach(node -> report.addGroups(group(node)));
    if (isDiagnosed) {
      report.setDiagnosis(ByteString.copyFrom(groups.report().encode()));
    }
    Shards<?, ?, ?> shards = groups.shards();
    if (shards != null) {
      shards
          .localProblems()
          .forEach(
              (shard, problem) -> {
                if (group == 0 || shard == group) {
                  report.putShardProblems(shard, Failures.oneLine(problem));
                }
              });
    }
    for (RepairStatus repair : host == null ? main.repairs() : host.repairs()) {
      if (group == 0 || repair.group() == group || repair.group() == RepairStatus.ALL_GROUPS) {
        report.addRepairs(
            RepairReport.newBuilder()
                .setGroup(repair.group())
                .setKind(repair.kind().name())
                .setPhase(repair.phase().name())
                .setDescription(repair.description()));
      }
    }
    return report.build();
  }

  private static GroupReport group(RaftNode<?> node) {
    Status status = node.status();
    long self = node.self().id();
    long halted = node.haltedEntry().map(HaltedEntry::index).orElse(0L);
    String progress = node.snapshotProgress().orElse("");
    List<String> problems =
        Stream.of(
                status.storageFull() ? "disk full" : "",
                status.diskStalled() ? "disk stalled" : "",
                status.snapshotFailures() > 0 ? "snapshots fail" : "",
                halted > 0 ? "halted at index " + halted : "",
                node.condition().isReopening() ? "reopening its database" : "",
                RunningNode.of(node).isCorrupt() ? "database corrupt" : "",
                node.condition().isRestoring() ? "waiting for a peer's state" : "",
                progress,
                node.oddMembers().contains(self) ? "state differs from the majority" : "",
                RunningNode.of(node).undecidedMembers().contains(self)
                    ? "state differs from a peer's"
                    : "",
                SessionTables.isFull(node) ? "session table full" : "",
                status.foundingConflict())
            .filter(problem -> !problem.isEmpty())
            .toList();
    GroupReport.Builder report = GroupReport.newBuilder();
    SessionTables.report(node).ifPresent(report::setSessionTable);
    return report
        .setId(node.group())
        .setState(node.state().name())
        .setLeader(status.leader())
        .setTerm(status.hardState().term())
        .setCommit(status.hardState().commit())
        .setApplied(status.appliedIndex())
        .setSnapshot(status.snapshotIndex())
        .setFeatureLevel(status.membership().featureLevel())
        .setApplicationVersion(node.applicationVersion())
        .addAllMembers(members(status))
        .addAllProblems(problems)
        .setStrict(GroupSettings.of(node).isStrict())
        .setHaltedIndex(halted)
        .setOdd(node.oddMembers().contains(self))
        .setRestoring(node.condition().isRestoring() || !progress.isEmpty())
        .build();
  }

  private static List<MemberReport> members(Status status) {
    Map<Long, Long> durable = new HashMap<>();
    status.progress().forEach(peer -> durable.put(peer.id(), peer.match()));
    if (status.leader() == status.self().id()) {
      durable.put(status.leader(), status.durableIndex());
    }
    List<MemberReport> reports = new ArrayList<>();
    for (Member member : status.membership().members()) {
      MemberReport.Builder report =
          MemberReport.newBuilder()
              .setId(member.id())
              .setVoter(status.membership().isVoter(member.id()))
              .setPeerAddress(Members.addressOf(member))
              .setClientAddress(member.clientAddress().orElse(""));
      Long index = durable.get(member.id());
      if (index != null) {
        report.setLag(Math.max(0, status.hardState().commit() - index));
      }
      reports.add(report.build());
    }
    return reports;
  }

  static HaltReport halt(HaltedEntry entry) {
    return HaltReport.newBuilder()
        .setIndex(entry.index())
        .setCommand(entry.command())
        .setFailure(entry.failure())
        .setPromised(entry.isPromised())
        .build();
  }

  static CheckReport check(StateCheck check) {
    CheckReport.Builder report =
        CheckReport.newBuilder().setIndex(check.index()).setVerdict(check.verdict().name());
    for (StateCheck.Replica replica : check.replicas()) {
      report
          .addReplicasBuilder()
          .setMember(replica.member())
          .setOutcome(replica.outcome().name())
          .setStateHash(replica.stateHash())
          .setSessionsHash(replica.sessionsHash())
          .setDetail(replica.detail());
    }
    return report.build();
  }

  /** Call this after a linearizable read of the catalog, which makes the view current. */
  static Placement withDeleted(Placement placement, Shards.LocalView view) {
    Placement.Builder result = placement.toBuilder();
    for (Shards.LocalView.Row row : view.rows()) {
      if (row.info() != null && row.info().phase() == ShardInfo.Phase.DELETED) {
        result.addDeleted(row.group());
      }
    }
    return result.build();
  }

  static Placement placement(List<ShardInfo> shards, List<HostInfo> hosts) {
    Placement.Builder placement = Placement.newBuilder();
    for (ShardInfo shard : shards) {
      placement.addShards(
          ShardReport.newBuilder()
              .setId(shard.id())
              .setPhase(shard.phase().name())
              .addAllHosts(shard.replicas())
              .setFrom(shard.from())
              .setTo(shard.to())
              .setApplicationVersion(shard.version())
              .setProblem(shard.problem()));
    }
    return placement
        .addAllDraining(hosts.stream().filter(HostInfo::isDraining).map(HostInfo::id).toList())
        .build();
  }
}
