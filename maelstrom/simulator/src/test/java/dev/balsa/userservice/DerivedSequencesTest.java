// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.TypedSimulation;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Derived commands reach states that need several commands on one entity, and shrink to those. */
@Tag("slow")
class DerivedSequencesTest {
  sealed interface Command {}

  record Open(String tenant) implements Command {}

  /** No result has a component of a similar name. */
  record Fund(long ref, int units) implements Command {}

  record Reserve(long ref, long amount, Instant until) implements Command {}

  record Commit(String voucher, long revision) implements Command {}

  record Close(long ref) implements Command {}

  sealed interface Result {}

  record Opened(long number, long quota, Set<Long> decoys) implements Result {}

  record Funded(long left) implements Result {}

  record Reserved(String code, long revision) implements Result {}

  record Done() implements Result {}

  record Hold(long account, long amount, long revision, Instant until) {}

  record State(long opened, Map<Long, Long> funds, Map<String, Hold> holds) {}

  private static final Codec<Command> COMMANDS = Codec.of(Command.class);

  /** No pool contains its ids, revisions or balances, so they must come from results. */
  static class Quotas extends TypedStateMachine<Command, Result, State> implements Timed {
    private long opened;
    Map<Long, Long> funds = new LinkedHashMap<>();
    Map<String, Hold> holds = new LinkedHashMap<>();

    Quotas() {
      super(COMMANDS, Codec.of(Result.class), Codec.of(State.class));
    }

    @Override
    protected Result apply(Command command, long index) {
      if (command instanceof Open) {
        long id = 7_000_000 + 1_000 * ++opened;
        funds.put(id, 500_000L);
        // The order of this set differs between JVMs.
        return new Opened(id, 500_000, Set.copyOf(List.of(-index, -2 * index, -3 * index)));
      } else if (command instanceof Fund fund) {
        require(funds.containsKey(fund.ref()) && fund.units() > 0);
        return new Funded(funds.merge(fund.ref(), (long) fund.units(), Long::sum));
      } else if (command instanceof Reserve reserve) {
        require(reserve.amount() > 0 && reserve.amount() <= funds.getOrDefault(reserve.ref(), 0L));
        require(reserve.until().isAfter(now()));
        funds.merge(reserve.ref(), -reserve.amount(), Long::sum);
        long revision = 9_000_000 + 10 * index;
        holds.put(
            "v" + index, new Hold(reserve.ref(), reserve.amount(), revision, reserve.until()));
        return new Reserved("v" + index, revision);
      } else if (command instanceof Commit commit) {
        Hold hold = holds.get(commit.voucher());
        require(hold != null && hold.revision() == commit.revision());
        onCommit(holds.remove(commit.voucher()));
        return new Done();
      }
      require(funds.remove(((Close) command).ref()) != null);
      return new Done();
    }

    void onCommit(Hold hold) {}

    private static void require(boolean condition) {
      if (!condition) {
        throw RejectedException.of("invalid", "invalid");
      }
    }

    @Override
    protected State state() {
      return new State(opened, new LinkedHashMap<>(funds), new LinkedHashMap<>(holds));
    }

    @Override
    protected void restoreState(State state) {
      opened = state.opened();
      funds = state.funds();
      holds = state.holds();
    }
  }

  private static TypedSimulation<Command, Result, Quotas> of(Supplier<Quotas> machines) {
    return Simulation.of(machines, COMMANDS).failOnWarnings();
  }

  @Test
  void everyCommandFindsItsEntity() {
    var outcomes = of(Quotas::new).checkWithoutFaults().outcomes();

    assertThat(outcomes).hasSize(5);
    assertThat(outcomes.values()).allMatch(counts -> counts.get("succeeded") > 100);
  }

  @Test
  void findsACommitAfterTheAccountIsClosed() {
    class Careless extends Quotas {
      @Override
      void onCommit(Hold hold) {
        funds.put(hold.account(), Math.max(0, funds.get(hold.account())));
      }
    }
    // Shrinking keeps arguments, so a large amount would also keep the Fund that covers it.
    var simulation = of(Careless::new).values(Reserve.class, "amount", chance -> 1);

    assertThatThrownBy(simulation::checkWithoutFaults)
        .hasMessageContainingAll("after 4 steps", "Close[ref=7001000]", "NullPointerException");
  }

  @Test
  void findsAnAmountThatEqualsAChangedBalance() {
    var simulation =
        of(Quotas::new)
            .firstSeed(2)
            .invariant(
                "not emptied",
                quotas ->
                    quotas.holds.values().stream()
                        .noneMatch(
                            hold ->
                                hold.amount() > 500_000
                                    && quotas.funds.getOrDefault(hold.account(), 1L) == 0));

    assertThatThrownBy(simulation::checkWithoutFaults).hasMessageContaining("after 3 steps");
  }

  @Test
  void findsACommitAfterItsDeadline() {
    class Strict extends Quotas {
      @Override
      void onCommit(Hold hold) {
        if (hold.until().isBefore(now())) {
          throw new IllegalStateException("too late");
        }
      }
    }
    assertThatThrownBy(of(Strict::new)::checkWithoutFaults)
        .hasMessageContainingAll("wait ", "too late");
  }

  @Test
  void aSeedDoesNotDependOnWhatRanBefore() {
    var simulation = of(Quotas::new).duration(Duration.ofSeconds(3));
    SeedResult first = simulation.run(7);
    simulation.checkWithoutFaults();

    assertThat(first.violation()).isNull();
    assertThat(simulation.run(7).traceHash()).isEqualTo(first.traceHash());
  }
}
