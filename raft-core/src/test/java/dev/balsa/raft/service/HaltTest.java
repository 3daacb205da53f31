// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.ReopenTest.plain;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.SkipId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A typed machine that throws halts its replica, and the operator skips the entry. */
@Tag("slow")
class HaltTest {
  @TempDir Path directory;
  private final Set<Long> fixed = new HashSet<>();
  private final List<String> events = new ArrayList<>();
  private Group group;

  private void start(boolean isDurable) {
    start(
        id ->
            isDurable
                ? new Fragile.OnDisk(directory.resolve("db" + id), fixed.contains(id))
                : new Fragile.InMemory(fixed.contains(id)));
  }

  private void start(Function<Long, Total> machines) {
    NodeListener listener =
        new NodeListener() {
          @Override
          public void onGroupFailed(long id, Throwable cause) {
            events.add("failed");
          }

          @Override
          public void onGroupResumed(long id) {
            events.add("resumed");
          }
        };
    NodeOptions options = NodeOptions.builder().strict(true).build();
    group = new Group(directory, machines, RaftHost.supportedFeatureLevel(), options, listener);
    group.await(group.clientOf(group.leader()).propose(5L));
  }

  private RaftNode<Applied<Long>> node(long id) {
    return group.nodes.get(id);
  }

  @Test
  void controlCharactersOfAFailureAreEscapedInTheLog() {
    start(id -> new Fragile.InMemory(false));
    try (CapturedLog log = new CapturedLog()) {
      propose(-1);
      group.runUntil(() -> events.contains("failed"));
      assertThat(log.text())
          .contains("IllegalArgumentException: bad\\u000aamount -1", "Fragile.check(")
          .doesNotContain("bad\namount");
    }
  }

  /** Commits these amounts as one batch. */
  private void propose(long... amounts) {
    RaftNode<Applied<Long>> leader = node(group.leader());
    for (long amount : amounts) {
      var _ = leader.propose(plain(amount));
    }
    group.run(Duration.ofSeconds(2));
  }

  private HaltedEntry halted(long id) {
    group.runUntil(() -> node(id).haltedEntry().isPresent());
    return node(id).haltedEntry().orElseThrow();
  }

  private CompletableFuture<Void> skip(long id, Long... without) {
    return node(id).skipEntry(halted(id).index(), Set.of(without));
  }

  private void assertTotal(long total) {
    group.run(Duration.ofSeconds(5));
    assertThat(group.nodes.values()).allMatch(node -> node.state() == NodeState.RUNNING);
    group.assertTotal(total);
  }

  private void assertRefused(CompletableFuture<?> call, String... details) {
    assertThat(group.failureOf(call))
        .isInstanceOf(RefusedException.class)
        .hasMessageContainingAll(details);
  }

  private void restart(long id) {
    group.crash(id);
    group.start(id);
  }

  @Test
  void aHaltedGroupIsRefusedByNameAndForGood() {
    start(false);
    long leader = group.leader();
    var client = group.clientOf(leader);
    var poison = client.proposeOnce("poison", -3L);
    halted(leader);
    var early = client.proposeOnce("early", 1L);
    group.run(Duration.ofSeconds(3));

    assertThat(List.of(poison, early)).allMatch(CompletableFuture::isDone);
    assertThat(RaftException.from(group.failureOf(poison)).mayHaveEffect()).isTrue();
    var late = node(1).read(() -> 0);
    assertThat(late).isDone();
    for (CompletableFuture<?> call : List.of(early, late)) {
      RaftException failure = RaftException.from(group.failureOf(call));
      assertThat(failure.reasonName()).isEqualTo("HALTED");
      assertThat(failure.isRetryable()).isFalse();
      assertThat(failure.mayHaveEffect()).isFalse();
      assertThat(failure).hasMessageContaining("group 1 is halted at index " + halted(1).index());
    }
  }

  @Test
  void aReplicaThatAloneIsHaltedNeverSpeaksForItsGroup() {
    fixed.addAll(Group.IDS);
    start(false);
    long alone = group.leader() % 3 + 1;
    fixed.remove(alone);
    restart(alone);
    var _ = node(group.leader()).propose(plain(-3));
    for (int step = 0; step < 200; step++) {
      if (step == 100) {
        // It cannot know what has become of the others.
        Group.IDS.stream().filter(id -> id != alone).forEach(group::crash);
      }
      group.run(Duration.ofMillis(50));
      assertThat(RunningNode.of(node(alone)).haltScope())
          .isNotEqualTo(Optional.of(HaltedEntry.Scope.GROUP));
    }
    assertThat(RunningNode.of(node(alone)).haltScope()).contains(HaltedEntry.Scope.REPLICA);
    assertThat(RaftException.from(group.failureOf(node(alone).propose(plain(1)))).isRetryable())
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void skipUndoesTheFailedCommandAndKeepsTheRestOfItsBatch(boolean isDurable) {
    start(isDurable);
    propose(10, -3, 100);

    for (long id : Group.IDS) {
      assertThat(halted(id).command()).isEqualTo("-3");
      assertThat(halted(id).failure()).contains("IllegalArgumentException: bad\\u000aamount -3");
      assertThat(node(id).state()).isEqualTo(NodeState.FAILED);
      assertThat(node(id).terminated()).isNotDone();
    }
    assertRefused(node(1).propose(plain(1)), "STOPPED", "halted at index " + halted(1).index());
    assertRefused(node(1).readLocally(() -> 0), "STOPPED");
    assertRefused(node(1).takeSnapshot(), "STOPPED");
    assertThat(events).containsExactly("failed", "failed", "failed");

    group.await(skip(2));

    assertTotal(115);
    assertThat(events.subList(3, events.size())).containsExactly("resumed", "resumed", "resumed");
    group.restartAll();
    assertTotal(115);
    assertThat(events).hasSize(6);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void severalBadEntriesInARowAfterASnapshot(boolean isDurable) {
    start(isDurable);
    group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
    propose(1, -1, Fragile.OVERFLOW, 2, -2);

    for (String command : List.of("-1", "-404", "-2")) {
      group.run(Duration.ofSeconds(1));
      assertThat(halted(3).command()).isEqualTo(command);
      group.await(skip(3));
    }

    assertTotal(8);
  }

  @Test
  void failedCommitIsTracedToItsCommand() {
    start(true);
    propose(10, Fragile.DEFERRED, 100);

    assertThat(halted(1).command()).isEqualTo(Long.toString(Fragile.DEFERRED));
    group.await(skip(1));

    assertTotal(115);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryOfASkippedCommandIsUnknownAndDoesNotHalt(boolean isDurable) {
    start(isDurable);
    TypedClient<Long, Long> client = group.clientOf(1, 2, 3);
    assertThat(group.failureOf(client.proposeOnce("key", -3L)))
        .isInstanceOf(OutcomeUnknownException.class);
    group.run(Duration.ofSeconds(2));
    group.await(skip(1));
    assertTotal(5);

    assertThat(group.failureOf(client.proposeOnce("key", -3L)))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("skipped");
    assertTotal(5);
  }

  @Test
  void undecodableEntriesAreSkippedAndSoAreTheirRetries() {
    start(false);
    RaftNode<Applied<Long>> leader = node(group.leader());
    byte[] keyed = Operation.CODEC.encode(new Operation.Keyed("key", new byte[] {1, 2, 3}));
    for (byte[] entry : List.of(new byte[0], keyed, keyed, plain(1))) {
      var _ = RunningNode.of(leader).proposeChecked(CheckedEntry.of(entry));
    }

    for (String command : List.of("0 bytes: ", "3 bytes: 010203")) {
      group.run(Duration.ofSeconds(2));
      assertThat(halted(1).command()).isEqualTo(command);
      group.await(skip(1));
    }

    assertTotal(6);
  }

  @Test
  void skippedTimerWaitsSoThatACommandCanRemoveIt() {
    start(id -> new Fragile.WithTimer());
    propose(2);

    assertThat(halted(1).command()).contains("onTime");
    group.await(skip(1));
    assertTotal(7);

    group.await(group.clientOf(1, 2, 3).propose(1L));
    assertTotal(8);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restartHaltsAgainAndFixedCodeApplies(boolean isDurable) {
    start(isDurable);
    propose(-3);
    long index = halted(1).index();

    Group.IDS.forEach(this::restart);
    assertThat(halted(2).index()).isEqualTo(index);

    fixed.addAll(Group.IDS);
    Group.IDS.forEach(this::restart);
    assertTotal(2);
  }

  @Test
  void memberThatHasAppliedRefusesAndNoMemberPromises() {
    fixed.add(3L);
    start(false);
    propose(-3);

    assertRefused(skip(1), "member 3 has applied it");
    assertThat(halted(1).isPromised()).isFalse();
    assertThat(halted(2).isPromised()).isFalse();
    assertThat(group.leader()).isEqualTo(3);
  }

  @Test
  void earlyRefusalDoesNotBlameAMemberWhoseAnswerIsOnItsWay() {
    fixed.add(3L);
    start(false);
    propose(-3);
    group.network.cut(2, 1);

    assertThat(group.failureOf(skip(1)))
        .hasMessageContaining("member 3 has applied it")
        .hasMessageNotContaining("member 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberThatWasLeftOutLosesTheEntry(boolean isDurable) {
    fixed.add(3L);
    start(isDurable);
    propose(-3, 10);
    group.await(node(3).takeSnapshot());
    group.crash(3);

    assertRefused(skip(1), "member 3 does not answer");
    group.await(skip(1, 3L));
    group.start(3);

    group.run(Duration.ofSeconds(10));
    assertTotal(15);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberThatMissedTheSkipFollowsItWithEitherCode(boolean isFixed) {
    start(false);
    group.crash(3);
    propose(-3, 10);
    group.await(skip(1, 3L));
    group.run(Duration.ofSeconds(2));
    events.clear();

    if (isFixed) {
      fixed.add(3L);
    }
    group.start(3);

    assertTotal(15);
    assertThat(events).isEmpty();
  }

  @Test
  void promiseOutlivesARestartWithFixedCode() {
    start(false);
    propose(-3, 10);
    var _ = skip(1);
    for (int steps = 0; !node(2).haltedEntry().orElseThrow().isPromised(); steps++) {
      assertThat(steps).isLessThan(1000);
      group.step();
    }
    group.crash(1);
    group.run(Duration.ofSeconds(1));
    group.start(1);

    fixed.add(2L);
    restart(2);

    assertThat(halted(2).isPromised()).isTrue();
    group.run(Duration.ofSeconds(3));
    group.await(skip(2));
    assertTotal(15);
  }

  @Test
  void promiseThatCannotBeStoredIsNotGiven() {
    start(false);
    propose(-3);
    group.disk(2).failStores(new IOException("no space"));

    assertRefused(skip(1), "member 2 cannot store its promise");

    group.disk(2).failStores(null);
    group.await(skip(1));
    assertTotal(5);
  }

  @Test
  void memberThatFindsItsDatabaseCorruptWhileHaltedStillPromises() {
    start(true);
    long id = group.follower();
    propose(10, -3);
    Fragile.OnDisk machine = (Fragile.OnDisk) group.machines.get(id);
    machine.isDiskFull = true;
    machine.context.reportFailure(Fragile.OnDisk.full());
    group.run(Duration.ofSeconds(1));
    machine.context.reportFailure(new CorruptDataException("a page is zeroed", null));
    machine.isDiskFull = false;

    group.await(skip(id % 3 + 1));

    assertTotal(15);
  }

  @Test
  void wrongRequestsAreRefused() {
    start(false);
    assertRefused(node(1).skipEntry(3, Set.of()), "not halted");
    propose(-3);
    long index = halted(1).index();

    assertRefused(node(1).skipEntry(index + 1, Set.of()), "halted at index " + index);
    assertRefused(skip(1, 1L), "member 1 is not another member");
    assertRefused(skip(1, 9L), "member 9 is not another member");
    group.crash(2);
    group.crash(3);
    assertRefused(skip(1, 2L, 3L), "no quorum");
    assertThat(halted(1).isPromised()).isFalse();
  }

  @Test
  void databaseThatCannotReopenSkipsAfterARestart() {
    start(true);
    ((Fragile.OnDisk) group.machines.get(3L)).canReopen = false;
    propose(10, -3);

    group.await(skip(1));

    assertThat(group.failureOf(node(3).terminated())).hasMessageContaining("restart this replica");
    restart(3);
    assertTotal(15);
  }

  @Test
  void tooNewVersionIsNotSkippable() {
    start(false);
    RaftNode<Applied<Long>> leader = node(group.leader());
    var _ =
        RunningNode.of(leader)
            .proposeChecked(CheckedEntry.of(Operation.CODEC.encode(new Operation.Version(2))));

    assertThat(group.failureOf(leader.terminated()))
        .hasMessageContaining("supports only version 1");
    assertThat(group.nodes.values()).allMatch(node -> node.haltedEntry().isEmpty());
  }

  @Test
  void lastGroupOfAHostHaltsByDefault() {
    group = new Group(directory, id -> new Fragile.InMemory(false));
    long leader = group.leader();
    propose(-3);

    assertThat(node(leader).haltedEntry()).isPresent();
    assertThat(group.host(leader).terminated()).isNotDone();
  }

  private static RaftNode<Applied<Long>> single(Total machine, NodeListener listener)
      throws Exception {
    RaftNode<Applied<Long>> node =
        RaftNode.<Applied<Long>>builder()
            .foundWithoutOrder(true)
            .self(1)
            .storage(TestCluster.disk(1, 100))
            .transport(MemoryNetwork.synchronous().transport("m1"))
            .bootstrap(Members.none().and(1, "m1", ""))
            .stateMachine(machine)
            .listener(listener)
            .start();
    node.propose(plain(5)).get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    node.raiseFeatureLevel().get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    return node;
  }

  @Test
  void nodeFromTheBuilderHaltsByDefaultAndCanSkip() throws Exception {
    Fragile.InMemory machine = new Fragile.InMemory(false);
    CompletableFuture<Throwable> halted = new CompletableFuture<>();
    CompletableFuture<Long> resumed = new CompletableFuture<>();
    NodeListener listener =
        new NodeListener() {
          @Override
          public void onGroupFailed(long id, Throwable cause) {
            halted.complete(cause);
          }

          @Override
          public void onGroupResumed(long id) {
            resumed.complete(id);
          }
        };
    try (RaftNode<Applied<Long>> node = single(machine, listener)) {
      var _ = node.propose(plain(-3));

      assertThat(halted.get(DEADLINE_SECONDS, TimeUnit.SECONDS)).hasMessageContaining("amount -3");
      assertThat(node.terminated()).isNotDone();
      HaltedEntry entry = node.haltedEntry().orElseThrow();
      assertThat(entry.command()).isEqualTo("-3");
      node.skipEntry(entry.index(), Set.of()).get(1, TimeUnit.MINUTES);

      resumed.get(DEADLINE_SECONDS, TimeUnit.SECONDS);
      assertThat(node.read(machine::total).get(DEADLINE_SECONDS, TimeUnit.SECONDS)).isEqualTo(5);
      assertThat(node.terminated()).isNotDone();
    }
  }

  @Test
  void decisionHasItsStoredFormat() {
    assertThat(
            ((TypedMachine<?, ?>) new Fragile.InMemory(false))
                .skips.decisionEntry(new SkipId(1, 2, 3)))
        .asHexString()
        .isEqualTo("010E01" + "0000000000000001" + "0000000000000002" + "0000000000000003");
  }

  @Test
  void textsAreOneBoundedLine() {
    HaltedEntry entry = new HaltedEntry(1, 1, "\u001b[2J" + "x".repeat(5000), "a\r\nb", false);

    assertThat(entry.command()).startsWith("\\u001b[2Jx").endsWith("x...").hasSize(1024);
    assertThat(entry.failure()).isEqualTo("a\\u000d\\u000ab");
  }
}
