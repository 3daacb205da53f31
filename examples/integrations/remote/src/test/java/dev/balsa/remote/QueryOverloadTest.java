// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.TestCluster.Total;
import dev.balsa.remote.server.LocalGroups;
import dev.balsa.remote.server.TypedCalls;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the client and the port do when queries wait for the state machine. */
@Tag("slow")
class QueryOverloadTest extends RemoteFixture {
  private final CompletableFuture<Boolean> mayAnswer = new CompletableFuture<>();
  private final Queue<String> run = new ConcurrentLinkedQueue<>();

  @AfterEach
  void freeTheApplyThread() {
    mayAnswer.complete(true);
  }

  /** A retry on a new connection would hide the answer to the first attempt. */
  private RemoteClient<Long, Long, String, Long> clientThatKeepsItsConnection(
      String address, Duration timeout) {
    return client(
        RemoteClient.builder(address)
            .discovery(false)
            .pingTimeout(Duration.ofHours(1))
            .attemptTimeout(Duration.ofHours(1))
            .timeout(timeout));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueryWhoseCallerHasGivenUpIsNotRun(boolean timesOut) throws Exception {
    cluster.options = it -> it.requestTimeout(Duration.ofHours(1));
    var host = single(server -> server);
    QueryHandler<Total, String, Long> handler = (machine, query) -> run.add(query) ? 7L : 0L;
    var server =
        closing(RemoteServer.of(TestCluster.PROTOCOL, host.node, host.machine, handler).start());
    var client =
        clientThatKeepsItsConnection(server.address(), Duration.ofSeconds(timesOut ? 3 : 3600));
    await(() -> client.query("warm-up").handle((answer, failure) -> failure == null).join());
    var blocker = host.node.readLocally(() -> run.add("blocker") && mayAnswer.join());
    await(() -> run.contains("blocker") && metric(server, "requests_in_flight") == 0);

    var abandoned = client.query("abandoned");
    await(() -> metric(server, "requests_in_flight") == 1);
    if (timesOut) {
      assertRefused(abandoned, "TIMED_OUT");
    } else {
      abandoned.cancel(false);
    }
    // The port takes a connection's requests in order, so it has seen the cancellation by then.
    var _ = client.query("later");
    await(() -> metric(server, "requests_in_flight") == 2);
    mayAnswer.complete(true);

    await(() -> blocker.isDone() && metric(server, "requests_in_flight") == 0);
    assertThat(run).doesNotContain("abandoned");
  }

  @Test
  void sustainedOverloadEndsACallUnlessItsCallerWaitsLonger() throws Exception {
    var host = single(server -> server);
    host.server.close();
    var failures = new ConcurrentLinkedQueue<Exception>();
    var replica = CompletableFuture.completedFuture(new Shards.Replica<>(host.node, host.machine));
    var calls =
        new TypedCalls<Long, Long, String, Long, Total>(
            TestCluster.PROTOCOL,
            new LocalGroups(host.node, null, null),
            shard ->
                failures.isEmpty() ? replica : CompletableFuture.failedFuture(failures.remove()),
            Total::answer);
    closing(new RemoteServer.Builder(calls.groups(), calls).bind(host.address).start());
    Refusal refusal = new Refusal(Refusal.Reason.OVERLOADED, 1);
    var shed = new RefusedException(refusal, true, RefusedException.APPLY_BACKLOG);
    var usual = clientThatKeepsItsConnection(host.address, Duration.ofSeconds(30));
    var patient = clientThatKeepsItsConnection(host.address, Duration.ofMinutes(2));

    failures.add(new RefusedException(refusal, RefusedException.APPLY_BACKLOG));
    assertThat(usual.query("total").get()).isZero();
    failures.add(shed);
    assertRefused(usual.query("total"), "OVERLOADED");
    failures.add(shed);
    assertThat(patient.query("total").get()).isZero();
    failures.add(shed);
    assertThat(patient.proposeOnce("key", 1L).get().value()).isOne();
  }
}
