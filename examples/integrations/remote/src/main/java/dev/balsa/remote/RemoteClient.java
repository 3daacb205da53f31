// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import com.google.protobuf.ByteString;
import dev.balsa.raft.health.CallOutcome;
import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.raft.service.Returns;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.common.Values;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import dev.balsa.remote.proto.WatchRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A client of {@link RemoteServer}s. It finds each shard's hosts, prefers the leader, and retries
 * through one session per shard, so that a command is applied at most once, and exactly once if its
 * call succeeds. Calls in flight together may run in any order, except in an {@linkplain
 * #openOrderedSession(long) ordered session}.
 *
 * <p>Futures fail with a {@link RaftException}: a {@link RemoteRefusedException} if the call had no
 * effect, and otherwise an {@link OutcomeUnknownException}. Cancelling one does not stop its call.
 *
 * <p>Calls wait while a shard has 1,024 unacknowledged commands, or a host 16 MiB of unanswered
 * requests. The client refuses hosts with another founding id than the first that it saw. It closes
 * a session that has been idle for 2 s if that may hold over 4 KiB of results.
 *
 * <p><b>Threads.</b> Safe for any thread; share one. Futures complete on its only thread, a daemon,
 * so their callbacks must not block.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <Q> the type of the queries
 * @param <A> the type of their answers
 */
@NullMarked
public final class RemoteClient<C, R, Q, A> implements AutoCloseable {
  static final long TICK_MILLIS = 100;

  private static final int MAX_KEY_CHARS = 255;

  /** Beyond this many shards, the routes of those without a session are dropped. */
  private static final int MAX_ROUTES = 65_536;

  private static final Set<String> UNKNOWN_REASONS =
      Set.of("RESULT_UNREADABLE", "SKIPPED", "INTERNAL");

  private final Protocol<C, R, Q, A> protocol;
  private final Request openSession;
  final Hosts hosts;
  private final ClientWatches watches;
  private final Duration timeout;
  private final Duration attemptTimeout;
  private final Duration pingTimeout;
  private final OpenCalls openCalls;
  private final CallTrace.@Nullable Factory traces;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  /** Belongs to the loop. */
  private final Map<Long, ShardCalls> shards = new HashMap<>();

  private RemoteClient(Builder builder, Protocol<C, R, Q, A> protocol) {
    this.protocol = Objects.requireNonNull(protocol, "protocol");
    this.openSession =
        Request.newBuilder()
            .setOpenSession(Empty.getDefaultInstance())
            .setCommandRecords(ByteString.copyFrom(protocol.commands().describeRecords()))
            .setResultRecords(ByteString.copyFrom(protocol.results().describeRecords()))
            .build();
    this.timeout = builder.timeout;
    this.attemptTimeout = builder.attemptTimeout;
    this.pingTimeout = builder.pingTimeout;
    this.openCalls = new OpenCalls(builder.maxRequests);
    this.traces = builder.tracer == null ? null : tracesOf(builder.tracer, builder.seeds.get(0));
    this.hosts = new Hosts(builder.seeds, builder.tls, builder.isPlaintext, builder.discovers);
    hosts.ownShapes =
        QueryShapes.of(
            ByteString.copyFrom(protocol.queries().describeRecords()),
            ByteString.copyFrom(protocol.answers().describeRecords()));
    this.watches = new ClientWatches(hosts, builder.maxRequests);
    var _ =
        hosts.loop.scheduleWithFixedDelay(
            this::expire, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** The first address stands for the service, because no host is chosen when a span begins. */
  private static CallTrace.Factory tracesOf(CallTracer tracer, String address) {
    InetSocketAddress server = Wire.address(address);
    return new CallTrace.Factory(
        tracer,
        System::nanoTime,
        failure -> RaftException.from(failure).reasonName(),
        (kind, failure) -> CallOutcome.FAILED,
        Map.of("server.address", server.getHostString(), "server.port", (long) server.getPort()));
  }

  /**
   * Begins to set up a client with the {@code host:port} of one or more servers of one service, or
   * of TCP proxies in front of them. It learns the other servers from them.
   */
  public static Builder builder(String... addresses) {
    if (addresses.length == 0) {
      throw new IllegalArgumentException(
          "no address is given; name at least one server as host:port");
    }
    return new Builder(List.of(addresses));
  }

  /**
   * Applies a command in the only group, exactly once if the call succeeds. This is {@link
   * #propose(Object)}, under the name that has the same guarantee on a member's {@code TypedGroup}.
   */
  public CompletableFuture<Indexed<R>> execute(C command) {
    return propose(command);
  }

  /** As {@link #execute(Object)}, in a shard. */
  public CompletableFuture<Indexed<R>> execute(long shard, C command) {
    return propose(shard, command);
  }

  /** Applies a command in the only group. */
  public CompletableFuture<Indexed<R>> propose(C command) {
    return propose(0, command);
  }

  /** Applies a command in a shard, and returns its result and log index. */
  public CompletableFuture<Indexed<R>> propose(long shard, C command) {
    return write(Request.newBuilder().setShard(shard), command, this::resultOf);
  }

  /** Applies a command in the only group, at most once per key. */
  public CompletableFuture<Indexed<R>> proposeOnce(String key, C command) {
    return proposeOnce(0, key, command);
  }

  /**
   * Applies a command in a shard at most once per key, and needs no session. A repeat, through any
   * client or a local {@code TypedClient}, returns the first result and index; a different command
   * with the same key is refused with {@code COMMAND_MISMATCH}. The shard forgets a key after its
   * time to live, 1 hour by default. An attempt that arrives later than that runs again.
   *
   * @param key 1 to 255 characters (by {@link String#length}), such as an HTTP {@code
   *     Idempotency-Key}. All clients of the shard share the keys, so prefix an untrusted one with
   *     the caller's identity
   */
  public CompletableFuture<Indexed<R>> proposeOnce(long shard, String key, C command) {
    return writeOnce(shard, key, command, this::resultOf);
  }

  /**
   * As {@link #execute(Object)}, with the result that the command {@linkplain Returns declares}.
   */
  public <T extends R> CompletableFuture<T> call(Returns<C, T> command) {
    return call(0, command);
  }

  /** As {@link #call(Returns)}, in a shard. */
  public <T extends R> CompletableFuture<T> call(long shard, Returns<C, T> command) {
    return write(Request.newBuilder().setShard(shard), untyped(command), declaredResult(command));
  }

  /** As {@link #proposeOnce(String, Object)}, with the result that the command declares. */
  public <T extends R> CompletableFuture<T> call(String key, Returns<C, T> command) {
    return call(0, key, command);
  }

  /** As {@link #call(String, Returns)}, in a shard. */
  public <T extends R> CompletableFuture<T> call(long shard, String key, Returns<C, T> command) {
    return writeOnce(shard, key, untyped(command), declaredResult(command));
  }

  private <T> CompletableFuture<T> writeOnce(
      long shard, String key, C command, Function<Response, T> decoder) {
    String problem = problemOf(key);
    return problem == null
        ? write(Request.newBuilder().setShard(shard).setKey(key), command, decoder)
        : CompletableFuture.failedFuture(new RemoteRefusedException("INVALID_COMMAND", problem));
  }

  /** Opens an ordered session in the only group. */
  public CompletableFuture<OrderedSession<C, Indexed<R>>> openOrderedSession() {
    return openOrderedSession(0);
  }

  /**
   * Opens a session whose commands a shard applies in the order of their calls. Its commands
   * {@linkplain OrderedSession#propose queue in the session}, and do not count toward {@code
   * maxRequests}. It ends if a command is the oldest for {@code timeout}, or this client is closed.
   */
  public CompletableFuture<OrderedSession<C, Indexed<R>>> openOrderedSession(long shard) {
    return RemoteChannel.open(this, openSession.toBuilder().setShard(shard), hosts.loop, timeout);
  }

  /** On the wire, an empty key means no deduplication, and all unpaired surrogates are equal. */
  private static @Nullable String problemOf(@Nullable String key) {
    if (key == null || key.isEmpty() || key.length() > MAX_KEY_CHARS) {
      return "the key must have 1 to %s characters, but %s"
          .formatted(MAX_KEY_CHARS, key == null ? "is null" : "has " + key.length());
    }
    for (int i = 0; i < key.length(); ) {
      int codePoint = key.codePointAt(i);
      if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
        return "the key has an unpaired surrogate at index " + i + "; use valid Unicode";
      }
      i += Character.charCount(codePoint);
    }
    return null;
  }

  private <T> CompletableFuture<T> write(
      Request.Builder request, C command, Function<Response, T> decoder) {
    return submit(
        "INVALID_COMMAND",
        () -> withCommand(request, command),
        decoder,
        maybeTrace(Calls.Kind.COMMAND, command));
  }

  Request.Builder withCommand(Request.Builder request, C command) {
    return request
        .setCommand(encode(protocol.commands(), command))
        .setComponentVersion(protocol.results().newestComponentVersion());
  }

  Indexed<R> resultOf(Response response) {
    return new Indexed<>(response.getIndex(), decode(protocol.results(), response));
  }

  /** A linearizable query of the only group. */
  public CompletableFuture<A> query(Q query) {
    return query(0, query);
  }

  /** A linearizable query of a shard. Its outcome is never unknown. */
  public CompletableFuture<A> query(long shard, Q query) {
    return read(Request.newBuilder().setShard(shard), query, this::answerOf);
  }

  /** As {@link #query(Object)}, with the answer that the query {@linkplain Returns declares}. */
  public <T extends A> CompletableFuture<T> ask(Returns<Q, T> query) {
    return ask(0, query);
  }

  /** As {@link #ask(Returns)}, in a shard. */
  public <T extends A> CompletableFuture<T> ask(long shard, Returns<Q, T> query) {
    return read(Request.newBuilder().setShard(shard), untyped(query), declaredAnswer(query));
  }

  /**
   * A query that needs no quorum and may be stale, as {@link RaftNode#readAtLeast}.
   *
   * @param shard 0 for the only group, or the default shard
   * @param index the query sees at least this log index of the shard; 0 for any state
   */
  public CompletableFuture<A> queryAtLeast(long shard, long index, Q query) {
    return read(Request.newBuilder().setShard(shard).setMinIndex(index), query, this::answerOf);
  }

  private <T> CompletableFuture<T> read(
      Request.Builder request, Q query, Function<Response, T> decoder) {
    return submit(
        "QUERY_FAILED",
        () ->
            request
                .setQuery(encode(protocol.queries(), query))
                .setComponentVersion(protocol.answers().newestComponentVersion()),
        decoder,
        maybeTrace(Calls.Kind.QUERY, query));
  }

  /** Begins a trace under the current thread's span; null without a tracer. */
  @Nullable CallTrace maybeTrace(Calls.Kind kind, @Nullable Object request) {
    return traces == null
        ? null
        : traces.start(CallTracer.Side.CLIENT, kind, Calls.typeOf(request), "");
  }

  /** For the calls without a span; see {@code ContextCarrier}. */
  <T extends @Nullable Object> CompletableFuture<T> carryContext(CompletableFuture<T> call) {
    return traces == null ? call : traces.carryContext(call);
  }

  private Executor captureContext() {
    return traces == null ? Runnable::run : traces.captureContext();
  }

  /** Watches a query of the only group. */
  public Watch<A> watch(Q query) {
    return watch(0, query);
  }

  /**
   * Follows the answer to a query of a shard. It sends nothing until a method of the watch is
   * called. The server's authorizer treats it as that query.
   */
  public Watch<A> watch(long shard, Q query) {
    return newWatch(shard, query, this::answerOf);
  }

  /** As {@link #watch(Object)}, with the answers that the query {@linkplain Returns declares}. */
  public <T extends A> Watch<T> observe(Returns<Q, T> query) {
    return observe(0, query);
  }

  /** As {@link #observe(Returns)}, in a shard. */
  public <T extends A> Watch<T> observe(long shard, Returns<Q, T> query) {
    return newWatch(shard, untyped(query), declaredAnswer(query));
  }

  private <T> Watch<T> newWatch(long shard, Q query, Function<Response, T> decoder) {
    Supplier<Request> request;
    try {
      Request encoded =
          Request.newBuilder()
              .setShard(shard)
              .setWatch(WatchRequest.newBuilder().setQuery(encode(protocol.queries(), query)))
              .setComponentVersion(protocol.answers().newestComponentVersion())
              .build();
      request = () -> encoded;
    } catch (RuntimeException | StackOverflowError e) {
      request =
          () -> {
            throw new RemoteRefusedException("QUERY_FAILED", "the request does not encode: " + e);
          };
    }
    return new Watch<>(hosts.loop, watches, request, decoder, this::captureContext);
  }

  private A answerOf(Response response) {
    return decode(protocol.answers(), response);
  }

  @SuppressWarnings("unchecked") // the codec refuses a record of another type
  private static <X> X untyped(Returns<X, ?> request) {
    return (X) request;
  }

  private <T> Function<Response, T> declaredResult(Returns<C, T> command) {
    return response -> {
      R result = decode(protocol.results(), response);
      try {
        return Returns.cast(command, result);
      } catch (ClassCastException e) {
        String why =
            "the command was applied at index " + response.getIndex() + ", but " + e.getMessage();
        throw new OutcomeUnknownException(why, "RESULT_UNREADABLE", false);
      }
    };
  }

  private <T> Function<Response, T> declaredAnswer(Returns<Q, T> query) {
    return response -> {
      A answer = answerOf(response);
      try {
        return Returns.cast(query, answer);
      } catch (ClassCastException e) {
        throw new RemoteRefusedException("RESULT_UNREADABLE", String.valueOf(e.getMessage()));
      }
    };
  }

  private static <T> ByteString encode(Codec<T> codec, T value) {
    return Values.encode(codec, Objects.requireNonNull(value, "it is null"));
  }

  @SuppressWarnings("NullAway") // as nullable as what the service returned
  private static <T> T decode(Codec<T> codec, Response response) {
    try {
      return response.hasValue() ? Values.decode(codec, response.getValue()) : null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  <T> CompletableFuture<T> submit(
      String reasonIfInvalid,
      Supplier<Request.Builder> request,
      Function<Response, T> decoder,
      @Nullable CallTrace trace) {
    try {
      Request.Builder built = build(reasonIfInvalid, request);
      long shard = built.getShard();
      openCalls.enter(shard);
      PendingCall call = new PendingCall(built);
      call.trace(trace);
      return CallTrace.endWith(trace, send(call, decoder, () -> openCalls.leave(shard)));
    } catch (RemoteRefusedException e) {
      return CallTrace.endWith(trace, CompletableFuture.failedFuture(e));
    }
  }

  /** Builds a request, or throws the refusal. */
  static Request.Builder build(String reasonIfInvalid, Supplier<Request.Builder> request) {
    try {
      return request.get();
    } catch (RuntimeException e) {
      throw new RemoteRefusedException(reasonIfInvalid, "the request does not encode: " + e);
    } catch (StackOverflowError e) {
      throw new RemoteRefusedException(
          "TOO_LARGE", "the request is nested too deeply for its codec to encode; flatten it");
    }
  }

  boolean isClosed() {
    return isClosed.get();
  }

  /** Runs {@code onEnd} before the future completes. */
  <T> CompletableFuture<T> send(PendingCall call, Function<Response, T> decoder, Runnable onEnd) {
    CompletableFuture<T> future = new ClientFuture<>(hosts.loop);
    var _ =
        call.result.thenAccept(
            response -> {
              onEnd.run();
              if (response.hasFailure()) {
                future.completeExceptionally(exception(response.getFailure()));
                return;
              }
              try {
                future.complete(decoder.apply(response));
              } catch (OutcomeUnknownException | RemoteRefusedException undeclaredType) {
                future.completeExceptionally(undeclaredType);
              } catch (RuntimeException | Error e) {
                call.maybeApplied = true;
                future.completeExceptionally(
                    exception(
                        call.failed(
                                Failures.unknown(
                                    "RESULT_UNREADABLE",
                                    "the request has run, but its result does not decode; "
                                        + adviceForUnreadable(e)))
                            .getFailure()));
              }
            });
    if (call.request.hasQuery()) {
      var unusedCancel = future.whenComplete((answer, failure) -> maybeCancel(call));
    }
    if (!Wire.post(hosts.loop, () -> start(call))) {
      refuseAsClosed(call);
    }
    return future;
  }

  /** The cause comes last, because it can list a whole enum, and a long detail is cut off. */
  static String adviceForUnreadable(Throwable cause) {
    return "use the service's codec. If the service has a new enum constant or subtype, deploy the"
        + " clients that read it before anything writes it (docs/3-build/versions.md). The cause: "
        + cause;
  }

  private void maybeCancel(PendingCall query) {
    if (!query.result.isDone()) {
      Wire.post(hosts.loop, () -> callsTo(query.request.getShard()).cancel(query));
    }
  }

  private ShardCalls callsTo(long shard) {
    return shards.computeIfAbsent(shard, id -> new ShardCalls(id, hosts, openSession, timeout));
  }

  private static RaftException exception(Failure failure) {
    String reason = failure.getReason();
    if (failure.getOutcome() == Failure.Outcome.REFUSED) {
      return new RemoteRefusedException(
          reason, failure.getDetail(), failure.getCode(), failure.getRetryable());
    }
    // The last attempt's refusal must not pass for the outcome of the call.
    return new OutcomeUnknownException(
        "the command may have been applied; its call ended with %s: %s"
            .formatted(reason, failure.getDetail()),
        UNKNOWN_REASONS.contains(reason) ? reason : "OUTCOME_UNKNOWN",
        failure.getRetryable());
  }

  private void start(PendingCall call) {
    if (isClosed.get()) {
      refuseAsClosed(call);
    } else {
      callsTo(call.request.getShard()).start(call);
    }
  }

  private static void refuseAsClosed(PendingCall call) {
    call.result.complete(call.failed(Failures.refused("STOPPED", "the client is closed")));
  }

  private void expire() {
    hosts.tick(attemptTimeout, pingTimeout);
    watches.tick(timeout);
    openCalls.takeRefusedShards().forEach(shard -> callsTo(shard).onClientFull());
    shards.values().forEach(ShardCalls::expire);
    if (shards.size() > MAX_ROUTES) {
      shards.values().removeIf(ShardCalls::isUnused);
    }
  }

  /**
   * Fails the calls in flight, tries for 1 s to close the sessions, and disconnects. It waits for
   * that, except in a callback.
   */
  @Override
  public void close() {
    if (isClosed.compareAndSet(false, true)) {
      hosts.loop.execute(this::closeSessions);
    }
    if (!hosts.loop.inEventLoop() && !isLoopExiting()) {
      hosts.loop.parent().terminationFuture().awaitUninterruptibly(10, TimeUnit.SECONDS);
    }
  }

  /** A callback that has called System.exit waits for the shutdown hooks, and this may be one. */
  private boolean isLoopExiting() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> hosts.loop.inEventLoop(thread.getKey()))
        .flatMap(thread -> Arrays.stream(thread.getValue()))
        .anyMatch(frame -> frame.getClassName().equals("java.lang.Shutdown"));
  }

  private void closeSessions() {
    watches.close();
    var _ =
        CompletableFuture.allOf(
                shards.values().stream()
                    .map(ShardCalls::close)
                    .toArray(CompletableFuture<?>[]::new))
            .orTimeout(1, TimeUnit.SECONDS)
            .whenCompleteAsync((none, late) -> disconnect(), hosts.loop);
  }

  private void disconnect() {
    shards.values().forEach(ShardCalls::abort);
    hosts.close();
    var _ = hosts.loop.parent().shutdownGracefully(0, 1000, TimeUnit.MILLISECONDS);
  }

  /** The settings of a client. For one thread at a time. */
  public static final class Builder {
    private final List<String> seeds;
    private @Nullable ClientTls tls;
    private boolean discovers = true;
    private Duration pingTimeout = Duration.ofSeconds(1);
    private boolean isPlaintext;
    private Duration timeout = Duration.ofSeconds(30);
    private Duration attemptTimeout = Duration.ofSeconds(10);
    private int maxRequests = 8192;
    private @Nullable CallTracer tracer;

    private Builder(List<String> seeds) {
      this.seeds = seeds;
    }

    /**
     * Uses mutual TLS with PEM files. A server's certificate must name the host of its address.
     *
     * <p>The files may be replaced while the client runs, and each new connection uses their
     * current content. Within 5 s of a new certificate, the client begins to replace its
     * connections, which fails no call. While they are unreadable or do not fit together, the
     * former content stays in use, and the client logs a warning.
     *
     * @param certificate the client's certificate and any intermediate ones, in any order
     * @param key its private key, not encrypted: PKCS #8, PKCS #1 or SEC 1; may be the same file
     * @param authorities the certificates of the CAs that issue the servers' certificates
     * @throws IOException if a file cannot be read, or the key is another certificate's
     */
    public Builder tls(Path certificate, Path key, Path authorities) throws IOException {
      Objects.requireNonNull(certificate, "certificate");
      Objects.requireNonNull(key, "key");
      Objects.requireNonNull(authorities, "authorities");
      return reloadingTls(
          PemCredentials.keys(certificate, key)::current,
          PemCredentials.trust(authorities)::current);
    }

    /**
     * Uses mutual TLS. A server's certificate must name the host of its address. A host name with
     * an underscore needs a trust manager that supports the two-argument {@code
     * checkServerTrusted}.
     */
    public Builder tls(KeyManager keys, TrustManager servers) {
      Objects.requireNonNull(keys, "keys");
      Objects.requireNonNull(servers, "servers");
      return reloadingTls(() -> keys, () -> servers);
    }

    /**
     * The same with managers that can be replaced while the client runs. Both suppliers are called
     * for each connection, on the client's thread, and must neither block nor return null. The
     * client also asks for the keys every 5 s, and replaces its connections when their certificates
     * have changed.
     */
    public Builder reloadingTls(Supplier<KeyManager> keys, Supplier<TrustManager> servers) {
      Objects.requireNonNull(keys, "keys");
      Objects.requireNonNull(servers, "servers");
      tls = new ClientTls(keys, servers);
      return this;
    }

    /** The same with initialized factories, such as those of a Spring SSL bundle. */
    public Builder tls(KeyManagerFactory keys, TrustManagerFactory servers) {
      return tls(keys.getKeyManagers()[0], servers.getTrustManagers()[0]);
    }

    /** Allows addresses beyond loopback without TLS. */
    public Builder plaintext() {
      isPlaintext = true;
      return this;
    }

    /**
     * The time for a call with all its retries; 1 ms to 1 day, by default 30 s. It is checked every
     * 100 ms. With more than 30 s, as for an import, commands wait for a slow state machine instead
     * of being refused.
     */
    public Builder timeout(Duration time) {
      timeout = checked("timeout", time);
      return this;
    }

    /**
     * How long a host may take to connect, or leave all requests unanswered, before the client uses
     * another; 1 ms to 1 day, by default 10 s. Keep it above the servers' {@code requestTimeout}.
     * While the host answers others, one request may take three times as long. Time in which this
     * client's commands wait in a line there does not count. A query that a live host is running is
     * not repeated elsewhere, and has the whole {@link #timeout}. A host at which only watches wait
     * is pinged after half of this time at the latest.
     */
    public Builder attemptTimeout(Duration time) {
      attemptTimeout = checked("attemptTimeout", time);
      return this;
    }

    /**
     * How long a host may take to answer a ping before the client uses another; 1 ms to 1 day, by
     * default 1 s. The client pings when requests are unanswered and it has received nothing for
     * 0.3 s, or for this time if it is shorter. It allows 0.1 s more for each 64 KiB of those
     * requests, and twice the time whenever the same call meets silence again. A host at which only
     * watches wait is pinged after 2 s without traffic, or after this time if it is under 1 s. The
     * client counts in steps of 0.1 s.
     */
    public Builder pingTimeout(Duration time) {
      pingTimeout = checked("pingTimeout", time);
      return this;
    }

    /**
     * Whether the client also connects to the addresses that the servers report; true by default.
     * Turn it off if all traffic must pass a proxy.
     */
    public Builder discovery(boolean isOn) {
      discovers = isOn;
      return this;
    }

    /**
     * Calls in flight; at least 1, by default 8,192. Further ones are refused with {@code
     * OVERLOADED}, except that shards with few open calls share a reserve of the same size. As many
     * watches may wait besides.
     */
    public Builder maxRequests(int count) {
      maxRequests = Wire.inRange("maxRequests", count, Integer.MAX_VALUE);
      return this;
    }

    /**
     * Records a span for each command and query, with its retries, and sends its context to the
     * server. Watches have none. Default: no tracer.
     */
    public Builder tracer(CallTracer tracer) {
      this.tracer = Objects.requireNonNull(tracer, "tracer");
      return this;
    }

    private static Duration checked(String name, Duration time) {
      if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(Duration.ofDays(1)) > 0) {
        throw new InvalidOptionException(name, name + " must be 1 ms to 1 day, but is " + time);
      }
      return time;
    }

    /**
     * Returns the client, which connects at its first call.
     *
     * @throws IllegalArgumentException if an address is malformed, or beyond loopback with neither
     *     TLS nor {@link #plaintext}
     */
    public <C, R, Q, A> RemoteClient<C, R, Q, A> build(Protocol<C, R, Q, A> protocol) {
      return new RemoteClient<>(this, protocol);
    }
  }
}
