// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Halts, skips, passing faults, lost transactions and replaced states take effect, and pass. */
@Tag("slow")
class ApplyFaultsTest {
  private static final Duration DURATION = Duration.ofSeconds(6);
  private static final Faults MIXED = Profile.named("mixed").faults();
  private static final List<String> KINDS =
      List.of("halt", "skip", "replace-state", "reopen", "lost-transaction", "apply-error");

  /** Each kind twice, for 0.8 s, one after the other. */
  private static String[] strikes(List<String> kinds, long seed) {
    List<String> strikes = new ArrayList<>();
    long at = 1_000_000_000;
    for (String kind : Collections.nCopies(2, kinds).stream().flatMap(List::stream).toList()) {
      strikes.add("%s %s 800000000 %s".formatted(kind, at, seed * 100 + strikes.size()));
      at += 2_000_000_000L / kinds.size();
    }
    return strikes.toArray(String[]::new);
  }

  private static void assertTakeEffect(List<String> kinds, Function<Long, SeedResult> run) {
    SimulationReport report = SimulationReport.NONE;
    long seed = 0;
    do {
      SeedResult result = run.apply(++seed);
      assertThat(result.violation()).as("seed %s", seed).isNull();
      report = report.plus(result);
    } while (seed < 10 && report.faultsWithoutEffect().stream().anyMatch(kinds::contains));
    assertThat(report.faultsWithoutEffect()).doesNotContainAnyElementsOf(kinds);
  }

  private static Function<Long, SeedResult> oneGroup(BuiltIn service, List<String> kinds) {
    return seed ->
        service
            .simulation()
            .preset()
            .duration(DURATION)
            .faults(Faults.exactly(strikes(kinds, seed)))
            .run(seed);
  }

  /** The seeds of the mixed profile whose groups can skip by themselves. */
  private static LongStream automaticSeeds() {
    return LongStream.iterate(1, seed -> seed + 1)
        .filter(seed -> MIXED.features(seed).containsAll(Set.of("automatic-skips", "preset")));
  }

  @Test
  void everyKindTakesEffectOnADatabase() {
    assertTakeEffect(KINDS, oneGroup(BuiltIn.TIMED_DURABLE, KINDS));
  }

  @Test
  void aStateInMemoryHaltsSkipsAndIsReplaced() {
    List<String> kinds = KINDS.subList(0, 3);
    assertTakeEffect(kinds, oneGroup(BuiltIn.SESSIONS, kinds));
  }

  @Test
  void everyKindTakesEffectOnShards() {
    assertTakeEffect(
        KINDS,
        seed ->
            ShardedSimulation.of(new TallyService(true, true))
                .shards(1)
                .duration(DURATION)
                .faults(Faults.exactly(strikes(KINDS, seed)))
                .run(seed));
  }

  @Test
  void aNewCommandIsSkippedWithoutTheOperator() {
    List<String> trace = new ArrayList<>();
    long seed = automaticSeeds().findFirst().orElseThrow();
    SeedResult result =
        BuiltIn.SESSIONS
            .simulation()
            .duration(DURATION)
            .faults(MIXED.only("skip 3000000000 3000000000 01"))
            .trace(trace::add)
            .run(seed);

    assertThat(result.violation()).isNull();
    assertThat(SimulationReport.NONE.plus(result).faultsWithoutEffect()).isEmpty();
    assertThat(trace).noneMatch(line -> line.contains("operator skips"));
  }

  @Test
  void anAnsweredCommandThatFailsInAReplayIsNotSkipped() {
    long[] seeds = automaticSeeds().limit(10).toArray();
    assertTakeEffect(
        List.of("halt"),
        number ->
            BuiltIn.SESSIONS
                .simulation()
                .duration(DURATION)
                .faults(MIXED.only("halt 2000000000 4000000000 01"))
                .run(seeds[number.intValue() - 1]));
  }

  @Test
  void anAutomaticSkipDoesNotHideABugInApply() {
    SessionService service =
        new SessionService(
            () ->
                new SessionLedger() {
                  @Override
                  protected Long apply(byte[] command, long index) {
                    if (index > 30) {
                      throw new ArithmeticException("the service's own bug");
                    }
                    return super.apply(command, index);
                  }
                });
    long seed = automaticSeeds().findFirst().orElseThrow();

    assertThat(Simulation.of(service).faults(MIXED.only()).run(seed).violation())
        .contains("failed in apply", "the service's own bug");
  }

  @Test
  void aRestoreThatForgetsAFieldIsNamed() {
    SessionService service =
        new SessionService(
            () ->
                new SessionLedger() {
                  @Override
                  protected void restoreState(byte[] state) {}
                });

    assertThat(Simulation.of(service).faults(Faults.powerCuts()).run(1).violation())
        .contains("right after a restore: restoreState (or restore) forgets a field");
  }

  @Test
  void aReopenedDatabaseThatKeepsTheFailedWriteIsNamed() {
    SessionService service =
        new SessionService(
            () ->
                new DurableLedger() {
                  @Override
                  protected long reopenDatabaseAfterFailure() {
                    try {
                      writePending();
                    } catch (IOException e) {
                      throw new UncheckedIOException(e);
                    }
                    return super.reopenDatabaseAfterFailure();
                  }
                });
    Faults faults =
        Faults.exactly(
            LongStream.range(1, 60)
                .mapToObj(i -> "reopen %s 50000000 %s".formatted(i * 100_000_000, i))
                .toArray(String[]::new));

    assertThatThrownBy(Simulation.of(service).duration(DURATION).faults(faults).seeds(10)::check)
        .hasMessageContaining("have different states")
        .hasMessageContaining("after a failure, without a restart");
  }
}
