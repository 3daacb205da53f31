// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.ReopenTest.plain;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With automaticSkipsPerMinute, an exception from apply costs one request. */
class AutomaticSkipTest {
  @TempDir Path directory;
  private final Set<Long> fixed = new HashSet<>();
  private final List<Throwable> failures = new ArrayList<>();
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
            failures.add(cause);
          }
        };
    NodeOptions options = NodeOptions.builder().automaticSkipsPerMinute(3).build();
    group = new Group(directory, machines, RaftHost.supportedFeatureLevel(), options, listener);
    group.await(group.clientOf(group.leader()).propose(5L));
  }

  private RaftNode<Applied<Long>> node(long id) {
    return group.nodes.get(id);
  }

  /** Commits these amounts as one batch. */
  private List<CompletableFuture<Applied<Long>>> propose(long... amounts) {
    TypedClient<Long, Long> client = group.clientOf(group.leader());
    return LongStream.of(amounts).mapToObj(client::propose).toList();
  }

  private void assertSkipped(long count, long total) {
    group.run(Duration.ofSeconds(3));
    group.assertTotal(total);
    assertThat(group.nodes.values())
        .allMatch(node -> node.metrics().automaticSkips.value() == count);
  }

  private void assertHalted() {
    group.run(Duration.ofSeconds(10));
    assertThat(group.nodes.values())
        .allMatch(node -> node.haltedEntry().filter(entry -> !entry.isPromised()).isPresent());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheCallersOfFailedCommandsNotice(boolean isDurable) {
    start(isDurable);
    try (CapturedLog log = new CapturedLog()) {
      List<CompletableFuture<Applied<Long>>> calls = propose(10, -3, 100, -4, 1000);
      while (group.step()) {
        assertThat(group.nodes.values())
            .allMatch(node -> node.state() == NodeState.RUNNING && node.haltedEntry().isEmpty());
      }

      assertThat(group.await(calls.get(0)).value()).isEqualTo(15);
      assertThat(group.await(calls.get(2)).value()).isEqualTo(115);
      assertThat(group.await(calls.get(4)).value()).isEqualTo(1115);
      assertThat(group.failureOf(calls.get(1)))
          .isInstanceOfSatisfying(
              OutcomeUnknownException.class, e -> assertThat(e.isRetryable()).isFalse())
          .hasMessageContaining("SKIPPED");
      assertSkipped(2, 1115);
      assertThat(log.text()).contains("skipped automatically", "amount -3", "amount -4");
    }
    assertThat(failures).isEmpty();
    group.restartAll();
    group.assertTotal(1115);
  }

  @Test
  void requestsDuringTheSkipAreRetried() {
    start(true);
    long leader = group.leader();
    propose(-3);
    while (!node(leader).condition().isReopening()) {
      assertThat(group.step()).isTrue();
    }

    CompletableFuture<?> raw = node(leader).propose(plain(1));
    CompletableFuture<Applied<Long>> typed = group.clientOf(leader).proposeOnce("key", 10L);

    assertThat(group.failureOf(raw)).hasMessageContaining("RESTORING");
    assertThat(group.await(typed).value()).isEqualTo(15);
  }

  @Test
  void groupHaltsAtTheRateLimitUntilItAllowsTheNextSkip() {
    start(false);
    propose(-1, -2, -3, -4, 10);

    assertHalted();
    assertThat(node(1).haltedEntry().orElseThrow().command()).isEqualTo("-4");
    assertThat(RunningNode.of(node(1)).haltScope()).contains(HaltedEntry.Scope.GROUP);

    group.run(Duration.ofSeconds(55));
    assertSkipped(4, 15);
  }

  @Test
  void skipWaitsForAMemberThatIsDown() {
    start(true);
    long down = group.follower();
    group.crash(down);
    CompletableFuture<?> neighbour = propose(-3, 10).get(1);

    assertHalted();
    assertThat(group.failureOf(neighbour)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(RunningNode.of(node(down % 3 + 1)).haltScope()).contains(HaltedEntry.Scope.GROUP);

    group.start(down);
    assertSkipped(1, 15);
  }

  @Test
  void commandThatAMemberAnsweredBeforeItsRestartIsNotSkipped() {
    start(false);
    long other = group.follower();
    fixed.add(other);
    group.crash(other);
    group.start(other);
    assertThat(group.await(group.clientOf(other).propose(-3L)).value()).isEqualTo(2);
    group.run(Duration.ofSeconds(1));

    fixed.clear();
    group.crash(other);
    group.start(other);

    assertHalted();
  }

  @Test
  void commandThatFailsOnlyInAReplayIsNotSkipped() {
    start(
        id ->
            new Fragile.InMemory(false) {
              private int runs;

              @Override
              protected Long apply(Long amount, long index) {
                return super.apply(amount == 10 && runs++ > 0 ? -10 : amount, index);
              }
            });

    propose(10, -3);

    assertHalted();
    assertThat(node(1).haltedEntry().orElseThrow().command()).isEqualTo("10");
  }

  @Test
  void commandFromBeforeAMembershipChangeIsNotSkipped() {
    start(false);
    long down = group.follower();
    long removed = 6 - down - group.leader();
    fixed.add(removed);
    group.crash(removed);
    group.start(removed);
    group.run(Duration.ofSeconds(1));
    group.crash(down);
    assertThat(group.await(group.clientOf(removed).propose(-3L)).value()).isEqualTo(2);
    group.start(down);
    group.run(Duration.ofSeconds(10));
    group.await(
        node(group.leader()).forceMembershipChange(MembershipChange.none().remove(removed)));
    group.crash(removed);

    assertHalted();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberThatIsBeingRemovedTakesNoCommandThatTheOthersCouldSkip(boolean isLeader) {
    fixed.add(1L);
    start(false);
    long leader = isLeader ? 1 : 2;
    if (group.leader() != leader) {
      group.await(node(group.leader()).transferLeadership(leader));
    }
    group.run(Duration.ofSeconds(2));
    var _ = node(leader).forceMembershipChange(MembershipChange.none().remove(1));
    while (node(leader).status().membership().contains(1)) {
      assertThat(group.step()).isTrue();
    }

    CompletableFuture<?> call = node(1).propose(plain(-3));

    assertThat(group.failureOf(call)).hasMessageContaining("NOT_A_MEMBER");
    group.run(Duration.ofSeconds(3));
    group.crash(1);
    assertSkipped(0, 5);
  }

  @Test
  void failedCommitHalts() {
    start(true);
    propose(10, Fragile.DEFERRED);
    assertHalted();
  }

  @Test
  void failedTimerHalts() {
    start(id -> new Fragile.WithTimer());
    propose(2, 1);
    assertHalted();
  }

  @Test
  void undecodableCommandHalts() {
    start(false);
    var _ = RunningNode.of(node(group.leader())).proposeChecked(CheckedEntry.of(new byte[0]));
    assertHalted();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failureOfStorageOrSchemaHalts(boolean isSql) {
    start(
        id ->
            new Fragile.InMemory(false) {
              @Override
              protected Long apply(Long amount, long index) {
                if (amount == 10) {
                  throw isSql
                      ? new IllegalStateException(new SQLException("no such table"))
                      : new UncheckedIOException(new IOException("unreadable"));
                }
                return super.apply(amount, index);
              }
            });
    propose(10);
    assertHalted();
  }

  @Test
  void databaseThatCannotBeReopenedHalts() {
    start(true);
    ((Fragile.OnDisk) group.machines.get(3L)).canReopen = false;
    propose(-3);
    assertHalted();
  }
}
