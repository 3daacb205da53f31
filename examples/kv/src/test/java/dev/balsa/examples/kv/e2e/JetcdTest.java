// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.MemberProcess;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The stock Java client: watches, leases, locks and elections. */
@Tag("e2e")
@Timeout(300)
@ExtendWith(SharedCluster.class)
class JetcdTest {

  private static Cluster cluster;
  private io.etcd.jetcd.Client client;

  @BeforeAll
  static void useCluster(Cluster shared) {
    cluster = shared;
  }

  @BeforeEach
  void connect() {
    client =
        io.etcd.jetcd.Client.builder()
            .endpoints(
                cluster.members().stream().map(MemberProcess::clientUrl).toArray(String[]::new))
            .build();
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(DEADLINE_SECONDS, SECONDS);
  }

  private long grant(long ttl) throws Exception {
    return get(client.getLeaseClient().grant(ttl)).getID();
  }

  private long put(String key, String value) throws Exception {
    return get(client.getKVClient().put(bytes(key), bytes(value))).getHeader().getRevision();
  }

  /** An event in one line. */
  private static String line(WatchEvent event) {
    KeyValue kv = event.getKeyValue();
    String previous = event.getPrevKV() == null ? "" : event.getPrevKV().getValue().toString();
    return event.getEventType()
        + " "
        + kv.getKey()
        + "="
        + kv.getValue()
        + " @"
        + kv.getModRevision()
        + " was "
        + previous;
  }

  private static Watch.Watcher watch(
      io.etcd.jetcd.Client client, String prefix, long revision, List<String> heard) {
    return client
        .getWatchClient()
        .watch(
            bytes(prefix),
            WatchOption.builder().isPrefix(true).withRevision(revision).withPrevKV(true).build(),
            response -> response.getEvents().forEach(event -> heard.add(line(event))));
  }

  @Test
  void aLeaseIsKeptAliveAndTakesItsKeysAlong() throws Exception {
    // Long enough to survive a busy machine, on which the client can stall for seconds.
    long lease = grant(10);
    get(
        client
            .getKVClient()
            .put(
                bytes("jetcd-leased"), bytes("1"), PutOption.builder().withLeaseId(lease).build()));
    // jetcd stops renewing once a whole time to live has passed without a response, also if its own
    // JVM was stalled. A failure must say which side gave up.
    BlockingQueue<Object> alive = new LinkedBlockingQueue<>();
    CloseableClient renewal =
        client
            .getLeaseClient()
            .keepAlive(
                lease,
                Observers.<LeaseKeepAliveResponse>builder()
                    .onNext(response -> alive.add(response.getTTL()))
                    .onError(alive::add)
                    .onCompleted(() -> alive.add("jetcd gave up on its own deadline"))
                    .build());
    for (int i = 0; i < 3; i++) {
      assertThat(alive.poll(DEADLINE_SECONDS, SECONDS)).isEqualTo(10L);
    }
    renewal.close();
    assertThat(
            get(client
                    .getLeaseClient()
                    .timeToLive(lease, LeaseOption.builder().withAttachedKeys().build()))
                .getKeys())
        .containsExactly(bytes("jetcd-leased"));
    get(client.getLeaseClient().revoke(lease));
    assertThat(get(client.getKVClient().get(bytes("jetcd-leased"))).getCount()).isZero();
  }

  @Test
  @Tag("smoke")
  void aLockPassesFromOneToTheNext() throws Exception {
    long first = grant(60);
    long second = grant(60);
    LockResponse held = get(client.getLockClient().lock(bytes("jetcd-lock"), first));
    CompletableFuture<LockResponse> waiting =
        client.getLockClient().lock(bytes("jetcd-lock"), second);
    assertThat(held.getKey()).isEqualTo(bytes("jetcd-lock/" + Long.toHexString(first)));
    await(
        "somebody waits",
        () -> cluster.client(1).get("jetcd-lock/" + Long.toHexString(second)) != null);
    assertThat(waiting).isNotDone();
    get(client.getLockClient().unlock(held.getKey()));
    assertThat(get(waiting).getKey()).isEqualTo(bytes("jetcd-lock/" + Long.toHexString(second)));
    get(client.getLockClient().unlock(get(waiting).getKey()));
  }

  @Test
  void anElectionIsWonByOneAfterTheOther() throws Exception {
    ByteSequence name = bytes("jetcd-election");
    LeaderKey one =
        get(client.getElectionClient().campaign(name, grant(60), bytes("one"))).getLeader();
    CompletableFuture<CampaignResponse> next =
        client.getElectionClient().campaign(name, grant(60), bytes("two"));
    assertThat(get(client.getElectionClient().leader(name)).getKv().getValue())
        .isEqualTo(bytes("one"));
    get(client.getElectionClient().proclaim(one, bytes("uno")));
    assertThat(get(client.getElectionClient().leader(name)).getKv().getValue())
        .isEqualTo(bytes("uno"));
    get(client.getElectionClient().resign(one));
    get(client.getElectionClient().resign(get(next).getLeader()));
  }

  /** An application may open a watch for each of its requests, and keep its client. */
  @Test
  void aWatchThatIsClosedLeavesNothingBehind() throws Exception {
    BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    Watch.Watcher watcher =
        client
            .getWatchClient()
            .watch(
                bytes("closed"),
                WatchOption.builder().withCreateNotify(true).build(),
                Watch.listener(
                    response -> heard.add("response"),
                    failure -> heard.add("error: " + failure),
                    () -> heard.add("completed")));
    assertThat(heard.poll(DEADLINE_SECONDS, SECONDS)).isEqualTo("response");
    watcher.close();
    for (MemberProcess member : cluster.members()) {
      await(
          "no stream of watches",
          () -> MonitoringTest.value(member, "etcd_debugging_mvcc_watch_stream_total") == 0);
    }
    put("closed", "1");
    assertThat(heard).containsExactly("completed");
  }

  @Test
  void noEventIsLostOrRepeatedWhenTheLeaderIsKilled() throws Exception {
    List<String> heard = new CopyOnWriteArrayList<>();
    long start = put("crash/begin", "");
    try (Watch.Watcher watcher = watch(client, "crash/", start, heard)) {
      write(0, 200);
      MemberProcess leader = cluster.awaitLeader();
      leader.kill();
      write(200, 400);
      cluster.start(leader);
      cluster.awaitServing(leader);
      write(400, 500);
      long end = put("crash/end", "");
      awaitRevision(heard, end);
      assertThat(watcher.isClosed()).isFalse();
      // Every member tells the same past: what was written, of which nothing is compacted.
      for (MemberProcess member : cluster.members()) {
        List<String> past = new CopyOnWriteArrayList<>();
        try (io.etcd.jetcd.Client single =
                io.etcd.jetcd.Client.builder().endpoints(member.clientUrl()).build();
            Watch.Watcher replay = watch(single, "crash/", start, past)) {
          awaitRevision(past, end);
          assertThat(replay.isClosed()).isFalse();
          assertThat(past).hasSizeGreaterThanOrEqualTo(502);
          assertThat(heard).isEqualTo(past);
        }
      }
    }
  }

  private static void awaitRevision(List<String> heard, long revision) {
    await(
        "the event at revision " + revision,
        () -> !heard.isEmpty() && heard.get(heard.size() - 1).contains(" @" + revision + " was "));
  }

  /** Writes on any member that takes it; what nobody has acknowledged is written again. */
  private static void write(int from, int to) {
    for (int i = from; i < to; i++) {
      int number = i;
      await(
          "a put is acknowledged",
          () -> cluster.members().stream().anyMatch(member -> isWritten(member, number)));
    }
  }

  private static boolean isWritten(MemberProcess member, int number) {
    try {
      cluster.client(member).put("crash/" + number % 10, "" + number);
      return true;
    } catch (StatusRuntimeException e) {
      cluster.client(member).reconnect();
      return false;
    }
  }
}
