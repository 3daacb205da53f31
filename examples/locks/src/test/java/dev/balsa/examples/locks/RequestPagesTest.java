// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.examples.locks.Locks.Renew;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.Watch;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the manual's local and remote commands, reads and watches. */
@Tag("slow")
@Timeout(300)
class RequestPagesTest {
  private BalsaServer<Command, Long, Locks> server;
  private TypedGroup<Command, Long, Locks> locks;
  private RemoteClient<Command, Long, String, Long> client;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    var service = BalsaServer.of(Locks.PROTOCOL, new Locks(), Locks::holder);
    server = LoneMember.start(service, directory);
    locks = server.group();
    client = RemoteClient.builder(server.remoteAddress()).timeout(DEADLINE).build(Locks.PROTOCOL);
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  @Test
  void aKeyedCommandRunsOnce() throws Exception {
    TypedGroup<Command, Long, Locks> locks = server.group();
    Command acquire = new Acquire("zoe", "printer", 60);
    long token = locks.execute(acquire).get().value();
    long holder = locks.read(machine -> machine.holder("printer")).get();
    assertThat(holder).isEqualTo(token);
    locks.execute(new Locks.Release("zoe")).get();

    Applied<Long> first = locks.proposeOnce("zoe/request-1", acquire).get();
    Applied<Long> again = locks.proposeOnce("zoe/request-1", acquire).get(); // the same token
    assertThat(again.value()).isEqualTo(first.value()).isGreaterThan(token);

    locks.client().changeLimits(SessionLimits.DEFAULT.withTimeToLive(Duration.ofHours(6))).get();
    await(() -> SessionLimits.of(locks.node()).orElseThrow().timeToLive().toHours() == 6);
  }

  @Test
  void executeTakesTenThousandCallsFromSeveralThreads() throws Exception {
    locks.execute(new Acquire("zoe", "printer", 3600)).get();
    var patient = locks.withRetryTime(Duration.ofMinutes(2));
    var calls =
        IntStream.range(0, 10_000)
            .parallel()
            .mapToObj(i -> patient.execute(new Renew("zoe")))
            .toList();
    assertThat(calls.stream().map(call -> call.join().index()).distinct().count())
        .isEqualTo(10_000);
  }

  @Test
  void waitingForExecuteOnTheApplyThreadThrows() {
    var blocked = locks.read(machine -> locks.execute(new Renew("zoe")).join());
    assertThat(blocked.handle((none, failure) -> failure).join()).hasMessageContaining("deadlock");
  }

  @Test
  void session() throws Exception {
    Session<Command, Long> session = locks.openSession().get().keepAlive();
    long token = session.propose(new Acquire("zoe", "printer", 60)).get().value();
    session.propose(new Renew("zoe")).get();
    session.close().get();
    assertThat(client.query("printer").get()).isEqualTo(token);
  }

  @Test
  void orderedSession() throws Exception {
    var session = locks.openOrderedSession().get().keepAlive();
    var first = session.propose(new Acquire("zoe", "printer", 60));
    var second = session.propose(new Acquire("max", "printer", 60)); // queues behind zoe
    session.flush().get(); // waits for both, and fails if the session has failed
    session.close().get();
    assertThat(first.get().value()).isLessThan(second.get().value());
  }

  @Test
  void reads() throws Exception {
    long index = locks.execute(new Acquire("zoe", "printer", 60)).get().index();
    // Later, on any member:
    long holder = locks.readAtLeast(index, machine -> machine.holder("printer")).get();
    assertThat(holder).isEqualTo(index);

    locks.node().setLeaseReads(LeaseReads.ofMillis(200));
    await(() -> locks.node().status().membership().leaseReads().equals(LeaseReads.ofMillis(200)));
  }

  static String describe(Future<?> renewal) throws InterruptedException {
    try {
      renewal.get();
      return "renewed";
    } catch (ExecutionException e) {
      RaftException failure = RaftException.from(e);
      if (failure.code().equals("expired")) {
        return "the lock is lost"; // Locks has rejected the command with this code
      }
      if (failure.isRetryable()) {
        return "pause, then send it again with the same key";
      }
      return failure.mayHaveEffect() ? "read the state to find out" : "not renewed";
    }
  }

  @Test
  void oneHandlerServesLocalAndRemoteFailures() throws Exception {
    String local = describe(locks.proposeOnce("zoe/renewal-1", new Renew("zoe")));
    String remote = describe(client.proposeOnce("zoe/renewal-2", new Renew("zoe")));
    assertThat(List.of(local, remote)).containsOnly("the lock is lost");

    Command other = new Renew("max");
    assertThat(describe(locks.proposeOnce("zoe/renewal-1", other))).isEqualTo("not renewed");
    assertThat(describe(client.proposeOnce("zoe/renewal-1", other))).isEqualTo("not renewed");
  }

  @Test
  void aLocalQueryFailsWithItsOwnException() {
    assertThatThrownBy(() -> locks.read(machine -> 1 / machine.holder("printer")).get())
        .hasCauseInstanceOf(ArithmeticException.class)
        .satisfies(e -> assertThat(RaftException.from(e).reasonName()).isEqualTo("INTERNAL"));
  }

  @Test
  void remoteClient() throws Exception {
    String[] addresses = {server.remoteAddress()};
    var client = RemoteClient.builder(addresses).build(Locks.PROTOCOL);
    long token = client.execute(new Acquire("zoe", "printer", 60)).get().value();
    long holder = client.query("printer").get();
    client.close();
    assertThat(holder).isEqualTo(token);
  }

  @Test
  void waitersLearnOfTheRelease() throws Exception {
    locks.propose(new Acquire("zoe", "printer", 600)).get();
    long token = locks.execute(new Acquire("max", "printer", 60)).get().value();
    CompletableFuture<Long> granted =
        locks.readWhen(
            machine -> machine.holder("printer"),
            holder -> holder == token,
            Duration.ofSeconds(30));
    assertThat(granted).isNotDone();
    locks.propose(new Release("zoe")).get();
    assertThat(granted.get()).isEqualTo(token);

    try (Watch<Long> watch = client.watch("printer")) {
      watch.until(holder -> holder == token).get(30, TimeUnit.SECONDS);
    }

    List<Long> holders = new CopyOnWriteArrayList<>();
    List<Throwable> outages = new CopyOnWriteArrayList<>();
    Executor executor = Runnable::run;
    Watch<Long> watch = client.watch("printer");
    var ended = watch.follow(executor, holders::add, outages::add);
    await(() -> holders.contains(token));
    locks.propose(new Release("max")).get();
    await(() -> holders.contains(0L));
    watch.close();
    await(ended::isCancelled);
    assertThat(outages).isEmpty();
  }
}
