// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.connection;

import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.SmallMember;
import dev.balsa.examples.kv.server.connection.Http2Client.Response;
import dev.balsa.examples.kv.tls.Members;
import dev.balsa.examples.kv.trial.Ports;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoublePredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member's HTTP routes on a connection that also carries gRPC, as a proxy's does. */
@Timeout(300)
@Tag("slow")
class HttpOverHttp2Test {
  private static final byte[] GRPC_PUT = Http2Client.prefixed(putRequest("k", "v").build());
  private static final String KEY = "{'key':'aw=='}";
  private static final String WATCH = "{'create_request':" + KEY + "}";
  private static final String REQUEST_MEMORY = "balsa_kv_request_memory_bytes";

  @TempDir private Path directory;
  private KvMember member;
  private Http2Client client;

  private void start(String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of(flags));
    all.addAll(
        List.of(
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:0",
            "--listen-peer-urls=http://127.0.0.1:0",
            "--wal-segment-mib=1"));
    member = SmallMember.start(Members.configure(all.toArray(String[]::new)));
    client = connect(member.clientPort());
  }

  private static Http2Client connect(int port) throws Exception {
    Http2Client connection = new Http2Client(port);
    connection.setting(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE, 1 << 30);
    connection.grant(0, 1 << 30);
    return connection;
  }

  @AfterEach
  void stop() throws Exception {
    client.close();
    member.close();
  }

  private void send(int stream, String json, int flags) {
    client.frame(Http2FrameTypes.DATA, flags, stream, json.replace('\'', '"').getBytes(UTF_8));
  }

  private int post(String route, String json, String... headers) throws Exception {
    int stream = client.http("POST", "/v3/" + route, headers);
    send(stream, json, Http2Flags.END_STREAM);
    return stream;
  }

  private String expect(int status, int stream) throws Exception {
    Response response = client.await(stream);
    String body = response.body.toString(UTF_8);
    assertThat(response.headers)
        .as(body)
        .containsEntry(":status", "" + status)
        .doesNotContainKeys("reset", "transfer-encoding", "connection");
    return body;
  }

  private void awaitText(int stream, String text) throws Exception {
    client.readUntil(() -> client.soFar(stream).body.toString(UTF_8).contains(text));
  }

  private void awaitMetric(String name, DoublePredicate condition) throws Exception {
    try (Http2Client other = connect(member.clientPort())) {
      await(
          () ->
              other
                  .await(other.http("GET", "/metrics"))
                  .body
                  .toString(UTF_8)
                  .lines()
                  .filter(line -> line.startsWith(name + " "))
                  .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                  .anyMatch(condition));
    }
  }

  @Test
  void oneConnectionCarriesEveryRoute() throws Exception {
    start();
    int watch = post("watch", WATCH);
    awaitText(watch, "created");
    assertThat(client.await(client.whole("Put", GRPC_PUT)).status()).isEqualTo("0");
    awaitText(watch, "dg==");
    for (String path : List.of("/health", "/livez", "/readyz?verbose", "/version", "/metrics")) {
      assertThat(expect(200, client.http("GET", path))).isNotEmpty();
    }
    assertThat(expect(200, client.http("HEAD", "/metrics"))).isEmpty();
    assertThat(expect(200, post("kv/range", KEY, "expect", "100-continue"))).contains("dg==");
    assertThat(expect(200, post("lease/keepalive", "{}{}"))).hasLineCount(2);
    expect(200, post("kv/range?trace=" + "x".repeat(9_000), KEY));
    expect(404, client.http("GET", "/favicon.ico"));
    expect(405, client.http("GET", "/v3/kv/put"));
    expect(400, client.http("GET", "/%zz"));
    expect(400, client.http("G T", "/health"));
    expect(429, client.http("POST", "/v3/kv/put", "content-length", "9000000000"));
    client.cancel(watch);
    client.flush();
    awaitMetric("etcd_debugging_mvcc_watcher_total", count -> count == 0);
  }

  private int putWithTrailer(String name, String value) throws Exception {
    int stream = client.http("POST", "/v3/kv/put");
    send(stream, KEY, 0);
    client.headers(stream, new DefaultHttp2Headers().add(name, value), Http2Flags.END_STREAM);
    return stream;
  }

  @Test
  void trailersEndARequestWhereverReadsEnd() throws Exception {
    start();
    client.setting(Http2CodecUtil.SETTINGS_MAX_CONCURRENT_STREAMS, 0);
    for (int size : List.of(1, 4, 11, 1_000)) {
      int first = putWithTrailer("grpc-timeout", "x" + size);
      int second = putWithTrailer("grpc-timeout", "x" + size);
      client.flushInPieces(size);
      expect(200, first);
      expect(200, second);
      // This header refers to the HPACK entry that the trailer added.
      assertThat(expect(400, post("kv/put", KEY, "grpc-timeout", "x" + size)))
          .contains("invalid grpc-timeout");
    }
    assertThat(expect(200, post("kv/range", KEY))).contains("\"version\":\"8\"");
    assertThat(client.soFar(2).headers).isEmpty();
  }

  /** Netty's check, which expands binary headers, would reject the pseudo-header. */
  @Test
  void trailersAreNeverChecked() throws Exception {
    start();
    expect(200, putWithTrailer(":path", "/"));
    assertThat(client.await(putWithTrailer("a", "x".repeat(30_000))).headers)
        .containsEntry("reset", "1");
    assertThat(expect(200, post("kv/range", KEY))).contains("\"version\":\"1\"");
  }

  @Test
  void expiredWritesAreNotApplied() throws Exception {
    start();
    expect(200, post("kv/range", KEY));
    client.await(client.whole("Put", GRPC_PUT, "grpc-timeout", "1n"));
    client.await(client.split("Put", GRPC_PUT, "grpc-timeout", "1n"));
    expect(504, post("kv/put", KEY, "grpc-timeout", "1n"));
    assertThat(expect(200, post("kv/put", KEY, "grpc-timeout", "0S")))
        .contains("\"revision\":\"2\"");
  }

  @Test
  void tokensHostsAndOriginsAreChecked() throws Exception {
    start("--bcrypt-cost=4", "--host-whitelist=localhost", "--cors=https://a.example");
    expect(421, post("kv/put", KEY, ":authority", "b.example", "host", "localhost"));
    assertThat(client.await(client.http("OPTIONS", "/", "origin", "https://a.example")).headers)
        .containsEntry("access-control-allow-origin", "https://a.example");
    expect(403, post("kv/put", KEY, "origin", "https://b.example"));
    String root = "{'name':'root','password':'p'}";
    expect(200, post("auth/user/add", root));
    expect(200, post("auth/user/grant", "{'user':'root','role':'root'}"));
    expect(200, post("auth/enable", ""));
    String token =
        JsonParser.parseString(expect(200, post("auth/authenticate", root)))
            .getAsJsonObject()
            .get("token")
            .getAsString();
    for (String header :
        List.of("authorization", "grpc-metadata-authorization", "grpc-metadata-token")) {
      expect(200, post("kv/put", KEY, header, "Bearer " + token));
      expect(401, post("kv/put", KEY, header, "Bearer x.1"));
    }
    assertThat(expect(400, post("kv/put", KEY))).contains("user name is empty");
  }

  @Test
  void streamsAreRefusedAtTheMemoryLimitAndReleasedWithTheirConnection() throws Exception {
    start("--cors=*");
    int last;
    do {
      client.http("POST", "/v3/kv/put", "origin", "x".repeat(15_000));
      last = client.http("POST", "/nothing", "origin", "x".repeat(15_000));
      assertThat(last).isLessThan(2_000);
    } while (!"7".equals(client.await(last).headers.get("reset")));
    awaitMetric(REQUEST_MEMORY, bytes -> bytes > 1 << 20);
    client.close();
    awaitMetric(REQUEST_MEMORY, bytes -> bytes == 0);
  }

  @Test
  void unfinishedHeadersAreChargedOnBothProtocols() throws Exception {
    start();
    client.frame(Http2FrameTypes.HEADERS, 0, 1, new byte[16_384]);
    client.frame(Http2FrameTypes.CONTINUATION, 0, 1, new byte[16_384]);
    client.flush();
    awaitMetric(REQUEST_MEMORY, bytes -> bytes > 16_384);
    client.close();
    for (String headers : List.of("a: " + "x".repeat(60_000), "a:\r\n".repeat(1_000))) {
      awaitMetric(REQUEST_MEMORY, bytes -> bytes == 0);
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), member.clientPort())) {
        socket.getOutputStream().write(("GET / HTTP/1.1\r\n" + headers).getBytes(UTF_8));
        awaitMetric(REQUEST_MEMORY, bytes -> bytes > 60_000);
      }
    }
  }

  @Test
  void waitingCallGetsItsWindowBackOnlyWhenItRuns() throws Exception {
    start("--max-concurrent-streams=1");
    awaitText(post("watch", WATCH), "created");
    Http2Client holder = client;
    client = connect(member.clientPort());
    client.ping();
    client.frame(Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0, new byte[0]);
    int stream = client.http("POST", "/v3/lease/keepalive");
    for (int i = 0; i < 40; i++) {
      send(stream, "{}" + " ".repeat(16_000), 0);
    }
    client.ping();
    assertThat(client.soFar(stream).grantedBytes).isZero();
    holder.close();
    client.readUntil(() -> client.soFar(stream).grantedBytes > 0);
    send(stream, "", Http2Flags.END_STREAM);
    assertThat(expect(200, stream)).hasLineCount(40);
  }

  @Test
  void httpUrlsSeparateTheRoutesOnHttp2Too() throws Exception {
    int port = Ports.reserve();
    start("--listen-client-http-urls=http://127.0.0.1:" + port);
    expect(415, post("kv/put", KEY));
    client.close();
    client = connect(port);
    assertThat(client.await(client.whole("Put", GRPC_PUT)).headers).containsEntry("reset", "7");
    assertThat(expect(200, post("kv/range", KEY))).doesNotContain("kvs");
  }
}
