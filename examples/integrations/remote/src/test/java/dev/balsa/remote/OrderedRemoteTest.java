// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.testkit.CuttableProxy;
import dev.balsa.remote.common.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each command adds 1, so the n-th has run in order and once exactly if its result is n. */
@Tag("slow")
class OrderedRemoteTest extends RemoteFixture {
  private long expected;

  /** Keeps more commands open than the window holds, from before the event until after it. */
  private <T> void loadDuring(
      OrderedSession<Long, T> session, ToLongFunction<T> sum, Callable<Future<?>> event)
      throws Exception {
    Future<?> started = null;
    boolean isOver;
    do {
      isOver = started != null && started.isDone();
      var calls = Stream.generate(() -> session.propose(1L)).limit(1500).toList();
      started = started == null ? event.call() : started;
      for (var call : calls) {
        assertThat(sum.applyAsLong(call.get())).isEqualTo(++expected);
      }
    } while (!isOver);
    started.get();
  }

  private void loadDuring(OrderedSession<Long, Indexed<Long>> session, Callable<Future<?>> event)
      throws Exception {
    loadDuring(session, Indexed::result, event);
  }

  private static RaftException failureOf(Future<?> call) {
    return RaftException.from(catchThrowable(call::get));
  }

  private static int portOf(TestCluster.Host host) {
    return Wire.address(host.address).getPort();
  }

  @Test
  void goesOnAfterARejectionAndIsFreedWithItsClient() throws Exception {
    cluster.isPreset = true;
    var host = single(server -> server);
    var client = client(host.address);
    OrderedSession<Long, Indexed<Long>> session = client.openOrderedSession().get();
    var calls = Stream.of(1L, Long.MIN_VALUE, 2L).map(session::propose).toList();

    assertRefused(calls.get(1), "DECLINED", "too-small");
    assertThat(calls.get(2).get().result()).isEqualTo(3);
    client.openOrderedSession().get().close().get();
    client.close();
    await(() -> TypedControl.find(host.node).orElseThrow().openSessions() == 0);
    assertRefused(session.propose(1L), "STOPPED");
    assertThat(session.isEnded()).isTrue();
  }

  @Test
  void keepsOrderThroughLostConnectionsAndAnOverloadedServer() throws Exception {
    CuttableProxy proxy =
        closing(new CuttableProxy(portOf(single(server -> server.maxRequests(500)))));
    var client = client(RemoteClient.builder(proxy.address()).discovery(false));
    var session = client.openOrderedSession().get();
    loadDuring(
        session,
        () -> {
          proxy.dropConnections();
          return CompletableFuture.completedFuture(0);
        });
  }

  @Test
  void aPlainSessionOutlastsAResetUnderALowLimit() throws Exception {
    var host = single(server -> server);
    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(16))
        .get();
    CuttableProxy proxy = closing(new CuttableProxy(portOf(host)));
    var client = client(RemoteClient.builder(proxy.address()).discovery(false));
    for (int round = 0; round < 10; round++) {
      var calls = Stream.generate(() -> client.propose(1L)).limit(15).toList();
      if (round == 5) {
        proxy.dropConnections();
      }
      calls.forEach(CompletableFuture::join);
    }
    assertThat(client.query("total").get()).isEqualTo(150);
  }

  @Test
  @Tag("slow")
  void keepsOrderThroughTransfersAndAnElection() throws Exception {
    cluster.start(directory, 3, false, server -> server);
    var session = client(cluster.host(1).address).openOrderedSession().get();
    for (int i = 0; i < 3; i++) {
      long leader = leaderSeenBy(1);
      loadDuring(session, () -> transferFrom(leader));
    }
    long last = leaderSeenBy(1);
    loadDuring(session, () -> CompletableFuture.runAsync(cluster.host(last)::stop));
  }

  private long leaderSeenBy(long host) throws Exception {
    var node = cluster.host(host).node;
    long leader = 0;
    while (leader == 0) {
      leader = node.read(() -> node.status().leader()).get();
    }
    return leader;
  }

  /** On a busy machine a transfer can time out, so it is repeated until the leader has changed. */
  private CompletableFuture<?> transferFrom(long leader) {
    var node = cluster.host(leader).node;
    return node.transferLeadership(leader % 3 + 1)
        .handle((done, failure) -> failure != null && node.status().leader() == leader)
        .thenCompose(
            isRepeated ->
                isRepeated
                    ? node.after(Duration.ofMillis(20))
                        .thenCompose(none -> transferFrom(leader).thenApply(done -> true))
                    : CompletableFuture.completedFuture(true));
  }

  @Test
  @Tag("slow")
  void keepsOrderWhileItsShardMoves() throws Exception {
    var shards = cluster.start(directory, 3, true, server -> server).host(1).shards;
    shards.create(7, Set.of(2L)).get();
    var remote = client(cluster.host(1).address).openOrderedSession(7).get();
    loadDuring(remote, () -> shards.move(7, 2, 3));

    shards.create(8, Set.of(1L, 2L)).get();
    expected = 0;
    var staying = shards.client(8).openOrderedSession().get();
    var leaving = cluster.host(2).shards.client(8).openOrderedSession().get();
    loadDuring(staying, Applied::value, () -> shards.move(8, 2, 3));
    RaftException left = failureOf(leaving.propose(1L));
    assertThat(left.reasonName()).isEqualTo("NOT_HERE");
    assertThat(leaving.isEnded()).isTrue();
  }

  @Test
  void commandsQueueBeyondMaxRequestsAndAnInvalidOneFailsTheFlush() throws Exception {
    var host = single(server -> server);
    CompletableFuture<Boolean> mayApply = new CompletableFuture<>();
    var client = client(RemoteClient.builder(host.address).maxRequests(2));
    var session = client.openOrderedSession().get();
    host.machine.onApply = mayApply::join;
    var calls = Stream.generate(() -> session.propose(1L)).limit(3000).toList();
    var flushed = session.flush();
    var invalid = session.propose(null);
    var later = session.propose(1L);
    assertThat(calls).noneMatch(Future::isDone);
    mayApply.complete(true);

    flushed.get();
    assertThat(calls.get(2999).getNow(null).result()).isEqualTo(3000);
    assertRefused(invalid, "INVALID_COMMAND");
    assertRefused(session.flush(), "INVALID_COMMAND");
    assertThat(failureOf(later).mayHaveEffect()).isFalse();
    assertThat(client.query("total").get()).isEqualTo(3000);
  }

  @Test
  @Tag("slow")
  void keptSessionsOutliveAYoungerOne() throws Exception {
    var host = single(server -> server);
    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(5)))
        .get();
    var client = client(host.address);
    var fresh = client.openOrderedSession().get().keepAlive();
    var used = client.openOrderedSession().get().keepAlive();
    used.propose(1L).get();
    used.propose(1L).get();
    var younger = client.openOrderedSession().get();
    var control = TypedControl.find(host.node).orElseThrow();
    host.node.readWhen(control::openSessions, open -> open <= 2, Duration.ofMinutes(1)).get();
    assertRefused(younger.propose(1L), "SESSION_EXPIRED");
    assertThat(used.propose(1L).get().result()).isEqualTo(3);
    assertThat(fresh.propose(1L).get().result()).isEqualTo(4);
  }

  @Test
  void givingUpNeverCallsACommandRefusedThatHasRun() throws Exception {
    var host = single(server -> server);
    // On a busy machine the client may give up before its commands arrive. It then gets longer.
    long scale = 1;
    while (!givesUpAfterTwoCommandsHaveRun(host, scale)) {
      scale *= 4;
      assertThat(scale).as("the factor of the timeout").isLessThanOrEqualTo(16);
    }
  }

  /** The amounts grow with the timeout, so that late commands of earlier rounds do not count. */
  private boolean givesUpAfterTwoCommandsHaveRun(TestCluster.Host host, long scale)
      throws Exception {
    CuttableProxy proxy = closing(new CuttableProxy(portOf(host)));
    var builder = RemoteClient.builder(proxy.address()).discovery(false);
    var client = client(builder.timeout(Duration.ofMillis(1500 * scale)));
    var session = awaitServed(client::openOrderedSession);
    proxy.dropResponses(true);
    var calls = List.of(session.propose(scale), session.propose(scale));
    await(() -> host.machine.total >= 2 * scale || calls.get(1).isDone());
    proxy.close();
    if (host.machine.total < 2 * scale) {
      return false;
    }
    calls.forEach(call -> assertUnknown(call, "has ended"));
    assertThat(failureOf(session.propose(1L)).mayHaveEffect()).isFalse();
    return true;
  }
}
