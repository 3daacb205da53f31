// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.HostMetrics.TypeRuns;
import dev.balsa.raft.service.control.TypedControl;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a host's metrics and log say about the time of its calls. */
class SlowCallsTest {
  private static final long MILLIS = 1_000_000;

  private final Hosts hosts = new Hosts();

  /** Takes this long on host 1. */
  private record Report(Hosts hosts, long millis) implements Function<Leases, Long> {
    @Override
    public Long apply(Leases machine) {
      hosts.monotonicErrors.merge(1L, millis, Long::sum);
      return machine.total;
    }
  }

  /** On host 1, an Add takes as many milliseconds as it adds. */
  @BeforeEach
  void start() {
    hosts.machines =
        version ->
            new Leases(version) {
              @Override
              protected Long apply(Command command, long index) {
                if (command instanceof Add add
                    && TypedControl.find(hosts.node(1)).equals(machineControl())) {
                  hosts.monotonicErrors.merge(1L, add.amount(), Long::sum);
                }
                return super.apply(command, index);
              }
            };
    hosts.begin();
  }

  private HostMetrics metrics(long host) {
    return hosts.node(host).metrics();
  }

  private void report(long millis) {
    hosts.await(hosts.on(1).read(Hosts.SHARD, new Report(hosts, millis)));
  }

  @Test
  void eachTypeHasItsCountAndTimeWithoutRetriesAndTheCatalog() {
    var client = hosts.on(1).client(Hosts.SHARD);
    var _ = client.propose(new Leases.Add(3));
    var unusedGrant = client.propose(new Leases.Grant(100_000));
    hosts.await(client.proposeOnce("key", new Leases.Add(4)));
    hosts.await(client.proposeOnce("key", new Leases.Add(4)));
    report(5);
    hosts.await(hosts.on(1).read(Hosts.SHARD, machine -> machine.total));

    assertThat(metrics(1).commandTypes())
        .filteredOn(type -> !type.name().equals("Timed"))
        .extracting(TypeRuns::name, TypeRuns::count, TypeRuns::nanos)
        .containsExactlyInAnyOrder(tuple("Add", 2L, 7 * MILLIS), tuple("Grant", 1L, 0L));
    assertThat(metrics(1).queryTypes())
        .extracting(TypeRuns::name, TypeRuns::count, TypeRuns::nanos)
        .containsExactlyInAnyOrder(
            tuple("Report", 1L, 5 * MILLIS), tuple("SlowCallsTest.lambda", 1L, 0L));
    assertThat(metrics(2).queryTypes()).isEmpty();
  }

  @Test
  void theWaitForTheStateMachineIsNotTakenForCommitting() {
    hosts.propose(1, new Leases.Add(0));
    HostMetrics metrics = metrics(1);
    long count = metrics.phaseApplyNanos.count();
    long committing = metrics.phaseCommitNanos.sum();
    hosts.heldApplies = 1;
    var held = hosts.on(1).client(Hosts.SHARD).propose(new Leases.Add(20));
    hosts.run(2_000);
    hosts.heldApplies = 0;
    hosts.await(held);

    assertThat(metrics.phaseApplyNanos.count()).isEqualTo(count + 1);
    assertThat(metrics.phaseApplyNanos.sum()).isBetween(1_500 * MILLIS, 2_300 * MILLIS);
    assertThat(metrics.phaseCommitNanos.sum() - committing).isLessThan(500 * MILLIS);
    assertThat(metrics.phaseLineNanos.sum()).isZero();
    assertThat(metrics(2).phaseApplyNanos.count()).isZero();
  }

  @Test
  void eachKindAndLevelOfTheSlowLogHasItsOwnRateLimit() {
    try (CapturedLog log = new CapturedLog()) {
      for (long millis : new long[] {99, 100, 101, 1_000, 1_001}) {
        report(millis);
        hosts.await(
            hosts.on(1).client(Hosts.SHARD).proposeOnce("k" + millis, new Leases.Add(millis)));
      }
      assertThat(log.lines(": slow "))
          .satisfiesExactly(
              line -> assertThat(line).contains("INFO", "slow query", "$Report took 100 ms"),
              line -> assertThat(line).contains("INFO", "slow command", "$Add", "took 100 ms"),
              line -> assertThat(line).contains("WARN", "slow query", "$Report took 1000 ms"),
              line -> assertThat(line).contains("WARN", "slow command", "took 1000 ms"));
    }
  }

  @Test
  void aNewLeaderIsCountedOnce() {
    long leader = hosts.leader();
    long next = leader % 3 + 1;
    long before = metrics(next).leaderChanges.value();
    hosts.await(hosts.node(leader).transferLeadership(next));
    hosts.run(500);
    assertThat(metrics(next).leaderChanges.value()).isEqualTo(before + 1);
  }
}
