// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static dev.balsa.examples.kv.server.ServiceFixture.rangeRequest;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.machine.Backup;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.ClusterGrpc;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.MemberAddRequest;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.TxnRequest;
import dev.balsa.examples.kv.server.connection.Http2Client;
import dev.balsa.examples.kv.server.memory.MemoryBudget;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.raft.netty.support.UnixSocket;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Real members with several kinds of sockets and with raised limits. */
@Tag("slow")
@Timeout(300)
class ListenersAndLimitsTest {
  @TempDir private Path directory;
  private final List<KvMember> members = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private X509Bundle certificate;

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    members.forEach(KvMember::close);
    members.clear();
  }

  private KvMember start(String name, String... flags) throws StartException {
    List<String> words =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--wal-segment-mib=1",
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--listen-peer-urls=http://127.0.0.1:0"));
    words.addAll(List.of(flags));
    if (words.stream().noneMatch(word -> word.startsWith("--listen-client-urls"))) {
      words.add("--listen-client-urls=http://127.0.0.1:0");
    }
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs(words.toArray(String[]::new));
    KvMember member =
        KvMember.start(
            parser.<ServerCommand>getCommand().call(),
            MemoryBudget.of(512 << 20, 512 << 20, 4L << 30, -1));
    members.add(member);
    return member;
  }

  private ManagedChannel channel(int port) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .maxInboundMessageSize(64 << 20)
            .build();
    channels.add(channel);
    return channel;
  }

  private KVGrpc.KVBlockingStub kv(KvMember member) {
    return KVGrpc.newBlockingStub(channel(member.clientPort()));
  }

  /** Writes a self-signed certificate for localhost with its key, and returns the file. */
  private Path certificateFile() throws Exception {
    certificate =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=a")
            .addSanDnsName("localhost")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    return Files.writeString(
        directory.resolve("pem"), certificate.getCertificatePEM() + certificate.getPrivateKeyPEM());
  }

  /** The answer to a GET; empty if the member hangs up. */
  private String get(SocketAddress address, boolean withTls, String path) throws Exception {
    try (Socket plain = address instanceof InetSocketAddress ? new Socket() : new UnixSocket()) {
      plain.connect(address, 30_000);
      Socket socket = plain;
      if (withTls) {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {certificate.toTrustManager()}, null);
        socket = context.getSocketFactory().createSocket(plain, "localhost", 1, true);
      }
      String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void eachSocketServesTheSchemesThatNameIt() throws Exception {
    Path pem = certificateFile();
    var both = new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.reserve());
    var plain = UnixDomainSocketAddress.of(directory.resolve("p"));
    var secure = UnixDomainSocketAddress.of(directory.resolve("s"));
    var metrics = UnixDomainSocketAddress.of(directory.resolve("m"));
    // As a killed member leaves it.
    ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(plain).close();
    start(
        "a",
        "--cert-file=" + pem,
        "--key-file=" + pem,
        "--listen-metrics-urls=unix://" + metrics,
        "--listen-client-urls=http://127.0.0.1:%d,https://127.0.0.1:%<d,unix://%s,unixs://%s"
            .formatted(both.getPort(), plain, secure));
    assertThat(
            List.of(
                get(both, false, "/version"),
                get(both, true, "/version"),
                get(plain, false, "/version"),
                get(secure, true, "/version")))
        .allMatch(answer -> answer.contains("etcdserver"));
    assertThat(get(secure, false, "/version")).doesNotContain("etcdserver");
    assertThat(get(metrics, false, "/metrics"))
        .contains("etcd_server_feature_enabled{name=\"InitialCorruptCheck\",stage=\"ALPHA\"} 0");
    assertThat(
            KVGrpc.newBlockingStub(channel(both.getPort()))
                .put(putRequest("a", "1").build())
                .hasHeader())
        .isTrue();

    for (Path taken : List.of(plain.getPath(), pem)) {
      assertThatThrownBy(() -> start("b", "--listen-client-urls=unix://" + taken))
          .hasMessageContaining("cannot listen for clients on unix://" + taken);
      assertThat(taken).exists();
    }
    assertThat(get(plain, false, "/version")).contains("etcdserver");
  }

  @Test
  void httpUrlsTakeHttpAwayFromTheClientUrls() throws Exception {
    int http = Ports.reserve();
    KvMember member = start("a", "--listen-client-http-urls=http://127.0.0.1:" + http);
    assertThat(
            get(new InetSocketAddress(InetAddress.getLoopbackAddress(), http), false, "/version"))
        .contains("etcdserver");
    assertThat(
            get(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), member.clientPort()),
                false,
                "/version"))
        .isEmpty();
    assertThat(kv(member).put(putRequest("a", "1").build()).hasHeader()).isTrue();
    assertThatThrownBy(
            () -> KVGrpc.newBlockingStub(channel(http)).put(putRequest("a", "1").build()))
        .hasMessageContaining("UNAVAILABLE");
  }

  /** The second member joins, which takes a blocking question as well as Raft's connections. */
  @Test
  void membersTalkOverUnixSocketsWithTls() throws Exception {
    Path pem = certificateFile();
    // The files are in the working directory, which other test runs may share.
    String one = "unixs://localhost:" + Ports.reserve();
    String two = "unixs://localhost:" + Ports.reserve();
    String tls =
        " --peer-cert-file=%s --peer-key-file=%<s --peer-trusted-ca-file=%<s".formatted(pem);
    KvMember first = start("a", ("--listen-peer-urls=" + one + tls).split(" (?=--)"));
    ClusterGrpc.newBlockingStub(channel(first.clientPort()))
        .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(two).setIsLearner(true).build());
    kv(first).put(putRequest("a", "1").build());
    String joining =
        "--initial-cluster-state=existing --initial-cluster=a=%s,b=%s --listen-peer-urls=%<s"
            .formatted(one, two);
    KvMember second = start("b", (joining + tls).split(" (?=--)"));
    var learner = kv(second);
    await(() -> learner.range(rangeRequest("a", "").setSerializable(true).build()).getCount() != 0);
    InetAddress local = InetAddress.getLoopbackAddress();
    assertThat(get(new InetSocketAddress(local, first.clientPort()), false, "/readyz/non_learner"))
        .startsWith("HTTP/1.1 200");
    assertThat(get(new InetSocketAddress(local, second.clientPort()), false, "/readyz/non_learner"))
        .startsWith("HTTP/1.1 503");
    stop();
    assertThat(Path.of(one.substring("unixs://".length()))).doesNotExist();
  }

  /** Only the first has raised limits, and the second listens for it on its second peer URL. */
  @Test
  void whatOneMemberAcceptsAllStoreAndReadBack() throws Exception {
    String one = "http://127.0.0.1:" + Ports.reserve();
    String two = "http://127.0.0.1:" + Ports.reserve();
    String cluster = "--initial-cluster=a=" + one + ",b=" + two;
    String patient = "--election-timeout=2000";
    var raised =
        kv(
            start(
                "a",
                cluster,
                "--listen-peer-urls=" + one,
                patient,
                "--max-txn-ops=200",
                "--max-request-bytes=10485760"));
    var usual = kv(start("b", cluster, patient, "--listen-peer-urls=http://127.0.0.1:0," + two));
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 200; i++) {
      txn.addSuccessBuilder().setRequestPut(putRequest("k" + i, "v"));
    }
    assertThatThrownBy(() -> usual.txn(txn.build())).hasMessageContaining("too many operations");
    assertThat(raised.txn(txn.build()).getResponsesCount()).isEqualTo(200);
    PutRequest large = putRequest("large", "x".repeat(9 << 20)).build();
    assertThatThrownBy(() -> usual.put(large)).hasMessageContaining("larger than max");
    raised.put(large);
    assertThat(usual.range(rangeRequest("large", "").build()).getKvs(0).getValue().size())
        .isEqualTo(9 << 20);
    assertThatThrownBy(() -> raised.put(putRequest("a", "x".repeat(10 << 20)).build()))
        .hasMessageContaining("request is too large");

    var user = AuthUserAddRequest.newBuilder().setName("x".repeat(3 << 20)).build();
    assertThatThrownBy(() -> AuthGrpc.newBlockingStub(raised.getChannel()).userAdd(user))
        .hasMessageContaining("larger than max");

    // A backup has the format of a snapshot.
    Path backup = directory.resolve("backup");
    try (OutputStream out = Files.newOutputStream(backup)) {
      var pieces =
          MaintenanceGrpc.newBlockingStub(usual.getChannel())
              .snapshot(SnapshotRequest.getDefaultInstance());
      while (pieces.hasNext()) {
        pieces.next().getBlob().writeTo(out);
      }
    }
    assertThatCode(() -> Backup.load(backup)).doesNotThrowAnyException();
  }

  @Test
  void callsBeyondTheStreamLimitWait() throws Exception {
    ManagedChannel channel = channel(start("a", "--max-concurrent-streams=1").clientPort());
    var kv = KVGrpc.newFutureStub(channel);
    kv.put(putRequest("a", "1").build()).get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    var open = channel.newCall(KVGrpc.getPutMethod(), CallOptions.DEFAULT);
    open.start(new ClientCall.Listener<>() {}, new Metadata());
    var waiting = kv.put(putRequest("a", "2").build());
    assertThatThrownBy(() -> waiting.get(200, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    open.request(1);
    open.sendMessage(putRequest("a", "3").build());
    open.halfClose();
    assertThat(waiting.get(DEADLINE_SECONDS, TimeUnit.SECONDS).getHeader().getRevision())
        .isEqualTo(4);
  }

  @Test
  void onlyItsOwnGateTurnsLeaseReadsOnAndARestartWithoutItTurnsThemOff() throws Exception {
    KvMember leasing = start("a", "--feature-gates=LeaseReads=true");
    await(() -> leaseReadsAfterARead(leasing) > 0);
    stop();

    KvMember member = start("a", "--feature-gates=AllAlpha=true");
    // The first read waits for the first commit, after which the setting is changed.
    var _ = leaseReadsAfterARead(member);
    double before = leaseReadsAfterARead(member);
    for (int i = 0; i < 10; i++) {
      assertThat(leaseReadsAfterARead(member)).isEqualTo(before);
    }
  }

  private double leaseReadsAfterARead(KvMember member) throws Exception {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), member.clientPort());
    await(() -> get(address, false, "/readyz/linearizable_read").startsWith("HTTP/1.1 200"));
    String name = "balsa_lease_reads_total ";
    return get(address, false, "/metrics")
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElseThrow();
  }

  /** After a reset, etcd's client would repeat a write that may have been applied. */
  @Test
  void aFailedKeepAliveClosesTheConnectionWithoutResettingItsCalls() throws Exception {
    KvMember member = start("a", "--grpc-keepalive-interval=1s", "--grpc-keepalive-timeout=100ms");
    try (Http2Client client = new Http2Client(member.clientPort())) {
      client.open("Put");
      assertThat(client.staySilent()).endsWith(Http2FrameTypes.PING, Http2FrameTypes.GO_AWAY);
    }
  }
}
