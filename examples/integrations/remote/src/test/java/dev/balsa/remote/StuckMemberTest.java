// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.WatchRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member answers pings, but has no leader, or its apply thread is occupied. */
@Tag("slow")
class StuckMemberTest extends RemoteFixture {
  private static final Request QUERY = Request.newBuilder().setQuery(encoded("total")).build();
  private final CompletableFuture<Boolean> mayAnswer = new CompletableFuture<>();
  private final AtomicInteger runs = new AtomicInteger();

  @AfterEach
  void freeTheApplyThread() {
    mayAnswer.complete(true);
  }

  private RemoteServer slowServer() throws Exception {
    var host = single(server -> server);
    QueryHandler<TestCluster.Total, String, Long> slow =
        (machine, query) -> {
          runs.incrementAndGet();
          mayAnswer.join();
          return 7L;
        };
    return closing(RemoteServer.of(TestCluster.PROTOCOL, host.node, host.machine, slow).start());
  }

  @Test
  void withoutALeaderCallsEndBeforeTheirTimeoutAndLocalReadsGoOn() throws Exception {
    cluster.options = it -> it.requestTimeout(Duration.ofHours(1)).electionTicks(20);
    cluster.start(directory, 2, false, server -> server);
    long leader = awaitValue(() -> cluster.host(1).node.status().leader(), id -> id != 0);
    var host = cluster.host(leader);
    var channel = channel(host.server);
    var futures = DataGrpc.newFutureStub(channel);
    var blocking = DataGrpc.newBlockingStub(channel);
    // Holds the calls in the replica, so that they are in flight when the leader is lost.
    var _ = host.node.readLocally(() -> runs.incrementAndGet() > 0 && mayAnswer.join());
    await(() -> runs.get() == 1);
    var watch =
        futures.call(
            Request.newBuilder()
                .setWatch(WatchRequest.newBuilder().setQuery(encoded("total")))
                .build());
    var query = futures.call(QUERY);
    var keyed = futures.call(add(1).setKey("a").build());
    var plain = futures.call(add(1).build());
    await(() -> metric(host.server, "requests_in_flight") == 3);
    await(() -> metric(host.server, "watches") == 1);

    cluster.host(3 - leader).stop();

    assertThatThrownBy(watch::get).hasMessageContaining("ABORTED: NO_LEADER");
    assertThatThrownBy(query::get).hasMessageContaining("ABORTED: NO_LEADER");
    assertThatThrownBy(keyed::get).hasMessageContaining("UNKNOWN: OUTCOME_UNKNOWN");
    assertOnWire(() -> blocking.call(add(1).setKey("b").build()), "refused", "NO_LEADER");
    assertThat(plain).as("it cannot be repeated").isNotDone();
    mayAnswer.complete(true);
    assertThat(blocking.call(QUERY.toBuilder().setMinIndex(0).build()).hasValue()).isTrue();
  }

  @Test
  void aQueryThatCannotBeginIsRefusedAndNeverRuns() throws Exception {
    cluster.options = it -> it.requestTimeout(Duration.ofMillis(500));
    RemoteServer server = slowServer();
    var first =
        client(
                RemoteClient.builder(server.address())
                    .discovery(false)
                    .pingTimeout(Duration.ofHours(1)))
            .query("total");
    await(() -> runs.get() == 1);
    var second = DataGrpc.newFutureStub(channel(server)).call(QUERY);

    assertThatThrownBy(second::get).hasMessageContainingAll("TIMED_OUT", "has not begun");
    mayAnswer.complete(true);
    assertThat(first.get()).isEqualTo(7);
    assertThat(awaitServed(() -> cluster.host(1).node.readLocally(runs::get))).isOne();
  }

  @Test
  void aBlockedMemberEndsItsWatchesAndItsClientsMove() throws Exception {
    cluster.options = it -> it.requestTimeout(Duration.ofSeconds(1));
    cluster.clock = new TestClock();
    cluster.start(directory, 3, false, server -> server);
    long leader = awaitValue(() -> cluster.host(1).node.status().leader(), id -> id != 0);
    var host = cluster.host(leader % 3 + 1);
    var channel = channel(host.server);
    var futures = DataGrpc.newFutureStub(channel);
    host.machine.onApply =
        () -> {
          runs.incrementAndGet();
          mayAnswer.join();
        };
    var client = client(RemoteClient.builder(host.server.address()));
    cluster.clock.slowDown();
    var command = client.propose(5L);
    await(() -> runs.get() == 1);
    var watch =
        futures.call(
            Request.newBuilder()
                .setWatch(WatchRequest.newBuilder().setQuery(encoded("total")))
                .build());

    await(() -> metric(host.server, "watches") == 1);
    cluster.clock.resume();
    await(() -> host.node.condition().has(Limit.APPLY_BEHIND));
    // An overloaded machine may cause an election first.
    assertThatThrownBy(watch::get).hasMessageFindingMatch("NOT?_LEADER");
    assertThat(command.get().value()).isEqualTo(5);
    assertThat(client.query("total").get()).isEqualTo(5);
  }
}
