// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.CuttableProxy;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.TestCluster.Total;
import dev.balsa.remote.server.LocalGroups;
import dev.balsa.remote.server.TypedCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RemoteClientTest extends RemoteFixture {
  @Test
  void commandsAndQueriesOfOneGroup() throws Exception {
    var node = single(server -> server).node;
    Total machine = cluster.host(1).machine;
    String address = FreePorts.address();
    var protocol = Protocol.of(Long.class, Long.class, String.class, Long.class);
    RemoteServer server =
        RemoteServer.of(protocol, node, machine, Total::answer).bind(address).start();
    closing(server);

    var client = RemoteClient.builder(address).build(protocol);
    Indexed<Long> sum = client.propose(5L).get();
    long total = client.query("total").get();
    closing(client);

    assertThat(sum.result()).isEqualTo(total).isEqualTo(5);
    assertThat(client.queryAtLeast(0, sum.index(), "total").get()).isEqualTo(5);
    assertThat(client.query("nothing").get()).isNull();
    assertRefused(client.query("a\nb"), "QUERY_FAILED", "no query a?b");
    assertRefused(client.queryAtLeast(0, -1, "total"), "at least 0");
    assertRefused(client.propose(9, 1L), "UNKNOWN_SHARD");
    assertRefused(client.propose(null), "INVALID_COMMAND");
    client.close();
    assertRefused(client.propose(1L), "STOPPED");
  }

  @Test
  @Tag("slow")
  void eachCommandRunsOnceWhileItsShardMovesAndTheOnlySeedStops() throws Exception {
    var shards = cluster.start(directory, 3, true, server -> server).host(3).shards;
    shards.create(7, Set.of(2L)).get();
    var client = client(cluster.host(1).address);
    List<Long> sums = new ArrayList<>();
    loadDuring(client, 7, CompletableFuture.completedFuture(0), sums);
    loadDuring(client, 7, shards.move(7, 2, 3), sums);
    assertRefused(client.propose(8, 1L), "UNKNOWN_SHARD");
    shards.create(8, Set.of(2L)).get();
    cluster.host(1).server.close();
    loadDuring(client, 7, shards.move(7, 3, 2), sums);
    assertThat(client.propose(8, 1L).get().result()).isEqualTo(1);
    shards.delete(7).get();
    assertRefused(client.query(7, "total"), "DELETED");
  }

  @Test
  void findsTheLeaderAndRunsEachCommandOnceWhileItStops() throws Exception {
    AtomicInteger servers = new AtomicInteger();
    AtomicInteger lastAsked = new AtomicInteger();
    cluster.start(
        directory,
        3,
        false,
        server -> {
          int id = servers.incrementAndGet();
          return server.authorizer(
              (caller, action, group) -> {
                lastAsked.set(id);
                return true;
              });
        });
    var node = cluster.host(1).node;
    var client = client(cluster.host(node.status().leader() % 3 + 1).address);
    await(() -> client.query("total").join() == 0 && lastAsked.get() == node.status().leader());
    var leader = cluster.host(lastAsked.get());
    List<Long> sums = new ArrayList<>(List.of(client.propose(1L).get().result()));
    loadDuring(client, 0, CompletableFuture.runAsync(leader::stop), sums);
  }

  /** Each round has more commands than a session's window. */
  private static void loadDuring(
      RemoteClient<Long, Long, String, Long> client, long shard, Future<?> event, List<Long> sums)
      throws Exception {
    do {
      for (var call : Stream.generate(() -> client.propose(shard, 1L)).limit(1500).toList()) {
        sums.add(call.get().result());
      }
    } while (!event.isDone());
    event.get();
    assertThat(new HashSet<>(sums).size()).isEqualTo(sums.size());
    assertThat(client.query(shard, "total").get()).isEqualTo(sums.size());
  }

  /** A client that leaves a silent proxy only when the test closes it. */
  private static RemoteClient.Builder stayingWith(CuttableProxy proxy) {
    Duration never = Duration.ofHours(1);
    return RemoteClient.builder(proxy.address()).attemptTimeout(never).pingTimeout(never);
  }

  /** The second of two commands is applied, and its response is lost. */
  private Future<Indexed<Long>> loseResponse(
      RemoteClient<Long, Long, String, Long> client, CuttableProxy proxy) throws Exception {
    client.propose(1L).get();
    proxy.dropResponses(true);
    var call = client.propose(1L);
    await(() -> cluster.host(1).machine.total == 2);
    return call;
  }

  @Test
  void retryAfterASilentHostReturnsTheFirstResult() throws Exception {
    CuttableProxy proxy = closing(new CuttableProxy(single(server -> server).server.port()));
    var client =
        client(
            RemoteClient.builder(proxy.address(), cluster.host(1).address)
                .attemptTimeout(Duration.ofSeconds(1)));
    assertThat(loseResponse(client, proxy).get().result()).isEqualTo(2);
    assertThat(client.query("total").get()).isEqualTo(2);
  }

  @Test
  void rejectionNamesItsCodeAndSettlesALostAttempt() throws Exception {
    cluster.isPreset = true;
    var host = single(server -> server);
    CuttableProxy proxy = closing(new CuttableProxy(host.server.port()));
    var client =
        client(
            RemoteClient.builder(proxy.address(), host.address)
                .attemptTimeout(Duration.ofSeconds(1)));
    client.propose(1L).get();
    AtomicInteger runs = new AtomicInteger();
    host.machine.onApply = runs::incrementAndGet;
    proxy.dropResponses(true);
    assertThatThrownBy(client.propose(Long.MIN_VALUE)::get)
        .cause()
        .isInstanceOfSatisfying(
            RemoteRefusedException.class,
            e ->
                assertThat(List.of(e.reason(), e.code())).containsExactly("DECLINED", "too-small"));
    assertThat(runs).hasValue(1);
    assertThat(client.propose(1L).get().result()).isEqualTo(2);
  }

  @Test
  void expiredSessionIsReplacedOnlyForCommandsThatCannotHaveRun() throws Exception {
    var host = single(server -> server);
    CuttableProxy proxy = closing(new CuttableProxy(host.server.port()));
    var client = client(stayingWith(proxy));
    var call = loseResponse(client, proxy);
    closeSessions(host);
    proxy.close();
    assertUnknown(call, "SESSION_EXPIRED");
    assertThat(client.propose(1L).get().result()).isEqualTo(3);
    closeSessions(host);
    assertThat(client.propose(1L).get().result()).isEqualTo(4);
  }

  @Test
  void sessionThatAnotherClientHasUsedIsReplacedAndNothingRunsTwice() throws Exception {
    var host = single(server -> server);
    CuttableProxy proxy = closing(new CuttableProxy(host.server.port()));
    var client = client(stayingWith(proxy));
    var call = loseResponse(client, proxy);
    useAllSessions(host, 1_000_000);
    proxy.close();
    assertUnknown(call, "ALREADY_ACKNOWLEDGED");
    assertThat(client.propose(1L).get().result()).isEqualTo(3);
    useAllSessions(host, 2); // the client's next number
    assertThat(client.propose(1L).get().result()).isEqualTo(4);
    useAllSessions(host, 1_000_000);
    assertThat(client.propose(1L).get().result()).isEqualTo(5);
  }

  private static void useAllSessions(TestCluster.Host host, long sequence) throws Exception {
    var other = TypedClient.of(Codec.LONG, host.node);
    for (long id = other.openSession().get().id(); id > 0; id--) {
      other.proposeInSession(id, sequence, sequence - 1, 0L).exceptionally(noSession -> null).get();
    }
  }

  private static void closeSessions(TestCluster.Host host) throws Exception {
    var local = TypedClient.of(Codec.LONG, host.node);
    for (long id = local.openSession().get().id(); id > 0; id--) {
      local.closeSession(id).get();
    }
  }

  @Test
  void closeLeavesASentCommandUnknownAndFreesTheSession() throws Exception {
    var host = single(server -> server);
    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withMaxSessions(1))
        .get();
    CuttableProxy proxy = closing(new CuttableProxy(host.server.port()));
    var client = client(stayingWith(proxy).maxRequests(1));
    var call = loseResponse(client, proxy);
    assertRefused(client.propose(1L), "OVERLOADED", "maxRequests=1");
    client.close();
    assertUnknown(call, "STOPPED");
    assertThat(client(host.address).propose(1L).get().result()).isEqualTo(3);
  }

  @Test
  void commandThatTimedOutUnsentNeverRuns() throws Exception {
    var host = single(server -> server);
    host.server.close();
    var client = client(RemoteClient.builder(host.address).timeout(Duration.ofMillis(500)));
    assertRefused(client.propose(1L), host.address, "timeout=500 ms");
    closing(host.builder().bind(host.address).start());
    await(() -> client.propose(0L).handle((sum, failure) -> failure == null).join());
    assertThat(host.machine.total).isZero();
  }

  @Test
  void waitingInACallbackFailsInsteadOfDeadlocking() throws Exception {
    var host = single(server -> server);
    var gate = new CompletableFuture<Boolean>();
    host.machine.onApply = gate::join;
    var client = client(host.address);
    var nested = client.propose(1L).thenApply(sum -> client.query("total").join());
    gate.complete(true);
    await(nested::isDone);
    assertThatThrownBy(nested::get).hasMessageContaining("would deadlock");
  }

  @Test
  void idleClientFreesItsResults() throws Exception {
    var host = single(server -> server);
    var idle = client(host.address);
    for (var call : Stream.generate(() -> idle.propose(1L)).limit(500).toList()) {
      call.get();
    }
    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withMaxBytes(4096))
        .get();
    assertThat(client(host.address).propose(1L).get().result()).isEqualTo(501);
    assertThat(idle.propose(1L).get().result()).isEqualTo(502);
  }

  @Test
  void anotherClusterAtAKnownAddressGetsNoCommand() throws Exception {
    var host = single(server -> server);
    var other =
        closing(new TestCluster())
            .start(directory.resolve("other"), 1, false, server -> server)
            .host(1);
    var client = client(RemoteClient.builder(host.address).timeout(Duration.ofSeconds(1)));
    await(() -> client.query("total").handle((sum, e) -> e == null).join());
    host.server.close();
    closing(other.builder().bind(host.address).start());
    await(
        () ->
            client
                .propose(1L)
                .handle((sum, e) -> e == null || e.toString().contains("another cluster"))
                .join());
    assertThat(other.machine.total).isZero();
  }

  @Test
  void sustainedOverloadEndsACommandUnlessItMayHaveRun() throws Exception {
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
    var client = client(host.address);
    var shed = new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 1), true);

    failures.add(shed); // meets the opening of the session
    assertThat(client.propose(1L).get().result()).isEqualTo(1);
    failures.add(shed);
    assertRefused(client.propose(100L), "OVERLOADED");
    failures.addAll(List.of(new OutcomeUnknownException("injected"), shed));
    assertThat(client.propose(1L).get().result()).isEqualTo(2);
  }

  @Test
  void refusedCommandIsNotBlockedByLaterResults() throws Exception {
    var host = single(server -> server);
    var local = TypedClient.of(Codec.LONG, host.node);
    local.changeLimits(SessionLimits.DEFAULT.withMaxBytes(4096)).get();
    host.server.close();
    // Refuses the first command once, so that later ones fill the table before its retry.
    AtomicInteger requests = new AtomicInteger();
    var replica = CompletableFuture.completedFuture(new Shards.Replica<>(host.node, host.machine));
    var calls =
        new TypedCalls<Long, Long, String, Long, Total>(
            TestCluster.PROTOCOL,
            new LocalGroups(host.node, null, null),
            shard ->
                requests.incrementAndGet() == 2
                    ? CompletableFuture.failedFuture(
                        new RemoteRefusedException("OVERLOADED", "injected"))
                    : replica,
            Total::answer);
    closing(new RemoteServer.Builder(calls.groups(), calls).bind(host.address).start());
    var client = client(host.address);
    for (var call : Stream.generate(() -> client.propose(1L)).limit(150).toList()) {
      call.get();
    }
    assertThat(host.machine.total).isEqualTo(150);
  }
}
