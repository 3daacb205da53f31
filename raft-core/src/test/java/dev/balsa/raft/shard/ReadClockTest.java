// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.MemberPoll;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReadClockTest {
  private static final long YEAR = Duration.ofDays(365).toMillis();
  private static final List<Long> IDS = List.of(1L, 2L, 3L);

  private final Hosts hosts = new Hosts();

  private long begin() {
    hosts.begin();
    return hosts.propose(1, new Leases.Grant(10 * YEAR));
  }

  private Leases machine(long host) {
    return hosts.await(hosts.on(host).replica(SHARD)).machine();
  }

  private CompletableFuture<Long> startRead(long host) {
    return hosts.on(host).read(SHARD, leases -> leases.now().toEpochMilli());
  }

  private long read(long host) {
    return hosts.await(startRead(host));
  }

  private long readLocally(long host) {
    Leases machine = machine(host);
    return hosts.await(hosts.node(host).readLocally(() -> machine.now().toEpochMilli()));
  }

  private void assertTrueTime(long host) {
    assertThat(readLocally(host)).isEqualTo(hosts.trueTime());
    assertThat(read(host)).isEqualTo(hosts.trueTime());
  }

  @ParameterizedTest
  @CsvSource({"1,0", "1,1", "2,1", "3,1", "1,-1", "2,-1", "3,-1"})
  @Tag("slow")
  void readsSeeTheIdleTimeButNoSingleWallClock(long host, long years) {
    hosts.wallErrors.put(host, years * YEAR);
    begin();
    hosts.run(30_000);
    IDS.forEach(this::assertTrueTime);

    FIRST.forEach(hosts::crash);
    hosts.run(30_000);
    IDS.forEach(hosts::start);
    assertThat(read(host)).isEqualTo(hosts.trueTime());
    hosts.run(1_000);
    IDS.forEach(this::assertTrueTime);
  }

  @Test
  void readsAddNoEntryAndOtherCallsSeeTheLoggedTime() {
    long logged = begin();
    long last = hosts.node(hosts.leader()).status().last().index();
    hosts.run(30_000);
    IDS.forEach(this::assertTrueTime);
    assertThat(hosts.node(1).status().last().index()).isEqualTo(last);
    assertThat(machine(1).now().toEpochMilli()).isEqualTo(logged);
  }

  @Test
  void aFollowerThatAppliesTheLastEntryLateSeesTheTrueTime() {
    begin();
    long follower = hosts.leader() % 3 + 1;
    hosts.crash(follower);
    hosts.propose(hosts.leader(), new Leases.Add(1));
    hosts.run(20_000);
    hosts.start(follower);
    assertThat(read(follower)).isEqualTo(hosts.trueTime());
  }

  @Test
  void aJumpOfOneMembersClocksIsIgnored() {
    begin();
    for (var errors : List.of(hosts.monotonicErrors, hosts.wallErrors)) {
      errors.put(2L, YEAR);
      hosts.run(3_000);
      assertThat(readLocally(2)).isBetween(hosts.trueTime() - 1_000, hosts.trueTime());
      assertThat(read(2)).isEqualTo(hosts.trueTime());
    }
  }

  @Test
  void unequalJumpsOfBothClocksBetweenTwoReadsAreIgnored() {
    begin();
    assertThat(read(2)).isEqualTo(hosts.trueTime());
    hosts.monotonicErrors.put(2L, 500_000L);
    hosts.run(3_000);
    hosts.wallErrors.put(2L, YEAR);
    hosts.run(3_000);
    assertThat(readLocally(2)).isBetween(hosts.trueTime() - 1_000, hosts.trueTime());
    assertThat(read(2)).isEqualTo(hosts.trueTime());
  }

  @Test
  void readsAdvanceWhenAllWallClocksAreBehind() {
    begin();
    IDS.forEach(id -> hosts.wallErrors.put(id, -YEAR));
    hosts.run(20_000);
    IDS.forEach(id -> assertThat(read(id)).isBetween(hosts.trueTime() - 1_000, hosts.trueTime()));
  }

  @Test
  void aSmallCorrectionOfTheClocksDoesNotTurnTheTimeBack() {
    begin();
    IDS.forEach(id -> hosts.wallErrors.put(id, 800L));
    hosts.run(11_000);
    read(1);
    hosts.run(9_900);
    IDS.forEach(hosts.wallErrors::remove);
    List<Long> times = new ArrayList<>();
    for (int i = 0; i < 15; i++) {
      times.add(read(1));
      hosts.run(100);
    }
    assertThat(times).isSorted().first().matches(time -> time > hosts.trueTime() - 1_000);
    assertTrueTime(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLinearizableReadAfterARestartWaitsForTheClocks(boolean hasLease) {
    begin();
    if (hasLease) {
      hosts.node(hosts.leader()).setLeaseReads(LeaseReads.ofMillis(500));
      hosts.run(1_000);
    }
    List<Runnable> held = new ArrayList<>();
    restartWithoutPolls(held);
    long leader = hosts.leader();
    hosts.run(300);
    CompletableFuture<Long> read = startRead(leader);
    hosts.run(300);
    assertThat(read).isNotDone();
    hosts.network.intercept((message, delivery) -> delivery.run());
    held.forEach(Runnable::run);
    assertThat(hosts.await(read)).isEqualTo(hosts.trueTime());
  }

  @Test
  void aMemberThatGetsNoClocksCountsFromItsStart() {
    long logged = begin();
    restartWithoutPolls(new ArrayList<>());
    long start = hosts.trueTime();
    hosts.leader();
    assertThat(read(1)).isBetween(logged + 1, logged + hosts.trueTime() - start);
  }

  private void restartWithoutPolls(List<Runnable> held) {
    FIRST.forEach(hosts::crash);
    hosts.run(30_000);
    hosts.network.intercept(
        (message, delivery) -> {
          if (message instanceof MemberPoll) {
            held.add(delivery);
          } else {
            delivery.run();
          }
        });
    IDS.forEach(hosts::start);
  }
}
