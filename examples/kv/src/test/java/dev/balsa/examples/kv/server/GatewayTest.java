// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.server.HttpConnection.request;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.balsa.examples.kv.server.HttpConnection.Response;
import dev.balsa.examples.kv.server.memory.MemoryBudget;
import dev.balsa.examples.kv.trial.Ports;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.DoublePredicate;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** What a member with real sockets and a small memory budget serves over HTTP/1. */
@Timeout(300)
@Tag("slow")
class GatewayTest {
  private static final String PUT = json("{'key':'aw==','value':'dg=='}");
  private static final String KEY = json("{'key':'aw=='}");
  private static final String WATCH = json("{'create_request':{'key':'aw=='}}");
  private static final String CHUNKED = " HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  private static final String MEGABYTE = "eHh4".repeat(333_333);
  private static final String WATCHERS = "etcd_debugging_mvcc_watcher_total";
  private static final String REQUEST_MEMORY = "balsa_kv_request_memory_bytes";
  private static final String RESPONSE_MEMORY = "balsa_kv_response_memory_bytes";

  @TempDir private Path directory;

  private final List<HttpConnection> connections = new ArrayList<>();
  private KvMember member;
  private HttpConnection http;

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  private void start(String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of(flags));
    all.add("--data-dir=" + directory.resolve("data"));
    all.add("--listen-peer-urls=http://127.0.0.1:0");
    all.add("--wal-segment-mib=1");
    if (all.stream().noneMatch(flag -> flag.startsWith("--listen-client-urls"))) {
      all.add("--listen-client-urls=http://127.0.0.1:0");
    }
    CommandLine parser = ServerCommand.parser(name -> null);
    parser.parseArgs(all.toArray(String[]::new));
    member =
        KvMember.start(
            parser.<ServerCommand>getCommand().call(), new MemoryBudget(96 << 20, 32 << 20, 1_024));
    http = connect();
  }

  private HttpConnection connect() throws IOException {
    return track(new Socket(InetAddress.getLoopbackAddress(), member.clientPort()));
  }

  private HttpConnection track(Socket socket) throws IOException {
    HttpConnection connection = new HttpConnection(socket);
    connections.add(connection);
    return connection;
  }

  @AfterEach
  void stop() throws IOException {
    for (HttpConnection connection : connections) {
      connection.close();
    }
    member.close();
  }

  /** The body of a successful call, with single quotes and without the member's header. */
  private String call(String route, String body, String... headers) throws IOException {
    Response response = http.post("/v3/" + route, json(body), headers);
    assertThat(response.status()).as(response.body()).isEqualTo(200);
    return plain(response.body());
  }

  private static String plain(String body) {
    return body.replace('"', '\'').replaceAll("'header':\\{'cluster_id'[^}]*},?", "");
  }

  private static void assertError(Response response, int status, int code, String text) {
    assertThat(response.status()).as(response.body()).isEqualTo(status);
    assertThat(response.json().get("code").getAsInt()).isEqualTo(code);
    assertThat(response.json().get("message").getAsString()).contains(text);
    assertThat(response.json().get("error")).isEqualTo(response.json().get("message"));
  }

  private double metric(String series) throws IOException {
    return http.get("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(series + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
        .findFirst()
        .orElse(Double.NaN);
  }

  private void awaitMetric(String series, DoublePredicate condition) throws Exception {
    await(() -> condition.test(metric(series)));
  }

  @Test
  void requestsAndErrorsUseEtcdsEncoding() throws Exception {
    start();
    assertThat(http.post("/v3beta/kv/put", PUT).body())
        .matches(
            json(
                "\\{'header':\\{'cluster_id':'\\d+','member_id':'\\d+','revision':'2','raft_term':'\\d+'}}"));
    assertThat(call("kv/range", "{'key':'aw','rangeEnd':'AA==','limit':1,'unknown':[{}]} junk"))
        .isEqualTo(
            "{'kvs':[{'key':'aw==','create_revision':'2','mod_revision':'2','version':'1','value':'dg=='}],'count':'1'}");
    assertThat(
            call(
                "kv/txn",
                "{'compare':[{'key':'aw==','target':'MOD','result':0,'mod_revision':'2'}],'success':[{'request_put':{'key':'aw=='}}]}"))
        .isEqualTo("{'succeeded':true,'responses':[{'response_put':{'header':{'revision':'3'}}}]}");
    assertThat(call("lease/grant", "{'ID':7,'TTL':'600'}")).isEqualTo("{'ID':'7','TTL':'600'}");
    assertThat(call("kv/lease/leases", "")).isEqualTo("{'leases':[{'ID':'7'}]}");
    assertThat(call("maintenance/status", "{}")).contains("'version':'3.7.1','dbSize':'");

    assertError(http.post("/v3/kv/range", ""), 400, 3, "etcdserver: key is not provided");
    assertError(http.post("/v3/kv/lease/revoke", "{}"), 404, 5, "requested lease not found");
    assertError(http.post("/v3/lease/grant", json("{'ID':7}")), 412, 9, "lease already exists");
    assertError(http.post("/v3/election/resign", "{}"), 500, 2, "\"leader\" field must be");
    assertThat(http.get("/v3/kv/range").status()).isEqualTo(405);
    assertThat(connect().send("PATCH /v3/kv/put HTTP/1.1\r\n\r\n").response().status())
        .isEqualTo(405);
    assertThat(http.post("/v3alpha/kv/range", KEY).status()).isEqualTo(404);
  }

  @Test
  void badRequestsAreRefusedAndTheConnectionStaysUsable() throws Exception {
    start();
    assertError(http.post("/v3/kv/put", json("{'key':")), 400, 3, "unexpected EOF");
    assertError(http.post("/v3/kv/put", "[]"), 400, 3, "must be a JSON object");
    assertError(http.post("/v3/kv/put", "{'key':'aw=='}"), 400, 3, "malformed JSON at line 1");
    assertError(http.post("/v3/kv/put", json("{'key':'a'}")), 400, 3, "invalid PutRequest");
    assertError(http.post("/v3/kv/put", json("{'x':'\n'}")), 400, 3, "escape line breaks");
    for (String field :
        List.of("'value':1234", "'value':['dg==']", "'lease':[1]", "'prevKv':'true'")) {
      assertError(http.post("/v3/kv/put", json("{'key':'aw=='," + field + "}")), 400, 3, "must be");
    }
    assertError(
        http.post("/v3/kv/txn", json("{'compare':[{'key':'aw==','result':'greater'}]}")),
        400,
        3,
        "field result must be one of EQUAL, GREATER, LESS, NOT_EQUAL");
    for (String id : List.of("1e999999999", "1e-999999999", "-1", "9".repeat(1_000_000))) {
      Response response = http.post("/v3/cluster/member/remove", json("{'ID':'" + id + "'}"));
      assertError(response, 400, 3, "invalid MemberRemoveRequest");
      assertThat(response.body().length()).isLessThan(1_000);
    }
    assertError(http.post("/v3/kv/put", json("{'x':") + "[".repeat(100_000)), 400, 3, "too deeply");
    String manyValues = json("{'key':'aw==','x':[") + "0,".repeat(500_000) + "0]}";
    assertError(http.post("/v3/kv/put", manyValues), 429, 8, "too many requests");
    assertError(
        connect().send("POST /v3/kv/put HTTP/1.1\r\nContent-Length: 9000000000\r\n\r\n").response(),
        429,
        8,
        "9000000000 vs. 4194304");
    http.send("POST /v3/kv/put" + CHUNKED).sendChunk(json("{'key':'") + MEGABYTE.repeat(4));
    assertError(http.sendChunk("").response(), 429, 8, "request is too large");
    assertError(
        connect().send("POST /v3/kv/put" + CHUNKED).sendChunk(PUT).send("zz\r\n").response(),
        400,
        3,
        "malformed HTTP");
    assertThat(call("kv/range", KEY)).as("nothing was written").isEqualTo("{}");

    String txn = "{'success':[{'request_put':{'key':'aw=='}}]}";
    for (int i = 0; i < 49; i++) {
      txn = "{'success':[{'request_txn':" + txn + "}]}";
    }
    assertThat(call("kv/txn", txn)).contains("response_put");
    call("kv/put", "{'key':'aw==','value':'" + "eHh4".repeat(524_000) + "'}");
    awaitMetric(REQUEST_MEMORY, bytes -> bytes == 0);
  }

  @Test
  void connectionsPipelineContinueAndSpeakHttp10() throws Exception {
    start();
    http.send(request("/v3/kv/put", PUT).repeat(50) + request("/v3/kv/range", KEY));
    for (int i = 0; i < 50; i++) {
      assertThat(http.response().body()).contains(json("'revision':'" + (i + 2) + "'"));
    }
    assertThat(http.response().body()).contains(json("'version':'50'"));

    http.send("POST /v3/kv/range HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 14\r\n\r\n");
    assertThat(http.head().status()).isEqualTo(100);
    assertThat(http.send(KEY).response().status()).isEqualTo(200);

    assertThat(http.send("HEAD /metrics HTTP/1.1\r\n\r\n").head().status()).isEqualTo(200);
    call("kv/range?trace=" + "x".repeat(9_000), KEY);
    call("kv/range", KEY, "Baggage: " + "x".repeat(60_000));
    assertThat(connect().send("GET / HTTP/1.1\r\nA: " + "x".repeat(65_535)).response().body())
        .contains("the headers exceed 65536 bytes");
    // A proxy could disagree on where this request ends.
    HttpConnection ambiguous = connect();
    assertThat(ambiguous.post("/v3/kv/range", "", "Transfer-Encoding: chunked").status())
        .isEqualTo(400);
    assertThat(ambiguous.isClosedByServer()).isTrue();

    HttpConnection old =
        connect().send("POST /v3/lease/keepalive HTTP/1.0\r\nContent-Length: 4\r\n\r\n{}{}");
    Response stream = old.response();
    assertThat(stream.headers()).doesNotContainKey("transfer-encoding");
    assertThat(plain(stream.body())).isEqualTo("{'result':{}}\n".repeat(2));
    assertThat(http.post("/v3/kv/range", KEY, "Connection: close").status()).isEqualTo(200);
    assertThat(http.isClosedByServer()).isTrue();
  }

  @Test
  void streamsAreBidirectional() throws Exception {
    start();
    HttpConnection watch =
        connect().send("POST /v3/watch" + CHUNKED).sendChunk(WATCH + "\n" + WATCH);
    assertThat(watch.head().status()).isEqualTo(200);
    assertThat(plain(watch.chunk())).isEqualTo("{'result':{'created':true}}\n");
    assertThat(plain(watch.chunk())).isEqualTo("{'result':{'watch_id':'1','created':true}}\n");
    watch.sendChunk(json("{'cancel_re")).sendChunk(json("quest':{'watch_id':1}}")).sendChunk("");
    assertThat(plain(watch.chunk())).isEqualTo("{'result':{'watch_id':'1','canceled':true}}\n");
    call("kv/put", "{'key':'aw==','value':'" + MEGABYTE + "'}");
    assertThat(plain(watch.chunk())).as("one chunk").endsWith(MEGABYTE + "'}}]}}\n");
    call("kv/deleterange", KEY);
    assertThat(plain(watch.chunk()))
        .isEqualTo(
            "{'result':{'events':[{'type':'DELETE','kv':{'key':'aw==','mod_revision':'3'}}]}}\n");
    watch.close();
    awaitMetric(WATCHERS, count -> count == 0);

    call("lease/grant", "{'ID':7,'TTL':600}");
    assertThat(call("lease/keepalive", "{'ID':7}".repeat(1_000)))
        .isEqualTo("{'result':{'ID':'7','TTL':'600'}}\n".repeat(1_000));
    Response broken = http.post("/v3/watch", "{]");
    assertThat(broken.status()).isEqualTo(400);
    assertThat(broken.body()).startsWith(json("{'error':{'grpc_code':3,'http_code':400,"));

    ByteArrayOutputStream backup = new ByteArrayOutputStream();
    for (String line : http.post("/v3/maintenance/snapshot", "").body().lines().toList()) {
      var result = JsonParser.parseString(line).getAsJsonObject().getAsJsonObject("result");
      backup.write(Base64.getDecoder().decode(result.get("blob").getAsString()));
    }
    byte[] bytes = backup.toByteArray();
    assertThat(bytes)
        .hasSizeGreaterThan(999_999)
        .endsWith(
            MessageDigest.getInstance("SHA-256").digest(Arrays.copyOf(bytes, bytes.length - 32)));
  }

  @Test
  void waitersThatVanishOrTimeOutLeaveTheQueue() throws Exception {
    start();
    String keys = "etcd_debugging_mvcc_keys_total";
    HttpConnection observer =
        connect().send(request("/v3/election/observe", json("{'name':'ZQ=='}")));
    call("election/campaign", "{'name':'ZQ==','value':'dg=='}");
    assertThat(observer.head().status()).isEqualTo(200);
    assertThat(plain(observer.chunk())).startsWith("{'result':{'kv':").contains("'value':'dg=='");

    String lock = json("{'name':'bA=='}");
    call("lock/lock", lock);
    HttpConnection waiter = connect().send(request("/v3/lock/lock", lock));
    awaitMetric(keys, count -> count == 3);
    waiter.close();
    awaitMetric(keys, count -> count == 2);
    assertError(http.post("/v3/lock/lock", lock, "Grpc-Timeout: 50m"), 504, 4, "deadline exceeded");
    awaitMetric(keys, count -> count == 2);
  }

  @Test
  void slowReadersHoldBoundedMemoryAndLoseNothing() throws Exception {
    start();
    HttpConnection watch = connect().send(request("/v3/watch", WATCH));
    awaitMetric(WATCHERS, count -> count == 1);
    int puts = 12;
    for (int i = 0; i < puts; i++) {
      call("kv/put", "{'key':'aw==','value':'" + MEGABYTE + "'}");
    }
    assertThat(metric(RESPONSE_MEMORY)).isLessThan(8 << 20);
    assertThat(watch.head().status()).isEqualTo(200);
    StringBuilder text = new StringBuilder();
    while (text.indexOf(json("'version':'" + puts + "'")) < 0
        || text.charAt(text.length() - 1) != '\n') {
      text.append(watch.chunk());
    }
    assertThat(
            text.toString()
                .lines()
                .skip(1)
                .mapToInt(
                    line ->
                        JsonParser.parseString(line)
                            .getAsJsonObject()
                            .getAsJsonObject("result")
                            .getAsJsonArray("events")
                            .size())
                .sum())
        .isEqualTo(puts);

    String tenReads =
        json(
            "{'success':["
                + "{'request_range':{'key':'aw=='}},".repeat(9)
                + "{'request_range':{'key':'aw=='}}]}");
    HttpConnection reader = connect().send(request("/v3/kv/txn", tenReads));
    awaitMetric(RESPONSE_MEMORY, bytes -> bytes > 9_000_000);
    reader.close();
    awaitMetric(RESPONSE_MEMORY, bytes -> bytes == 0);
    assertThat(http.post("/v3/kv/txn", tenReads).json().getAsJsonArray("responses")).hasSize(10);
  }

  @Test
  void operationsAndCallsAreCounted() throws Exception {
    start();
    call("kv/put", PUT);
    call("kv/range", KEY);
    call("kv/txn", "{'success':[{'request_put':" + PUT + "},{'request_range':" + KEY + "}]}");
    call("kv/txn", "{'success':[{'request_range':" + KEY + "}]}");
    call("kv/deleterange", KEY);
    assertThat(http.post("/v3/kv/put", json("{'key':'aw==','lease':1}")).status()).isEqualTo(404);
    assertThat(metric("etcd_mvcc_put_total")).isEqualTo(2);
    assertThat(metric("etcd_mvcc_range_total")).isEqualTo(3);
    assertThat(metric("etcd_mvcc_delete_total")).isEqualTo(1);
    assertThat(metric("etcd_mvcc_txn_total")).isEqualTo(2);
    assertThat(metric(json("etcd_server_version{server_version='3.7.1'}"))).isEqualTo(1);
    String put = json("grpc_method='Put',grpc_service='etcdserverpb.KV',grpc_type='unary'}");
    assertThat(metric("grpc_server_handling_seconds_count{" + put)).isEqualTo(2);
    assertThat(metric(json("grpc_server_handled_total{grpc_code='NotFound',") + put)).isEqualTo(1);
  }

  @Test
  void browsersAreLimitedToTheListedHostsAndOrigins() throws Exception {
    start("--host-whitelist=localhost,::1", "--cors=https://a.example");
    String allowed = "access-control-allow-origin";
    assertThat(http.post("/v3/kv/put", PUT, "Host: b.example").status()).isEqualTo(421);
    assertThat(http.post("/v3/kv/put", PUT).status()).isEqualTo(421);
    assertThat(call("kv/range", KEY, "Host: [::1]:2379")).isEqualTo("{}");
    Response foreign =
        http.post("/v3/kv/range", KEY, "Host: localhost", "Origin: https://b.example");
    assertThat(foreign.status()).isEqualTo(403);
    assertThat(foreign.headers()).doesNotContainKey(allowed);
    assertThat(call("kv/range", KEY, "Host: localhost", "Origin: https://a.example"))
        .isEqualTo("{}");
    Response preflight =
        http.send(
                "OPTIONS /v3/kv/put HTTP/1.1\r\nHost: localhost:1\r\nOrigin: https://a.example\r\n\r\n")
            .response();
    assertThat(preflight.status()).isEqualTo(200);
    assertThat(preflight.headers()).containsEntry(allowed, "https://a.example");
  }

  @Test
  void byDefaultNoWebPageCallsTheGateway() throws Exception {
    start("--advertise-client-urls=http://kv.example:2379");
    for (String origin : List.of("https://page.example", "http://localhost:8080", "null")) {
      Response refused = http.post("/v3/kv/put", PUT, "Host: localhost", "Origin: " + origin);
      assertThat(refused.status()).isEqualTo(403);
      assertThat(refused.body()).contains(origin, "--cors");
    }
    assertThat(http.post("/v3/kv/put", PUT, "Sec-Fetch-Site: cross-site").status()).isEqualTo(403);
    for (String request :
        List.of(
            "OPTIONS /v3/kv/put HTTP/1.1",
            "GET /v3/watch HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade")) {
      HttpConnection page = connect().send(request + "\r\nOrigin: https://page.example\r\n\r\n");
      assertThat(page.response().status()).as(request).isEqualTo(403);
    }
    for (String host : List.of("page.example", "127.0.0.1.page.example:2379", "kv.example.net")) {
      Response refused = http.post("/v3/kv/put", PUT, "Host: " + host);
      assertThat(refused.status()).isEqualTo(421);
      assertThat(refused.body()).contains(host, "--host-whitelist");
    }
    for (String host : List.of("localhost:1", "10.0.0.1:2379", "[fd00::1]:2379", "KV.example.")) {
      assertThat(call("kv/range", KEY, "Host: " + host)).isEqualTo("{}");
    }
    for (String path : List.of("/livez", "/health", "/version")) {
      Response probe =
          http.send("GET " + path + " HTTP/1.1\r\nHost: lb.example\r\n\r\n").response();
      assertThat(probe.status()).as(path).isEqualTo(200);
      assertThat(probe.headers()).doesNotContainKey("access-control-allow-origin");
    }
  }

  @Test
  void everyListenerKeepsWebPagesOut() throws Exception {
    int httpPort = Ports.reserve();
    int metricsPort = Ports.reserve();
    start(
        "--listen-client-http-urls=http://127.0.0.1:" + httpPort,
        "--listen-metrics-urls=http://127.0.0.1:" + metricsPort);
    for (int port : List.of(httpPort, metricsPort)) {
      HttpConnection page = track(new Socket(InetAddress.getLoopbackAddress(), port));
      assertThat(page.post("/v3/kv/put", PUT, "Origin: null").status()).isEqualTo(403);
      String get = "GET /metrics HTTP/1.1\r\nHost: %s\r\n\r\n";
      assertThat(page.send(get.formatted("page.example")).response().status()).isEqualTo(421);
      assertThat(page.send(get.formatted("machine")).response().status()).isEqualTo(200);
    }
  }

  @Test
  void wildcardsAdmitEveryPageAsInEtcd() throws Exception {
    start("--cors=*", "--host-whitelist=*");
    Response put = http.post("/v3/kv/put", PUT, "Host: b.example", "Origin: https://b.example");
    assertThat(put.status()).isEqualTo(200);
    assertThat(put.headers()).containsEntry("access-control-allow-origin", "*");
  }

  @Test
  void theGatewayCanBeSwitchedOff() throws Exception {
    start("--enable-grpc-gateway=false");
    assertThat(http.post("/v3/kv/put", PUT).status()).isEqualTo(404);
    assertThat(http.get("/version").status()).isEqualTo(200);
  }

  @Test
  void callsBeyondTheStreamLimitWait() throws Exception {
    start("--max-concurrent-streams=1");
    HttpConnection watch = connect().send(request("/v3/watch", WATCH));
    assertThat(watch.head().status()).isEqualTo(200);
    assertError(http.post("/v3/kv/put", PUT, "Grpc-Timeout: 200m"), 504, 4, "deadline exceeded");
    http.send(request("/v3/kv/range", KEY));
    watch.close();
    assertThat(plain(http.response().body())).isEqualTo("{}");
    call("kv/put", PUT);
  }

  private void enableAuthentication() throws IOException {
    call("auth/user/add", "{'name':'root','password':'secret'}");
    call("auth/role/add", "{'name':'root'}");
    call("auth/user/grant", "{'user':'root','role':'root'}");
    call("auth/enable", "");
  }

  @Test
  void tokensAuthenticate() throws Exception {
    start();
    enableAuthentication();
    assertError(http.post("/v3/kv/put", PUT), 400, 3, "user name is empty");
    assertError(http.post("/v3/kv/put", PUT, "Authorization: x.1"), 401, 16, "invalid auth token");
    assertThat(http.post("/v3/maintenance/snapshot", "").body()).contains("user name is empty");
    String token =
        http.post("/v3/auth/authenticate", json("{'name':'root','password':'secret'}"))
            .json()
            .get("token")
            .getAsString();
    call("kv/put", PUT, "Authorization: " + token);
    assertThat(call("auth/user/list", "", "Grpc-Metadata-Token: " + token))
        .isEqualTo("{'users':['root']}");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCertificateNamesNoUser(boolean isClientCertAuth) throws Exception {
    X509Bundle root =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=root")
            .addSanIpAddress("127.0.0.1")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Path certificate = Files.writeString(directory.resolve("crt"), root.getCertificatePEM());
    int metricsPort = Ports.reserve();
    start(
        "--listen-metrics-urls=https://127.0.0.1:" + metricsPort,
        "--listen-client-urls=https://127.0.0.1:0",
        "--cert-file=" + certificate,
        "--key-file=" + Files.writeString(directory.resolve("key"), root.getPrivateKeyPEM()),
        "--trusted-ca-file=" + certificate,
        isClientCertAuth ? "--client-cert-auth" : "");
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(
        root.toKeyManagerFactory().getKeyManagers(),
        root.toTrustManagerFactory().getTrustManagers(),
        null);
    http = track(tls.getSocketFactory().createSocket("127.0.0.1", member.clientPort()));
    enableAuthentication();
    Response refused = http.post("/v3/kv/put", PUT);
    assertThat(refused.status()).isEqualTo(400);
    if (isClientCertAuth) {
      assertThat(refused.body())
          .startsWith("CommonName of client sending a request against gateway");
    } else {
      assertThat(refused.body()).contains("user name is empty");
      assertThat(call("auth/authenticate", "{'name':'root','password':'secret'}"))
          .contains("token");
    }
    assertThat(http.get("/health").status()).isEqualTo(200);

    // This client offers both protocols, as proxies do.
    HttpClient both = HttpClient.newBuilder().sslContext(tls).build();
    var put =
        HttpRequest.newBuilder(
                URI.create("https://127.0.0.1:" + member.clientPort() + "/v3/kv/put"))
            .POST(HttpRequest.BodyPublishers.ofString(PUT));
    var overHttp2 = both.send(put.build(), BodyHandlers.ofString());
    assertThat(overHttp2.version()).isEqualTo(HttpClient.Version.HTTP_2);
    assertThat(overHttp2.body()).isEqualTo(refused.body());
    var probe = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + metricsPort + "/livez"));
    assertThat(both.send(probe.build(), BodyHandlers.ofString()).body()).isEqualTo("ok\n");
  }

  @Test
  void healthChecksCanBeListedExcludedAndAskedAlone() throws Exception {
    int metricsPort = Ports.reserve();
    start("--listen-metrics-urls=http://127.0.0.1:" + metricsPort);
    call("kv/put", PUT);
    HttpConnection probe = track(new Socket(InetAddress.getLoopbackAddress(), metricsPort));
    assertThat(probe.post("/v3/kv/put", PUT).status()).as("no gateway here").isEqualTo(404);
    assertThat(probe.get("/livez?verbose").body()).isEqualTo("[+]serializable_read ok\nok\n");
    assertThat(probe.get("/livez/data_corruption").status()).isEqualTo(404);
    call("maintenance/alarm", "{'action':'ACTIVATE','alarm':'CORRUPT','memberID':1}");
    Response unready = probe.get("/readyz");
    assertThat(unready.status()).isEqualTo(503);
    assertThat(unready.body())
        .isEqualTo(
            "[-]data_corruption failed: alarm activated: CORRUPT\n[+]serializable_read ok\n[+]linearizable_read ok\n\n");
    assertThat(probe.get("/readyz?exclude=data_corruption&exclude=x").body()).isEqualTo("ok\n");
    assertThat(probe.get("/readyz/data_corruption?exclude=data_corruption").status())
        .isEqualTo(503);
    assertThat(probe.get("/readyz/linearizable_read").body()).isEqualTo("ok\n");
  }
}
