// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static dev.balsa.remote.RawHttp.MAY_REPEAT;
import static dev.balsa.remote.RawHttp.head;
import static dev.balsa.remote.RawHttp.post;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.RawHttp.Reply;
import dev.balsa.remote.proto.DataGrpc;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What plain HTTP reports when the service is in trouble, and what it shares with gRPC. */
@Tag("slow")
class HttpOutcomesTest extends RemoteFixture {
  private static final String ADD = "/commands/Long";
  private static final String TOTAL = post("/queries/String", "\"total\"");
  private static final String KEY = "Idempotency-Key: a";

  private TestCluster.Host host;
  private volatile boolean isDiskFull;

  private void start(UnaryOperator<RemoteServer.Builder> settings) throws Exception {
    cluster.options = cluster.options.andThen(options -> options.requestTimeout(DEADLINE));
    host = single(server -> settings.apply(server.httpBind("127.0.0.1:0")));
  }

  private RawHttp connect() throws IOException {
    return closing(new RawHttp(host.server));
  }

  /** Commands stay in the state machine until the result is completed. */
  private CompletableFuture<Void> blockApply() {
    CompletableFuture<Void> release = new CompletableFuture<>();
    closing(() -> release.complete(null));
    host.machine.onApply = release::join;
    return release;
  }

  private void awaitInFlight(long requests) {
    await(() -> metric(host.server, "requests_in_flight") == requests);
  }

  @Test
  void aCommandThatTimesOutIsUnknownAndItsKeyFindsTheResult() throws Exception {
    start(server -> server);
    var release = blockApply();
    RawHttp http = connect();
    var keyed =
        http.call(post(ADD, "5", KEY, "Balsa-Timeout-Ms: 2000"))
            .assertProblem(500, "TIMED_OUT", "");
    assertThat(keyed.get("retryable").getAsBoolean()).isTrue();
    assertThat(keyed.get("remedy").getAsString()).contains("the same Idempotency-Key");
    release.complete(null);
    Reply repeat = http.call(post(ADD, "5", KEY));
    assertThat(repeat.ok()).isEqualTo("\"5\"");
    assertThat(repeat.headers()).containsKey("Idempotent-Replayed");

    release = blockApply();
    var unkeyed =
        http.call(post(ADD, "5", MAY_REPEAT, "Balsa-Timeout-Ms: 2000"))
            .assertProblem(500, "TIMED_OUT", "");
    assertThat(unkeyed.get("retryable").getAsBoolean()).isFalse();
    release.complete(null);
    await(() -> metric(host.server, "memory_bytes") == 0);
    http.call(post("/queries/String", "\"total\"", "Balsa-Min-Index: 999", "Balsa-Timeout-Ms: 50"))
        .assertProblem(503, "TIMED_OUT", "");
  }

  @Test
  void bothPortsShareTheLimitOfRequests() throws Exception {
    start(server -> server.maxRequests(1));
    var release = blockApply();
    var running = DataGrpc.newFutureStub(channel(host.server)).call(add(1).build());
    awaitInFlight(1);
    Reply refused = connect().call(post(ADD, "20", KEY));
    refused.assertProblem(429, "OVERLOADED", "maxRequests=1");
    assertThat(refused.body()).doesNotContain("max-calls-per-connection");
    release.complete(null);
    running.get();
    assertThat(connect().call(TOTAL).ok()).isEqualTo("\"1\"");
  }

  @Test
  void aHaltedGroupRefusesWithoutInvitingARetry() throws Exception {
    cluster.options = options -> options.requestTimeout(DEADLINE);
    cluster.start(
        directory,
        3,
        false,
        server -> server.httpBind("127.0.0.1:0").authorizer(Authorizer.ALLOW_ALL));
    host = cluster.host(1);
    await(() -> host.node.status().membership().featureLevel() >= 3);
    RawHttp http = connect();
    http.call(post(ADD, "1", MAY_REPEAT)).ok();
    http.call(post(ADD, "" + Long.MAX_VALUE, KEY)).assertProblem(500, "OUTCOME_UNKNOWN", "");
    await(() -> RunningNode.of(host.node).haltScope().orElse(null) == HaltedEntry.Scope.GROUP);
    http.call(post(ADD, "1", "Idempotency-Key: b")).assertProblem(409, "HALTED", "is halted");
    http.call(TOTAL).assertProblem(409, "HALTED", "is halted");
    host.node.skipEntry(host.node.haltedEntry().orElseThrow().index(), Set.of()).get();
    assertThat(http.call(post(ADD, "1", "Idempotency-Key: b")).ok()).isEqualTo("\"2\"");
  }

  @Test
  void aFullDiskRefusesCommandsUntilItHasRoom() throws Exception {
    cluster.logs = path -> WalConfig.of(path, disk()).withSegmentBytes(64 << 10);
    start(server -> server);
    RawHttp http = connect();
    isDiskFull = true;
    long applied = 0;
    Reply last = http.call(post(ADD, "1", "Idempotency-Key: 0"));
    while (last.status() == 200) {
      applied++;
      last = http.call(post(ADD, "1", "Idempotency-Key: " + applied));
    }
    last.assertProblem(503, "STORAGE_FULL", "");
    assertThat(http.call(TOTAL).ok()).isEqualTo("\"" + applied + "\"");
    isDiskFull = false;
    String retry = post(ADD, "1", "Idempotency-Key: " + applied);
    assertThat(awaitValue(() -> http.call(retry), reply -> reply.status() != 503).ok())
        .isEqualTo("\"" + (applied + 1) + "\"");
  }

  /** The operating system's files, on a disk that can be made to take no new ones. */
  private FileSystem disk() {
    return (FileSystem)
        Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(),
            new Class<?>[] {FileSystem.class},
            (proxy, method, arguments) -> {
              if (isDiskFull && method.getName().equals("create")) {
                throw new IOException("No space left on device");
              }
              try {
                return method.invoke(FileSystem.real(), arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @Test
  void closingAnswersTheCallsInFlightAndRefusesNewOnes() throws Exception {
    start(server -> server);
    RawHttp idle = connect();
    idle.call(TOTAL).ok();
    var release = blockApply();
    RawHttp running = connect().send(post(ADD, "1", KEY));
    awaitInFlight(1);
    Thread closer = new Thread(host.server::close);
    closer.start();
    await(() -> closer.getState() == Thread.State.TIMED_WAITING);
    idle.call(post(ADD, "1", MAY_REPEAT)).assertProblem(503, "STOPPED", "another host");
    release.complete(null);
    Reply last = running.read();
    assertThat(last.ok()).isEqualTo("\"1\"");
    assertThat(last.headers()).containsEntry("Connection", "close");
    closer.join();
    assertThatThrownBy(this::connect).isInstanceOf(ConnectException.class);
  }

  @Test
  void aPathNamesItsShardAndAMemberWithoutALeaderRefuses() throws Exception {
    cluster.start(directory, 2, true, server -> server.httpBind("127.0.0.1:0").defaultShard(1));
    host = cluster.host(1);
    RawHttp http = connect();
    for (long shard = 1; shard <= 2; shard++) {
      host.shards.create(shard, Set.of(1L, 2L)).get();
      cluster.awaitSettledShard(shard, 1, 2);
      http.call(post("/shards/" + shard + ADD, "" + shard * 10, KEY)).ok();
    }
    assertThat(http.call(TOTAL).ok()).isEqualTo("\"10\"");
    assertThat(http.call(post("/shards/2/queries/String", "\"total\"")).ok()).isEqualTo("\"20\"");
    http.call(post("/shards/3" + ADD, "1", KEY)).assertProblem(404, "UNKNOWN_SHARD", "");

    cluster.host(2).stop();
    String command = post(ADD, "0", MAY_REPEAT, "Balsa-Timeout-Ms: 500");
    awaitValue(() -> http.call(command), reply -> reply.status() != 500)
        .assertProblem(503, "NO_LEADER", "");
  }

  @Test
  void aCallJoinsItsCallersTrace() throws Exception {
    List<String> spans = new CopyOnWriteArrayList<>();
    CallTracer tracer =
        (side, name, parent) ->
            new CallTracer.Span() {
              @Override
              public String traceparent() {
                return parent;
              }

              @Override
              public void end(
                  long nanos,
                  Map<String, Object> attributes,
                  List<CallTracer.Event> events,
                  String failure) {
                spans.add(String.join(" ", side.name(), name, parent, failure));
              }
            };
    cluster.options = options -> options.tracer(tracer);
    start(server -> server);
    String parent = "00-" + "1".repeat(32) + "-" + "2".repeat(16) + "-01";
    connect().call(post(ADD, "" + Long.MIN_VALUE, KEY, "traceparent: " + parent));
    connect().call(post("/queries/String", "\"total\"", "traceparent: " + parent)).ok();
    assertThat(spans)
        .containsExactly(
            "SERVER command Long " + parent + " DECLINED",
            "SERVER query String " + parent + " null");
  }

  private RawHttp connect(TestCa issuer, String subject, TestCa trusted) throws Exception {
    var own = issuer.certificates(subject, trusted);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(new KeyManager[] {own.keyManager()}, new TrustManager[] {own.trustManager()}, null);
    return closing(new RawHttp(host.server, tls.getSocketFactory()));
  }

  @Test
  void theCertificateNamesTheCallerAndTheServersOwnCanBeReplaced() throws Exception {
    TestCa ca = new TestCa(directory);
    var own = new AtomicReference<>(ca.certificates("CN=old", ca));
    start(
        server ->
            server
                .reloadingTls(() -> own.get().keyManager(), () -> own.get().trustManager())
                .authorizer(
                    (caller, action, group) ->
                        action == Action.QUERY
                            || caller.commonName().orElseThrow().equals("writer")));
    RawHttp writer = connect(ca, "CN=writer", ca);
    writer.call(post(ADD, "1", KEY, "Host: service.example")).ok();
    writer.call(head("GET /queries", "Origin: null")).assertProblem(403, "PERMISSION_DENIED", "");

    own.set(ca.certificates("CN=new", ca));
    RawHttp reader = connect(ca, "CN=reader", ca);
    reader.call(post(ADD, "1", MAY_REPEAT)).assertProblem(403, "PERMISSION_DENIED", "reader");
    var presented = ((SSLSocket) reader.socket).getSession().getPeerCertificates()[0];
    assertThat(((X509Certificate) presented).getSubjectX500Principal()).hasToString("CN=new");
    RawHttp stranger = connect(new TestCa(directory), "CN=writer", ca);
    assertThatThrownBy(() -> stranger.call(post(ADD, "1", MAY_REPEAT)))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> connect().call(post(ADD, "1", MAY_REPEAT)))
        .isInstanceOf(IOException.class);
    assertThat(reader.call(TOTAL).ok()).isEqualTo("\"1\"");
    String large = " ".repeat(8 << 20);
    writer.call(post(ADD, large, MAY_REPEAT)).assertProblem(413, "TOO_LARGE", "");
    writer.assertEnded();
  }

  @Test
  void plaintextServesOnlyAddressesAndConfiguredNames() throws Exception {
    start(server -> server.plaintext().hostNames("Service.example"));
    for (String name :
        List.of("page.example", "service.example.page.example", "10.0.0.1.example")) {
      connect()
          .call(head("GET /queries", "Host: " + name))
          .assertProblem(403, "PERMISSION_DENIED", "balsa.remote.host-names");
    }
    for (String name :
        List.of("service.example", "SERVICE.example.:80", "10.0.0.1:7500", "[fd00::1]:7500")) {
      connect().call(head("GET /queries", "Host: " + name)).ok();
    }
    assertThatThrownBy(() -> host.builder().hostNames("*.example"))
        .hasMessageContaining("wildcard");
  }

  @Test
  void plaintextServesTheNameThatAMemberHasPublished() throws Exception {
    start(RemoteServer.Builder::plaintext);
    String request = head("GET /queries", "Host: locks-0.invalid:7500");
    connect().call(request).assertProblem(403, "PERMISSION_DENIED", "locks-0.invalid");
    var members = host.node.status().membership();
    host.node
        .changeMembership(
            MembershipChange.none().updateClientAddress(members, 1, "locks-0.invalid:7200"))
        .get();
    await(() -> host.node.status().membership().clientAddress(1).orElseThrow().contains("locks-0"));
    connect().call(request).ok();
  }

  @Test
  void beyondLoopbackItNeedsTlsOrPlaintextAndAlwaysAProtocol() throws Exception {
    start(RemoteServer.Builder::plaintext);
    connect().call(TOTAL).ok();
    assertThatThrownBy(host.builder().httpBind("0.0.0.0:0")::start)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("0.0.0.0:0 is not a loopback address");
    assertThatThrownBy(RemoteServer.forAdministration(host.node).httpBind("127.0.0.1:0")::start)
        .hasMessageContaining("has no Protocol");
    var admin = RemoteServer.forAdministration(host.node).optionalHttpBind("127.0.0.1:0");
    assertThat(closing(admin.start()).httpAddress()).isEmpty();

    String taken = host.server.httpAddress().orElseThrow();
    assertThatThrownBy(host.builder().httpBind(taken)::start)
        .hasMessageContainingAll(taken, "choose a free port");
    RemoteServer without = closing(host.builder().optionalHttpBind(taken).start());
    assertThat(without.httpAddress()).isEmpty();
    assertThat(client(without.address()).execute(1L).get().value()).isOne();
  }

  /** Judged by the order in the log, so that a busy machine changes nothing. */
  @Test
  void aCallersConnectionsShareOneLineWhichAClientCanLeave() throws Exception {
    TestCa ca = new TestCa(directory);
    var own = ca.certificates("CN=host", ca);
    start(server -> server.tls(own.keyManager(), own.trustManager()));
    List<RawHttp> workers = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      workers.add(connect(ca, "CN=batch", ca));
      workers.get(i).call(head("GET /queries")).ok();
    }
    RawHttp light = connect(ca, "CN=light", ca);
    // The member learns that these commands are costly, so that only a few are in its log at once.
    host.machine.onApply = () -> LockSupport.parkNanos(60_000_000);
    for (int i = 0; i < 5; i++) {
      workers.get(0).call(post(ADD, "0", MAY_REPEAT)).ok();
      light.call(post(ADD, "0", MAY_REPEAT)).ok();
    }
    Runnable slowly = host.machine.onApply;
    var release = blockApply();
    for (RawHttp worker : workers) {
      worker.send(post(ADD, "1", MAY_REPEAT, "Balsa-Timeout-Ms: 120000"));
    }
    awaitInFlight(40);
    light.send(post(ADD, "0", MAY_REPEAT, "Balsa-Timeout-Ms: 120000"));
    awaitInFlight(41);
    RawHttp leaver =
        connect(ca, "CN=batch", ca).send(post(ADD, "1000", MAY_REPEAT, "Balsa-Timeout-Ms: 120000"));
    awaitInFlight(42);
    leaver.close();
    await(() -> metric(host.server, "connections") == 41);
    host.machine.onApply = slowly;
    release.complete(null);
    assertThat(Long.parseLong(light.read().ok().replace("\"", ""))).isLessThan(20);
    awaitInFlight(0);
    assertThat(light.call(TOTAL).ok()).isEqualTo("\"40\"");
  }
}
