// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.Readiness;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.control.TypedControl;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the clients and the operator of a host see while its state machine is slow or blocked. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class StalledHostTest {
  private static final Leases.Add ADD = new Leases.Add(987_654);

  private final Hosts hosts = new Hosts();

  private List<ProblemKind> problemsOf(long host) {
    return Diagnosis.ofHost(HostReport.of(hosts.on(host))).problems().stream()
        .map(Problem::kind)
        .toList();
  }

  private static void assertSentAway(CompletableFuture<?> call) {
    assertThat(call.handle((result, failure) -> RaftException.from(failure).reasonName()))
        .isCompletedWithValue("NOT_LEADER");
  }

  @Test
  void aBlockedHostIsNotReadyAndEveryKindOfNewCallEnds() {
    long leader = hosts.begin().leader();
    long blocked = leader % 3 + 1;
    var shards = hosts.on(blocked);
    var client = shards.client(Hosts.SHARD);
    var session = hosts.await(client.openSession());
    var ordered = hosts.await(client.openOrderedSession());
    Readiness readiness = Readiness.of(shards);
    hosts.runUntil(readiness::isReady);

    hosts.heldApplies = blocked;
    hosts.propose(leader, ADD);
    hosts.run(7_000);
    assertThat(readiness.isReady()).as("although the idle catalog has noticed nothing").isFalse();
    assertThat(problemsOf(blocked)).containsExactly(ProblemKind.APPLY_STALLED);
    assertSentAway(client.proposeOnce("a", ADD));
    assertSentAway(session.propose(ADD));
    assertSentAway(ordered.propose(ADD));
    assertSentAway(shards.read(Hosts.SHARD, machine -> machine.total));
    var both = List.of(hosts.node(blocked), hosts.node(leader));
    var moved = TypedClient.ofMembers(Leases.COMMANDS, () -> both).proposeOnce("b", ADD);
    assertThat(hosts.await(moved).value()).isEqualTo(2 * ADD.amount());

    shards.catalog().readLocally(() -> true); // as the watchdog does
    hosts.run(15_000);
    assertSentAway(shards.list());

    hosts.heldApplies = 0;
    hosts.runUntil(readiness::isReady);
    assertThat(hosts.await(session.propose(ADD)).value()).isEqualTo(3 * ADD.amount());
  }

  @Test
  void aReadJustAfterAnotherShowsThatTheWorkerIsBlocked() {
    long blocked = hosts.begin().leader() % 3 + 1;
    var shards = hosts.on(blocked);
    hosts.run(3_000);
    hosts.await(shards.catalog().readLocally(() -> true));

    hosts.heldApplies = blocked;
    shards.catalog().readLocally(() -> true);
    hosts.run(15_000);
    assertSentAway(shards.list());
  }

  @Test
  void aSessionSendsNewCallsAwayAndRetriesTheOpenOne() {
    long blocked = hosts.begin().leader() % 3 + 1;
    var client = hosts.on(blocked).client(Hosts.SHARD);
    hosts.await(client.changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(4)));
    var session = hosts.await(client.openSession());

    hosts.heldApplies = blocked;
    var open = session.propose(ADD);
    hosts.run(7_000);
    for (int i = 0; i < 10; i++) {
      assertSentAway(session.propose(ADD));
    }
    hosts.heldApplies = 0;
    assertThat(hosts.await(open).value()).isEqualTo(ADD.amount());
  }

  @Test
  void busyOrderedSessionsOutlastAShortStall() {
    long blocked = hosts.begin().leader() % 3 + 1;
    var client = hosts.on(blocked).client(Hosts.SHARD);
    var pipelined = hosts.await(client.openOrderedSession());
    var sequential = hosts.await(client.openOrderedSession());

    hosts.heldApplies = blocked;
    pipelined.propose(ADD);
    var chain = sequential.propose(ADD).thenCompose(first -> sequential.propose(ADD));
    hosts.run(8_000);
    assertSentAway(client.propose(ADD));
    pipelined.propose(ADD);

    hosts.heldApplies = 0;
    hosts.await(chain);
    assertThat(hosts.await(pipelined.propose(ADD)).value()).isEqualTo(5 * ADD.amount());
  }

  @Test
  void executeDoesNotQueueBehindTheCallsOfABlockedHost() {
    long blocked = hosts.begin().leader() % 3 + 1;
    Leases machine = hosts.await(hosts.on(blocked).read(Hosts.SHARD, each -> each));
    var handle = TypedGroup.of(hosts.node(blocked), machine);
    hosts.heldApplies = blocked;
    var earlier = handle.execute(ADD);
    hosts.run(7_000);
    assertSentAway(handle.execute(ADD));

    hosts.heldApplies = 0;
    hosts.run(2_000);
    assertSentAway(earlier);
    assertThat(hosts.await(handle.execute(ADD)).value()).isEqualTo(ADD.amount());
  }

  @Test
  @Tag("slow")
  void aHostUnderLoadStaysReadyAndQuiet() {
    long follower = hosts.begin().leader() % 3 + 1;
    Readiness readiness = Readiness.of(hosts.on(follower));
    hosts.runUntil(readiness::isReady);
    try (CapturedLog log = new CapturedLog()) {
      for (int i = 0; i < 700; i++) {
        hosts.on(follower).client(Hosts.SHARD).propose(ADD);
        hosts.node(follower).readLocally(() -> true);
        hosts.heldApplies = i % 30 < 20 ? follower : 0; // pauses of 2 s
        hosts.run(100);
        assertThat(readiness.isReady()).isTrue();
        assertThat(problemsOf(follower)).isEmpty();
      }
      assertThat(log.text()).doesNotContain("slow command", "ms behind");
    }
  }

  @Test
  void slowCommandsAreLoggedWithTypeAndIndexButNoValuesAtALimitedRate() {
    hosts.machines =
        version ->
            new Leases(version) {
              @Override
              protected Long apply(Command command, long index) {
                if (command instanceof Add
                    && TypedControl.find(hosts.node(1)).equals(machineControl())) {
                  hosts.monotonicErrors.merge(1L, 2_000L, Long::sum);
                }
                return super.apply(command, index);
              }
            };
    var client = hosts.begin().on(1).client(Hosts.SHARD);
    try (CapturedLog log = new CapturedLog()) {
      client.propose(new Leases.Grant(1));
      var slow = client.propose(ADD);
      client.propose(new Leases.Grant(1));
      long first = hosts.await(slow).index();
      hosts.propose(1, ADD);
      hosts.run(30_000);
      long third = hosts.await(client.propose(ADD)).index();

      assertThat(log.lines("slow command"))
          .satisfiesExactly(
              line -> assertThat(line).contains("Leases$Add at index " + first + " took 2000 ms"),
              line -> assertThat(line).contains("Leases$Add at index " + third));
      assertThat(log.text()).doesNotContain(Long.toString(ADD.amount()));
    }
  }
}
