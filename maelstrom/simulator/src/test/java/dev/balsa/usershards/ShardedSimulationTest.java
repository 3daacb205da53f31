// SPDX-License-Identifier: Apache-2.0
package dev.balsa.usershards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.ShardedSimulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses only the public API, as a user's test does. */
class ShardedSimulationTest {
  @Test
  @Tag("slow")
  void aCorrectServiceSurvivesMovesFaultsAndAnUpgrade() {
    SimulationReport report =
        ShardedSimulation.of(new LeaseService())
            .upgradeFrom(new OldLeaseService())
            .firstSeed(3)
            .seeds(2)
            .check();

    assertThat(report.vacuous()).isZero();
    assertThat(report.marks())
        .containsKeys(
            "move",
            "cancel-move",
            "remove-host",
            "rollback",
            "raise",
            "old-binary",
            "snapshot-install");
    assertThat(report.faults().get("kill"))
        .isPositive()
        .isEqualTo(
            report.faults().getOrDefault("crash", 0L)
                + report.faults().getOrDefault("leader-crash", 0L));
  }

  @Test
  @Tag("slow")
  void aDurableServiceThatAddsAColumnPassesAndItsSeedReplays() {
    ShardedSimulation<Long> simulation =
        ShardedSimulation.of(new DurableLeases.Service(2, false))
            .upgradeFrom(new DurableLeases.Service(1, false))
            .duration(Duration.ofSeconds(6));

    SeedResult result = simulation.run(1);

    assertThat(result.violation()).isNull();
    assertThat(simulation.run(1).traceHash()).isEqualTo(result.traceHash());
  }

  @Test
  @Tag("slow")
  void theReportNamesWhatNeverTookEffect() {
    SimulationReport report =
        ShardedSimulation.of(new LeaseService()).duration(Duration.ofSeconds(1)).seeds(1).check();

    assertThat(report.faultsWithoutEffect())
        .isNotEmpty()
        .doesNotContain("create", "rollback", "database-crash");
  }

  @Test
  @Tag("slow")
  void findsAMachineThatReadsTheWallClock() {
    assertFinds(
        with(
            () ->
                new Leases(Leases.COMMANDS) {
                  @Override
                  Instant clock() {
                    return Instant.now();
                  }
                }),
        "but the model returns");
  }

  @Test
  @Tag("slow")
  void namesARestoreThatForgetsAField() {
    assertFinds(
        with(
            () ->
                new Leases(Leases.COMMANDS) {
                  @Override
                  protected void restoreState(State snapshot) {
                    state = new State(snapshot.ends(), 0);
                  }
                }),
        "right after a restore: restoreState (or restore) forgets a field");
  }

  @Test
  @Tag("slow")
  void aMachineThatCannotReopenIsRestartedAfterASkipOrAPassingFault() {
    SimulationReport report =
        ShardedSimulation.of(new DurableLeases.Service(2, false))
            .shards(1)
            .faults(
                Faults.exactly(
                    "skip 500000000 2000000000 01",
                    "skip 1500000000 2000000000 02",
                    "reopen 3000000000 500000000 03"))
            .duration(Duration.ofSeconds(4))
            .seeds(1)
            .check();

    assertThat(report.faultsWithoutEffect()).doesNotContain("skip");
  }

  @Test
  @Tag("slow")
  void findsADeadlineThatFiresAgainAfterARestore() {
    assertFinds(with(FiresTwice::new), "expired=");
  }

  /** Keeps an expired lease in its snapshots, and only in memory that it has fired. */
  private static final class FiresTwice extends Leases {
    private final Map<Integer, Long> fired = new TreeMap<>();
    private long restored;

    FiresTwice() {
      super(COMMANDS);
    }

    @Override
    public void onTime(Instant now) {
      state
          .ends()
          .forEach(
              (lease, end) -> {
                if (end <= now.toEpochMilli()) {
                  fired.put(-1 - lease, end);
                }
              });
      state = new State(state.ends(), state.expired() + restored).expire(now);
      restored = 0;
    }

    @Override
    protected State state() {
      Map<Integer, Long> all = new TreeMap<>(fired);
      all.putAll(state.ends());
      return new State(all, state.expired());
    }

    /** The visible state is right until the next deadline. */
    @Override
    protected void restoreState(State snapshot) {
      Map<Integer, Long> open = new TreeMap<>(snapshot.ends()).tailMap(0);
      restored = snapshot.ends().size() - (long) open.size();
      state = new State(open, snapshot.expired());
    }
  }

  @Test
  @Tag("slow")
  void findsLeasesThatExpireEarlyOnAllReplicas() {
    assertFinds(
        with(
            () ->
                new Leases(Leases.COMMANDS) {
                  @Override
                  public void onTime(Instant now) {
                    super.onTime(now.plusMillis(100));
                  }
                }),
        "but the model returns");
  }

  @Test
  @Tag("slow")
  void findsADeadlineThatStaysDue() {
    LeaseService service =
        new LeaseService() {
          @Override
          public Leases machine(long shard) {
            return new Leases(Leases.COMMANDS) {
              @Override
              public Optional<Instant> nextDeadline() {
                return state.expired() == 0 ? super.nextDeadline() : Optional.of(Instant.EPOCH);
              }
            };
          }

          // A read is checked against the reported deadline, and could fail on the wrong one first.
          @Override
          public Optional<Function<Leases, Long>> query(Leases.Command command) {
            return Optional.empty();
          }
        };

    assertFinds(
        ShardedSimulation.of(service).shards(1).duration(Duration.ofSeconds(1)),
        "a deadline is overdue");
  }

  @Test
  @Tag("slow")
  void findsANewCommandThatIsSentBeforeTheRaise() {
    LeaseService withoutSince =
        new LeaseService() {
          @Override
          public Codec<Leases.Command> commands() {
            return new Codec<>() {
              @Override
              public void write(Leases.Command command, DataOutputStream out) throws IOException {
                Leases.COMMANDS.write(command, out);
              }

              @Override
              public Leases.Command read(DataInputStream in) throws IOException {
                return Leases.COMMANDS.read(in);
              }

              @Override
              public int requiredVersion(Leases.Command command) {
                return 1;
              }
            };
          }
        };

    assertFinds(
        ShardedSimulation.of(withoutSince).upgradeFrom(new OldLeaseService()),
        "unknown command Revoke");
  }

  @Test
  @Tag("slow")
  void findsAnIndexThatIsStoredApartFromTheState() {
    assertFinds(
        ShardedSimulation.of(new DurableLeases.Service(2, true)), "after opening the database");
  }

  @Test
  void refusesBadSettings() {
    ShardedSimulation<Long> simulation = ShardedSimulation.of(new LeaseService());

    assertThatThrownBy(() -> simulation.shards(0)).hasMessageContaining("1 to 100, but is 0");
    assertThatThrownBy(() -> simulation.seeds(0)).hasMessageContaining("at least 1");
    assertThatThrownBy(() -> simulation.duration(Duration.ZERO)).hasMessageContaining("1 s to");
    assertThatThrownBy(() -> simulation.upgradeFrom(new LeaseService()))
        .hasMessageContaining("must be below");
  }

  private static ShardedSimulation<Long> with(Supplier<Leases> machines) {
    return ShardedSimulation.of(
        new LeaseService() {
          @Override
          public Leases machine(long shard) {
            return machines.get();
          }
        });
  }

  private static void assertFinds(ShardedSimulation<Long> simulation, String symptom) {
    assertThatThrownBy(simulation.seeds(8)::check)
        .hasMessageContaining("replay with -Dseed=")
        .isInstanceOfSatisfying(
            SimulationFailure.class,
            failure -> assertThat(failure.result().violation()).contains(symptom));
  }

  @Test
  @Tag("slow")
  void aLogThatRepairReplacesIsNotBlamedOnTheDatabase() {
    List<String> replaced = new ArrayList<>();
    // Not every seed loses a segment, rather than a snapshot or nothing.
    for (int seed = 1; seed <= 20 && replaced.isEmpty(); seed++) {
      String lostFile = "lost-file 2500000000 1 " + seed;
      ShardedSimulation.of(new DurableLeases.Service(2, false))
          .faults(Profile.named("shards").faults().only(lostFile))
          .duration(Duration.ofSeconds(3))
          .trace(
              event -> {
                if (event.contains("set aside") && event.endsWith("its log")) {
                  replaced.add(event);
                }
              })
          .firstSeed(seed)
          .seeds(1)
          .check();
    }
    assertThat(replaced).isNotEmpty();
  }
}
