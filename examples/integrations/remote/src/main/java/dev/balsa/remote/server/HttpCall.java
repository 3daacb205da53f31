// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.ssl.SslHandler;
import java.io.InputStream;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A complete HTTP request, as gRPC's transport would present it to {@code Data.Call}.
 *
 * <p><b>Threads.</b> Its connection's event loop.
 */
@NullMarked
final class HttpCall extends ServerCall<InputStream, Response> {
  /** Why the service is about to close it. */
  @Nullable Failure failure;

  private final HttpPort port;
  private final ServerConnection connection;
  private final Channel channel;
  private final HttpRequests.Head head;
  private final Consumer<FullHttpResponse> onAnswer;
  private final Context.CancellableContext deadline;
  private @Nullable Response response;
  private boolean isOver;

  /** It calls {@code onAnswer} at most once. The caller must {@link #end} it in any case. */
  HttpCall(
      HttpPort port,
      ServerConnection connection,
      Channel channel,
      HttpRequests.Head head,
      Consumer<FullHttpResponse> onAnswer) {
    this.port = port;
    this.connection = connection;
    this.channel = channel;
    this.head = head;
    this.onAnswer = onAnswer;
    this.deadline =
        Context.ROOT.withDeadlineAfter(
            head.timeoutMillis(), TimeUnit.MILLISECONDS, connection.loop());
    port.calls.acquireUninterruptibly();
  }

  void run(Request request) {
    Context previous = deadline.attach();
    connection.beginStart(0);
    try {
      Listener<InputStream> listener = port.service.startCall(this, new Metadata());
      connection.line = port.lineOf(connection.callerName);
      listener.onMessage(request.toByteString().newInput());
      listener.onHalfClose();
    } finally {
      connection.endStart();
      deadline.detach(previous);
    }
    deadline.addListener(passed -> onDeadline(), Runnable::run);
  }

  /** Frees its memory. A command that still waits leaves its line. */
  void end() {
    isOver = true;
    connection.calls.values().forEach(MeteredCall::end);
    connection.calls.clear();
    deadline.close();
    port.calls.release();
  }

  private void onDeadline() {
    if (!isOver) {
      String why = "no answer within Balsa-Timeout-Ms=" + head.timeoutMillis();
      // A command may be in the log by now, so only a query can be refused.
      answer(
          head.isQuery() ? Failures.refused("TIMED_OUT", why) : Failures.unknown("TIMED_OUT", why));
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (isOver) {
      return;
    }
    if (!status.isOk() || response == null) {
      answer(failure != null ? failure : Failures.unknown("INTERNAL", status.toString()));
    } else if (head.unknownName() != null) {
      HttpRequests.Refusal refusal = HttpRequests.unknownName(head, response);
      port.meters.onFailure(refusal.failure());
      answer(HttpResponses.of(refusal));
    } else {
      answer(HttpResponses.of(response));
    }
  }

  private void answer(Failure failed) {
    // Without a key, a command that may have been applied is not safe to repeat.
    boolean mayRunTwice =
        failed.getOutcome() != Failure.Outcome.REFUSED
            && !head.isQuery()
            && head.request().getKey().isEmpty();
    answer(HttpResponses.of(mayRunTwice ? failed.toBuilder().setRetryable(false).build() : failed));
  }

  private void answer(FullHttpResponse http) {
    isOver = true;
    onAnswer.accept(http);
  }

  @Override
  public void sendMessage(Response message) {
    response = message;
  }

  @Override
  public boolean isCancelled() {
    return isOver;
  }

  @Override
  public Attributes getAttributes() {
    Attributes.Builder attributes =
        Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, channel.remoteAddress());
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls.engine().getSession());
    }
    return attributes.build();
  }

  @Override
  @SuppressWarnings("unchecked") // only its name and its kind are read
  public MethodDescriptor<InputStream, Response> getMethodDescriptor() {
    return (MethodDescriptor<InputStream, Response>) (Object) DataGrpc.getCallMethod();
  }

  @Override
  public void request(int count) {}

  @Override
  public void sendHeaders(Metadata headers) {}
}
