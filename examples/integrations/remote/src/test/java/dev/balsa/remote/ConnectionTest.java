// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.balsa.raft.testkit.CuttableProxy;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.ResponseBatch;
import dev.balsa.remote.proto.WatchRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The server's responses are dropped, and each test supplies its own. */
@Tag("slow")
class ConnectionTest extends RemoteFixture {
  private Hosts hosts;
  private Connection connection;

  @BeforeEach
  void connect() throws Exception {
    CuttableProxy proxy = closing(new CuttableProxy(single(server -> server).server.port()));
    hosts = new Hosts(List.of(proxy.address()), null, false, true);
    onLoop(() -> connection = hosts.connect(proxy.address()));
    send(1).result.get();
    proxy.dropResponses(true);
  }

  @AfterEach
  void disconnect() {
    onLoop(hosts::close);
    var _ = hosts.loop.parent().shutdownGracefully(50, 1000, TimeUnit.MILLISECONDS);
  }

  /** Also waits for the flush that the task causes. */
  private void onLoop(Runnable task) {
    for (Runnable step : List.<Runnable>of(task, () -> {})) {
      var _ = hosts.loop.submit(step).syncUninterruptibly();
    }
  }

  private PendingCall send(int bytes) {
    return send(Request.newBuilder().setCommand(ByteString.copyFrom(new byte[bytes])));
  }

  private PendingCall send(Request.Builder request) {
    var call = new PendingCall(request);
    onLoop(() -> connection.send(call, call.result::complete));
    return call;
  }

  private void respond(long id) {
    connection.onNext(
        ResponseBatch.newBuilder()
            .setFoundingId(cluster.host(1).node.status().membership().founding().id())
            .addResponses(Response.newBuilder().setId(id))
            .build());
    onLoop(() -> {});
  }

  @Test
  void callsBeyondTheByteLimitWaitAndStayRefusable() throws Exception {
    var calls = Stream.generate(() -> send(4 << 20)).limit(6).toList();
    assertThat(calls.stream().filter(call -> call.isSent).count()).isEqualTo(4);
    respond(2);
    onLoop(hosts::close);
    assertThat(calls.get(4).result.get().getFailure().getOutcome())
        .isEqualTo(Failure.Outcome.UNKNOWN);
    assertThat(calls.get(5).result.get().getFailure().getOutcome())
        .isEqualTo(Failure.Outcome.REFUSED);
  }

  private void passAttemptTimeout() {
    Duration timeout = Duration.ofSeconds(10);
    onLoop(() -> connection.closeIfSilent(timeout, System.nanoTime() + 2 * timeout.toNanos()));
  }

  private void tick(int count) {
    tick(count, Duration.ofSeconds(1));
  }

  private void tick(int count, Duration pingTimeout) {
    for (int i = 0; i < count; i++) {
      onLoop(() -> hosts.tick(Duration.ofHours(1), pingTimeout));
    }
  }

  @Test
  void aSlowQueryStaysWithItsHostWhileOtherCallsMoveOn() throws Exception {
    PendingCall query = send(Request.newBuilder().setQuery(encoded("total")));
    PendingCall command = send(1);
    passAttemptTimeout();
    passAttemptTimeout();
    assertThat(command.result.get().getFailure().getReason()).isEqualTo("UNREACHABLE");
    assertThat(connection.isReady()).isFalse();
    respond(2);
    assertThat(query.result.get().hasFailure()).isFalse();
    tick(1);
    assertThat(connection.isClosed()).isTrue();
  }

  @Test
  void aSlowQueryMovesOnWhenItsHostFallsSilent() throws Exception {
    PendingCall query = send(Request.newBuilder().setQuery(encoded("total")));
    passAttemptTimeout();
    tick(13);
    assertThat(connection.isClosed()).isTrue();
    assertThat(query.result.get().getFailure().getDetail()).contains("no answer to a ping");
  }

  @Test
  void aConnectionThatOnlyWatchesLeavesASilentHostAfterThreeSeconds() {
    send(Request.newBuilder().setWatch(WatchRequest.newBuilder().setQuery(encoded("total"))));
    tick(29);
    assertThat(connection.isClosed()).isFalse();
    tick(1);
    assertThat(connection.isClosed()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 9})
  void aConnectionThatOnlyWatchesLeavesAfterTwiceAShortPingTimeout(int ticks) {
    Duration pingTimeout = Duration.ofMillis(ticks * RemoteClient.TICK_MILLIS);
    send(Request.newBuilder().setWatch(WatchRequest.newBuilder().setQuery(encoded("total"))));
    tick(2 * ticks - 1, pingTimeout);
    assertThat(connection.isClosed()).isFalse();
    tick(1, pingTimeout);
    assertThat(connection.isClosed()).isTrue();
  }

  @Test
  void slowRequestClosesAnAnsweringConnectionOnlyWhenStuck() {
    send(1);
    send(1);
    long now = System.nanoTime();
    respond(3);
    Duration timeout = Duration.ofHours(1);
    onLoop(() -> connection.closeIfSilent(timeout, now + timeout.toNanos()));
    assertThat(connection.isClosed()).isFalse();
    onLoop(() -> connection.closeIfSilent(Duration.ofNanos(1), now));
    assertThat(connection.isClosed()).isTrue();
  }

  @Test
  void anAnsweredPingDoesNotPostponeTheAttemptTimeout() {
    send(1);
    long now = System.nanoTime();
    respond(0);
    Duration timeout = Duration.ofHours(1);
    onLoop(() -> connection.closeIfSilent(timeout, now + timeout.toNanos()));
    assertThat(connection.isClosed()).isTrue();
  }
}
