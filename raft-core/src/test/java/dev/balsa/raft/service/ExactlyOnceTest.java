// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.RejectedException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retries across leader changes, restarts and snapshots, with both kinds of machine. */
class ExactlyOnceTest {
  @TempDir Path directory;

  private Group group(boolean durable) {
    return new Group(
        directory,
        id -> durable ? new Total.Durable(directory.resolve("db" + id)) : new Total.InMemory());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sessionRetriesWhenTheLeaderIsLostAtAnyStep(boolean durable) {
    Group group = group(durable);
    long total = 0;
    int duplicates = 0;
    for (int round = 0; round < 24; round++) {
      int steps = round / 2;
      long leader = group.leader();
      long first = round % 2 == 0 ? leader : group.follower();
      Session<Long, Long> session =
          group.await(group.clientOf(first, first % 3 + 1, (first + 1) % 3 + 1).openSession());
      List<CompletableFuture<Applied<Long>>> calls =
          List.of(session.propose(1L), session.propose(1L));
      for (int i = 0; i < steps; i++) {
        group.step();
      }
      group.isolate(leader);
      List<Applied<Long>> results = calls.stream().map(group::await).toList();
      assertThat(results).map(Applied::value).containsExactlyInAnyOrder(total + 1, total + 2);
      duplicates += results.get(0).isDuplicate() ? 1 : 0;
      total += 2;
      group.network.healAll();
      group.run(Duration.ofSeconds(3));
    }
    assertThat(duplicates).isPositive();
    group.assertTotal(total);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryAfterSnapshotsAndRestartsReturnsTheFirstResult(boolean durable) {
    Group group = group(durable);
    long lagging = group.follower();
    group.crash(lagging);
    group.run(Duration.ofSeconds(3)); // until then the leader keeps the entries that it lacks
    TypedClient<Long, Long> client = group.clientOf(group.leader());
    long session = group.await(client.openSession()).id();
    long index = group.await(client.proposeInSession(session, 1, 0, 5L)).index();
    group.await(client.proposeOnce("key", 7L));
    group.await(client.propose(100L));
    group.nodes.values().forEach(node -> group.await(node.takeSnapshot()));
    group.await(client.proposeOnce("in the log", 1000L));
    group.start(lagging);

    for (int round = 0; round < 2; round++) {
      group.assertTotal(1112);
      assertThat(group.nodes.get(lagging).status().snapshotIndex()).isGreaterThan(index);
      for (long id : Group.IDS) {
        TypedClient<Long, Long> restarted = group.clientOf(id);
        assertThat(group.await(restarted.proposeInSession(session, 1, 0, 5L)))
            .hasToString("5 at index " + index + " (duplicate)");
        assertThat(group.await(restarted.proposeOnce("key", 7L)).value()).isEqualTo(12);
        assertThat(group.await(restarted.proposeOnce("in the log", 1000L)).value()).isEqualTo(1112);
        group.assertRejected(
            restarted.proposeOnce("key", 8L), Reason.COMMAND_MISMATCH, "index " + (index + 1));
      }
      group.restartAll();
    }
    group.assertTotal(1112);
  }
}
