// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Authorizes and admits commands and queries. Safe for any thread. */
@NullMarked
final class DataService extends DataGrpc.DataImplBase {
  final int maxMessageBytes;
  final LocalGroups groups;
  private final TypedCalls<?, ?, ?, ?, ?> calls;
  private final Access access;
  private final InFlight inFlight;
  private final EventLoopGroup loops;

  DataService(
      TypedCalls<?, ?, ?, ?, ?> calls,
      Access access,
      InFlight inFlight,
      int maxMessageBytes,
      EventLoopGroup loops) {
    this.calls = calls;
    this.groups = calls.groups();
    this.access = access;
    this.inFlight = inFlight;
    this.maxMessageBytes = maxMessageBytes;
    this.loops = loops;
  }

  @Override
  public void call(Request request, StreamObserver<Response> out) {
    // Without a handler, a response to a cancelled call throws.
    ((ServerCallStreamObserver<Response>) out).setOnCancelHandler(() -> {});
    Executor loop = currentLoop();
    run(Access.caller(), request, response -> Wire.post(loop, () -> finish(out, response.get())));
  }

  private static void finish(StreamObserver<Response> out, Response response) {
    if (response.hasFailure()) {
      out.onError(Failures.toStatus(response.getFailure()));
    } else {
      out.onNext(response);
      out.onCompleted();
    }
  }

  @Override
  public StreamObserver<RequestBatch> pipeline(StreamObserver<ResponseBatch> out) {
    return new ServerPipeline(
            this, Access.caller(), (ServerCallStreamObserver<ResponseBatch>) out, currentLoop())
        .start();
  }

  private Executor currentLoop() {
    for (EventExecutor loop : loops) {
      if (loop.inEventLoop()) {
        return loop;
      }
    }
    return loops.next();
  }

  /** Calls {@code done} exactly once, on any thread. */
  void run(Caller caller, Request request, Consumer<Supplier<Response>> done) {
    long id = request.getId();
    boolean isQuery = request.hasQuery();
    int size = request.getSerializedSize();
    try {
      access.check(
          caller, isQuery ? Action.QUERY : Action.COMMAND, groups.resolve(request.getShard()));
      int payload = request.getCommand().size() + request.getQuery().size();
      if (payload > maxMessageBytes) {
        throw new RemoteRefusedException(
            "TOO_LARGE", Failures.tooLarge("request", payload, maxMessageBytes));
      }
      inFlight.enter(size);
    } catch (RemoteRefusedException e) {
      done.accept(() -> failed(id, Failures.of(e)));
      return;
    }
    var unused =
        CompletableFuture.completedFuture(request)
            .thenCompose(calls::run)
            .whenComplete(
                (reply, failure) -> {
                  inFlight.leave(size);
                  done.accept(
                      () ->
                          failure == null
                              ? encode(id, isQuery, reply)
                              : failed(id, Failures.of(failure)));
                });
  }

  private Response encode(long id, boolean isQuery, TypedCalls.Reply reply) {
    String problem;
    try {
      Response response = reply.encode().setId(id).build();
      if (response.getValue().size() <= maxMessageBytes) {
        return response;
      }
      problem = Failures.tooLarge("result", response.getValue().size(), maxMessageBytes);
    } catch (RuntimeException e) {
      problem = "the result does not encode: " + e;
    }
    // A command has run by now, so its failure must not be a refusal.
    return failed(
        id,
        isQuery
            ? Failures.refused("QUERY_FAILED", problem)
            : Failures.unknown("RESULT_UNREADABLE", "the command was applied, but " + problem));
  }

  static Response failed(long id, Failure failure) {
    return Response.newBuilder().setId(id).setFailure(failure).build();
  }
}
