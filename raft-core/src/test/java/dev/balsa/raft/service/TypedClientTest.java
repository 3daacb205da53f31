// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.RejectedException.Reason;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TypedClientTest {
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(8);
  private static final SessionLimits SHORT = SessionLimits.DEFAULT.withTimeToLive(TIME_TO_LIVE);

  private long skippedIndex;
  private final Group group =
      new Group(
          null,
          id -> {
            Total.InMemory machine = new Total.InMemory();
            machine.skippedIndex = skippedIndex;
            return machine;
          });
  private final TypedClient<Long, Long> client = group.clientOf(group.follower());

  @Test
  void plainAndFencedCommandsShareTheMachine() {
    long term = group.nodes.get(group.leader()).readyTerm();
    TypedClient<Long, Long> all = group.clientOf(group.follower(), group.leader());
    assertThat(group.await(client.propose(1L)).index()).isEqualTo(group.lastCommit());
    assertThat(group.await(all.proposeAsLeader(term, 2L)).value()).isEqualTo(3);
    assertThat(group.failureOf(all.proposeAsLeader(term + 1, 4L)))
        .hasMessageContaining("NOT_LEADER");
    assertThat(group.failureOf(client.proposeAsLeader(term, 4L)))
        .hasMessageContaining("NOT_LEADER");
    group.assertTotal(3);
    assertIdle();
  }

  private void assertIdle() {
    long commit = group.lastCommit();
    group.run(TIME_TO_LIVE);
    assertThat(group.lastCommit()).isEqualTo(commit);
  }

  @Test
  void badInputIsRejectedBeforeItIsProposed() {
    long commit = group.lastCommit();
    Codec<Long> broken = Codec.of((value, out) -> out.writeInt(1), DataInputStream::readLong);
    group.assertRejected(
        TypedClient.of(broken, group.nodes.get(1L)).propose(1L), Reason.INVALID_COMMAND, "decode");
    group.assertRejected(client.propose(null), Reason.INVALID_COMMAND, "null");
    group.assertRejected(client.proposeOnce("", 1L), Reason.INVALID_COMMAND, "1 to 255");
    group.assertRejected(client.proposeOnce("k".repeat(256), 1L), Reason.INVALID_COMMAND, "256");
    group.assertRejected(client.proposeOnce("\ud800", 1L), Reason.INVALID_COMMAND, "surrogate");
    group.assertRejected(
        client.proposeInSession(1, 2, 2, 1L), Reason.INVALID_COMMAND, "sequence=2");
    group.assertRejected(client.proposeInSession(1, 2, -1, 1L), Reason.INVALID_COMMAND, "=-1");
    assertThatThrownBy(() -> SHORT.withMaxSessions(0)).hasMessageContaining("at least 1");
    assertThatThrownBy(() -> SHORT.withTimeToLive(Duration.ZERO)).hasMessageContaining("1 second");
    assertThatThrownBy(() -> client.withRetryTime(Duration.ofDays(2)))
        .hasMessageContaining("1 day");
    assertThat(group.lastCommit()).isEqualTo(commit);
  }

  @Test
  void undecodableEntryStopsTheGroupUntilItIsSkipped() {
    long index = group.await(client.propose(1L)).index() + 1;
    RaftNode<Applied<Long>> leader = group.nodes.get(group.leader());
    assertThat(
            group.failureOf(RunningNode.of(leader).proposeChecked(CheckedEntry.of(new byte[] {9}))))
        .isInstanceOf(OutcomeUnknownException.class);
    assertThat(leader.haltedEntry().orElseThrow().toString())
        .contains("skipsUndecodable(" + index + ")");
    skippedIndex = index;
    group.restartAll();
    assertThat(group.await(client.propose(2L)).value()).isEqualTo(3);
  }

  @Test
  void idleEntriesExpireAfterNineTicksAndThenNothingIsProposed() {
    group.await(client.changeLimits(SHORT));
    Session<Long, Long> session = group.await(client.openSession());
    long commit = group.await(client.proposeOnce("key", 1L)).index();
    group.run(TIME_TO_LIVE.multipliedBy(2));
    assertThat(group.lastCommit()).isEqualTo(commit + 9);
    assertIdle();
    group.assertRejected(session.propose(1L), Reason.SESSION_EXPIRED, "session " + session.id());
    assertThat(group.await(client.proposeOnce("key", 1L)).value()).isEqualTo(2);
    assertThat(group.await(client.openSession()).id()).isGreaterThan(session.id());
  }

  @Test
  void severalClientsDoNotShortenTheTimeToLive() {
    group.await(client.changeLimits(SHORT));
    for (int i = 0; i < 20; i++) {
      group.await(group.clientOf(i % 3 + 1).proposeOnce("key", 1L));
    }
    long commit = group.lastCommit();
    group.run(TIME_TO_LIVE);
    assertThat(group.lastCommit()).as("one timer per member").isLessThanOrEqualTo(commit + 3 * 8);
    assertThat(group.await(client.proposeOnce("key", 1L)).isDuplicate()).isTrue();
  }

  @Test
  void clockJumpAndOutageExpireNothingAndExpiryResumes() {
    group.await(client.changeLimits(SHORT));
    group.await(client.proposeOnce("key", 1L));
    group.jump(Duration.ofDays(400));
    Group.IDS.forEach(group::isolate);
    group.run(TIME_TO_LIVE.multipliedBy(3));
    group.network.healAll();
    assertThat(group.await(client.proposeOnce("key", 1L)).isDuplicate()).isTrue();
    group.run(TIME_TO_LIVE.multipliedBy(2));
    assertThat(group.await(client.proposeOnce("key", 1L)).isDuplicate()).isFalse();
  }

  @Test
  void shorterTimeToLiveTakesEffectWithoutWaitingForTheOldTimer() {
    group.await(client.proposeOnce("key", 1L));
    group.await(client.changeLimits(SHORT));
    group.run(TIME_TO_LIVE.multipliedBy(2));
    assertThat(group.await(client.proposeOnce("key", 1L)).isDuplicate()).isFalse();
  }

  @Test
  void expiryAfterAnUnknownAttemptLeavesTheOutcomeUnknown() {
    long follower = group.follower();
    TypedClient<Long, Long> other = group.clientOf(group.leader());
    Session<Long, Long> session = group.await(client.openSession());
    group.network.dropSilently(group.leader(), follower);
    CompletableFuture<Applied<Long>> call = session.propose(1L);
    group.run(Duration.ofSeconds(6));
    group.await(other.closeSession(session.id()));
    group.network.healAll();
    assertThat(group.failureOf(call))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("SESSION_EXPIRED");
    group.assertTotal(1);
  }

  @Test
  void retriesEndAtTheDeadlineAndRefusalsStayRefusals() {
    Group.IDS.forEach(group::isolate);
    group.run(Duration.ofSeconds(5));
    CompletableFuture<?> call = client.withRetryTime(Duration.ofSeconds(7)).proposeOnce("key", 1L);
    group.run(Duration.ofSeconds(11));
    assertThat(call).isNotDone();
    group.run(Duration.ofSeconds(7));
    assertThat(call).isDone();
    assertThat(group.failureOf(call)).isInstanceOf(RefusedException.class);
  }

  @Test
  void tooLargeCommandIsNotRetried() {
    byte[] large = new byte[NodeOptions.builder().build().maxCommandBytes()];
    Deployment ofBytes = Deployment.of(new Deployment.Release(Codec.BYTES, 1, false, List.of()));
    var call = ofBytes.client(1).proposeOnce("key", large);
    assertThat(call).isCompletedExceptionally();
    assertThat(ofBytes.failureOf(call)).hasMessageContaining("TOO_LARGE");
  }

  @Test
  void fullTableRejectsNewEntriesAndStillAnswersRetries() {
    Session<Long, Long> session = group.await(client.openSession());
    group.await(client.changeLimits(SHORT.withMaxBytes(200)));
    for (int i = 0; i < 3; i++) {
      group.await(session.propose(1L)); // each acknowledges the one before
    }
    group.assertRejected(client.proposeOnce("key", 1L), Reason.LIMIT_REACHED, "maxBytes=200");
    group.assertRejected(client.openSession(), Reason.LIMIT_REACHED, "242 bytes");
    assertThat(group.await(client.proposeInSession(session.id(), 3, 0, 1L)).value()).isEqualTo(3);
    group.await(session.close());
    assertThat(group.await(client.proposeOnce("key", 1L)).value()).isEqualTo(4);
    assertThat(group.await(client.proposeOnce("next", 1L)).value()).isEqualTo(5);
  }

  @Test
  void smallerWindowStillAnswersRetries() {
    long session = group.await(client.openSession()).id();
    group.await(client.proposeInSession(session, 5, 0, 1L));
    group.await(client.changeLimits(SHORT.withMaxUnacknowledged(2)));
    assertThat(group.await(client.proposeInSession(session, 5, 0, 1L)).isDuplicate()).isTrue();
    group.assertRejected(
        client.proposeInSession(session, 3, 0, 1L), Reason.LIMIT_REACHED, "maxUnacknowledged=2");
  }

  @Test
  void retryThatOutlastsItsKeyDoesNotRunAgain() {
    long follower = group.follower();
    TypedClient<Long, Long> other = group.clientOf(group.leader());
    group.await(other.changeLimits(SHORT.withTimeToLive(Duration.ofSeconds(1))));
    group.await(other.proposeOnce("starts the clock", 0L));
    group.network.dropSilently(group.leader(), follower);
    CompletableFuture<Applied<Long>> call = client.proposeOnce("key", 1L);
    group.run(Duration.ofSeconds(6));
    group.network.healAll();
    assertThat(group.failureOf(call))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("may have expired");
    group.assertTotal(1);
  }

  @Test
  void keysExpireWhenAllMembersRestartMoreOftenThanTheLongestTick() {
    group.await(client.changeLimits(SHORT.withTimeToLive(Duration.ofSeconds(40))));
    group.await(client.proposeOnce("key", 1L));
    for (int i = 0; i < 15; i++) {
      group.restartAll();
      group.await(group.clientOf(1).propose(0L));
      group.run(Duration.ofSeconds(4));
    }
    assertThat(group.await(group.clientOf(1).proposeOnce("key", 1L)).isDuplicate()).isFalse();
  }

  @Test
  void clientsOfOneMemberShareOneTimerWhoseIntervalDoubles() {
    group.await(client.changeLimits(SHORT.withTimeToLive(Duration.ofSeconds(32))));
    for (int i = 0; i < 20; i++) {
      group.await(group.clientOf(1).proposeOnce("key", 1L));
    }
    long commit = group.lastCommit();
    group.run(Duration.ofSeconds(13));
    assertThat(group.lastCommit()).as("ticks after 1, 3, 7 and 11 s").isEqualTo(commit + 4);
  }

  @Test
  void stoppedMemberRefusesWithoutRetries() {
    RaftNode<Applied<Long>> node = group.nodes.get(group.follower());
    group.await(client.proposeOnce("key", 1L));
    node.close();
    group.await(node.terminated());
    CompletableFuture<?> call = client.proposeOnce("next", 1L);
    assertThat(call).isDone();
    assertThat(group.failureOf(call))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("STOPPED");
  }

  @Test
  void steadyTrafficCausesNoStaleTicks() {
    group.await(client.changeLimits(SHORT));
    TypedClient<Long, Long> busy = group.clientOf(group.leader());
    long commit = group.await(busy.proposeOnce("key", 1L)).index();
    for (int i = 0; i < 110; i++) {
      CompletableFuture<?> call = busy.propose(0L);
      group.jump(Duration.ofMillis(100));
      group.await(call);
    }
    assertThat(group.lastCommit()).isEqualTo(commit + 110 + 9);
    assertThat(group.await(busy.proposeOnce("key", 1L)).isDuplicate()).isFalse();
  }

  @Test
  void expiryContinuesWhenTheMemberWhoseTicksCountedCrashes() {
    long follower = group.follower();
    TypedClient<Long, Long> other = group.clientOf(group.leader());
    group.await(client.changeLimits(SHORT));
    group.await(client.proposeOnce("key", 1L));
    group.run(Duration.ofMillis(500));
    group.await(other.proposeOnce("key", 1L));
    group.run(Duration.ofSeconds(3));
    group.crash(follower);
    group.run(TIME_TO_LIVE);
    assertThat(group.await(other.proposeOnce("key", 1L)).isDuplicate()).isFalse();
  }
}
