// SPDX-License-Identifier: Apache-2.0
package dev.balsa.opentelemetry;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static io.opentelemetry.api.common.AttributeKey.longKey;
import static io.opentelemetry.api.common.AttributeKey.stringKey;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.BalsaServer;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.trace.data.EventData;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real servers and clients, with the real SDK. */
@Tag("slow")
@Timeout(300)
class TracedCallsTest {
  private static final Protocol<Add, Long, Sum, Long> PROTOCOL =
      Protocol.of(Add.class, Long.class, Sum.class, Long.class);
  private static final long SECRET = 987_654_321_987L;

  @TempDir Path directory;
  private final Exported exported = new Exported();
  private final OpenTelemetry openTelemetry = exported.sdk;
  private final List<BalsaServer<Add, Long, Total>> servers = new ArrayList<>();
  private final List<Total> machines = new ArrayList<>();
  private final List<String> httpAddresses = new ArrayList<>();

  record Add(long amount) {}

  record Sum() {}

  static final class Total extends TypedStateMachine<Add, Long, Long> {
    volatile Runnable onApply = () -> {};
    volatile boolean hasSeenContext;
    long total;

    Total() {
      super(PROTOCOL.commands(), Codec.LONG, Codec.LONG);
    }

    @Override
    protected Long apply(Add add, long index) {
      hasSeenContext |= Span.current().getSpanContext().isValid();
      onApply.run();
      if (add.amount() < 0) {
        throw RejectedException.of("negative", "cannot add " + add.amount());
      }
      total += add.amount();
      return total;
    }

    Long answer(Sum query) {
      return total;
    }

    @Override
    protected Long state() {
      return total;
    }

    @Override
    protected void restoreState(Long state) {
      total = state;
    }
  }

  private void start(int count, CallTracer tracing) throws Exception {
    List<String> members = new ArrayList<>();
    for (int id = 1; id <= count; id++) {
      members.add(id + "=" + FreePorts.address());
    }
    for (int id = 1; id <= count; id++) {
      Total machine = new Total();
      machines.add(machine);
      httpAddresses.add(FreePorts.address());
      var server = BalsaServer.of(PROTOCOL, machine, Total::answer).tracer(tracing);
      servers.add(
          server.start(
              Map.of(
                  "id",
                  id,
                  "data-dir",
                  directory.resolve("member-" + id),
                  "members",
                  String.join(",", members),
                  "remote.bind",
                  FreePorts.address(),
                  "remote.http-bind",
                  httpAddresses.get(id - 1),
                  "wal.segment-bytes",
                  "1MB",
                  "node.request-timeout",
                  "60s")));
    }
    awaitSettled(servers.stream().map(server -> server.group().node()).toList());
  }

  private BalsaTracing start(int count) throws Exception {
    BalsaTracing tracing = BalsaTracing.of(openTelemetry);
    start(count, tracing);
    return tracing;
  }

  private RemoteClient<Add, Long, Sum, Long> connect(CallTracer tracing, int first) {
    String[] addresses = {servers.get(first).remoteAddress()};
    var builder = RemoteClient.builder(addresses).tracer(tracing);
    return builder.timeout(DEADLINE).attemptTimeout(DEADLINE).build(PROTOCOL);
  }

  @AfterEach
  void stop() {
    servers.forEach(BalsaServer::close);
  }

  /** Makes a call under a span of the application, and returns the call's own span. */
  @SuppressWarnings("try") // the scope acts by being open
  private SpanData traced(Callable<Future<?>> call) throws Exception {
    Span request = openTelemetry.getTracer("shop").spanBuilder("checkout").startSpan();
    Future<?> result;
    try (var _ = request.makeCurrent()) {
      result = call.call();
    }
    String parent = request.getSpanContext().getSpanId();
    await(() -> result.isDone() && !childrenOf(parent).isEmpty());
    assertThat(childrenOf(parent)).hasSize(1);
    return childrenOf(parent).get(0);
  }

  private List<SpanData> childrenOf(String parent) {
    return exported.spans.stream().filter(span -> span.getParentSpanId().equals(parent)).toList();
  }

  private static void assertPhases(SpanData span, SpanKind kind, String... phases) {
    assertThat(span.getKind()).isEqualTo(kind);
    assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
    assertThat(span.getEvents())
        .map(event -> event.getName().replace(" ended", ""))
        .containsExactly(phases);
    assertThat(span.getEvents())
        .map(EventData::getEpochNanos)
        .isSorted()
        .allMatch(at -> at >= span.getStartEpochNanos() && at <= span.getEndEpochNanos());
    for (String phase : phases) {
      assertThat(span.getAttributes().get(longKey("balsa.phase." + phase + "_us"))).isNotNull();
    }
  }

  @Test
  void aPlainHttpCallJoinsItsCallersTrace() throws Exception {
    start(1);
    String trace = "1".repeat(32);
    String parent = "2".repeat(16);
    URI url = URI.create("http://" + httpAddresses.get(0) + "/commands/Add");
    var http = (HttpURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
    http.setDoOutput(true);
    http.setRequestProperty("Content-Type", "application/json");
    http.setRequestProperty("Idempotency-Key", "a" + SECRET);
    http.setRequestProperty("traceparent", "00-" + trace + "-" + parent + "-01");
    http.getOutputStream().write(("{\"amount\": " + SECRET + "}").getBytes(UTF_8));
    assertThat(http.getResponseCode()).isEqualTo(200);
    http.disconnect();
    SpanData span = awaitValue(() -> childrenOf(parent), spans -> !spans.isEmpty()).get(0);
    assertThat(span.getTraceId()).isEqualTo(trace);
    assertThat(span.getKind()).isEqualTo(SpanKind.SERVER);
    assertThat(span.getName()).contains("Add");
    assertThat(span.toString()).doesNotContain("" + SECRET);
  }

  @Test
  void everyKindOfCallHasItsSpansUnderTheApplicationsAndNoValues() throws Exception {
    BalsaTracing tracing = start(1);
    var group = servers.get(0).group();
    var session = group.openSession().get();
    var ordered = group.openOrderedSession().get();
    Add add = new Add(SECRET);
    for (Callable<Future<?>> call :
        List.<Callable<Future<?>>>of(
            () -> group.execute(add),
            () -> group.client().execute(add),
            () -> group.propose(add),
            () -> group.proposeOnce("a" + SECRET, add),
            () -> session.propose(add),
            () -> ordered.propose(add))) {
      SpanData span = traced(call);
      assertThat(span.getName()).isEqualTo("command Add");
      assertPhases(span, SpanKind.INTERNAL, "line", "commit", "apply");
    }
    assertPhases(
        traced(() -> group.read(machine -> machine.total)), SpanKind.INTERNAL, "wait", "run");

    try (var client = connect(tracing, 0)) {
      var remoteOrdered = client.openOrderedSession().get();
      for (Callable<Future<?>> call :
          List.<Callable<Future<?>>>of(
              () -> client.execute(add),
              () -> client.proposeOnce("b" + SECRET, add),
              () -> remoteOrdered.propose(add))) {
        SpanData span = traced(call);
        assertThat(span.getKind()).isEqualTo(SpanKind.CLIENT);
        SpanData served = childrenOf(span.getSpanId()).get(0);
        assertPhases(served, SpanKind.SERVER, "line", "commit", "apply");
        assertThat(served.getAttributes().get(longKey("balsa.index")))
            .isEqualTo(span.getAttributes().get(longKey("balsa.index")))
            .isPositive();
      }
      SpanData query = traced(() -> client.query(new Sum()));
      assertThat(query.getName()).isEqualTo("query Sum");
      assertPhases(childrenOf(query.getSpanId()).get(0), SpanKind.SERVER, "wait", "run");
      SpanData rejected = traced(() -> client.execute(new Add(-SECRET)));
      assertThat(rejected.getAttributes().get(stringKey("error.type"))).isEqualTo("DECLINED");
    }
    assertThat(exported.spans.toString()).doesNotContain(Long.toString(SECRET));
    assertThat(machines.get(0).hasSeenContext).isFalse();
  }

  /** Runs an action while {@code apply} is held, so that no call of it can end before it does. */
  private <T> T whileApplyIsHeld(Callable<T> action) throws Exception {
    CompletableFuture<Boolean> entered = new CompletableFuture<>();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    machines.get(0).onApply =
        () -> {
          entered.complete(true);
          released.join();
        };
    try {
      var _ = servers.get(0).group().execute(new Add(1));
      entered.get();
      return action.call();
    } finally {
      released.complete(true);
    }
  }

  @Test
  void aCallThatIsChainedToAnyOtherStaysInTheTraceAndApplyStaysOutside() throws Exception {
    BalsaTracing tracing = start(1);
    var group = servers.get(0).group();
    Add add = new Add(1);
    try (var client = connect(tracing, 0)) {
      var session = group.openSession().get();
      var ordered = group.openOrderedSession().get();
      var remoteOrdered = client.openOrderedSession().get();
      for (Supplier<CompletableFuture<?>> first :
          List.<Supplier<CompletableFuture<?>>>of(
              () -> group.execute(add),
              () -> group.execute(new Add(-1)).exceptionally(declined -> null),
              () -> group.proposeOnce("key", add),
              () -> group.read(machine -> machine.total),
              () -> group.readWhen(machine -> machine.total, total -> true, DEADLINE),
              group::openSession,
              group::openOrderedSession,
              () -> session.propose(add),
              () -> ordered.propose(add),
              ordered::close,
              () -> client.execute(add),
              () -> client.query(new Sum()),
              () -> client.watch(new Sum()).next(),
              client::openOrderedSession,
              () -> remoteOrdered.propose(add))) {
        Span request = openTelemetry.getTracer("shop").spanBuilder("checkout").startSpan();
        Callable<CompletableFuture<Span>> chain =
            () ->
                first.get().thenCompose(any -> group.execute(add)).thenApply(any -> Span.current());
        var last = whileApplyIsHeld(request.storeInContext(Context.root()).wrap(chain));
        await(last::isDone); // a thread that waits in get() may run callbacks itself
        assertThat(last.get()).isSameAs(request);
        String parent = request.getSpanContext().getSpanId();
        await(
            () ->
                childrenOf(parent).stream().anyMatch(span -> span.getKind() == SpanKind.INTERNAL));
      }
    }
    assertThat(machines.get(0).hasSeenContext).isFalse();
  }

  @Test
  void aWatchAcceptsTheNextCallFromTheCallbackOfATimeout() throws Exception {
    try (var client = connect(start(1), 0);
        var watch = client.watch(new Sum())) {
      assertThat(watch.next().get()).isEqualTo(0);
      CompletableFuture<Long> first = watch.next();
      // Added before the timeout starts, so that the timeout runs the callback.
      CompletableFuture<Long> second = first.exceptionallyCompose(timeout -> watch.next());
      var _ = first.orTimeout(1, TimeUnit.MILLISECONDS);
      await(first::isCompletedExceptionally);

      client.execute(new Add(1)).get();

      assertThat(second.get()).isEqualTo(1);
    }
  }

  @Test
  void onAMemberOnlyAFailedCallIsAnError() throws Exception {
    BalsaTracing tracing = start(1);
    var group = servers.get(0).group();
    try (var client = connect(tracing, 0)) {
      SpanData declined = traced(() -> client.execute(new Add(-1)));
      assertOutcome(declined, "DECLINED", StatusCode.ERROR);
      SpanData served =
          awaitValue(() -> childrenOf(declined.getSpanId()), spans -> !spans.isEmpty()).get(0);
      assertOutcome(served, "DECLINED", StatusCode.UNSET);
    }
    assertOutcome(traced(() -> group.execute(new Add(-1))), "DECLINED", StatusCode.UNSET);
    assertOutcome(
        traced(() -> group.read(machine -> List.of().iterator().next())),
        "java.util.NoSuchElementException",
        StatusCode.UNSET);

    // The caller's timeout also has to reach the call itself, or its span would not end.
    String timeout = "java.util.concurrent.TimeoutException";
    assertOutcome(
        traced(
            () ->
                group
                    .readAtLeast(Long.MAX_VALUE, machine -> 0)
                    .orTimeout(1, TimeUnit.MILLISECONDS)),
        timeout,
        StatusCode.UNSET);
    assertOutcome(
        whileApplyIsHeld(
            () -> traced(() -> group.execute(new Add(1)).orTimeout(1, TimeUnit.MILLISECONDS))),
        timeout,
        StatusCode.ERROR);
  }

  private static void assertOutcome(SpanData span, String errorType, StatusCode status) {
    assertThat(span.getAttributes().get(stringKey("error.type"))).isEqualTo(errorType);
    assertThat(span.getStatus().getStatusCode()).isEqualTo(status);
  }

  @Test
  void aSamplerSeesTheAttributesOfTheRpcConventions() throws Exception {
    try (var client = connect(start(1), 0)) {
      client.execute(new Add(1)).get();
    }
    for (SpanKind kind : List.of(SpanKind.CLIENT, SpanKind.SERVER)) {
      assertThat(exported.sampled.get(kind).asMap())
          .containsEntry(stringKey("rpc.system.name"), "balsa")
          .containsEntry(stringKey("rpc.system"), "balsa")
          .containsEntry(stringKey("rpc.method"), "command Add");
    }
    var ofClient = exported.sampled.get(SpanKind.CLIENT);
    assertThat(
            ofClient.get(stringKey("server.address")) + ":" + ofClient.get(longKey("server.port")))
        .isEqualTo(servers.get(0).remoteAddress());
  }

  @Test
  void aContextThatCannotBeRestoredKeepsNoCallFromEnding() throws Exception {
    BalsaTracing tracing = BalsaTracing.of(openTelemetry);
    start(
        1,
        new CallTracer() {
          @Override
          public CallTracer.Span start(Side side, String name, String traceparent) {
            return tracing.start(side, name, traceparent);
          }

          @Override
          public Executor captureContext() {
            return task -> {
              throw new IllegalStateException("injected");
            };
          }
        });
    var call = whileApplyIsHeld(() -> servers.get(0).group().execute(new Add(1)));
    assertThat(call.get().value()).isEqualTo(2);
  }

  @Test
  void aCallThroughALeadersDeathIsOneClientSpanWithItsRetries() throws Exception {
    BalsaTracing tracing = start(3);
    // The client learns the other hosts from the leader, and each publishes its address by itself.
    for (var server : servers) {
      await(
          () ->
              server.group().node().status().membership().members().stream()
                  .allMatch(member -> member.clientAddress().isPresent()));
    }
    awaitSettled(servers.stream().map(server -> server.group().node()).toList());
    int leader = (int) servers.get(0).group().node().status().leader() - 1;
    var dying = servers.get(leader);
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    try (var client = connect(tracing, leader)) {
      client.execute(new Add(1)).get();
      // It dies between the commit and the answer.
      machines.get(leader).onApply =
          () -> {
            RunningHost.of(dying.group().node().host())
                .abort(new IllegalStateException("killed"), Runnable::run);
            released.join();
          };
      SpanData call = traced(() -> client.execute(new Add(1)));

      assertThat(call.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
      assertThat(call.getEvents()).isNotEmpty().allMatch(event -> event.getName().equals("retry"));
      assertThat(call.getEvents().get(0).getAttributes().get(stringKey("balsa.from")))
          .isEqualTo(dying.remoteAddress());
      assertThat(call.getAttributes().get(stringKey("balsa.target")))
          .isNotEqualTo(dying.remoteAddress());
      assertThat(childrenOf(call.getSpanId()))
          .hasSizeGreaterThan(1)
          .filteredOn(span -> span.getStatus().getStatusCode() != StatusCode.ERROR)
          .singleElement()
          .satisfies(span -> assertPhases(span, SpanKind.SERVER, "line", "commit", "apply"));
      assertThat(client.query(new Sum()).get()).isEqualTo(2);
    } finally {
      released.complete(true);
    }
  }

  @Test
  void aTracerThatThrowsFailsNoCall() throws Exception {
    CallTracer broken =
        (side, name, traceparent) -> {
          throw new IllegalStateException("injected");
        };
    start(1, broken);
    try (var client = connect(broken, 0)) {
      assertThat(client.execute(new Add(1)).get().value()).isEqualTo(1);
      assertThat(servers.get(0).group().execute(new Add(1)).get().value()).isEqualTo(2);
    }
  }
}
