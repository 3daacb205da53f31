// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.shard.UnexpectedReplica;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.RecoveryReport;
import dev.balsa.remote.proto.StoredReplica;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Converts recovery plans and unexpected replicas to and from their messages. */
@NullMarked
final class StoredReplicas {
  private StoredReplicas() {}

  static Placement addTo(Placement placement, List<UnexpectedReplica> unexpected) {
    Placement.Builder all = placement.toBuilder();
    for (UnexpectedReplica each : unexpected) {
      all.addUnexpected(
          replica(each.shard(), each.host(), each.founding(), each.last())
              .addAllMembers(each.members())
              .setProblem(each.reason()));
    }
    return all.build();
  }

  static RecoveryReport report(RecoveryPlan plan) {
    RecoveryReport.Builder report =
        RecoveryReport.newBuilder()
            .setGroup(plan.group())
            .setSource(plan.source())
            .setSupersededId(plan.superseded().id())
            .setSupersededIndex(plan.superseded().index())
            .addAllUnreachable(plan.unreachable())
            .addAllVoters(plan.voters())
            .addAllLearners(plan.learners())
            .addAllWarnings(plan.warnings());
    for (RecoveryPlan.Replica each : plan.replicas()) {
      report.addReplicas(
          replica(plan.group(), each.host(), each.founding(), each.last())
              .setCommit(each.commit())
              .setProblem(each.problem()));
    }
    return report.build();
  }

  static RecoveryPlan plan(RecoveryReport report) {
    List<RecoveryPlan.Replica> replicas = new ArrayList<>();
    for (StoredReplica each : report.getReplicasList()) {
      replicas.add(
          new RecoveryPlan.Replica(
              each.getHost(),
              new Founding(each.getFoundingId(), each.getFoundingIndex()),
              new EntryId(each.getLastTerm(), each.getLastIndex()),
              each.getCommit(),
              each.getProblem()));
    }
    return new RecoveryPlan(
        report.getGroup(),
        report.getSource(),
        new Founding(report.getSupersededId(), report.getSupersededIndex()),
        replicas,
        report.getUnreachableList(),
        report.getVotersList(),
        report.getLearnersList());
  }

  private static StoredReplica.Builder replica(
      long group, long host, Founding founding, EntryId last) {
    return StoredReplica.newBuilder()
        .setGroup(group)
        .setHost(host)
        .setFoundingId(founding.id())
        .setFoundingIndex(founding.index())
        .setLastTerm(last.term())
        .setLastIndex(last.index());
  }
}
