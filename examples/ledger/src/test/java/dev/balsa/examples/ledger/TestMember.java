// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static dev.balsa.raft.waiting.Waits.awaitValue;

import com.sun.net.httpserver.HttpServer;
import dev.balsa.micrometer.BalsaMetrics;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;

/** A member in the test's JVM, over the real WAL, transport, RocksDB and HTTP server. */
final class TestMember implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  final Ledger ledger;
  private final HttpServer server;
  private final BalsaMetrics metrics;

  TestMember(long id, Members members, Path root) throws IOException {
    NettyTransport transport = transport(id, members);
    server = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    ledger =
        MigratingLedger.start(
            host(id, members, root).transport(transport),
            members.addresses().keySet(),
            "127.0.0.1:" + server.getAddress().getPort(),
            Duration.ofDays(1));
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    metrics = LedgerMember.metrics(ledger, transport).build();
    metrics.bindTo(registry);
    server.createContext("/", new HttpApi(ledger, registry));
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  static NettyTransport transport(long id, Members members) {
    return NettyTransport.builder().bind(members.addresses().get(id)).build();
  }

  static RaftHostBuilder host(long id, Members members, Path root) {
    Path data = root.resolve("member-" + id);
    return RaftHost.builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(data.resolve("log")).withSegmentBytes(1 << 20)))
        .machineDirectory(data.resolve("shards"))
        .bootstrap(members)
        .options(
            o ->
                o.applyThreads(2).tick(Duration.ofMillis(30)).snapshotEvery(20).trailingEntries(2));
  }

  /** Repeats a request while an election leaves it refused or unknown. */
  static String definite(Callable<String> request) throws Exception {
    return awaitValue(request, reply -> !reply.matches("50[34] .*"));
  }

  static Members onFreePorts(int count) throws IOException {
    Members members = Members.none();
    for (int id = 1; id <= count; id++) {
      members = members.and(id, FreePorts.address(), "");
    }
    return members;
  }

  /** The status and the body of the reply, with ' for each quotation mark. */
  String send(String method, String path) throws Exception {
    return send(method, path, null, "");
  }

  String deposit(long shard, String key, long amount) throws Exception {
    return send(
        "POST",
        "/shards/" + shard + "/deposits",
        key,
        "{'account':'alice','amount':" + amount + "}");
  }

  String send(String method, String path, String key, String body) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + server.getAddress().getPort() + path))
            .timeout(Duration.ofMinutes(1))
            .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
    if (key != null) {
      request.header("Idempotency-Key", key);
    }
    HttpResponse<String> response =
        HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body().strip().replace('"', '\'');
  }

  @Override
  public void close() {
    server.stop(0);
    metrics.close();
    ledger.close();
  }
}
