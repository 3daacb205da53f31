// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.e2e.MemberWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MemberListRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.server.grpc.Door;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.wal.Wal;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** A member made of the real parts: log on disk, transport, node, client port. */
@Tag("slow")
class KvMemberTest {
  @TempDir private Path directory;

  private KvMember member;
  private ManagedChannel channel;

  @AfterEach
  void stop() {
    if (channel != null) {
      channel.shutdownNow();
    }
    if (member != null) {
      member.close();
    }
  }

  private MemberConfig config(String... more) {
    List<String> flags = new ArrayList<>(List.of(more));
    String given = String.join(" ", more);
    for (String usual :
        List.of(
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:0",
            "--listen-peer-urls=http://127.0.0.1:0",
            "--wal-segment-mib=1",
            "--heartbeat-interval=10",
            "--election-timeout=100")) {
      if (!given.contains(usual.substring(0, usual.indexOf('=')))) {
        flags.add(usual);
      }
    }
    CommandLine parser = ServerCommand.parser(name -> null);
    parser.parseArgs(flags.toArray(String[]::new));
    ServerCommand command = parser.getCommand();
    return command.call();
  }

  private void start(String... flags) throws StartException {
    member = KvMember.start(config(flags));
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", member.clientPort()).usePlaintext().build();
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel);
  }

  @Test
  void whatWasAnsweredIsThereAfterARestart() throws Exception {
    start();
    kv().put(ServiceFixture.putRequest("a", "1").build());
    var before = kv().range(ServiceFixture.rangeRequest("a", "").build());
    stop();
    start();
    var after = kv().range(ServiceFixture.rangeRequest("a", "").build());
    assertThat(after.getKvsList()).isEqualTo(before.getKvsList()).hasSize(1);
    assertThat(after.getHeader().getMemberId()).isEqualTo(before.getHeader().getMemberId());
    assertThat(after.getHeader().getClusterId()).isEqualTo(before.getHeader().getClusterId());
  }

  /** etcd's Go client retries a write that ends as CANCELLED, and none that ends as UNAVAILABLE. */
  @Test
  void writeThatIsOpenAtShutdownEndsAsUnavailable() throws Exception {
    start();
    var call = channel.newCall(KVGrpc.getPutMethod(), CallOptions.DEFAULT);
    CompletableFuture<Status> ended = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status);
          }
        },
        new Metadata());
    call.sendMessage(ServiceFixture.putRequest("a", "1").build());
    // On the same connection, so the member has the open call once this one has returned.
    kv().put(ServiceFixture.putRequest("b", "1").build());
    member.close();
    member = null;
    assertThat(ended.get(DEADLINE_SECONDS, TimeUnit.SECONDS).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void smallSegmentsTakeALargerValueAndMayGrowWithARestart() throws Exception {
    String large = "x".repeat(1_400_000);
    start("--wal-segment-mib=1");
    assertThat(directory.resolve("data/00000000000000000001.wal")).hasSize(1 << 20);
    kv().put(ServiceFixture.putRequest("a", large).build());
    stop();
    start("--wal-segment-mib=2");
    var found = kv().range(ServiceFixture.rangeRequest("a", "").build());
    assertThat(found.getKvs(0).getValue().toStringUtf8()).isEqualTo(large);
  }

  /** Earlier versions took the wildcard for its address, and made its id of that. */
  @Test
  void aDirectoryWhoseMemberWasFoundEverywhereStillOpens() throws Exception {
    String url = "http://0.0.0.0:" + Ports.reserve();
    InitialCluster earlier =
        new InitialCluster(
            "default", new TreeMap<>(Map.of("default", List.of(url))), "etcd-cluster");
    try (Wal wal =
        Wal.openOrFormat(directory.resolve("data"), earlier.clusterId(), earlier.memberId())) {
      Members stored = Members.none().and(earlier.memberId(), earlier.address(), url);
      wal.bootstrap(KvMember.GROUP, SnapshotMetadata.bootstrap(stored.membership()));
    }
    start("--listen-peer-urls=" + url);
    kv().put(ServiceFixture.putRequest("a", "1").build());
    assertThat(kv().range(ServiceFixture.rangeRequest("a", "").build()).getHeader().getMemberId())
        .isEqualTo(earlier.memberId());
    stop();
    start("--listen-peer-urls=" + url, "--initial-cluster=default=" + url);
    kv().put(ServiceFixture.putRequest("a", "2").build());
  }

  /** Five seconds and two elections, and not as long again. */
  @Test
  void withoutAMajorityAWriteEndsInTime() throws Exception {
    String url = "http://127.0.0.1:" + Ports.reserve();
    start(
        "--name=a",
        "--listen-peer-urls=" + url,
        "--initial-advertise-peer-urls=" + url,
        "--initial-cluster=a=" + url + ",b=http://127.0.0.1:" + Ports.reserve());
    KVGrpc.KVBlockingStub patient = kv().withDeadlineAfter(9, TimeUnit.SECONDS);
    assertThatThrownBy(() -> patient.put(ServiceFixture.putRequest("a", "1").build()))
        .hasMessage("UNAVAILABLE: etcdserver: request timed out");
  }

  @Test
  void itServesHealthAndKnowsItself() throws Exception {
    start("--name=m", "--advertise-client-urls=http://m:2379");
    var health = HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());
    assertThat(health.getStatus()).isEqualTo(ServingStatus.SERVING);
    // Its introduction is in the log before any request of ours.
    kv().put(ServiceFixture.putRequest("a", "1").build());
    var list =
        ClusterGrpc.newBlockingStub(channel)
            .memberList(MemberListRequest.newBuilder().setLinearizable(true).build());
    assertThat(list.getMembersCount()).isEqualTo(1);
    assertThat(list.getMembers(0).getPeerURLsList()).containsExactly("http://127.0.0.1:0");
  }

  /** Sends these bytes; returns what comes back until the member closes the connection. */
  private String send(String bytes) throws IOException {
    return send(member.clientPort(), bytes);
  }

  private static String send(int port, String bytes) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.setSoTimeout((int) DEADLINE.toMillis());
      socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
      socket.getOutputStream().flush();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }
  }

  private String get(String path) throws IOException {
    return get(member.clientPort(), path);
  }

  private static String get(int port, String path) throws IOException {
    return send(port, "GET " + path + " HTTP/1.1\r\nHost: m\r\nConnection: close\r\n\r\n");
  }

  @Test
  void garbageOnTheClientPortHarmsNobody() throws Exception {
    start();
    assertThat(send("\u0016\u0003\u0001 the start of TLS")).isEmpty();
    assertThat(send("GET /\0\r\n\r\n")).startsWith("HTTP/1.1 400");
    assertThat(send("PRI * HTTP/2.0\r\n\r\nno, it is not\r\n\r\n")).isNotNull();
    assertThat(kv().put(ServiceFixture.putRequest("a", "1").build()).hasHeader()).isTrue();
  }

  @Test
  void plainHttpSharesTheClientPort() throws Exception {
    start();
    kv().put(ServiceFixture.putRequest("a", "1").build());
    assertThat(get("/health"))
        .startsWith("HTTP/1.1 200 OK")
        .contains("content-type: application/json")
        .endsWith("{\"health\":\"true\",\"reason\":\"\"}");
    assertThat(get("/version"))
        .endsWith("{\"etcdserver\":\"3.7.1\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"}");
    assertThat(get("/livez")).startsWith("HTTP/1.1 200 OK").endsWith("ok\n");
    assertThat(get("/readyz")).startsWith("HTTP/1.1 200 OK").endsWith("ok\n");
    assertThat(get("/nothing")).startsWith("HTTP/1.1 404");
    assertThat(send("POST /health HTTP/1.1\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"))
        .startsWith("HTTP/1.1 405");
    assertThat(
            send("GET /health HTTP/1.1\r\n\r\nGET /version HTTP/1.1\r\nConnection: close\r\n\r\n"))
        .as("one connection, two answers")
        .contains("\"health\":\"true\"")
        .contains("etcdserver");
  }

  @Test
  void monitoringMayHaveTlsAlone() throws Exception {
    X509Bundle bundle =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=m")
            .addSanIpAddress("127.0.0.1")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Path certificate = Files.writeString(directory.resolve("crt"), bundle.getCertificatePEM());
    Path key = Files.writeString(directory.resolve("key"), bundle.getPrivateKeyPEM());
    String url = "https://127.0.0.1:" + Ports.reserve();
    start("--listen-metrics-urls=" + url, "--cert-file=" + certificate, "--key-file=" + key);
    kv().put(ServiceFixture.putRequest("a", "1").build());
    assertThat(get("/health")).startsWith("HTTP/1.1 200 OK");
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, bundle.toTrustManagerFactory().getTrustManagers(), null);
    assertThat(
            HttpClient.newBuilder()
                .sslContext(context)
                .build()
                .send(
                    HttpRequest.newBuilder(URI.create(url + "/metrics")).build(),
                    HttpResponse.BodyHandlers.ofString())
                .body())
        .contains("balsa_certificate_expiry_timestamp_seconds{for=\"clients\"}");
  }

  /** Whoever starts members again when they are ill must not do it for what that does not help. */
  @Test
  void anAlarmIsIllHealthUnlessItIsLeftOut() throws Exception {
    start();
    MaintenanceGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .alarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(1)
                .setAlarm(AlarmType.NOSPACE)
                .build());
    assertThat(get("/health"))
        .startsWith("HTTP/1.1 503")
        .endsWith("{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}");
    assertThat(get("/health?exclude=NOSPACE")).startsWith("HTTP/1.1 200");
    assertThat(get("/health?exclude=NOSPACE&serializable=true")).startsWith("HTTP/1.1 200");
  }

  @Test
  void monitoringMayHaveAnAddressOfItsOwn() throws Exception {
    int port = Ports.reserve();
    start("--listen-metrics-urls=http://127.0.0.1:" + port);
    awaitSettled(List.of("127.0.0.1:" + member.clientPort()));
    assertThat(send(port, "GET /metrics HTTP/1.1\r\nHost: m\r\nConnection: close\r\n\r\n"))
        .startsWith("HTTP/1.1 200")
        .contains("\netcd_server_has_leader 1");
    assertThatThrownBy(
            () ->
                KvMember.start(
                    config(
                        "--listen-metrics-urls=http://127.0.0.1:" + port,
                        "--data-dir=" + directory.resolve("other"))))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("--listen-metrics-urls");
  }

  @Test
  void theProbesFailWhileTheEventLoopIsBlocked() throws Exception {
    int port = Ports.reserve();
    start("--listen-metrics-urls=http://127.0.0.1:" + port, "--max-loop-stall=5s");
    await(() -> get(port, "/readyz").startsWith("HTTP/1.1 200"));
    CompletableFuture<Void> released = new CompletableFuture<>();
    member.loop().execute(released::join);
    try {
      await(() -> get(port, "/livez").startsWith("HTTP/1.1 503"));
      for (String path :
          List.of("/readyz", "/readyz/serializable_read", "/health", "/health?serializable=true")) {
        assertThat(get(port, path)).startsWith("HTTP/1.1 503").contains("event loop is stalled");
      }
    } finally {
      released.complete(null);
    }
    await(() -> get(port, "/readyz").startsWith("HTTP/1.1 200"));
    assertThat(get(port, "/livez")).startsWith("HTTP/1.1 200");
  }

  @Test
  void aMessageOverTheLimitIsToldSo() throws Exception {
    start();
    PutRequest huge = ServiceFixture.putRequest("a", "x".repeat(Door.MAX_MESSAGE_BYTES)).build();
    assertThatThrownBy(() -> kv().put(huge))
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED))
        .hasMessageContaining("grpc: received message larger than max (");
    assertThat(kv().put(ServiceFixture.putRequest("a", "1").build()).hasHeader()).isTrue();
  }

  @Test
  void aClientPortInUseIsNamed() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      String url = "http://127.0.0.1:" + taken.getLocalPort();
      assertThatThrownBy(() -> start("--listen-client-urls=" + url))
          .isInstanceOf(StartException.class)
          .hasMessageContaining(url)
          .hasMessageContaining("--listen-client-urls");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--listen-client-urls", "--listen-metrics-urls"})
  void aNameThatNobodyKnowsIsNamed(String flag) {
    assertThatThrownBy(() -> start(flag + "=http://nobody.invalid:1"))
        .isInstanceOf(StartException.class)
        .hasMessageContaining("the name nobody.invalid is unknown")
        .hasMessageContaining(flag);
  }

  @Test
  void aPeerPortInUseIsNamed() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      assertThatThrownBy(() -> start("--listen-peer-urls=http://" + address))
          .isInstanceOf(StartException.class)
          .hasMessageContaining(address);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--initial-cluster=default=http://127.0.0.1:2",
        "--initial-cluster=other=http://127.0.0.1:2",
        "--initial-cluster=nonsense",
        "--initial-cluster-token=other",
        "--initial-cluster-state=existing"
      })
  void initialFlagsAreIgnoredOnceThereIsData(String flag) throws Exception {
    start("--initial-cluster=default=http://127.0.0.1:1");
    var first = kv().put(ServiceFixture.putRequest("a", "1").build()).getHeader();
    stop();
    start(flag);
    var second = kv().put(ServiceFixture.putRequest("a", "2").build()).getHeader();
    assertThat(second.getClusterId()).isEqualTo(first.getClusterId());
    assertThat(second.getRevision()).isEqualTo(3);
  }

  @Test
  void etcdsDirectoryIsRefusedWithTheWayToImportIt() throws IOException {
    Path file = Files.createDirectories(directory.resolve("data/member/snap")).resolve("db");
    Files.writeString(file, "bbolt");
    assertThatThrownBy(this::start)
        .isInstanceOf(StartException.class)
        .hasMessageContaining("balsa-kv snapshot restore");
    assertThat(file).hasContent("bbolt");
  }

  @Test
  void aDirectoryWithOtherThingsIsRefused() throws IOException {
    Files.createDirectories(directory.resolve("data"));
    Files.writeString(directory.resolve("data/letter.txt"), "not a log");
    assertThatThrownBy(this::start)
        .isInstanceOf(StartException.class)
        .hasMessageContaining("letter.txt")
        .hasMessageContaining("--data-dir");
  }
}
