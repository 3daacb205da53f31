// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.util.ExponentialBackoff;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.ResponseBatch;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The client's pipeline to one host, until its first failure. It sends nothing before the server's
 * first message, so a failure to connect is a definite refusal.
 *
 * <p><b>Threads.</b> Its state belongs to the client's loop.
 */
@NullMarked
final class Connection implements StreamObserver<ResponseBatch> {
  /** With this much unanswered, calls wait here, where a failure is still a definite refusal. */
  private static final int MAX_SENT_BYTES = 16 << 20;

  /** How many attempt timeouts one request may take on a host that answers others. */
  private static final int STUCK_TIMEOUTS = 3;

  /** A connection on which only watches wait is pinged after this long without traffic. */
  private static final Duration WATCH_PING = Duration.ofSeconds(2);

  /** A ping timeout below this asks for a fast failover, so it also replaces that interval. */
  private static final Duration SHORT_PING_TIMEOUT = Duration.ofSeconds(1);

  /** Finds a host that has vanished without closing its connection, at a negligible cost. */
  private static final Duration IDLE_PING = Duration.ofMinutes(1);

  /** How long the response to a cancelled watch is awaited. */
  static final Duration CANCEL_TIME = Duration.ofSeconds(1);

  private static final Duration UNUSED = Duration.ofSeconds(1);
  private static final Duration UNUSED_AFTER_SUCCESS = Duration.ofMinutes(1);

  private static final String RESET_ADVICE =
      "the stream is reset repeatedly. All calls share it, so a gRPC proxy must not limit the size"
          + " of a request's body: in nginx, set client_max_body_size 0";

  private record Attempt(PendingCall call, Consumer<Response> done) {}

  private record Sent(Attempt attempt, long nanos, int bytes) {}

  final String address;

  /** The client's certificates when it was dialed. */
  final Set<X509Certificate> certificates;

  /** The id of the host that has answered; 0 before that, and from a host of an earlier release. */
  long hostId;

  private final Liveness liveness = new Liveness();
  private final Hosts hosts;
  private final Queue<Attempt> unsent = new ArrayDeque<>();
  private final Queue<Long> cancelled = new ArrayDeque<>();
  private final Map<Long, Sent> sent = new LinkedHashMap<>();

  /** The watches that were sent. They may stay unanswered, and hold up no other call. */
  private final Map<Long, Sent> parked = new LinkedHashMap<>();

  private final long startNanos = System.nanoTime();
  private @Nullable AddressLookup lookup;
  private @Nullable ManagedChannel channel;
  private @Nullable StreamObserver<RequestBatch> out;

  /** 0 until the server's first message. */
  private int maxMessageBytes;

  /**
   * The server's records, if they differ from the client's. Null until the server has described
   * them, or has answered a query without doing so.
   */
  private @Nullable QueryShapes serverShapes;

  private long lastId;
  private long sentBytes;
  private long receivedNanos = startNanos;
  private long usedNanos = startNanos;

  /** When the host last said that commands of this connection wait in a line. */
  private long waitingNanos = startNanos;

  /** Until then, the response to a cancelled watch may still say how long its query ran. */
  private long awaitsWatchUntil = startNanos;

  private boolean hasSucceeded;
  private boolean isClosed;

  /** It takes no more calls, and stays open only for the queries that its host is running. */
  private boolean isDraining;

  /** It takes no more calls, and closes when those that it has taken are answered. */
  private boolean isRetired;

  Connection(String address, Set<X509Certificate> certificates, Hosts hosts) {
    this.address = address;
    this.certificates = certificates;
    this.hosts = hosts;
  }

  @SuppressWarnings("deprecation") // the alternative is a resolver that is registered JVM-wide
  void open(Function<String, ChannelCredentials> credentials, AddressRotation rotation) {
    try {
      InetSocketAddress target = Wire.address(address);
      lookup = new AddressLookup(target, rotation, hosts.loop, this::onError);
      // Each channel has its own TLS context and makes one connection, so no session is resumed.
      channel =
          NettyChannelBuilder.forTarget(
                  AddressLookup.TARGET, credentials.apply(target.getHostString()))
              .nameResolverFactory(lookup)
              .eventLoopGroup(hosts.loop)
              .channelFactory(NioSocketChannel::new)
              .directExecutor()
              .disableRetry()
              .disableServiceConfigLookUp()
              .proxyDetector(any -> null)
              .flowControlWindow(4 << 20)
              .maxInboundMessageSize(Wire.MAX_MESSAGE_BYTES + Wire.ENVELOPE_BYTES)
              .build();
      CallOptions traced = CallOptions.DEFAULT.withStreamTracerFactory(liveness.tracer());
      out =
          ClientCalls.asyncBidiStreamingCall(
              channel.newCall(DataGrpc.getPipelineMethod(), traced), this);
    } catch (RuntimeException e) {
      onError(e);
    }
  }

  boolean isReady() {
    return isEstablished() && !isDraining && !isRetired;
  }

  private boolean isEstablished() {
    return maxMessageBytes > 0 && !isClosed;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Sends the call together with all others of this loop iteration. */
  void send(PendingCall call, Consumer<Response> done) {
    if (unsent.isEmpty()) {
      Wire.post(hosts.loop, this::flush);
    }
    unsent.add(new Attempt(call, done));
  }

  /**
   * Makes the host stop a query or watch that was sent. That also works while no call can be sent.
   */
  void cancel(PendingCall call) {
    if (cancelled.isEmpty()) {
      Wire.post(hosts.loop, this::flush);
    }
    cancelled.add(call.request.getId());
    if (call.request.hasWatch()) {
      awaitsWatchUntil = System.nanoTime() + CANCEL_TIME.toNanos();
    }
  }

  private void flushCancellations() {
    while (isEstablished() && !cancelled.isEmpty()) {
      RequestBatch.Builder batch = RequestBatch.newBuilder();
      while (!cancelled.isEmpty() && batch.getRequestsCount() < Wire.MAX_BATCH) {
        batch.addRequests(Request.newBuilder().setId(++lastId).setCancelWatch(cancelled.remove()));
      }
      Objects.requireNonNull(out).onNext(batch.build());
    }
  }

  private boolean canSend() {
    return isEstablished() && !isDraining && !unsent.isEmpty() && sentBytes < MAX_SENT_BYTES;
  }

  private void flush() {
    flushCancellations();
    while (canSend()) {
      RequestBatch.Builder batch = RequestBatch.newBuilder();
      int bytes = 0;
      long nowNanos = System.nanoTime();
      while (canSend() && batch.getRequestsCount() < Wire.MAX_BATCH) {
        PendingCall call = unsent.element().call();
        if (call.payloadBytes() > maxMessageBytes) {
          call.request
              .clearCommandRecords()
              .clearResultRecords(); // a low limit must not prevent sessions
        }
        int size = call.payloadBytes();
        if (call.result.isDone()) {
          unsent.remove(); // it may have been reported as refused, so it must never be sent
        } else if (size > maxMessageBytes) {
          fail(
              unsent.remove(),
              Failures.refused("TOO_LARGE", Failures.tooLarge("request", size, maxMessageBytes)));
        } else if (bytes + size > maxMessageBytes) {
          break;
        } else {
          bytes += size;
          call.isSent = true;
          sentBytes += call.mayPark() ? 0 : size;
          (call.mayPark() ? parked : sent).put(++lastId, new Sent(unsent.remove(), nowNanos, size));
          if (call.request.hasCommand() || call.request.hasQuery()) {
            long leftMillis = TimeUnit.NANOSECONDS.toMillis(call.endNanos - nowNanos);
            call.request.setTimeoutMillis((int) Math.max(1, leftMillis));
          }
          batch.addRequests(call.request.setId(lastId));
        }
      }
      Objects.requireNonNull(out).onNext(batch.build());
    }
  }

  @Override
  public void onNext(ResponseBatch batch) {
    Wire.post(hosts.loop, () -> receive(batch));
  }

  private void receive(ResponseBatch batch) {
    if (isClosed) {
      return;
    }
    // Another service may have taken over a host's address. It must get no request.
    long nowNanos = System.nanoTime();
    String mismatch = hosts.identify(batch.getFoundingId(), address, nowNanos);
    if (mismatch != null) {
      close(mismatch);
      return;
    }
    if (batch.getHostId() != 0) {
      hostId = batch.getHostId();
      hosts.locate(this, batch);
    }
    if (batch.getHasWaitingCommands()) {
      waitingNanos = System.nanoTime();
    }
    if (batch.getHostsCount() > 0) {
      hosts.learn(batch.getHostsList());
    }
    if (!batch.getQueryRecords().isEmpty() || !batch.getAnswerRecords().isEmpty()) {
      QueryShapes described = QueryShapes.of(batch.getQueryRecords(), batch.getAnswerRecords());
      serverShapes = described.without(hosts.ownShapes);
    }
    for (Response response : batch.getResponsesList()) {
      if (Liveness.answersPing(response)) {
        liveness.onPingAnswered(response);
        continue; // a host that answers only pings must still run into attemptTimeout
      }
      receivedNanos = nowNanos;
      Sent answered = sent.remove(response.getId());
      if (answered != null) {
        liveness.onResponse(receivedNanos - answered.nanos());
        sentBytes -= answered.bytes();
      } else {
        answered = parked.remove(response.getId());
      }
      if (answered != null) {
        if (!response.hasFailure()) {
          onSuccess();
        }
        answered.attempt().done().accept(checkRecords(answered.attempt().call(), response));
      }
    }
    if (maxMessageBytes == 0) {
      maxMessageBytes = batch.getMaxMessageBytes();
      receivedNanos = nowNanos;
      usedNanos = nowNanos;
      hosts.onReady(this);
    }
    if (canSend()) {
      Wire.post(hosts.loop, this::flush);
    }
  }

  private Response checkRecords(PendingCall call, Response response) {
    if (!call.request.hasQuery() && !call.request.hasWatch()) {
      return response;
    }
    if (serverShapes == null && !response.hasFailure()) {
      serverShapes = QueryShapes.UNKNOWN;
    }
    return serverShapes == null
        ? response
        : hosts.ownShapes.check(serverShapes, call.request, response);
  }

  /** Whether the server may misread this watch, as far as this connection knows yet. */
  boolean mayMisread(PendingCall watch) {
    return serverShapes == null || hosts.ownShapes.checkQuery(serverShapes, watch.request) != null;
  }

  private void onSuccess() {
    usedNanos = receivedNanos;
    if (!hasSucceeded) {
      hasSucceeded = true;
      hosts.onFirstSuccess(this);
    }
  }

  @Override
  public void onError(Throwable error) {
    Wire.post(hosts.loop, () -> close(explain(error)));
  }

  private String explain(Throwable error) {
    String why =
        error.getCause() == null ? String.valueOf(error.getMessage()) : error.getCause().toString();
    if (isEstablished()) {
      // gRPC reports a reset stream only in its text.
      boolean isRepeatedReset = why.contains("RST_STREAM") && hosts.onReset(this);
      return isRepeatedReset ? why + "; " + RESET_ADVICE : why;
    }
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof NotSslRecordException) {
        return "the TLS handshake failed: the server does not use TLS; set tls(...) on both sides or on neither";
      } else if (cause instanceof SSLException) {
        return "the TLS handshake failed (%s); each side must trust the other's CA, and the server's certificate must name this host"
            .formatted(cause.getMessage());
      } else if (cause instanceof ConnectException
          || cause instanceof NoRouteToHostException
          || cause instanceof UnknownHostException) {
        return why + "; check the address, and that the server runs";
      }
    }
    // A server's TLS alert can be lost when it closes, and a client without TLS cannot read one.
    return why
        + "; either the TLS handshake failed or maxConnections is reached, which the server logs, or this is not its remote port";
  }

  @Override
  public void onCompleted() {
    Wire.post(hosts.loop, () -> close("the server ended the connection"));
  }

  /**
   * Called at each tick. A parked watch would take a dead or stuck host for an unchanged answer.
   */
  void checkParked(Duration attemptTimeout, Duration pingTimeout, long nowNanos) {
    if (parked.isEmpty()) {
      return;
    }
    Duration limit = Wire.MAX_WATCH_TIME.plus(attemptTimeout);
    Duration interval = pingTimeout.compareTo(SHORT_PING_TIMEOUT) < 0 ? pingTimeout : WATCH_PING;
    if (nowNanos - parked.values().iterator().next().nanos() > limit.toNanos()) {
      close("no response to a watch within " + limit.toMillis() + " ms");
    } else if (liveness.isIdleFor(interval) || liveness.isIdleFor(attemptTimeout.dividedBy(2))) {
      ping();
    }
  }

  void closeIfSilent(Duration timeout, long nowNanos) {
    if (isDraining) {
      if (!mayBeRunningQuery(timeout)) {
        close(noResponse(timeout));
      }
      return;
    }
    if (isRetired && sent.isEmpty() && unsent.isEmpty()) {
      discard(); // its watches repeat themselves on another connection
    }
    if (isClosed || (isEstablished() && sent.isEmpty())) {
      return;
    }
    long waited =
        nowNanos - (isEstablished() ? sent.values().iterator().next().nanos() : startNanos);
    // A command may wait in its line for longer, and would only start over on another host.
    waited = Math.min(waited, nowNanos - waitingNanos);
    // One slow shard must not cost the others their connection.
    if (Math.min(waited, nowNanos - receivedNanos) > timeout.toNanos()
        || waited > STUCK_TIMEOUTS * timeout.toNanos()) {
      if (mayBeRunningQuery(timeout)) {
        drain(noResponse(timeout));
      } else {
        close(noResponse(timeout));
      }
    }
  }

  private static String noResponse(Duration timeout) {
    return "no response within attemptTimeout=" + timeout.toMillis() + " ms";
  }

  /** A live server refuses a query that it cannot begin, so an unanswered one is running. */
  private boolean mayBeRunningQuery(Duration timeout) {
    return !liveness.isSilentFor(timeout)
        && (awaitsWatchUntil - System.nanoTime() > 0
            || sent.values().stream().anyMatch(each -> each.attempt().call().awaitsQuery()));
  }

  /** Gives up all calls but the queries. Repeating a slow one would occupy member after member. */
  private void drain(String why) {
    isDraining = true;
    hosts.onDraining(this);
    parked.values().forEach(watch -> cancel(watch.attempt().call()));
    failAllBut(PendingCall::awaitsQuery, address + ": " + why);
  }

  /** Called at each tick. Leaves a host that is stopped or cut off, but not one that is slow. */
  void checkAlive(Duration pingTimeout) {
    if (!isEstablished()) {
      // A deleted pod's address drops packets, so the attempt would last for attemptTimeout.
      if (!isClosed && lookup != null && lookup.hasMoved()) {
        close("its name has a new address");
      }
      return;
    }
    if (liveness.tick(!sent.isEmpty(), pingTimeout)) {
      ping();
      hosts.onQuiet();
    }
    // A call that has met silence before waits longer, so that it ends even on a very slow link.
    int silences = sent.isEmpty() ? 0 : sent.values().iterator().next().attempt().call().silences;
    Duration patience = pingTimeout.multipliedBy(ExponentialBackoff.delay(1, 1024, silences));
    if (liveness.isOverdue(patience, sentBytes)) {
      sent.values().forEach(each -> each.attempt().call().silences++);
      close("no answer to a ping within pingTimeout=" + pingTimeout.toMillis() + " ms");
    }
  }

  /** A server of an earlier release also names the current hosts only with an answer. */
  void pingIfIdle() {
    if (liveness.isIdleFor(IDLE_PING)) {
      ping();
    }
  }

  void ping() {
    if (isEstablished()) {
      liveness.ping(Objects.requireNonNull(out)::onNext);
    }
  }

  /** Whether nothing is in flight, and no request has succeeded for a while. */
  boolean isUnused() {
    Duration limit = hasSucceeded ? UNUSED_AFTER_SUCCESS : UNUSED;
    return sent.isEmpty()
        && parked.isEmpty()
        && unsent.isEmpty()
        && System.nanoTime() - usedNanos > limit.toNanos();
  }

  void retire() {
    isRetired = true;
  }

  /** Closes a connection that is not needed. */
  void discard() {
    close("the connection is not needed", false);
  }

  void close(String why) {
    close(why, true);
  }

  private void close(String why, boolean isProblem) {
    if (isClosed) {
      return;
    }
    String detail = address + ": " + why;
    isClosed = true;
    hosts.onClosed(this, isProblem ? detail : null);
    if (channel != null) {
      channel.shutdownNow();
    }
    failAllBut(call -> false, detail);
  }

  private void failAllBut(Predicate<PendingCall> staysSent, String detail) {
    Failure unknown = Failures.unknown("UNREACHABLE", detail);
    for (long id : List.copyOf(sent.keySet())) {
      Attempt attempt = Objects.requireNonNull(sent.get(id)).attempt();
      if (!staysSent.test(attempt.call())) {
        sent.remove(id);
        sentBytes -= attempt.call().payloadBytes();
        fail(attempt, unknown);
      }
    }
    parked.values().forEach(each -> fail(each.attempt(), unknown));
    parked.clear();
    Failure refused = Failures.refused("UNREACHABLE", detail);
    unsent.forEach(attempt -> fail(attempt, refused));
    unsent.clear();
  }

  private static void fail(Attempt attempt, Failure failure) {
    attempt.done().accept(Response.newBuilder().setFailure(failure).build());
  }
}
