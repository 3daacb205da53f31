// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Propose;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.service.RejectedException.Reason;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing expires early when limits change, and no delayed attempt runs a command twice. */
class TimeToLiveTest {
  @TempDir Path directory;
  private Group group;
  private TypedClient<Long, Long> leader;
  private TypedClient<Long, Long> follower;
  private final List<Runnable> delayed = new ArrayList<>();

  private void start(boolean durable) {
    group =
        new Group(
            directory,
            id -> durable ? new Total.Durable(directory.resolve("db" + id)) : new Total.InMemory());
    leader = group.clientOf(group.leader());
    // A retry goes to the leader, which would drop a forward that a later one had overtaken.
    follower = group.clientOf(group.follower(), group.leader());
  }

  private void timeToLive(long seconds) {
    group.await(
        leader.changeLimits(SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(seconds))));
  }

  private void run(double seconds) {
    group.run(Duration.ofMillis((long) (1000 * seconds)));
  }

  /** Holds the next proposal that a follower forwards. */
  private void delayNextForward() {
    group.network.intercept(
        (message, delivery) -> {
          if (message instanceof Propose && delayed.isEmpty()) {
            delayed.add(delivery);
          } else {
            delivery.run();
          }
        });
  }

  private void deliverDelayed() {
    long commit = group.lastCommit();
    delayed.get(0).run();
    run(0.2);
    assertThat(group.lastCommit()).as("the attempt is in the log").isGreaterThan(commit);
  }

  private boolean isKept(String key) {
    return group.await(leader.proposeOnce(key, 1L)).isDuplicate();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, true", "false, true"})
  void loweringKeepsKeysAndSessionsForTheNewTime(boolean durable, boolean restart) {
    start(durable);
    group.await(leader.proposeOnce("starts the clock", 0L));
    run(30); // a tick of 16 s is due at 31 s
    group.await(leader.proposeOnce("key", 1L));
    long session = group.await(leader.openSession()).id();
    run(2);
    timeToLive(12);
    if (restart) {
      group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
      group.restartAll();
      group.await(leader.propose(0L));
    }
    run(restart ? 6 : 9.5);
    assertThat(isKept("key")).isTrue();
    assertThat(group.await(leader.proposeInSession(session, 1, 0, 1L)).value()).isEqualTo(2);
    run(30);
    assertThat(isKept("key")).isFalse();
    group.assertRejected(
        leader.proposeInSession(session, 2, 1, 1L), Reason.SESSION_EXPIRED, "idle");
  }

  @Test
  void lastOfSeveralChangesDecides() {
    start(false);
    group.await(leader.proposeOnce("starts the clock", 0L));
    run(30);
    group.await(leader.proposeOnce("key", 1L));
    run(2);
    timeToLive(100);
    timeToLive(1);
    timeToLive(20);
    run(17.5);
    assertThat(isKept("key")).isTrue();
    run(20);
    assertThat(isKept("key")).isFalse();
  }

  @Test
  void raisingKeepsExistingKeysForTheNewTime() {
    start(false);
    timeToLive(4);
    group.await(leader.proposeOnce("key", 1L));
    run(3);
    timeToLive(40);
    run(36.5);
    assertThat(isKept("key")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void firstAttemptThatArrivesAfterItsRetryHasExpiredDoesNotRun(boolean durable) {
    start(durable);
    timeToLive(8);
    delayNextForward();
    assertThat(group.await(follower.proposeOnce("key", 1L)).value()).isEqualTo(1);
    run(12);
    deliverDelayed();
    group.assertTotal(1);
  }

  @Test
  void callThatIsOvertakenByARepeatAndItsExpiryIsRejected() {
    start(false);
    timeToLive(1);
    delayNextForward();
    CompletableFuture<?> call = follower.proposeOnce("key", 1L);
    group.await(leader.proposeOnce("key", 1L));
    run(3);
    deliverDelayed();
    group.assertRejected(call, Reason.SESSION_EXPIRED, "timeToLive (1000 ms)");
    group.assertTotal(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void repeatThatIsDelayedPastTheTimeToLiveDoesNotRun(boolean durable) {
    start(durable);
    timeToLive(2);
    group.await(leader.proposeOnce("key", 1L));
    delayNextForward();
    CompletableFuture<?> repeat = follower.proposeOnce("key", 1L);
    assertThat(group.failureOf(repeat))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("may have expired");
    deliverDelayed();
    group.assertTotal(1);
  }

  @Test
  void retrySucceedsWhenOnlyAnotherKeyExpiresMeanwhile() {
    start(false);
    timeToLive(8);
    group.await(leader.proposeOnce("other", 0L));
    run(7);
    delayNextForward();
    assertThat(group.await(follower.proposeOnce("key", 1L)).value()).isEqualTo(1);
    assertThat(isKept("other")).isFalse();
  }

  @Test
  void retryDoesNotRunAgainIfTheTimeToLiveIsRaisedAfterItsKeyHasExpired() {
    start(false);
    timeToLive(1);
    group.await(leader.proposeOnce("starts the clock", 0L));
    group.network.dropSilently(group.leader(), group.follower());
    CompletableFuture<?> call = group.clientOf(group.follower()).proposeOnce("key", 1L);
    run(6);
    timeToLive(3600);
    group.network.healAll();
    assertThat(group.failureOf(call)).isInstanceOf(OutcomeUnknownException.class);
    group.assertTotal(1);
  }

  @Test
  void memberThatWasDownWhileKeysExpiredServesANewKey() {
    start(false);
    timeToLive(2);
    long lagging = group.follower();
    group.crash(lagging);
    group.await(leader.proposeOnce("other", 0L));
    run(5);
    group.start(lagging);
    TypedClient<Long, Long> once = follower.withRetryTime(Duration.ZERO);
    assertThat(group.await(once.proposeOnce("key", 1L)).value()).isEqualTo(1);
  }

  @Test
  void tableFromALongerLogServesNewKeys() throws IOException {
    Log old = new Log(new Total.InMemory());
    old.index = 1000;
    old.apply(new Operation.Keyed("old", Log.amount(0)));
    long interval = SessionLimits.DEFAULT.tickMillis();
    for (int i = 0; i < 9; i++) {
      old.apply(new Operation.Tick(i * interval, interval));
    }
    start(false);
    for (Total machine : group.machines.values()) {
      machine.restore(new ByteArrayInputStream(old.snapshot()));
    }
    assertThat(isKept("key")).isFalse();
    assertThat(isKept("key")).isTrue();
  }

  @Test
  void callWithAnUnknownAttemptWaitsForCapacity() {
    start(false);
    long session = group.await(leader.openSession()).id();
    group.await(leader.changeLimits(SessionLimits.DEFAULT.withMaxBytes(1)));
    delayNextForward();
    CompletableFuture<Applied<Long>> call = follower.proposeInSession(session, 1, 0, 1L);
    run(8);
    assertThat(call).isNotDone();
    group.await(leader.changeLimits(SessionLimits.DEFAULT));
    assertThat(group.await(call).value()).isEqualTo(1);
    group.assertTotal(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void repeatWhoseRetryOutlastsTheKeyEndsAsUnknown(boolean durable) {
    start(durable);
    timeToLive(8);
    group.await(leader.proposeOnce("key", 1L));
    run(6);
    delayNextForward();
    assertThat(group.failureOf(follower.proposeOnce("key", 1L)))
        .isInstanceOf(OutcomeUnknownException.class);
    group.assertTotal(1);
    assertThat(isKept("key")).isFalse();
  }

  @Test
  void delayedRepeatDoesNotRunWhileAYoungerKeyRemains() {
    start(false);
    timeToLive(4);
    group.await(leader.proposeOnce("key", 1L));
    run(2.1);
    group.await(leader.proposeOnce("younger", 0L));
    run(0.1);
    delayNextForward();
    CompletableFuture<?> repeat = follower.proposeOnce("key", 1L);
    run(4.1);
    deliverDelayed();
    group.assertRejected(repeat, Reason.SESSION_EXPIRED, "timeToLive (4000 ms)");
    group.assertTotal(1);
  }
}
