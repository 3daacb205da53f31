// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.pause;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client's own session after a pause. The test answers the requests itself. */
@Tag("slow")
class StaleSessionTest extends RemoteFixture {
  private static final long TIME_TO_LIVE_MILLIS = 1000;

  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();

  private record Received(Request request, StreamObserver<ResponseBatch> out) {
    void answer(Response.Builder response) {
      out.onNext(ResponseBatch.newBuilder().addResponses(response.setId(request.getId())).build());
    }
  }

  private final class Port extends DataGrpc.DataImplBase {
    @Override
    public StreamObserver<RequestBatch> pipeline(StreamObserver<ResponseBatch> out) {
      out.onNext(ResponseBatch.newBuilder().setMaxMessageBytes(1 << 20).build());
      return new StreamObserver<>() {
        @Override
        public void onNext(RequestBatch batch) {
          batch.getRequestsList().stream()
              .filter(request -> !request.hasCancelWatch())
              .forEach(request -> received.add(new Received(request, out)));
        }

        @Override
        public void onError(Throwable cancelled) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private RemoteClient<Long, Long, String, Long> connect() throws Exception {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Port())
            .build()
            .start();
    closing(server::shutdownNow);
    var builder = RemoteClient.builder("127.0.0.1:" + server.getPort());
    return client(builder.timeout(DEADLINE).attemptTimeout(DEADLINE).pingTimeout(DEADLINE));
  }

  private void open(long session, long timeToLiveMillis) throws Exception {
    Received next = received.take();
    assertThat(next.request().hasOpenSession()).isTrue();
    next.answer(Response.newBuilder().setSession(session).setTimeToLiveMillis(timeToLiveMillis));
  }

  private Received command(long session, long sequence) throws Exception {
    Received next = received.take();
    assertThat(next.request().getSession()).isEqualTo(session);
    assertThat(next.request().getSequence()).isEqualTo(sequence);
    return next;
  }

  @Test
  void afterAPauseACommandSurvivesALostConnectionInANewSession() throws Exception {
    var client = connect();
    var first = client.execute(1L);
    open(7, DEADLINE.multipliedBy(4).toMillis());
    command(7, 1).answer(Response.newBuilder());
    first.get();
    var second = client.execute(1L);
    command(7, 2).answer(Response.newBuilder().setTimeToLiveMillis(TIME_TO_LIVE_MILLIS));
    second.get();

    pause(TIME_TO_LIVE_MILLIS);
    var afterPause = client.execute(1L);
    Received close = received.take();
    assertThat(close.request().getCloseSession()).isEqualTo(7);
    close.answer(Response.newBuilder());
    open(8, DEADLINE.multipliedBy(4).toMillis());
    command(8, 1).out().onCompleted();
    command(8, 1).answer(Response.newBuilder().setIndex(20));
    assertThat(afterPause.get().index()).isEqualTo(20);
  }

  @Test
  void aCommandThatMayHaveRunKeepsItsSession() throws Exception {
    var client = connect();
    var first = client.execute(1L);
    open(7, DEADLINE.multipliedBy(4).toMillis());
    Received lost = command(7, 1);
    var second = client.execute(1L);
    command(7, 2).answer(Response.newBuilder().setTimeToLiveMillis(TIME_TO_LIVE_MILLIS));
    second.get();

    pause(TIME_TO_LIVE_MILLIS);
    var third = client.execute(1L);
    command(7, 3).answer(Response.newBuilder());
    third.get();
    lost.out().onCompleted();
    var expired =
        Failure.newBuilder().setOutcome(Failure.Outcome.REFUSED).setReason("SESSION_EXPIRED");
    command(7, 1).answer(Response.newBuilder().setFailure(expired));
    assertUnknown(first, "SESSION_EXPIRED");
    assertThat(received).isEmpty();
  }

  @Test
  void aServerStatesTheCurrentTimeToLiveWithASessionAndWithACommand() throws Exception {
    var host = single(server -> server);
    var stub = DataGrpc.newBlockingStub(channel(host.server));
    Response opened =
        stub.call(Request.newBuilder().setOpenSession(Empty.getDefaultInstance()).build());
    assertThat(opened.getTimeToLiveMillis()).isEqualTo(3_600_000);

    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withTimeToLive(Duration.ofMinutes(10)))
        .get();
    Response applied = stub.call(add(1).setSession(opened.getSession()).setSequence(1).build());
    assertThat(applied.getTimeToLiveMillis()).isEqualTo(600_000);
  }
}
