// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.RejectingModel;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Both simulations compare rejections with the model. Where a test reads a counterexample, every
 * result of its workload is wrong in the same way, so it does not matter which one is reported.
 */
@Tag("slow")
class RejectionsTest {
  record Change(long cents) {}

  private static final Codec<Change> CHANGES = Codec.of(Change.class);

  /** Which withdrawals an account rejects, and with which code. */
  private record Rule(long floor, String code) {}

  private static final Rule RIGHT = new Rule(0, "overdrawn");
  private static final Rule ALWAYS = new Rule(Long.MAX_VALUE, "overdrawn");
  private static final Rule NEVER = new Rule(Long.MIN_VALUE, "overdrawn");
  private static final Rule WRONG_CODE = new Rule(0, "frozen");
  private static final Rule THROWS = new Rule(0, "");

  private static final class Account extends TypedStateMachine<Change, Long, Long> {
    private final Rule rule;
    private long balance;

    Account(Rule rule) {
      super(CHANGES, Codec.LONG, Codec.LONG);
      this.rule = rule;
    }

    @Override
    protected Long apply(Change change, long index) {
      if (change.cents() < 0 && balance + change.cents() < rule.floor()) {
        if (rule.equals(THROWS)) {
          throw new IllegalArgumentException("overdrawn");
        }
        throw RejectedException.of(rule.code(), "the balance is " + balance);
      }
      balance += change.cents();
      return balance;
    }

    @Override
    protected Long state() {
      return balance;
    }

    @Override
    protected void restoreState(Long state) {
      balance = state;
    }
  }

  private enum Kind {
    PREDICTS,
    /** Clients only withdraw from the empty account, so the model rejects every command. */
    PREDICTS_ALL,
    /** Clients only withdraw, and the model allows any overdraft. */
    PREDICTS_NONE,
    /** A plain model that returns -1 for an overdraft. */
    CHANGES_NOTHING,
    /** A plain model that accepts every change. */
    IGNORES;

    Change draw(Chance chance) {
      return new Change(this == PREDICTS_ALL || this == PREDICTS_NONE ? -1 : chance.below(10) - 6);
    }

    <I> Model<Long, I, Long> model(Function<I, Change> change) {
      Model<Long, I, Long> sums =
          Model.of(
              0L,
              (balance, input) -> {
                long sum = balance + change.apply(input).cents();
                return sum < 0 && this == CHANGES_NOTHING
                    ? new Model.Step<>(balance, -1L)
                    : new Model.Step<>(sum, sum);
              });
      return this == CHANGES_NOTHING || this == IGNORES
          ? sums
          : RejectingModel.of(
              sums,
              (balance, input) ->
                  this != PREDICTS_NONE && balance + change.apply(input).cents() < 0
                      ? Optional.of("overdrawn")
                      : Optional.empty());
    }
  }

  private record OneGroup(Rule rule, Kind kind)
      implements Service<Account, Applied<Long>, Change, Long> {
    @Override
    public Account machine() {
      return new Account(rule);
    }

    @Override
    public Call<Account, Applied<Long>, Change, Long> call(
        Chance chance, long client, long sequence) {
      Change change = kind.draw(chance);
      return switch (chance.below(3)) {
        case 0 -> Call.typed(change, CHANGES, change, sum -> sum);
        case 1 -> Call.inSession(change, CHANGES, change, sum -> sum);
        default -> Call.once(change, CHANGES, client + "/" + sequence, change, sum -> sum);
      };
    }

    @Override
    public Model<?, Change, Long> model() {
      return kind.model(change -> change);
    }
  }

  private record Sharded(Rule rule, Kind kind) implements ShardedService<Change, Long, Account> {
    @Override
    public Codec<Change> commands() {
      return CHANGES;
    }

    @Override
    public Account machine(long shard) {
      return new Account(rule);
    }

    @Override
    public Change command(Chance chance, long shard) {
      return kind.draw(chance);
    }

    @Override
    public Model<?, Input<Change>, Long> model() {
      return kind.model(Input::command);
    }

    @Override
    public String describeState(Account account) {
      return "balance " + account.balance;
    }
  }

  private static Simulation<?> oneGroup(Rule rule, Kind kind) {
    return Simulation.of(new OneGroup(rule, kind))
        .preset()
        .faults(Faults.none())
        .duration(Duration.ofSeconds(4));
  }

  private static ShardedSimulation<?> sharded(Rule rule, Kind kind) {
    return ShardedSimulation.of(new Sharded(rule, kind))
        .preset()
        .faults(Faults.none())
        .shards(1)
        .duration(Duration.ofSeconds(1));
  }

  private static List<SeedResult> both(Rule rule, Kind kind) {
    return List.of(oneGroup(rule, kind).run(1), sharded(rule, kind).run(1));
  }

  @Test
  void predictedRejectionsPass() {
    for (SeedResult result : both(RIGHT, Kind.PREDICTS)) {
      assertThat(result.violation()).isNull();
      assertThat(result.uncheckedRejections()).isZero();
    }
  }

  @Test
  void aWrongRuleFailsAmongCorrectResults() {
    for (Rule rule : List.of(ALWAYS, NEVER, WRONG_CODE)) {
      assertThat(oneGroup(rule, Kind.PREDICTS).run(1).violation()).contains("Linearizability:");
      assertThat(sharded(rule, Kind.PREDICTS).run(1).violation()).contains("Model:");
    }
  }

  @Test
  void anUnexpectedRejectionFails() {
    for (SeedResult result : both(ALWAYS, Kind.PREDICTS_NONE)) {
      assertThat(result.violation()).containsPattern("(->|returned) rejection \"overdrawn\"");
    }
  }

  @Test
  void aMissingRejectionFails() {
    for (SeedResult result : both(NEVER, Kind.PREDICTS_ALL)) {
      assertThat(result.violation()).containsPattern("(expected|returns) rejection \"overdrawn\"");
    }
  }

  @Test
  void aWrongCodeFails() {
    for (SeedResult result : both(WRONG_CODE, Kind.PREDICTS_ALL)) {
      assertThat(result.violation()).contains("rejection \"frozen\"", "rejection \"overdrawn\"");
    }
  }

  @Test
  void anExceptionIsReportedInAFewLinesWithItsCommandAndTheTraceHasCommandsAsText() {
    // The files are named by their seed, which other tests must not use.
    for (ThrowingCallable check :
        List.<ThrowingCallable>of(
            Simulation.of(new OneGroup(THROWS, Kind.PREDICTS))
                    .faults(Faults.none())
                    .firstSeed(9_100)
                ::check,
            sharded(THROWS, Kind.PREDICTS).firstSeed(9_200)::check)) {
      SimulationFailure failure = catchThrowableOfType(SimulationFailure.class, check);

      assertThat(failure.getMessage())
          .containsPattern("applying Change\\[cents=-\\d] threw .*IllegalArgumentException")
          .contains("RejectionsTest$Account.apply(")
          .doesNotContain("at dev.balsa.raft.", "AppendEntries");
      assertThat(failure.getMessage().lines()).hasSizeLessThan(10);
      assertThat(Simulation.directory().resolve(failure.result().seed() + ".txt"))
          .content()
          .contains("at dev.balsa.raft.")
          .containsPattern("AppendEntries.* Change\\[cents=");
    }
  }

  @Test
  void aPlainModelOfAShardDoesNotSeeRejectionsAndTheReportCountsThem() {
    SimulationReport report = sharded(ALWAYS, Kind.IGNORES).seeds(1).check();

    assertThat(report.uncheckedRejections()).isPositive();
    assertThat(report.toString())
        .contains(report.uncheckedRejections() + " rejections not checked");
  }

  @Test
  void aPlainModelOfOneGroupAcceptsARejectionOnlyWhereItChangesNothing() {
    assertThat(oneGroup(RIGHT, Kind.CHANGES_NOTHING).seeds(1).check().uncheckedRejections())
        .isPositive();
    assertThat(oneGroup(ALWAYS, Kind.CHANGES_NOTHING).run(1).violation())
        .contains("predict them with a RejectingModel");
  }
}
