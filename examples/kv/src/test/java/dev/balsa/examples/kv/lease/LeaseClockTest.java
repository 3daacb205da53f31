// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.proto.LeaseTime;
import dev.balsa.examples.kv.proto.LeaseTimes;
import dev.balsa.examples.kv.store.Lease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LeaseClockTest {
  private static final long SECOND = 1_000_000_000;

  private long now = 77 * SECOND;
  private final LeaseClock clock = new LeaseClock(() -> now, Duration.ofSeconds(1));

  LeaseClockTest() {
    clock.onLeader(1);
  }

  private void pass(double seconds) {
    now += (long) (seconds * SECOND);
  }

  private static List<Long> ids(LeaseTimes times) {
    return times.getLeasesList().stream().map(LeaseTime::getId).toList();
  }

  private List<Long> expired() {
    return ids(clock.expired(10));
  }

  @Test
  void leasesEndInTheOrderOfTheirTimes() {
    clock.start(Lease.granted(1, 20, 5));
    clock.start(Lease.granted(2, 10, 6));
    clock.start(Lease.granted(3, 10, 7));
    pass(9.9);
    assertThat(expired()).isEmpty();
    assertThat(clock.remainingSeconds(1)).isEqualTo(10);
    pass(0.1);
    assertThat(expired()).containsExactly(2L, 3L);
    assertThat(ids(clock.expired(1))).containsExactly(2L);
    assertThat(clock.expired(1).getLeases(0).getRenewedAt()).isEqualTo(6);
    clock.end(2);
    clock.end(99);
    assertThat(expired()).containsExactly(3L);
    assertThat(clock.remainingSeconds(3)).isZero();
    assertThat(clock.remainingSeconds(2)).isZero();
    pass(10);
    assertThat(expired()).containsExactly(3L, 1L);
  }

  @Test
  void aRenewalBeginsAnew() {
    clock.start(Lease.granted(1, 10, 5));
    pass(9);
    clock.start(Lease.granted(1, 10, 8));
    pass(9);
    assertThat(expired()).isEmpty();
    pass(1);
    assertThat(clock.expired(10).getLeases(0).getRenewedAt()).isEqualTo(8);
  }

  @Test
  void timeWithoutALeaderDoesNotCount() {
    clock.start(Lease.granted(1, 10, 5));
    pass(4);
    clock.onLeader(0);
    pass(100);
    assertThat(clock.remainingSeconds(1)).isEqualTo(6);
    clock.start(Lease.granted(2, 10, 6));
    clock.onLeader(0);
    pass(100);
    clock.onLeader(1);
    assertThat(clock.remainingSeconds(1)).as("the same leader again").isEqualTo(6);
    assertThat(clock.remainingSeconds(2)).isEqualTo(10);
    pass(6);
    assertThat(expired()).containsExactly(1L);
  }

  @Test
  void anotherLeaderGivesAnElectionTimeoutOnTop() {
    clock.start(Lease.granted(1, 10, 5));
    pass(4);
    clock.onLeader(2);
    assertThat(clock.remainingSeconds(1)).isEqualTo(7);
    clock.onLeader(2);
    assertThat(clock.remainingSeconds(1)).isEqualTo(7);
    clock.onLeader(0);
    pass(3);
    clock.onLeader(3);
    assertThat(clock.remainingSeconds(1)).isEqualTo(8);
  }

  @Test
  void theLeadersWordShortensWhatAMemberThinksThatWasDown() {
    clock.start(Lease.granted(1, 10, 5));
    pass(1);
    clock.shorten(new Lease(1, 10, 5, 4));
    assertThat(clock.remainingSeconds(1)).isEqualTo(4);
    clock.shorten(new Lease(1, 10, 5, 8));
    assertThat(clock.remainingSeconds(1)).as("it never lengthens").isEqualTo(4);
  }

  @Test
  void aRestoredMachineHasItsOwnLeasesTimed() {
    clock.start(Lease.granted(1, 10, 5));
    clock.start(Lease.granted(2, 10, 6));
    clock.start(Lease.granted(3, 10, 7));
    pass(2);
    clock.replaceAll(
        List.of(new Lease(1, 10, 5, 10), new Lease(3, 10, 9, 10), new Lease(4, 10, 8, 3)));
    assertThat(clock.remainingSeconds(1)).as("the same life, timed already").isEqualTo(8);
    assertThat(clock.remainingSeconds(2)).as("gone").isZero();
    assertThat(clock.remainingSeconds(3)).as("renewed meanwhile").isEqualTo(10);
    assertThat(clock.remainingSeconds(4)).as("new").isEqualTo(3);
    pass(100);
    assertThat(expired()).containsExactlyInAnyOrder(1L, 3L, 4L);
  }

  @Test
  void whatIsLeftIsTakenDownEachTenthOfTheTimeToLive() {
    clock.start(Lease.granted(1, 60, 5));
    clock.start(Lease.granted(2, 5, 6));
    pass(0.9);
    assertThat(ids(clock.toNote(10))).isEmpty();
    pass(0.2);
    assertThat(clock.toNote(10).getLeasesList())
        .as("rounded up")
        .containsExactly(
            LeaseTime.newBuilder().setId(2).setRenewedAt(6).setRemainingSeconds(4).build());
    clock.shorten(new Lease(2, 5, 6, 4));
    assertThat(ids(clock.toNote(10))).isEmpty();
    pass(5);
    assertThat(ids(clock.toNote(10))).containsExactly(2L, 1L);
    assertThat(clock.toNote(10).getLeases(0).getRemainingSeconds()).isZero();
  }

  @Test
  void theLongestLeaseCanBeTimed() {
    clock.start(Lease.granted(1, 9_000_000_000L, 5));
    pass(1_000_000);
    assertThat(expired()).isEmpty();
    assertThat(clock.remainingSeconds(1)).isPositive();
  }

  @Test
  void onlyALeaderProposesAndOnlyOneThingAtATime() {
    boolean[] isLeader = {false};
    List<byte[]> proposed = new ArrayList<>();
    List<CompletableFuture<Object>> futures = new ArrayList<>();
    Lessor lessor =
        new Lessor(
            clock,
            id -> 0,
            () -> isLeader[0],
            command -> {
              proposed.add(command);
              futures.add(new CompletableFuture<>());
              return futures.get(futures.size() - 1);
            });
    clock.start(Lease.granted(1, 10, 5));
    pass(11);
    lessor.tick();
    assertThat(proposed).isEmpty();
    isLeader[0] = true;
    lessor.tick();
    assertThat(proposed).as("an end, and a note").hasSize(2);
    lessor.tick();
    assertThat(proposed).hasSize(2);
    futures.get(0).completeExceptionally(new IllegalStateException("lost"));
    futures.get(1).complete(null);
    lessor.tick();
    assertThat(proposed).as("again until it is done").hasSize(4);
  }
}
