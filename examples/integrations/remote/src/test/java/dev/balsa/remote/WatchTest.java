// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.testkit.CuttableProxy;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.TestCluster.Host;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Java client's watches, against real servers. */
@Tag("slow")
class WatchTest extends RemoteFixture {
  private final ExecutorService consumers = Executors.newSingleThreadExecutor();

  @AfterEach
  void stopConsumers() {
    consumers.shutdownNow();
  }

  private static void awaitParked(RemoteServer server, int count) {
    await(() -> metric(server, "watches") == count);
  }

  private Host awaitWatched(int hosts) {
    return awaitNonNull(
        "a host with a watch",
        () ->
            LongStream.rangeClosed(1, hosts)
                .mapToObj(cluster::host)
                .filter(host -> metric(host.server, "watches") > 0)
                .findAny()
                .orElse(null));
  }

  @Test
  void aWatchWaitsForAnotherAnswerAndASlowConsumerGetsTheLatest() throws Exception {
    RemoteServer server = single(builder -> builder).server;
    var client = client(server.address());
    Watch<Long> watch = client.watch("total");
    assertThat(watch.next().get()).isZero();
    CompletableFuture<Long> changed = watch.next();
    assertThatThrownBy(watch::next).hasMessageContaining("unfinished call");
    client.propose(0L).get();
    client.propose(5L).get();
    assertThat(changed.get()).isEqualTo(5);
    assertThat(metric(server, "queries")).isEqualTo(2);
    client.propose(1L).get();
    client.propose(1L).get();
    assertThat(watch.next().get()).isEqualTo(7);
    assertThat(watch.until(total -> total == 7).get()).isEqualTo(7);
    CompletableFuture<Long> nine = watch.until(total -> total >= 9);
    client.propose(1L).get();
    client.propose(1L).get();
    assertThat(nine.get()).isEqualTo(9);

    assertThat(client.watch("nothing").next().get()).isNull();
    assertRefused(client.watch("unknown").next(), "QUERY_FAILED", "no query unknown");
    assertRefused(client.watch(null).next(), "QUERY_FAILED", "does not encode");
    assertRefused(client.watch(9, "total").next(), "UNKNOWN_SHARD");

    BlockingQueue<Long> seen = new LinkedBlockingQueue<>();
    Semaphore mayReturn = new Semaphore(0);
    var subscription =
        watch.forEach(
            consumers,
            total -> {
              seen.add(total);
              mayReturn.acquireUninterruptibly();
            },
            outage -> {});
    assertThat(seen.take()).isEqualTo(9);
    for (int i = 0; i < 3; i++) {
      client.propose(1L).get();
    }
    mayReturn.release(2);
    assertThat(seen.take()).isEqualTo(12);
    awaitParked(server, 1);
    watch.close();
    assertThat(subscription).isCancelled();
    awaitParked(server, 0);
    assertThatThrownBy(watch::next).hasMessageContaining("closed");
  }

  @Test
  void theManualsExampleWaitsForAThreshold() throws Exception {
    var client = client(single(builder -> builder).address);
    client.propose(2L).get();
    var _ = client.propose(3L);
    Watch<Long> watch = client.watch("total");
    long current = watch.next().get();
    long large = watch.until(total -> total >= 5).orTimeout(1, TimeUnit.MINUTES).get();
    assertThat(current).isIn(2L, 5L);
    assertThat(large).isEqualTo(5);
  }

  @Test
  void parkedWatchesHaveTheirOwnLimitsAndDoNotHoldUpAClose() throws Exception {
    RemoteServer server = single(builder -> builder.maxRequests(1).maxWatches(3)).server;
    var client = client(server.address());
    var impatient = client(RemoteClient.builder(server.address()).timeout(Duration.ofMillis(300)));
    Watch<Long> watch = client.watch("total");
    watch.next().get();
    CompletableFuture<Long> cancelled = watch.next();
    Watch<Long> second = client.watch("nothing");
    Watch<Long> third = client.watch("nothing");
    second.next().get();
    third.next().get();
    var others = List.of(second.next(), third.next());
    awaitParked(server, 3);
    assertThat(metric(server, "requests_in_flight")).isZero();
    while (metric(server, "overloaded") == 0) {
      assertRefused(impatient.watch("total").next(), "gave up after timeout=300 ms");
    }
    cancelled.cancel(false);
    awaitParked(server, 2);
    client.propose(4L).get();
    assertThat(watch.next().get()).isEqualTo(4);

    client.close();
    others.forEach(call -> assertRefused(call, "STOPPED", "the client is closed"));
    assertRefused(watch.next(), "the client is closed");
    awaitParked(server, 0);
    assertThat(metric(server, "watch_bytes")).isZero();
  }

  @Test
  void equalQueriesRunOnceAndAreAuthorizedAsQueries() throws Exception {
    Host host = single(builder -> builder);
    AtomicInteger runs = new AtomicInteger();
    List<String> asked = new CopyOnWriteArrayList<>();
    RemoteServer server =
        closing(
            RemoteServer.of(
                    TestCluster.PROTOCOL,
                    host.node,
                    host.machine,
                    (machine, query) -> {
                      runs.incrementAndGet();
                      return machine.total;
                    })
                .authorizer(
                    (caller, action, group) -> asked.add(action + " " + group) && group == 1)
                .start());
    var client = client(RemoteClient.builder(server.address()).discovery(false));
    var watches = IntStream.range(0, 200).mapToObj(i -> client.watch("total")).toList();
    watches.stream().map(Watch::next).toList().forEach(CompletableFuture::join);
    var changes = watches.stream().map(Watch::next).toList();
    awaitParked(server, 200);
    // Behind the barriers of those calls, and then behind the slice that runs their query.
    client.watch("total").next().get();
    int before = runs.get();
    client(host.address).proposeOnce("key", 3L).get();
    changes.forEach(change -> assertThat(change.join()).isEqualTo(3));
    assertThat(runs.get() - before).isBetween(1, 5);
    assertThat(asked).containsOnly(Action.QUERY + " 1");
    assertRefused(client.watch(2, "total").next(), "PERMISSION_DENIED", "QUERY");
  }

  @Test
  @Tag("slow")
  void aWatchReportsAnOutageAndGoesOnAfterARestart() throws Exception {
    Host host = single(builder -> builder);
    var client = client(RemoteClient.builder(host.address).timeout(Duration.ofSeconds(1)));
    BlockingQueue<Long> seen = new LinkedBlockingQueue<>();
    BlockingQueue<RaftException> outages = new LinkedBlockingQueue<>();
    var subscription = client.watch("total").forEach(consumers, seen::add, outages::add);
    assertThat(seen.take()).isZero();
    awaitParked(host.server, 1);
    outages.clear();
    host.stop();
    // The port outlives the host, and refuses with STOPPED until it has closed.
    assertThat(awaitValue(() -> outages.take().reasonName(), reason -> !reason.equals("STOPPED")))
        .isEqualTo("UNREACHABLE");
    seen.clear();
    cluster.restart(1);
    assertThat(seen.take()).isZero();
    client(host.address).propose(2L).get();
    await(() -> seen.contains(2L));
    client.close();
    assertRefused(subscription, "the client is closed");
  }

  @Test
  @Tag("slow")
  void aWatchLeavesAHostThatFallsSilent() throws Exception {
    Host host = single(builder -> builder);
    CuttableProxy proxy = closing(new CuttableProxy(host.server.port()));
    var client =
        client(
            RemoteClient.builder(proxy.address())
                .discovery(false)
                .attemptTimeout(Duration.ofSeconds(2)));
    Watch<Long> watch = client.watch("total");
    watch.next().get();
    CompletableFuture<Long> changed = watch.next();
    awaitParked(host.server, 1);
    int connections = proxy.accepted();
    proxy.dropResponses(true);
    client(host.address).propose(2L).get();
    await(() -> proxy.accepted() > connections);
    proxy.dropResponses(false);
    assertThat(changed.get()).isEqualTo(2);
  }

  @Test
  @Tag("slow")
  void aWatchGoesOnElsewhereWhenItsReplicaHaltsOrItsHostStops() throws Exception {
    cluster.isPreset = true;
    cluster.start(directory, 5, false, builder -> builder);
    var writer = client(cluster.host(1).address);
    Watch<Long> watch = client(cluster.host(1).address).watch("total");
    watch.next().get();
    CompletableFuture<Long> first = watch.next();
    Host halting = awaitWatched(5);
    halting.machine.onApply =
        () -> {
          throw new IllegalStateException("only on this replica");
        };
    writer.propose(1L).get();
    assertThat(first.get()).isEqualTo(1);
    await(() -> halting.node.haltedEntry().isPresent());

    CompletableFuture<Long> second = watch.next();
    awaitWatched(5).stop();
    writer.propose(1L).get();
    assertThat(second.get()).isEqualTo(2);
  }

  @Test
  @Tag("slow")
  void aWatchFollowsAShardThatMovesAndEndsWhenItIsDeleted() throws Exception {
    cluster.start(directory, 2, true, builder -> builder);
    var shards = cluster.host(1).shards;
    shards.create(7, Set.of(1L)).get();
    var client = client(cluster.host(1).address);
    Watch<Long> watch = client.watch(7, "total");
    watch.next().get();
    CompletableFuture<Long> changed = watch.next();
    var local =
        shards.readWhen(7, machine -> machine.total, total -> total > 0, Duration.ofDays(1));
    awaitParked(cluster.host(1).server, 1);
    shards.move(7, 1, 2).get();
    assertThatThrownBy(local::get)
        .satisfies(e -> assertThat(RaftException.from(e).isRetryable()).isTrue());
    var moved =
        cluster
            .host(2)
            .shards
            .readWhen(7, machine -> machine.total, total -> total > 0, Duration.ofDays(1));
    client.propose(7, 3L).get();
    assertThat(changed.get()).isEqualTo(3);
    assertThat(moved.get()).isEqualTo(3);
    CompletableFuture<Long> last = watch.next();
    shards.delete(7).get();
    assertRefused(last, "DELETED");
  }
}
