// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.MemberPoll;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ReplicatedTimeTest {
  private static final long YEAR = Duration.ofDays(365).toMillis();

  private final Hosts hosts = new Hosts();

  private long assertTrueTime(long host) {
    long before = hosts.trueTime();
    long now = hosts.propose(host, new Leases.Grant(10 * YEAR));
    assertThat(now).isBetween(before, hosts.trueTime());
    return now;
  }

  private List<Long> fired(long host) {
    return hosts.await(
        hosts
            .on(host)
            .read(SHARD, leases -> leases.fired.stream().map(Instant::toEpochMilli).toList()));
  }

  @ParameterizedTest
  @CsvSource({"1,1", "2,1", "3,1", "1,-1", "2,-1", "3,-1"})
  void oneClockThatIsAYearOffChangesNothing(long host, long years) {
    hosts.wallErrors.put(host, years * YEAR);
    hosts.begin();
    for (int round = 0; round < 3; round++) {
      long next = hosts.leader() % 3 + 1;
      assertTrueTime(next);
      hosts.run(2_000);
      assertTrueTime(hosts.leader());
      hosts.await(hosts.node(hosts.leader()).transferLeadership(next));
      hosts.run(500);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, -1})
  void timeAdvancesWithOneWrongClockAndOneMemberDown(long years) {
    hosts.begin();
    long first = assertTrueTime(1);
    long old = hosts.leader();
    hosts.wallErrors.put(old % 3 + 1, years * YEAR);
    hosts.crash(old);
    long leader = hosts.leader();
    hosts.run(20_000);
    assertThat(hosts.propose(leader, new Leases.Grant(1)))
        .isBetween(first + 20_000, hosts.trueTime());
  }

  @Test
  void aJumpOfEitherOfTheLeadersClocksIsIgnored() {
    hosts.begin();
    assertTrueTime(1);
    for (Map<Long, Long> errors : List.of(hosts.monotonicErrors, hosts.wallErrors)) {
      errors.put(hosts.leader(), YEAR);
      hosts.run(3_000);
      assertTrueTime(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"500000,900000", "900000,500000"})
  void unequalJumpsOfBothOfTheLeadersClocksAreIgnored(long monotonicMillis, long wallMillis) {
    hosts.begin();
    assertTrueTime(1);
    long leader = hosts.leader();
    hosts.monotonicErrors.put(leader, monotonicMillis);
    hosts.wallErrors.put(leader, wallMillis);
    hosts.run(3_000);
    assertTrueTime(1);
  }

  @Test
  void timeGoesOnWhenAllClocksGoBack() {
    hosts.begin();
    long before = assertTrueTime(1);
    for (long id = 1; id <= 3; id++) {
      hosts.wallErrors.put(id, -YEAR);
      hosts.restart(id);
    }
    hosts.leader();
    hosts.run(2_000);
    assertThat(hosts.propose(1, new Leases.Grant(1))).isBetween(before + 2_000, hosts.trueTime());
  }

  @Test
  void aDeadlineFiresInAnIdleGroupWithOneEntry() {
    hosts.options = options -> options.stateCheckInterval(Duration.ZERO); // checks add entries
    hosts.begin();
    long end = hosts.propose(1, new Leases.Grant(60_000)) + 60_000;
    long last = hosts.node(1).status().last().index();
    hosts.run(70_000);
    assertThat(hosts.node(1).status().last().index()).isEqualTo(last + 1);
    assertThat(fired(1)).hasSize(1).isEqualTo(fired(2)).isEqualTo(fired(3));
    assertThat(fired(1).get(0)).isBetween(end, end + 200);
  }

  @Test
  void aDeadlineThatPassedInAnOutageFiresOnceAfterARestore() {
    hosts.begin();
    long end = hosts.propose(1, new Leases.Grant(60_000)) + 60_000;
    for (int round = 0; round < 2; round++) {
      hosts.run(500);
      for (long id = 1; id <= 3; id++) {
        hosts.await(hosts.node(id).takeSnapshot());
      }
      FIRST.forEach(hosts::crash);
      hosts.run(100_000);
      LongStream.rangeClosed(1, 3).forEach(hosts::start);
      hosts.run(5_000);
      assertThat(fired(1)).hasSize(1).allMatch(at -> at >= end + 40_000);
    }
  }

  @Test
  void aBatchHasOneTimeEntryAndARetryKeepsItsResult() {
    hosts.begin();
    long leader = hosts.leader();
    var client = hosts.on(leader).client(SHARD);
    long last = hosts.node(leader).status().last().index();
    var batch =
        LongStream.range(0, 50)
            .mapToObj(i -> client.proposeOnce("key" + i, new Leases.Grant(YEAR)))
            .toList();
    assertThat(hosts.await(batch.get(49)).index()).isEqualTo(last + 51);
    hosts.run(5_000);
    assertThat(hosts.await(client.proposeOnce("key0", new Leases.Grant(YEAR))).value())
        .isEqualTo(batch.get(0).join().value());
  }

  /** A higher level would end the rollback to the previous release. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void shardsFollowTheCatalogToItsLevelAndNoFurther(int version) {
    hosts.featureLevel = 1;
    hosts.begin();
    hosts.featureLevel = RaftHost.supportedFeatureLevel();
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.deploy(id, version));
    var ofShard = hosts.node(1).status().membership().founding();
    // The shard has no quorum, so its lift and the raise of its version meet.
    hosts.network.intercept(
        (message, delivery) -> {
          if (!message.route().founding().equals(ofShard)) {
            delivery.run();
          }
        });
    CompletableFuture<Void> raised = hosts.on(1).raiseVersion(version);
    hosts.run(3_000);
    hosts.network.intercept((message, delivery) -> delivery.run());
    hosts.await(raised);
    hosts.run(10_000);
    assertThat(hosts.node(1).status().membership().featureLevel()).isEqualTo(8);
    assertThat(hosts.node(1).applicationVersion()).isEqualTo(version);

    hosts.await(hosts.on(hosts.on(1).catalog().status().leader()).catalog().raiseFeatureLevel());
    hosts.run(3_000);
    assertThat(hosts.node(1).status().membership().featureLevel())
        .isEqualTo(RaftHost.supportedFeatureLevel());
  }

  @ParameterizedTest
  @CsvSource({"1,early", "2,early", "1,late", "2,late", "1,restarted", "2,restarted"})
  @Tag("slow")
  void idleTimeSurvivesTheLeaderBesideASlowClock(long offset, String setBack) {
    hosts.begin();
    long old = hosts.leader();
    long slow = (old + offset - 1) % 3 + 1;
    hosts.wallErrors.put(slow, setBack.equals("early") ? -YEAR : 0);
    hosts.propose(old, new Leases.Add(1));
    hosts.run(20_000);
    hosts.wallErrors.put(slow, -YEAR);
    if (setBack.equals("restarted")) {
      hosts.restart(slow);
    }
    hosts.run(10_000);
    hosts.crash(old);
    long leader = hosts.leader();

    long start = hosts.propose(leader, new Leases.Grant(15_000));
    assertThat(start).isBetween(hosts.trueTime() - 200, hosts.trueTime());
    hosts.start(old);
    hosts.run(14_500);
    assertThat(fired(leader)).isEmpty();
    hosts.run(1_000);
    assertThat(fired(leader)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"transfer,4", "rolling,4", "outage,8"})
  void aDeadlineFiresAlthoughAllClocksAreSlowAndLeadersChange(String change, int rounds) {
    hosts.begin();
    hosts.propose(1, new Leases.Grant(15_000));
    FIRST.forEach(id -> hosts.wallErrors.put(id, -YEAR));
    long end = hosts.trueTime() + 15_000;
    for (int round = 0; round < rounds; round++) {
      hosts.run(4_000);
      long leader = hosts.leader();
      assertThat(hosts.trueTime() >= end || fired(leader).isEmpty()).isTrue();
      switch (change) {
        case "transfer" -> hosts.await(hosts.node(leader).transferLeadership(leader % 3 + 1));
        case "rolling" -> hosts.restart(round % 3 + 1);
        default -> LongStream.rangeClosed(1, 3).forEach(hosts::restart);
      }
      hosts.leader();
    }
    assertThat(fired(hosts.leader())).hasSize(1);
  }

  @Test
  void aJumpOfAllMonotonicClocksIsIgnored() {
    hosts.begin();
    assertTrueTime(1);
    hosts.run(30_000);
    FIRST.forEach(id -> hosts.monotonicErrors.put(id, YEAR));
    hosts.run(3_000);
    assertTrueTime(1);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, -1000})
  void anOverdueDeadlineFiresBeforeTheNextCommand(long millis) {
    hosts.begin();
    var client = hosts.on(hosts.leader()).client(SHARD);
    LongStream.range(0, 20)
        .mapToObj(i -> client.propose(new Leases.Grant(millis)))
        .toList()
        .forEach(hosts::await);
    hosts.run(500);
    assertThat(fired(1)).hasSize(20).isEqualTo(fired(2)).isEqualTo(fired(3));
  }

  @Test
  void inAJointConfigurationASlowClockDoesNotDecideWhileAVoterMayStillAnswer() {
    hosts.begin();
    long leader = hosts.leader();
    long slow = leader % 3 + 1;
    long late = slow % 3 + 1;
    List<Runnable> held = new ArrayList<>();
    hosts.network.intercept(
        (message, delivery) -> {
          if (message instanceof MemberPoll && message.from() == late) {
            held.add(delivery);
          } else {
            delivery.run();
          }
        });
    hosts.wallErrors.put(slow, -YEAR);
    RaftNode<Applied<Long>> node = hosts.node(leader);
    hosts.await(
        node.changeMembership(
            MembershipChange.none().demote(slow).demote(late).leavingExplicitly()));

    long before = hosts.trueTime();
    var grant = hosts.on(leader).client(SHARD).propose(new Leases.Grant(YEAR));
    hosts.run(300);
    assertThat(node.status().membership().isJoint()).isTrue();
    held.forEach(Runnable::run);
    assertThat(hosts.await(grant).value()).isBetween(before, hosts.trueTime());
  }
}
