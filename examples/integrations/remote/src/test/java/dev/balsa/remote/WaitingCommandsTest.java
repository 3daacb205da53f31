// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the client and the port do while commands wait in a line, or in a session's window. */
@Tag("slow")
class WaitingCommandsTest extends RemoteFixture {
  /** Until a type has run, so many of its commands enter the log. */
  private static final int IN_LOG = 4;

  private final Semaphore mayApply = new Semaphore(0);

  @AfterEach
  void freeTheApplyThread() {
    mayApply.release(1000);
  }

  /** Its first command blocks the machine. */
  private TestCluster.Host blockedHost(int maxRequests) throws Exception {
    cluster.options = it -> it.requestTimeout(Duration.ofHours(1));
    var host = single(server -> server.maxRequests(maxRequests));
    host.machine.onApply = mayApply::acquireUninterruptibly;
    return host;
  }

  /** The same with a slow clock, so that admission sees the calls arrive as one burst. */
  private TestCluster.Host slowedHost(int maxRequests) throws Exception {
    cluster.clock = new TestClock();
    var host = blockedHost(maxRequests);
    cluster.clock.slowDown();
    return host;
  }

  private static RemoteClient.Builder patientWith(TestCluster.Host host) {
    return RemoteClient.builder(host.address)
        .timeout(Duration.ofMinutes(4))
        .pingTimeout(Duration.ofHours(1))
        .attemptTimeout(Duration.ofHours(1));
  }

  private static List<? extends CompletableFuture<?>> send(
      RemoteClient<Long, Long, String, Long> client, int count) {
    return IntStream.range(0, count).mapToObj(i -> client.proposeOnce("key " + i, 1L)).toList();
  }

  @Test
  void theCommandsOfAClosedConnectionDoNotEnterTheLog() throws Exception {
    var host = slowedHost(1000);
    var client = client(patientWith(host));
    send(client, 100);
    await(() -> metric(host.server, "requests_in_flight") == 100);
    client.close();
    cluster.clock.resume();
    await(() -> host.host.metrics().proposalsShed.value() >= 100 - IN_LOG - 1);

    freeTheApplyThread();
    assertThat(client(host.address).execute(0L).get().value()).isBetween(1L, IN_LOG + 1L);
  }

  @Test
  void aCommandWhoseDeadlinePassesInItsLineDoesNotEnterTheLog() throws Exception {
    var host = slowedHost(1000);
    var others = send(client(patientWith(host)), 10);
    await(() -> metric(host.server, "requests_in_flight") == 10);
    var stub = DataGrpc.newBlockingStub(channel(host.server));
    assertThat(stub.call(add(0).setCancelWatch(0).build())).isNotNull();

    // The refusal waits for the apply thread, so the caller sees only its deadline.
    Throwable late =
        catchThrowable(() -> stub.withDeadlineAfter(2, TimeUnit.SECONDS).call(add(1000).build()));
    assertThat(Status.fromThrowable(late).getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    cluster.clock.resume();
    await(() -> host.host.metrics().proposalsShed.value() == 1);
    freeTheApplyThread();
    others.forEach(CompletableFuture::join);
    assertThat(client(host.address).execute(0L).get().value()).isEqualTo(10);
  }

  @Test
  void aHostAtWhichCommandsWaitIsNotTakenForDead() throws Exception {
    var host = blockedHost(1000);
    var calls = send(client(patientWith(host).attemptTimeout(Duration.ofSeconds(3))), 20);
    await(() -> metric(host.server, "requests_in_flight") == 20);
    Thread.sleep(5000); // nothing must happen

    assertThat(metric(host.server, "commands")).as("attempts").isEqualTo(20);
    freeTheApplyThread();
    calls.forEach(CompletableFuture::join);
  }

  @Test
  void maxRequestsRefusesTheLongestLineAndSaysHowLongToWait() throws Exception {
    var host = slowedHost(80);
    var channel = channel(host.server);
    var loud = DataGrpc.newFutureStub(channel);
    Throwable refusal = null;
    for (int sent = 1; refusal == null; sent++) {
      var call = loud.call(add(1).build());
      int expected = sent;
      await(() -> call.isDone() || metric(host.server, "requests_in_flight") == expected);
      // A call counts for an instant before it is refused. This ping is answered after that.
      loud.call(Request.newBuilder().setCancelWatch(0).build()).get();
      refusal = call.isDone() ? catchThrowable(call::get) : null;
    }
    assertThat(refusal).hasMessageContainingAll("ABORTED", "maxRequests=80");
    Metadata.Key<String> pushback =
        Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);
    assertThat(Integer.valueOf(Status.trailersFromThrowable(refusal).get(pushback)))
        .isBetween(250, 1000);

    long open = metric(host.server, "requests_in_flight");
    assertThat(open).isBetween(72L, 79L);
    var quiet = DataGrpc.newFutureStub(channel(host.server)).call(add(1).build());
    await(() -> metric(host.server, "requests_in_flight") == open + 1);
    cluster.clock.resume();
    freeTheApplyThread();
    assertThat(quiet.get().hasValue()).isTrue();
    await(() -> metric(host.server, "requests_in_flight") == 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theClientFollowsALoweredWindow(boolean isSessionOpen) throws Exception {
    var host = single(server -> server);
    var client = client(patientWith(host));
    if (isSessionOpen) {
      client.execute(0L).get();
    }
    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withMaxUnacknowledged(64))
        .get();
    long before = host.node.readIndex().get();

    var calls = IntStream.range(0, 3000).mapToObj(i -> client.execute(1L)).toList();
    calls.forEach(CompletableFuture::join);
    assertThat(host.machine.total).isEqualTo(3000);
    // An open session learns of the limit from the answers to its first window.
    assertThat(host.node.readIndex().get() - before).isLessThan(isSessionOpen ? 4200 : 3200);
  }

  /** Commands that are known to be cheap all enter the log, and form no line. */
  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void aSteadyCallerLeavesTheReserveWhileApplyIsBlocked(int earlierCommands) throws Exception {
    var host = blockedHost(80);
    var steady = DataGrpc.newFutureStub(channel(host.server));
    mayApply.release(earlierCommands);
    for (int i = 0; i < earlierCommands; i++) {
      steady.call(add(1).build()).get();
    }
    for (int i = 0; i < 85; i++) {
      var _ = steady.call(add(1).build());
      Thread.sleep(20); // paces the load
    }
    await(() -> metric(host.server, "commands") == earlierCommands + 85);
    var quiet = DataGrpc.newFutureStub(channel(host.server)).call(add(1).build());
    await(() -> metric(host.server, "commands") == earlierCommands + 86);
    assertThat(metric(host.server, "requests_in_flight")).isLessThan(80);
    freeTheApplyThread();
    assertThat(quiet.get().hasValue()).isTrue();
  }
}
