// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.waiting.Waits;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The numbers that the client gives its commands, as a scripted server sees them. */
@Tag("slow")
class SequenceNumbersTest extends RemoteFixture {
  private static final Failure BEYOND_WINDOW =
      Failures.refused("LIMIT_REACHED", "beyond the window").toBuilder()
          .setCode("maxUnacknowledged")
          .build();

  private final List<Request> attempts = new CopyOnWriteArrayList<>();
  private final AtomicLong sessions = new AtomicLong();

  /** How the next command fails; null if it succeeds. */
  private volatile Supplier<Failure> failures = () -> null;

  /** The server opens a session only when this is complete. */
  private volatile CompletableFuture<?> mayOpen = CompletableFuture.completedFuture(true);

  @Test
  void aCommandThatMayHaveRunKeepsItsNumberBeyondALoweredWindow() throws Exception {
    Queue<Failure> script =
        new ConcurrentLinkedQueue<>(
            List.of(Failures.unknown("LEADER_CHANGED", "the leader has changed"), BEYOND_WINDOW));
    failures = script::poll;
    connect(Waits.DEADLINE).execute(1L).get();

    assertThat(attempts).hasSizeGreaterThanOrEqualTo(3);
    assertThat(attempts).extracting(Request::getSession).containsOnly(1L);
    assertThat(attempts).extracting(Request::getSequence).containsOnly(1L);
  }

  @Test
  void aCallThatExpiresBeforeItIsRequeuedLeavesNoNumberOpen() throws Exception {
    var client = connect(Duration.ofSeconds(1));
    awaitServed(() -> client.execute(0L));
    failures = () -> BEYOND_WINDOW;
    assertThat(client.execute(1L).handle((value, failure) -> failure).get()).isNotNull();
    // The loop runs timers in order, and the longest pause before a retry is 500 ms.
    client.hosts.loop.schedule(() -> {}, 500, TimeUnit.MILLISECONDS).get();

    assertLaterCommandsAcknowledgeEverything(client);
  }

  @Test
  void aRequeuedCallThatExpiresLeavesNoNumberOpen() throws Exception {
    var client = connect(Duration.ofSeconds(1));
    awaitServed(() -> client.execute(0L));
    var opening = new CompletableFuture<Boolean>();
    mayOpen = opening;
    failures = () -> Failures.refused("SESSION_EXPIRED", "the session has expired");
    assertThat(client.execute(1L).handle((value, failure) -> failure).get()).isNotNull();
    opening.complete(true);

    assertLaterCommandsAcknowledgeEverything(client);
  }

  /** A number that stayed open would stop the session as soon as its window is used up. */
  private void assertLaterCommandsAcknowledgeEverything(
      RemoteClient<Long, Long, String, Long> client) {
    failures = () -> null;
    awaitServed(() -> client.execute(2L));
    Request last = attempts.get(attempts.size() - 1);
    assertThat(last.getAcknowledged()).isEqualTo(last.getSequence() - 1);
  }

  private RemoteClient<Long, Long, String, Long> connect(Duration timeout) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new ScriptedService())
            .build()
            .start();
    closing(server::shutdownNow);
    return client(RemoteClient.builder("127.0.0.1:" + server.getPort()).timeout(timeout));
  }

  private final class ScriptedService extends DataGrpc.DataImplBase {
    @Override
    public StreamObserver<RequestBatch> pipeline(StreamObserver<ResponseBatch> out) {
      out.onNext(ResponseBatch.newBuilder().setMaxMessageBytes(1 << 20).build());
      return new StreamObserver<>() {
        @Override
        public void onNext(RequestBatch batch) {
          for (Request request : batch.getRequestsList()) {
            out.onNext(ResponseBatch.newBuilder().addResponses(answer(request)).build());
          }
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          out.onCompleted();
        }
      };
    }

    private Response.Builder answer(Request request) {
      Response.Builder response = Response.newBuilder().setId(request.getId());
      if (request.hasOpenSession()) {
        mayOpen.join();
        return response.setSession(sessions.incrementAndGet());
      }
      if (!request.hasCommand()) {
        return response;
      }
      attempts.add(request);
      Failure failure = failures.get();
      return failure == null
          ? response.setIndex(1).setValue(request.getCommand())
          : response.setFailure(failure);
    }
  }
}
