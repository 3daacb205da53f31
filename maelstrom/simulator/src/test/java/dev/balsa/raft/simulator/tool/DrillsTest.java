// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class DrillsTest {
  private static final Profile DRILLS = Profile.named("shard-drills");

  private static SeedResult run(FaultKind drill, long seed) {
    SeedResult result =
        ShardedSimulation.of(new TallyService(true, seed % 2 == 0))
            .duration(Duration.ofSeconds(1))
            .faults(DRILLS.faults().only(drill + " 100000000 0 " + seed))
            .run(seed);
    assertThat(result.violation()).as("%s, seed %s", drill, seed).isNull();
    assertThat(result.faults()).containsEntry(drill.toString(), 1L);
    return result;
  }

  @Test
  void eachProblemHasADrillAndTheAdviceMakesTheClusterWhole() {
    List<FaultKind> drills = FaultKind.all().stream().filter(FaultKind::isDrill).toList();
    assertThat(drills).hasSize(34);
    List<String> undrilled =
        new ArrayList<>(
            Arrays.stream(ProblemKind.values()).map(kind -> "problem-" + kind).toList());
    // All simulated hosts run one program. ConversionTest follows the advice for a mixture.
    undrilled.remove("problem-" + ProblemKind.MIXED_PROGRAMS);
    // The simulator has one thread, so nothing runs while a state machine is inside a call.
    undrilled.remove("problem-" + ProblemKind.GROUP_BLOCKED);
    // The simulated operator repeats a copy by itself. ShardCopyTest checks the diagnosis.
    undrilled.remove("problem-" + ProblemKind.COPYING);
    undrilled.remove("problem-" + ProblemKind.COPY_STALLED);
    // The simulated machines' codecs never fail. UnencodableStateTest follows this advice.
    undrilled.remove("problem-" + ProblemKind.STATE_UNENCODABLE);
    // It needs a power cut beside a voter that stays away. PowerCutDrillsTest follows this advice.
    undrilled.remove("problem-" + ProblemKind.TORN_WRITE);
    // The simulated operator gives the order by itself. InitCommandTest follows this advice.
    undrilled.remove("problem-" + ProblemKind.NOT_FOUNDED);
    for (int i = 0; i < drills.size(); i++) {
      // The later drills get even seeds, which have databases.
      long seed = i < 11 ? i + 1L : 2;
      SeedResult result = run(drills.get(i), seed);
      undrilled.removeAll(result.marks());
      assertThat(result.marks()).contains("resize");
      if (drills.get(i).toString().endsWith("-from-backup")) {
        assertThat(result.marks())
            .contains("backup", "restore")
            .doesNotContain(Excuse.HISTORY_REWRITTEN.toString());
      }
      if (drills.get(i).equals(FaultKind.RESTORED_LEFTOVER)) {
        assertThat(result.marks()).contains(Excuse.OUTDATED_REPLAY.toString());
      }
    }
    // This drill belongs to the profile useless-voters.
    undrilled.removeAll(run(FaultKind.BLOCKED_LOOP, 1).marks());
    // A lost host returns in half of the seeds, with or without writes that the survivor lacks.
    for (long seed = 1; seed <= 20 && !undrilled.isEmpty(); seed++) {
      undrilled.removeAll(run(FaultKind.LOST_QUORUM, seed).marks());
    }
    assertThat(undrilled).isEmpty();
  }

  /** The host crashes between the installation and the shard's first report to the catalog. */
  @Test
  void aRepeatedRestoreSetsAsideTheDatabaseOfTheInterruptedOne() {
    StringWriter output = new StringWriter();
    PrintWriter out = new PrintWriter(output, true);
    String[] arguments = {"--seed", "916221434156", "--profile", "shard-drills"};

    assertThat(Simulate.run(out, out, arguments)).as("%s", output).isZero();
  }

  @Test
  void anEarlyCheckFindsAnEditedReplicaWithoutTheOperator() {
    long seed =
        LongStream.range(1, 100)
            .filter(each -> DRILLS.faults().features(each).contains("early-checks"))
            .filter(each -> !DRILLS.faults().features(each).contains("preset"))
            .findFirst()
            .orElseThrow();
    assertThat(run(FaultKind.EDITED_REPLICA, seed).marks())
        .contains("problem-replicas-differ", Marks.met("edited-replica", "early-checks"));
  }

  @Test
  @Tag("extended")
  void aSecondTroubleDuringTheRemedyLosesNothingUnnamed() {
    for (long seed = 1; seed <= 20; seed++) {
      assertThat(run(FaultKind.INTERRUPTED_REMEDY, seed).marks()).contains("problem-no-quorum");
    }
  }

  @Test
  void removedHostsThatReturnAreFencedAlsoWithoutDatabases() {
    assertThat(run(FaultKind.REMOVED_HOSTS_RETURN, 1).marks()).contains("recover");
  }

  @Test
  void backupAndRestoreMeetDiskErrors() {
    List<String> missing = new ArrayList<>(List.of("backup-disk-error", "restore-disk-error"));
    for (long seed = 1; seed <= 10 && !missing.isEmpty(); seed++) {
      missing.removeAll(run(FaultKind.CLUSTER_FROM_BACKUP, seed).marks());
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void removedHostsReturnAlsoAfterTheWorkloadHasRemovedAnother() {
    SeedResult result =
        ShardedSimulation.of(new TallyService(false, false))
            .duration(Duration.ofSeconds(5))
            .faults(DRILLS.faults().only("removed-hosts-return 4999000000 0 1"))
            .run(1);
    assertThat(result.violation()).isNull();
    assertThat(result.faults()).containsEntry("remove-host", 3L);
  }

  @Test
  void aLostQuorumIsRecoveredWithAllCheckersOnAndReplays() {
    SeedResult result = run(FaultKind.LOST_QUORUM, 2);
    assertThat(result.marks())
        .contains("recover", Excuse.BETWEEN_FOUNDINGS.toString())
        .doesNotContain(Excuse.HISTORY_REWRITTEN.toString());
    assertThat(run(FaultKind.LOST_QUORUM, 2).traceHash()).isEqualTo(result.traceHash());
  }
}
