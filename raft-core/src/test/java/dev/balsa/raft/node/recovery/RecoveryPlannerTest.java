// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.RefusedException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RecoveryPlannerTest {
  private static final Membership JOINT =
      new Membership(
          new EntryId(1, 5),
          LongStream.rangeClosed(1, 5).mapToObj(id -> Member.of(id, "m" + id)).toList(),
          IdSet.of(3, 4, 5),
          IdSet.of(1, 2, 3),
          IdSet.EMPTY,
          IdSet.EMPTY,
          false,
          3,
          new Founding(7, 1));

  private final Map<Long, ReplicaReport> reports = new TreeMap<>();

  private void runs(long id, long leader) {
    MemberId host = new MemberId(id, 100 * id);
    reports.put(
        id,
        new ReplicaReport(
            host, JOINT, new EntryId(1, 9), 1, 9, 9, leader, true, true, false, false, false, ""));
  }

  private RecoveryPlan planWithoutCheckQuorum() {
    return new RecoveryPlanner(1, reports, List.of(), false).plan(0);
  }

  @Test
  void aJointConfigurationHasAQuorumOnlyInBothHalves() {
    LongStream.of(3, 4, 5).forEach(id -> runs(id, 0));
    assertThat(planWithoutCheckQuorum().voters()).containsExactly(3L, 4L, 5L);
    runs(2, 0);
    assertThatThrownBy(this::planWithoutCheckQuorum)
        .hasMessageContaining("it has a quorum")
        .isInstanceOfSatisfying(
            RefusedException.class,
            e -> assertThat(e.code()).isEqualTo(RefusedException.HAS_QUORUM));
  }

  @Test
  void independentRecoveriesAreNotRankedByTheirIndexes() {
    List<RecoveryPlan.Replica> replicas =
        LongStream.of(1, 2)
            .mapToObj(
                host -> {
                  Founding own = JOINT.founding().successor(9, host);
                  return new RecoveryPlan.Replica(
                      host, own, new EntryId(2, own.index()), own.index(), "");
                })
            .toList();
    for (RecoveryPlan.Replica source : replicas) {
      List<Long> voters = List.of(source.host());
      RecoveryPlan plan =
          new RecoveryPlan(
              1, source.host(), source.founding(), replicas, List.of(), voters, List.of());
      assertThat(plan.warnings())
          .anyMatch(line -> line.contains("has entries that the source lacks"))
          .noneMatch(line -> line.contains("Recover from host"));
    }
  }

  @Test
  void aStoredReplicaHasCommittedItsSnapshot() {
    RecoveredLog installed = RecoveredLog.fresh(new SnapshotMetadata(new EntryId(1, 9), JOINT));
    assertThat(ReplicaReport.ofStored(new MemberId(1, 100), installed).commit()).isEqualTo(9);
  }

  @Test
  void aFormerLeaderWithoutAReplicaHasNoQuorum() {
    runs(3, 1);
    reports.put(1L, ReplicaReport.ofStored(new MemberId(1, 100), null));
    assertThat(planWithoutCheckQuorum().voters()).containsExactly(3L);
  }
}
