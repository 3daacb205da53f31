// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A plain gRPC client sends more than the port accepts, on one channel. Each call must reach the
 * port at once, because one that waits in the client's library uses up its deadline there.
 */
@Tag("slow")
class UnaryOverloadTest extends RemoteFixture {
  private static final Metadata.Key<String> OUTCOME =
      Metadata.Key.of("balsa-outcome", Metadata.ASCII_STRING_MARSHALLER);

  private final CompletableFuture<Boolean> mayApply = new CompletableFuture<>();
  private TestCluster.Host host;
  private DataGrpc.DataFutureStub stub;

  @AfterEach
  void freeTheApplyThread() {
    mayApply.complete(true);
  }

  /** The first command blocks the machine. */
  private void start(UnaryOperator<RemoteServer.Builder> settings) throws Exception {
    cluster.options = it -> it.requestTimeout(Duration.ofHours(1));
    host = single(settings);
    host.machine.onApply = mayApply::join;
    stub = DataGrpc.newFutureStub(channel(host.server));
  }

  private List<ListenableFuture<Response>> send(int count, Request.Builder request) {
    return Stream.generate(() -> stub.call(request.build())).limit(count).toList();
  }

  private static Request.Builder watch(WatchRequest.Builder watch) {
    return Request.newBuilder().setWatch(watch.setQuery(encoded("total")));
  }

  /** Returns how many of the commands the port has accepted. */
  private long awaitAcceptedOrRefused(List<? extends Future<?>> calls) {
    await(
        () ->
            calls.stream().filter(Future::isDone).count()
                    + metric(host.server, "requests_in_flight")
                == calls.size());
    // A call counts for an instant before it is refused. This ping is answered after that.
    var ping = stub.call(Request.newBuilder().setCancelWatch(0).build());
    await(ping::isDone);
    return metric(host.server, "requests_in_flight");
  }

  private void assertServedAndTheRestRefused(List<? extends Future<?>> calls, long accepted)
      throws InterruptedException {
    freeTheApplyThread();
    long served = 0;
    for (Future<?> call : calls) {
      try {
        call.get();
        served++;
      } catch (ExecutionException e) {
        assertThat(e)
            .hasMessageContainingAll("ABORTED: OVERLOADED", "remote.max-calls-per-connection");
        assertThat(Status.trailersFromThrowable(e).get(OUTCOME)).isEqualTo("refused");
      }
    }
    assertThat(served).isEqualTo(accepted).isEqualTo(host.machine.total);
    assertThat(metric(host.server, "evictions")).isZero();
  }

  @Test
  void aBurstBesideWatchesIsRefusedAtMaxRequests() throws Exception {
    start(server -> server.maxRequests(300).maxWatches(200));
    var tag = stub.call(watch(WatchRequest.newBuilder()).build()).get().getTag();
    send(200, watch(WatchRequest.newBuilder().setSeenTag(tag).setTimeoutMillis(120_000)));
    await(() -> metric(host.server, "watches") == 200);

    var calls = send(1000, add(1));
    long accepted = awaitAcceptedOrRefused(calls);
    assertThat(accepted).isBetween(200L, 300L);
    assertServedAndTheRestRefused(calls, accepted);
  }

  @Test
  void aBurstIsRefusedAtTheMemoryBudget() throws Exception {
    long budget = 9 << 20;
    start(server -> server.maxMessageBytes(1024).memoryBytes(budget));

    var calls = send(3000, add(1));
    long accepted = awaitAcceptedOrRefused(calls);
    assertThat(accepted).isBetween(500L, budget / 4096);
    assertThat(metric(host.server, "memory_bytes")).isLessThan(budget);
    assertServedAndTheRestRefused(calls, accepted);
    await(() -> metric(host.server, "memory_bytes") == 0);
  }

  @Test
  void watchesWhoseAnswersAreNotReadAreCharged() throws Exception {
    start(server -> server);
    var channel =
        NettyChannelBuilder.forAddress("127.0.0.1", host.server.port())
            .usePlaintext()
            .proxyDetector(any -> null)
            .flowControlWindow(1)
            .build();
    closing(channel::shutdownNow);
    for (int i = 0; i < 400; i++) {
      var call = channel.newCall(DataGrpc.getCallMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(watch(WatchRequest.newBuilder()).build());
      call.halfClose();
    }
    await(() -> metric(host.server, "request_nanos") == 400);
    assertThat(metric(host.server, "memory_bytes")).isGreaterThan(400 * 4096);
    channel.shutdownNow();
    await(() -> metric(host.server, "memory_bytes") == 0);
  }

  @Test
  void aLimitOfCallsServesABurstThatThePortWouldRefuse() throws Exception {
    start(server -> server.maxRequests(300).maxCallsPerConnection(128));
    var calls = send(1000, add(1));
    await(() -> metric(host.server, "requests_in_flight") == 128);
    assertServedAndTheRestRefused(calls, 1000);
  }

  /** The first commands are slow, so the burst looks like 100 s of work. */
  @Test
  void aBurstWithALongDeadlineIsNotRefusedForItsLength() throws Exception {
    start(server -> server);
    host.machine.onApply = () -> LockSupport.parkNanos(mayApply.isDone() ? 0 : 100_000_000);
    stub = stub.withDeadlineAfter(10, TimeUnit.MINUTES);
    List<Future<?>> calls = new ArrayList<>(send(1000, add(1)));
    await(() -> calls.stream().filter(Future::isDone).count() >= 25);
    calls.addAll(send(100, add(1)));
    awaitAcceptedOrRefused(calls);
    assertServedAndTheRestRefused(calls, 1100);
  }
}
