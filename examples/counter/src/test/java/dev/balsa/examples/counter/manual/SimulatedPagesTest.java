// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.counter.manual.LeaseMachines.Acquire;
import dev.balsa.examples.counter.manual.LeaseMachines.Leases;
import dev.balsa.examples.counter.manual.LeaseMachines.NewLeases;
import dev.balsa.examples.counter.manual.LeaseMachines.Release;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.Call;
import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.RejectingModel;
import dev.balsa.raft.simulator.Service;
import dev.balsa.raft.simulator.ShardedService;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates the in-memory state machines of the README and the manual, with the preset. */
@Tag("slow")
@Tag("always")
class SimulatedPagesTest {
  sealed interface Command {}

  record Change(long cents) implements Command {}

  record State(long balance) {}

  @SuppressWarnings({"MissingOverride", "AssignmentExpression"}) // as the README prints it
  static class Account extends TypedStateMachine<Command, Long, State> {
    long balance;

    Account() {
      super(Codec.of(Command.class), Codec.LONG, Codec.of(State.class)); // results are Longs
      requireEqualState(); // report members whose state() differs
    }

    protected Long apply(Command command, long index) { // in the same order on every member
      Change change = (Change) command;
      if (balance + change.cents() < 0) {
        throw RejectedException.of("overdrawn", "the balance is " + balance);
      }
      return balance += change.cents();
    }

    protected State state() {
      return new State(balance);
    } // for snapshots

    protected void restoreState(State state) {
      balance = state.balance();
    }
  }

  static final class AccountService implements Service<Account, Applied<Long>, Long, Long> {
    @Override
    public Account machine() {
      return new Account();
    }

    @Override
    public Call<Account, Applied<Long>, Long, Long> call(
        Chance chance, long client, long sequence) {
      if (chance.oneIn(3)) {
        return Call.read(0L, account -> account.balance);
      }
      long cents = chance.between(-6, 6);
      String key = client + "/" + sequence;
      return Call.once(cents, Codec.of(Command.class), key, new Change(cents), balance -> balance);
    }

    @Override
    public Model<Long, Long, Long> model() {
      Model<Long, Long, Long> sums =
          Model.of(0L, (balance, cents) -> new Model.Step<>(balance + cents, balance + cents));
      return RejectingModel.of(
          sums,
          (balance, cents) -> balance + cents < 0 ? Optional.of("overdrawn") : Optional.empty());
    }
  }

  @Test
  void theAccountIsThatOfTheReadmeAndOfGettingStarted() throws IOException {
    String file = "src/test/java/" + getClass().getName().replace('.', '/') + ".java";
    String own = Files.readString(Path.of(file)).replaceAll("\\s", "");
    String account =
        own.substring(own.indexOf("staticclassAccount"), own.indexOf("staticfinalclassAccountS"));
    for (String page : List.of("README.md", "docs/1-start/getting-started.md")) {
      assertThat(Files.readString(Page.ROOT.resolve(page)).replaceAll("\\s", "")).contains(account);
    }
  }

  @Test
  void account() {
    SimulationReport report =
        Simulation.of(new AccountService())
            .preset()
            .duration(Duration.ofSeconds(30))
            .seeds(2)
            .check();

    assertChecked(report);
  }

  /** A sum, as on the pages on typed commands and Spring Boot. */
  private static final class TotalService
      implements Service<SumMachine, Applied<Long>, Long, Long> {
    @Override
    public SumMachine machine() {
      return new SumMachine();
    }

    @Override
    public Call<SumMachine, Applied<Long>, Long, Long> call(
        Chance chance, long client, long sequence) {
      long amount = chance.between(1, 1_000);
      return chance.oneIn(2)
          ? Call.inSession(amount, Codec.LONG, amount, total -> total)
          : Call.once(amount, Codec.LONG, client + "/" + sequence, amount, total -> total);
    }

    @Override
    public Model<Long, Long, Long> model() {
      return Model.of(0L, (total, amount) -> new Model.Step<>(total + amount, total + amount));
    }
  }

  @Test
  void total() {
    assertChecked(
        Simulation.of(new TotalService())
            .preset()
            .duration(Duration.ofSeconds(20))
            .seeds(1)
            .check());
  }

  private record LeaseService(boolean isNew)
      implements ShardedService<LeaseMachines.Command, Boolean, Leases> {
    @Override
    public Codec<LeaseMachines.Command> commands() {
      return LeaseMachines.Command.CODEC;
    }

    @Override
    public Leases machine(long shard) {
      return isNew ? new NewLeases() : new Leases();
    }

    @Override
    public LeaseMachines.Command command(Chance chance, long shard) {
      String name = "printer " + chance.below(4);
      return isNew && chance.oneIn(4)
          ? new Release(name)
          : new Acquire(name, Duration.ofMillis(chance.between(1, 1_000)));
    }

    @Override
    public Model<?, Input<LeaseMachines.Command>, Boolean> model() {
      return Model.of(Map.<String, Instant>of(), LeaseService::step);
    }

    private static Model.Step<Map<String, Instant>, Boolean> step(
        Map<String, Instant> before, Input<LeaseMachines.Command> input) {
      Map<String, Instant> ends = new TreeMap<>(before);
      ends.values().removeIf(end -> !end.isAfter(input.now()));
      boolean isDone =
          input.command() instanceof Acquire lease
              ? ends.putIfAbsent(lease.name(), input.now().plus(lease.length())) == null
              : ends.remove(((Release) input.command()).name()) != null;
      return new Model.Step<>(ends, isDone);
    }

    @Override
    public String describeState(Leases leases) {
      return leases.ends.toString();
    }
  }

  @Test
  void leases() {
    assertChecked(
        ShardedSimulation.of(new LeaseService(true))
            .upgradeFrom(new LeaseService(false))
            .preset()
            .duration(Duration.ofSeconds(6))
            .seeds(1)
            .check());
  }

  private static void assertChecked(SimulationReport report) {
    assertThat(report.acknowledged()).as("%s", report).isGreaterThan(30);
    assertThat(report.leaders()).isGreaterThan(report.seeds());
    assertThat(report.undecided()).isZero();
    assertThat(report.uncheckedRejections()).isZero();
  }
}
