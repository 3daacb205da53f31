// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.tool.BuiltIn;
import dev.balsa.raft.simulator.tool.TallyService;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With repair on, power cuts reorder the last write on any number of disks. */
@Tag("slow")
class TornWritesTest {
  private static final Duration DURATION = Duration.ofSeconds(20);

  /** Which seed reaches a mark changes with the code, so the seeds run until all are reached. */
  private static final int MAX_SEEDS = 150;

  private static Set<String> reach(LongFunction<SimulationReport> seed, Object... marks) {
    List<String> wanted = Stream.of(marks).map(Object::toString).toList();
    Set<String> reached = new TreeSet<>();
    for (long next = 1; next <= MAX_SEEDS && !reached.containsAll(wanted); next++) {
      reached.addAll(seed.apply(next).marks().keySet());
    }
    assertThat(reached).containsAll(wanted);
    return reached;
  }

  private static LongFunction<SimulationReport> oneGroup(int members, Faults faults) {
    return seed ->
        BuiltIn.PLAIN
            .simulation()
            .members(members)
            .faults(faults)
            .duration(DURATION)
            .firstSeed(seed)
            .seeds(1)
            .check();
  }

  @Test
  void threeMembersDropATornEntryAlsoAfterASecondCut() {
    Set<String> reached =
        reach(
            oneGroup(3, Faults.tornPowerCuts().withRepair()),
            Situation.TORN_ON_SEVERAL,
            Situation.TORN_DROPPED,
            Situation.CUT_IN_CURE,
            Excuse.ABSENT_VOTER);
    assertThat(reached)
        .doesNotContain(
            Situation.REORDERING_WITHHELD.toString(), Situation.LOG_REPLACED.toString());
  }

  @Test
  void aSoleMemberDropsATornEntry() {
    reach(oneGroup(1, Faults.tornPowerCuts().withRepair()), Situation.TORN_DROPPED);
  }

  @Test
  void aTornEntryIsDroppedBesideALearnerAndInAJointConfiguration() {
    reach(
        oneGroup(3, Profile.named("torn-churn").faults()),
        Situation.TORN_DROPPED_WITH_LEARNER,
        Situation.TORN_DROPPED_IN_JOINT);
  }

  @Test
  void thePowerFailsBetweenTheTwoSyncsOfAConfiguration() {
    reach(oneGroup(3, Profile.named("torn-churn").faults()), Situation.CUT_BETWEEN_SYNCS);
  }

  @Test
  void oldVotersWhoseLastWritesAreCorruptDropNoCommittedCommand() {
    Faults faults = Profile.named("corrupt-last-writes").faults();
    reach(
        seed ->
            BuiltIn.PLAIN
                .simulation()
                .members(5)
                .faults(faults)
                .duration(Duration.ofMinutes(1))
                .firstSeed(seed)
                .seeds(1)
                .check(),
        Situation.LAST_WRITES_CORRUPT);
  }

  @Test
  void aTornEntryIsDroppedWithShards() {
    reach(
        seed ->
            ShardedSimulation.of(new TallyService(false, false))
                .faults(Faults.tornPowerCuts().withRepair())
                .duration(DURATION)
                .firstSeed(seed)
                .seeds(1)
                .check(),
        Situation.TORN_DROPPED_WITH_SHARDS);
  }

  @Test
  void withoutRepairTheReorderingIsWithheldFromAQuorum() {
    Set<String> reached =
        reach(
            oneGroup(3, Faults.tornPowerCuts()),
            Situation.REORDERING_WITHHELD,
            Withheld.REORDERING);
    assertThat(reached).doesNotContain(Situation.TORN_DROPPED.toString());
  }
}
