// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.server.connection.CallTransport;
import dev.balsa.examples.kv.server.connection.ClientConnection;
import dev.balsa.examples.kv.server.connection.GrpcTimeout;
import dev.balsa.examples.kv.server.connection.MeteredCall;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Drainable;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.handler.codec.http.HttpUtil;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP request, presented to a service as a gRPC call. It reads one request ahead of what the
 * service has asked for, and is ready when the socket has taken every response.
 *
 * <p><b>Threads.</b> The methods of {@link ServerCall} and {@link #onSlot}: any. All else: the
 * connection's event loop.
 */
@NullMarked
final class GatewayCall<A> extends ServerCall<InputStream, A>
    implements Exchange.Handler, CallTransport {
  private static final Logger log = LoggerFactory.getLogger(GatewayCall.class);

  /**
   * The HTTP headers that are passed on, and their names as metadata. Http2Transport must list them
   * too.
   */
  private static final Map<String, String> METADATA =
      Map.of(
          "authorization", "authorization",
          "grpc-metadata-authorization", "authorization",
          "grpc-metadata-token", "token",
          "grpc-metadata-hasleader", "hasleader");

  private final Gateway gateway;
  private final Exchange exchange;
  private final ServerMethodDefinition<InputStream, A> method;
  private final boolean hasOneRequest;
  private final JsonRequests requests;
  private final JsonResponses responses;
  private final GrpcMetrics.Call measured;
  private final Context.CancellableContext context = Context.ROOT.withCancellation();
  private final AtomicInteger unsent = new AtomicInteger();
  private volatile boolean isCancelled;

  private @Nullable Listener<InputStream> service;
  private @Nullable MeteredCall<?, ?> metered;
  private @Nullable Deadline deadline;
  private @Nullable Future<?> expiry;
  private long demand;
  private boolean hasRequest;
  private boolean isBodyOver;
  private boolean isHalfClosed;

  /** The outcome; null until the service or the gateway has ended the call. */
  private @Nullable Status outcome;

  private boolean isFinished;

  GatewayCall(
      Gateway gateway,
      Exchange exchange,
      Gateway.Route route,
      ServerMethodDefinition<InputStream, A> method) {
    this.gateway = gateway;
    this.exchange = exchange;
    this.method = method;
    MethodDescriptor.MethodType type = method.getMethodDescriptor().getType();
    hasOneRequest = type.clientSendsOneMessage();
    requests =
        new JsonRequests(route.input(), exchange.connection.requests, gateway.maxMessageBytes);
    responses =
        new JsonResponses(
            exchange, route.output(), !type.serverSendsOneMessage(), this::onSent, this::finish);
    measured = gateway.metrics.start(method.getMethodDescriptor());
  }

  void begin() {
    exchange.readBody(this);
    boolean hasSlot = gateway.tryEnter(this);
    guarded(
        () -> {
          setDeadline(exchange.request.headers().get(GrpcTimeout.HEADER));
          if (hasOneRequest) {
            requests.checkLength(HttpUtil.getContentLength(exchange.request, 0L));
          }
          if (hasSlot) {
            start();
          }
        });
  }

  private void setDeadline(@Nullable String header) throws StatusException {
    if (header == null || header.isEmpty()) {
      return;
    }
    OptionalLong timeout = GrpcTimeout.toNanos(header);
    if (timeout.isEmpty()) {
      throw Status.INVALID_ARGUMENT
          .withDescription("invalid grpc-timeout; give an integer and a unit, such as 5S or 100m")
          .asException();
    }
    long nanos = timeout.getAsLong();
    // To etcd's gateway, zero means no deadline.
    if (nanos != 0) {
      deadline = Deadline.after(nanos, TimeUnit.NANOSECONDS);
      expiry =
          exchange
              .channel
              .eventLoop()
              .schedule(() -> abort(GrpcTimeout.EXPIRED), nanos, TimeUnit.NANOSECONDS);
    }
  }

  void onSlot() {
    exchange.connection.execute(() -> guarded(this::start));
  }

  private void start() {
    Metadata metadata = new Metadata();
    METADATA.forEach(
        (header, name) -> {
          String value = exchange.request.headers().get(header);
          if (value != null) {
            metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
          }
        });
    service = method.getServerCallHandler().startCall(this, metadata);
    service.onReady();
  }

  private interface Step {
    void run() throws StatusException;
  }

  /** Runs a step in the call's context, unless the call has ended. A failure ends the call. */
  private void guarded(Step step) {
    if (outcome != null) {
      return;
    }
    Context previous = context.attach();
    try {
      step.run();
    } catch (StatusException e) {
      abort(e.getStatus());
    } catch (RuntimeException e) {
      log.error("gateway call {} failed", getMethodDescriptor().getFullMethodName(), e);
      abort(Status.UNKNOWN.withDescription("internal error; see the member's log"));
    } finally {
      context.detach(previous);
    }
  }

  @Override
  public void onBody(ByteBuf bytes) {
    guarded(
        () -> {
          while (bytes.isReadable() && !requests.isComplete() && !(hasOneRequest && hasRequest)) {
            requests.read(bytes);
            hasRequest |= requests.isComplete();
            deliver();
          }
        });
    if (outcome != null || (hasOneRequest && hasRequest)) {
      // etcd ignores what follows the request, too.
      bytes.skipBytes(bytes.readableBytes());
    }
  }

  @Override
  public void onBodyEnd() {
    isBodyOver = true;
    guarded(
        () -> {
          requests.end(hasOneRequest && !hasRequest);
          deliver();
        });
  }

  private void deliver() throws StatusException {
    if (service == null) {
      return;
    }
    // The timer runs only after the requests and tasks that the event loop already has.
    if (deadline != null && deadline.isExpired()) {
      throw GrpcTimeout.EXPIRED.asException();
    }
    if (demand > 0 && requests.isComplete()) {
      demand--;
      byte[] message = requests.take();
      measured.inboundWireSize(message.length);
      service.onMessage(new ByteArrayInputStream(message));
    }
    // Watches outlive the body, which is all that most HTTP clients can send.
    boolean isWatch = WatchGrpc.SERVICE_NAME.equals(getMethodDescriptor().getServiceName());
    if (isBodyOver && !requests.isComplete() && !isHalfClosed && !isWatch) {
      isHalfClosed = true;
      service.onHalfClose();
    }
  }

  @Override
  public void request(int messages) {
    exchange.connection.execute(
        () -> {
          demand += messages;
          guarded(this::deliver);
          exchange.resume();
        });
  }

  @Override
  public void sendHeaders(Metadata headers) {
    // They leave with the first response, so that an error before it sets the HTTP status.
  }

  /** Keeps the response as Protobuf, which is what it was charged as, until the client reads. */
  @Override
  public void sendMessage(A message) {
    ByteBuf encoded;
    try (InputStream stream = getMethodDescriptor().streamResponse(message)) {
      encoded = exchange.channel.alloc().directBuffer(stream.available());
      ((Drainable) stream).drainTo(new ByteBufOutputStream(encoded));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    measured.outboundWireSize(encoded.readableBytes());
    unsent.incrementAndGet();
    exchange.connection.execute(() -> responses.add(encoded));
  }

  private void onSent() {
    if (unsent.decrementAndGet() == 0) {
      guarded(() -> Objects.requireNonNull(service).onReady());
    }
  }

  @Override
  public boolean isReady() {
    return unsent.get() == 0;
  }

  @Override
  public void close(Status status, Metadata trailers) {
    exchange.connection.execute(() -> end(status));
  }

  private void end(Status status) {
    if (outcome == null) {
      outcome = status;
      requests.discard();
      responses.end(status);
      exchange.resume();
    }
  }

  /** Ends the call without its service, which will see it as cancelled. */
  private void abort(Status status) {
    if (outcome == null) {
      isCancelled = true;
      end(status);
    }
  }

  @Override
  public void onCutOff(Status reason) {
    abort(reason);
  }

  @Override
  public void onDisconnect() {
    isCancelled |= !isFinished;
    responses.discard();
    end(Status.CANCELLED);
    finish();
  }

  /** The last byte is written, or never will be. */
  private void finish() {
    if (isFinished) {
      return;
    }
    isFinished = true;
    if (expiry != null) {
      expiry.cancel(false);
    }
    gateway.leave(this);
    measured.streamClosed(Objects.requireNonNull(outcome));
    if (metered != null) {
      metered.onStreamClosed();
    }
    context.cancel(null);
    if (service != null) {
      context.run(isCancelled ? service::onCancel : service::onComplete);
    }
  }

  @Override
  public void wake() {
    if (metered != null) {
      guarded(metered::wake);
    }
  }

  @Override
  public boolean isLasting() {
    return metered == null ? outcome == null : metered.isLasting();
  }

  @Override
  public boolean isTransferring() {
    return requests.isPartial() || !isReady() || (hasOneRequest && !isBodyOver);
  }

  @Override
  public ClientConnection connection() {
    return exchange.connection;
  }

  @Override
  public void add(MeteredCall<?, ?> call) {
    metered = call;
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }

  /** Without the TLS session: a certificate names no user here. */
  @Override
  public Attributes getAttributes() {
    return Attributes.newBuilder().set(CallTransport.KEY, this).build();
  }

  @Override
  public MethodDescriptor<InputStream, A> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
