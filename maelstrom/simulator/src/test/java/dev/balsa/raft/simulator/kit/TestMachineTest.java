// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.kit.Leases.Acquire;
import dev.balsa.raft.simulator.kit.Leases.Command;
import dev.balsa.raft.simulator.kit.Leases.Release;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TestMachineTest {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final Acquire PRINTER = new Acquire("printer", Duration.ofMinutes(5));

  private final TestMachine<Command, Instant, Leases> test =
      TestMachine.start(Command.CODEC, Leases::new);

  static final class NewLeases extends Leases implements Versioned {
    @Override
    public int supportedVersion() {
      return 2;
    }
  }

  @AfterEach
  void close() {
    test.close();
  }

  @Test
  void aLeaseSurvivesARestartAndEnds() {
    try (var leases = TestMachine.startWithTwin(Command.CODEC, Leases::new)) {
      Instant end = leases.apply(new Acquire("printer", Duration.ofMinutes(5)));
      assertThat(end).isEqualTo("2030-01-01T00:05:00Z");

      leases.snapshot();
      leases.restart();
      assertThat(leases.read(Leases::count)).isEqualTo(1);

      leases.advance(Duration.ofMinutes(5));
      assertThat(leases.read(Leases::count)).isZero();
    }
  }

  @Test
  @Tag("slow")
  void commandsAndDeadlinesGetExactlyTheClocksTime() {
    Random random = new Random(1);
    for (int round = 0; round < 200; round++) {
      test.advance(Duration.ofMillis(random.nextInt(3) * random.nextLong(5_000)));
      Duration length = Duration.ofMillis(1 + random.nextInt(random.nextBoolean() ? 3 : 30_000));
      Instant end = test.now().plus(length);
      assertThat(test.apply(new Acquire("a", length))).isEqualTo(end);
      if (random.nextInt(4) == 0) {
        test.restart();
      }
      test.advance(length.minusMillis(1));
      if (random.nextInt(4) == 0) {
        test.restart();
      }
      assertThat(test.read(Leases::count)).as("round %s", round).isEqualTo(1);
      test.advance(Duration.ofMillis(1));
      assertThat(test.now()).isEqualTo(end);
      assertThat(test.read(Leases::count)).as("round %s", round).isZero();
    }
  }

  @Test
  void oneAdvanceFiresEachDeadlineAndTimerAtItsOwnTime() {
    Instant late = test.apply(new Acquire("late", Duration.ofDays(30).plusMillis(7)));
    Instant early = test.apply(new Acquire("early", Duration.ofMillis(1234)));
    CompletableFuture<Instant> timer =
        test.node().after(Duration.ofHours(1)).thenApply(none -> test.now());

    test.advance(Duration.ofDays(365));

    assertThat(test.<List<Instant>>read(leases -> new ArrayList<>(leases.timers)))
        .containsExactly(early, late);
    assertThat(timer).isCompletedWithValue(START.plusSeconds(3600));
  }

  @Test
  void aRestartReplaysTheLogAfterTheLastSnapshot() {
    test.apply(PRINTER);
    test.restart();
    assertThat(test.<Integer>read(leases -> leases.applied)).isEqualTo(1);

    test.snapshot();
    test.restart();
    assertThat(test.<Integer>read(leases -> leases.applied)).isZero();
    assertThat(test.read(Leases::count)).isEqualTo(1);
    assertThat(test.now()).isEqualTo(START);
  }

  @Test
  void aKeySurvivesARestartAndExpires() {
    assertThat(test.applyOnce("key", PRINTER).isDuplicate()).isFalse();
    test.snapshot();
    test.restart();
    assertThat(test.applyOnce("key", PRINTER).isDuplicate()).isTrue();
    test.advance(Duration.ofHours(2));
    assertThat(test.applyOnce("key", PRINTER).isDuplicate()).isFalse();
  }

  @Test
  void aRejectionIsThrownAndTheMachineGoesOn() {
    test.apply(PRINTER);
    assertThatThrownBy(() -> test.apply(PRINTER))
        .isInstanceOfSatisfying(
            RejectedException.class, e -> assertThat(e.code()).isEqualTo("taken"));
    assertThat(test.read(Leases::count)).isEqualTo(1);
  }

  @Test
  void anUpgradeEnablesNewCommandsAndEndsTheRollback() {
    test.restart(NewLeases::new);
    assertThatThrownBy(() -> test.apply(new Release("printer")))
        .isInstanceOf(RejectedException.class);
    test.await(test.node().raiseApplicationVersion(2));
    test.apply(new Release("printer"));

    assertThatThrownBy(() -> test.restart(Leases::new))
        .hasStackTraceContaining("supports only version 1");
    test.restart(NewLeases::new);
    assertThat(test.node().applicationVersion()).isEqualTo(2);
  }

  @Test
  void aBugInApplyIsTheCauseAndCorrectedCodeAppliesTheCommand() {
    RuntimeException bug = new ArithmeticException("bug");
    test.restart(
        () ->
            new Leases() {
              @Override
              protected Instant apply(Command command, long index) {
                throw bug;
              }
            });
    assertThatThrownBy(() -> test.apply(PRINTER)).rootCause().isSameAs(bug);
    assertThatThrownBy(test::restart).rootCause().isSameAs(bug);

    test.restart(Leases::new);
    assertThat(test.read(Leases::count)).isEqualTo(1);
  }

  @Test
  void aBugInOnTimeFailsTheAdvance() {
    AssertionError bug = new AssertionError("bug");
    test.restart(
        () ->
            new Leases() {
              @Override
              public void onTime(Instant now) {
                throw bug;
              }
            });
    test.apply(PRINTER);
    assertThatThrownBy(() -> test.advance(Duration.ofDays(1))).rootCause().isSameAs(bug);
  }

  @Test
  void optionsApply() {
    try (var small = TestMachine.start(Command.CODEC, Leases::new, o -> o.maxCommandBytes(2048))) {
      assertThatThrownBy(() -> small.apply(new Acquire("x".repeat(2048), Duration.ZERO)))
          .isInstanceOf(RefusedException.class);
    }
    test.apply(new Acquire("x".repeat(3 << 20), Duration.ofDays(1)));
    test.restart();
    assertThat(test.read(Leases::count)).isEqualTo(1);
  }

  @Test
  void misuseIsNamed() {
    assertThatThrownBy(() -> test.advance(Duration.ofSeconds(-1))).hasMessageContaining("PT-1S");
    assertThatThrownBy(() -> test.advance(Duration.ofSeconds(Long.MAX_VALUE)))
        .hasMessageContaining("0 to 36500 days");
    assertThatThrownBy(() -> test.client().propose(PRINTER).join())
        .hasMessageContaining("deadlock");
    Leases only = new Leases();
    test.restart(() -> only);
    assertThatThrownBy(test::restart).hasMessageContaining("each start needs a new machine");
    assertThatThrownBy(test::node).hasMessageContaining("the last restart failed");
    test.close();
    assertThatThrownBy(() -> test.apply(PRINTER)).hasMessageContaining("closed");
    assertThatThrownBy(test::restart).hasMessageContaining("closed");
  }

  private static final class Cents extends SumMachine implements Versioned {
    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    public List<Migration> migrations() {
      return List.of(Migration.of(2, () -> restoreState(total * 100))); // from euros to cents
    }
  }

  @Test
  void aRaiseRunsTheMigrationOnce() {
    try (var test = TestMachine.start(Codec.LONG, SumMachine::new)) {
      test.apply(3L);
      assertThatThrownBy(() -> test.raiseVersion(2)).hasMessageContaining("supports version 1");
      test.restart(Cents::new);
      test.raiseVersion(2);
      test.restart();
      assertThat(test.apply(1L)).isEqualTo(301);
    }
    try (var test = TestMachine.start(Codec.LONG, Cents::new)) {
      assertThat(test.read(Cents::version)).isEqualTo(2);
    }
  }
}
