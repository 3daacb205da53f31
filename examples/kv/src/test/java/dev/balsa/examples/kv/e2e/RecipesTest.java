// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.recipes.Barrier;
import dev.balsa.examples.kv.recipes.DoubleBarrier;
import dev.balsa.examples.kv.recipes.Session;
import dev.balsa.examples.kv.recipes.SessionEndedException;
import dev.balsa.examples.kv.recipes.Transactions;
import dev.balsa.examples.kv.recipes.WorkQueue;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.common.exception.EtcdException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The recipes, by several processes' worth of threads, while sessions end and a leader dies. */
@Tag("e2e")
@Timeout(300)
@ExtendWith(SharedCluster.class)
class RecipesTest {

  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(30);

  private static Cluster cluster;
  private io.etcd.jetcd.Client client;
  private ExecutorService threads;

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
            .retryMaxAttempts(30)
            .build();
    threads = Executors.newCachedThreadPool();
  }

  @AfterEach
  void disconnect() {
    threads.shutdownNow();
    client.close();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private Session session() throws InterruptedException {
    return Session.open(client, TIME_TO_LIVE);
  }

  /** As if its process had been cut off for too long. */
  private void end(Session session) throws Exception {
    client.getLeaseClient().revoke(session.lease()).get(DEADLINE_SECONDS, SECONDS);
  }

  private static <T> T get(Future<T> future) throws Exception {
    return future.get(DEADLINE_SECONDS, SECONDS);
  }

  private void awaitKeys(String prefix, int count) {
    await(
        count + " keys below " + prefix, () -> cluster.client(1).ownState(prefix).size() == count);
  }

  /** A write whose answer a death may take away is over by then. */
  private static void awaitWatchers(int count) {
    await(
        count + " who watch",
        () ->
            cluster.members().stream()
                    .mapToDouble(
                        member -> MonitoringTest.value(member, "etcd_debugging_mvcc_watcher_total"))
                    .sum()
                == count);
  }

  private static MemberProcess killLeader() {
    MemberProcess leader = cluster.awaitLeader();
    leader.kill();
    cluster.othersThan(leader).forEach(cluster::awaitServing);
    return leader;
  }

  private static void bringBack(MemberProcess member) {
    cluster.start(member);
    cluster.awaitServing(member);
  }

  @Test
  void aBarrierOpensWhenNobodyHoldsIt() throws Exception {
    ByteSequence name = bytes("recipes/barrier");
    try (Session one = session();
        Session other = session();
        Session waiter = session()) {
      Barrier barrier = new Barrier(one, name);
      barrier.hold();
      new Barrier(other, name).hold();
      Future<?> waiting =
          threads.submit(
              () -> {
                new Barrier(waiter, name).await();
                return null;
              });
      barrier.release();
      awaitKeys("recipes/barrier", 1);
      assertThat(waiting).isNotDone();
      end(other);
      get(waiting);
      barrier.await();
    }
  }

  @Test
  void roundsBeginAndEndTogetherWhileALeaderDies() throws Exception {
    int size = 3;
    int rounds = 6;
    AtomicInteger entering = new AtomicInteger();
    AtomicInteger leaving = new AtomicInteger();
    List<Future<?>> parties = new ArrayList<>();
    CompletableFuture<MemberProcess> killed = new CompletableFuture<>();
    for (int i = 0; i < size; i++) {
      boolean isLast = i == size - 1;
      Callable<Void> party =
          () -> {
            try (Session session = session()) {
              DoubleBarrier barrier = new DoubleBarrier(session, bytes("recipes/rounds"), size);
              for (int round = 1; round <= rounds; round++) {
                if (isLast && round == rounds / 2) {
                  awaitKeys("recipes/rounds/members/", size - 1);
                  awaitWatchers(size - 1);
                  killed.complete(killLeader());
                }
                entering.incrementAndGet();
                barrier.enter();
                assertThat(entering).hasValueGreaterThanOrEqualTo(size * round);
                leaving.incrementAndGet();
                barrier.leave();
                assertThat(leaving).hasValueGreaterThanOrEqualTo(size * round);
              }
              return null;
            }
          };
      parties.add(threads.submit(party));
    }
    for (Future<?> party : parties) {
      get(party);
    }
    bringBack(killed.join());
  }

  @Test
  void aDoubleBarrierCountsOnNobodyWhoseSessionHasEnded() throws Exception {
    ByteSequence name = bytes("recipes/lost");
    try (Session lost = session();
        Session one = session();
        Session two = session();
        Session three = session()) {
      Future<?> gone = threads.submit(() -> enter(lost, name));
      awaitKeys("recipes/lost/members/", 1);
      end(lost);
      assertThatThrownBy(() -> get(gone)).hasRootCauseInstanceOf(SessionEndedException.class);
      Future<DoubleBarrier> first = threads.submit(() -> enter(one, name));
      awaitKeys("recipes/lost/members/", 1);
      assertThat(first).isNotDone();
      DoubleBarrier second = enter(two, name);
      Future<DoubleBarrier> late = threads.submit(() -> enter(three, name));
      // The first dies at work: the second leaves without it, and the next round may begin.
      get(first);
      end(one);
      second.leave();
      second.enter();
      get(late);
    }
  }

  private static DoubleBarrier enter(Session session, ByteSequence name)
      throws InterruptedException {
    DoubleBarrier barrier = new DoubleBarrier(session, name, 2);
    barrier.enter();
    return barrier;
  }

  @Test
  void aTaskWhoseWorkerIsLostIsDoneByAnother() throws Exception {
    ByteSequence name = bytes("recipes/queue");
    try (Session lost = session();
        Session other = session()) {
      WorkQueue queue = new WorkQueue(other, name);
      Future<WorkQueue.Task> early = threads.submit(() -> new WorkQueue(lost, name).take());
      queue.add(bytes("a"));
      assertThat(get(early).value()).isEqualTo(bytes("a"));
      queue.add(bytes("b"));
      queue.add(bytes("c"));
      assertThat(queue.take().value()).isEqualTo(bytes("b"));
      end(lost);
      WorkQueue.Task again = queue.take();
      assertThat(again.value()).isEqualTo(bytes("a"));
      assertThat(get(early).finish()).isFalse();
      assertThat(again.finish()).isTrue();
      assertThat(again.finish()).isFalse();
      assertThat(queue.take().value()).isEqualTo(bytes("c"));
    }
  }

  @Test
  void everyTaskIsFinishedByOneWorker() throws Exception {
    int count = 20;
    Set<String> finished = ConcurrentHashMap.newKeySet();
    try (Session session = session()) {
      WorkQueue queue = new WorkQueue(session, bytes("recipes/crowd"));
      List<Future<?>> workers = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        workers.add(threads.submit(() -> work(finished, count)));
      }
      Set<String> all = new HashSet<>();
      for (int i = 0; i < count; i++) {
        queue.add(bytes("task " + i));
        all.add("task " + i);
      }
      await("all is done", () -> finished.size() == count);
      assertThat(finished).isEqualTo(all);
      awaitKeys("recipes/crowd", 0);
    }
  }

  private Void work(Set<String> finished, int count) throws InterruptedException {
    try (Session session = session()) {
      WorkQueue queue = new WorkQueue(session, bytes("recipes/crowd"));
      while (finished.size() < count) {
        WorkQueue.Task task = queue.take();
        assertThat(task.finish()).isTrue();
        assertThat(finished.add(task.value().toString())).isTrue();
      }
      return null;
    }
  }

  @Test
  void moneyIsMovedButNeverMadeWhileALeaderDies() throws Exception {
    int accounts = 4;
    Transactions bank = new Transactions(client.getKVClient());
    bank.run(
        all -> {
          for (int i = 0; i < accounts; i++) {
            all.put(account(i), bytes("100"));
          }
          return null;
        });
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicInteger moves = new AtomicInteger();
    List<Future<?>> movers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      int from = i;
      movers.add(threads.submit(() -> move(bank, from, isOver, moves)));
    }
    await("money moves", () -> moves.get() > 30);
    MemberProcess killed = killLeader();
    int before = moves.get();
    await("money moves again", () -> moves.get() > before + 30);
    isOver.set(true);
    for (Future<?> mover : movers) {
      get(mover);
    }
    bringBack(killed);
  }

  @Test
  void aTransactionThatACompactionOvertakesRunsAgain() throws Exception {
    ByteSequence one = bytes("recipes/compacted/1");
    ByteSequence two = bytes("recipes/compacted/2");
    KV keys = client.getKVClient();
    keys.put(one, bytes("1")).get(DEADLINE_SECONDS, SECONDS);
    AtomicInteger runs = new AtomicInteger();
    String seen =
        new Transactions(keys)
            .run(
                all -> {
                  String first = all.get(one).orElseThrow().toString();
                  if (runs.incrementAndGet() == 1) {
                    long revision =
                        cluster.client(1).put(one.toString(), "2").getHeader().getRevision();
                    keys.compact(revision).join();
                  }
                  return first + all.get(two);
                });
    assertThat(seen).isEqualTo("2Optional.empty");
    assertThat(runs).hasValue(2);
  }

  private static ByteSequence account(int number) {
    return bytes("recipes/bank/" + number);
  }

  /** Moves money from one to the next, and counts all that there is, until told to stop. */
  private static Void move(Transactions bank, int from, AtomicBoolean isOver, AtomicInteger moves)
      throws InterruptedException {
    while (!isOver.get()) {
      try {
        bank.run(
            all -> {
              add(all, from, -1);
              add(all, from + 1, 1);
              return null;
            });
        moves.incrementAndGet();
      } catch (EtcdException e) {
        // Moved or not: the sum tells whether it was both or neither.
        continue;
      }
      int sum =
          bank.run(
              all -> {
                int total = 0;
                for (int i = 0; i < 4; i++) {
                  total += balance(all, i);
                }
                return total;
              });
      assertThat(sum).isEqualTo(400);
    }
    return null;
  }

  private static int balance(Transactions.Transaction all, int number) throws InterruptedException {
    return Integer.parseInt(all.get(account(number)).orElseThrow().toString());
  }

  private static void add(Transactions.Transaction all, int number, int amount)
      throws InterruptedException {
    all.put(account(number), bytes("" + (balance(all, number) + amount)));
  }
}
