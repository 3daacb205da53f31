// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.service.Codec;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.RequestBatch;
import dev.balsa.remote.proto.Target;
import dev.balsa.remote.proto.VersionRequest;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.ClientCalls;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("slow")
@Isolated("captures the log")
class RemoteServerTest extends RemoteFixture {
  private static final Target ALL = Target.getDefaultInstance();

  @Test
  @Tag("slow")
  void onlyTrustedCertificatesConnectAndOnlyAdminsAdminister() throws Exception {
    TestCa members = new TestCa(directory);
    TestCa clients = new TestCa(directory);
    var host = single(server -> server);
    RemoteServer.Builder builder = host.builder();
    Path certificate = members.pem("CN=host");
    Path key = certificate;
    Path clientsCa = clients.file;
    Certificates tls = Certificates.of(certificate, key, clientsCa);
    builder.tls(tls.keyManager(), tls.trustManager()).authorizer(Authorizer.admins(Set.of("ops")));
    RemoteServer server = closing(builder.start());

    TrustManagerFactory trust = members.root.toTrustManagerFactory();
    KeyManagerFactory alice = clients.issue("CN=alice").toKeyManagerFactory();
    assertThat(
            client(RemoteClient.builder(server.address()).tls(alice, trust))
                .propose(1L)
                .get()
                .result())
        .isEqualTo(1);

    var refused =
        Stream.of(
                RemoteClient.builder(server.address()),
                RemoteClient.builder(server.address())
                    .tls(members.issue("CN=ops").toKeyManagerFactory(), trust),
                RemoteClient.builder(server.address())
                    .tls(alice, clients.root.toTrustManagerFactory()),
                RemoteClient.builder("localhost:" + server.port()).tls(alice, trust))
            .map(each -> client(each.timeout(Duration.ofSeconds(1))).propose(1L))
            .toList();
    refused.forEach(call -> assertRefused(call, ":" + server.port()));
    for (X509Bundle untrusted : Arrays.asList(null, members.issue("CN=ops"))) {
      var data = DataGrpc.newBlockingStub(channel(server, credentials(untrusted, trust)));
      assertThatThrownBy(() -> data.call(add(1).build()))
          .isInstanceOf(StatusRuntimeException.class);
    }
    for (String subject :
        List.of(
            "CN=alice", "O=x\\,CN=ops", "CN=ops,CN=alice", "CN=ops+CN=zed", "CN=ops,C=xx+CN=zed")) {
      var admin =
          AdminGrpc.newBlockingStub(channel(server, credentials(clients.issue(subject), trust)));
      assertOnWire(
          () -> admin.raiseVersion(VersionRequest.newBuilder().setVersion(2).build()),
          "refused",
          "PERMISSION_DENIED");
      assertOnWire(() -> admin.inspect(ALL), "refused", "is in the server's balsa.remote.admins");
    }
    var ops =
        AdminGrpc.newBlockingStub(channel(server, credentials(clients.issue("CN=ops"), trust)));
    assertThat(ops.inspect(ALL).getGroups(0).getApplicationVersion()).isEqualTo(1);
    assertThat(host.machine.total).isEqualTo(1);
  }

  @Test
  void aDenialWithoutTlsNamesTheSetting() throws Exception {
    RemoteServer server = single(it -> it.authorizer(Authorizer.NO_ADMINS)).server;
    var admin = AdminGrpc.newBlockingStub(channel(server));
    assertOnWire(() -> admin.inspect(ALL), "refused", "balsa.remote.allow-any-admin=true");
  }

  @Test
  void theGaugesFollowAReloadedCertificate() throws Exception {
    TestCa ca = new TestCa(directory);
    Instant now = Instant.now();
    CertificateBuilder old =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=old")
            .notBefore(now.minusSeconds(95_000))
            .notAfter(now.plusSeconds(5_000));
    var keys = new AtomicReference<>(old.buildIssuedBy(ca.root).toKeyManagerFactory());
    TrustManager trust = ca.root.toTrustManagerFactory().getTrustManagers()[0];
    RemoteServer.Builder builder = single(each -> each).builder();
    RemoteServer server =
        closing(builder.reloadingTls(() -> keys.get().getKeyManagers()[0], () -> trust).start());

    assertThat(metric(server, "certificates_expiring")).isOne();
    assertThat(metric(server, "certificate_expiry_timestamp_seconds"))
        .isEqualTo(now.getEpochSecond() + 5_000);

    keys.set(ca.issue("CN=new").toKeyManagerFactory());
    assertThat(metric(server, "certificates_expiring")).isZero();
  }

  @Test
  void bothSidesReportAFailedHandshake() throws Exception {
    TestCa ca = new TestCa(directory);
    TestCa other = new TestCa(directory);
    KeyManagerFactory keys = ca.issue("CN=a").toKeyManagerFactory();
    TrustManagerFactory trust = ca.root.toTrustManagerFactory();
    var host = single(server -> server);
    String address = closing(host.builder().tls(keys, trust).start()).address();
    try (var log = new CapturedLog()) {
      assertThat(refusal(RemoteClient.builder(address))).contains("TLS handshake failed");
      await(() -> log.text().contains("the client does not use TLS"));
    }
    assertThat(
            refusal(
                RemoteClient.builder(address)
                    .tls(other.issue("CN=a").toKeyManagerFactory(), trust)))
        .contains("TLS handshake failed");
    assertThat(refusal(RemoteClient.builder(address).tls(keys, other.root.toTrustManagerFactory())))
        .contains("TLS handshake failed", "trust the other's CA");
    assertThat(refusal(RemoteClient.builder(host.address).tls(keys, trust)))
        .contains("TLS handshake failed");
    host.server.close();
    assertThat(refusal(RemoteClient.builder(host.address).tls(keys, trust)))
        .contains("that the server runs")
        .doesNotContain("TLS");
  }

  /** Repeats a query until a connection has failed within its timeout. */
  private static String refusal(RemoteClient.Builder builder) {
    try (var client = builder.timeout(Duration.ofMillis(200)).build(TestCluster.PROTOCOL)) {
      String message;
      do {
        message = client.query("total").handle((sum, e) -> String.valueOf(e)).join();
      } while (message.contains("no response"));
      return message;
    }
  }

  private static ChannelCredentials credentials(X509Bundle own, TrustManagerFactory trust)
      throws Exception {
    var tls = TlsChannelCredentials.newBuilder().trustManager(trust.getTrustManagers());
    return (own == null ? tls : tls.keyManager(own.toKeyManagerFactory().getKeyManagers())).build();
  }

  @Test
  void everyAdministrativeMethodIsDeniedByDefault() throws Exception {
    ManagedChannel channel = channel(single(server -> server).server);
    assertThat(AdminGrpc.getServiceDescriptor().getMethods())
        .isNotEmpty()
        .allSatisfy(
            method ->
                assertOnWire(() -> callEmpty(channel, method), "refused", "PERMISSION_DENIED"));
  }

  private static <I, O> void callEmpty(ManagedChannel channel, MethodDescriptor<I, O> method) {
    ClientCalls.blockingUnaryCall(
        channel, method, CallOptions.DEFAULT, method.parseRequest(InputStream.nullInputStream()));
  }

  @Test
  void authorizerSeesTheRealGroupAndDeniesByThrowing() throws Exception {
    var host =
        single(
            server ->
                server.authorizer(
                    (caller, action, group) -> {
                      if (action == Action.QUERY) {
                        throw new IllegalStateException("broken");
                      }
                      return group != 1;
                    }));
    assertRefused(client(host.address).propose(1L), "PERMISSION_DENIED");
    assertRefused(client(host.address).query("total"), "PERMISSION_DENIED");
    assertThat(host.machine.total).isZero();
  }

  @Test
  void badSettingsAreNamed() throws Exception {
    var host = single(server -> server);
    String wildcard = "0.0.0.0:" + host.server.port();
    assertThatThrownBy(host.builder().bind(wildcard)::start)
        .hasMessageContainingAll(wildcard, "plaintext()");
    assertThatThrownBy(() -> client(wildcard)).hasMessageContainingAll(wildcard, "plaintext()");
    assertThatThrownBy(host.builder().bind(host.address)::start)
        .hasMessageContaining("choose a free port");
    assertThatThrownBy(() -> client("http://" + host.address)).hasMessageContaining("host:port");
    assertThatThrownBy(() -> host.builder().maxRequests(0))
        .hasMessageContaining("maxRequests must be 1 to");
    X509Bundle ca = new TestCa(directory).root;
    assertThatThrownBy(
            host.builder().tls(ca.toKeyManagerFactory(), ca.toTrustManagerFactory()).plaintext()
                ::start)
        .hasMessageContaining("choose one");
  }

  @Test
  void malformedAndOversizedRequestsChangeNothing() throws Exception {
    var host = single(server -> server.maxMessageBytes(100));
    var data = DataGrpc.newBlockingStub(channel(host.server));
    Map.of(
            "cannot decode", add(1).setCommand(ByteString.copyFromUtf8("x")),
            "maxMessageBytes=100", add(1).setCommand(ByteString.copyFrom(new byte[101])),
            "set one of", Request.newBuilder(),
            "SESSION_EXPIRED", add(1).setSequence(1),
            "not both", add(1).setSession(1).setKey("k"))
        .forEach(
            (text, request) -> assertOnWire(() -> data.call(request.build()), "refused", text));
    var client = client(host.address);
    assertRefused(client.query("x".repeat(2 << 20)), "TOO_LARGE", "maxMessageBytes=100");
    var pipeline = DataGrpc.newBlockingV2Stub(channel(host.server)).pipeline();
    pipeline.read();
    pipeline.write(
        RequestBatch.newBuilder()
            .addAllRequests(Collections.nCopies(1025, add(1).build()))
            .build());
    assertThatThrownBy(pipeline::read).hasMessageContaining("limit of 1024");
    assertThat(client.query("total").get()).isZero();
  }

  @Test
  void appliedCommandWithAnUnusableResultIsNotRefused() throws Exception {
    var host = single(server -> server);
    Codec<Long> padded = Codec.of((value, out) -> out.write(new byte[200]), in -> 0L);
    var protocol = new Protocol<>(Codec.LONG, padded, Codec.STRING, padded);
    assertUnknown(
        closing(RemoteClient.builder(host.address).build(protocol)).propose(1L), "does not decode");
    host.server.close();
    RemoteServer server =
        closing(
            RemoteServer.of(protocol, host.node, host.machine, TestCluster.Total::answer)
                .bind(host.address)
                .maxMessageBytes(100)
                .start());
    assertOnWire(
        () -> DataGrpc.newBlockingStub(channel(server)).call(add(1).build()),
        "unknown",
        "was applied");
    assertUnknown(client(server.address()).propose(1L), "maxMessageBytes=100");
    assertRefused(client(server.address()).query("total"), "QUERY_FAILED");

    assertThat(host.machine.total).isEqualTo(3);
  }

  @Test
  void overloadedServerRefusesRequestsAndStillAdministers() throws Exception {
    var host = single(server -> server.maxRequests(1).authorizer(Authorizer.ALLOW_ALL));
    var gate = new CompletableFuture<Boolean>();
    host.machine.onApply = gate::join;
    var client = client(host.address);
    var first = client.propose(1L);
    await(() -> host.machine.total == 1);
    var retried = client.propose(1L);
    ManagedChannel channel = channel(host.server);
    var admin = AdminGrpc.newBlockingStub(channel);
    try {
      assertOnWire(
          () -> DataGrpc.newBlockingStub(channel).call(add(1).build()), "refused", "maxRequests=1");
      assertThat(admin.inspect(ALL).getId()).isEqualTo(1);
    } finally {
      gate.complete(true);
    }
    assertThat(List.of(first.get().result(), retried.get().result())).containsExactly(1L, 2L);
    // More than the limit of administrative calls, so each must release its place.
    for (int i = 0; i < 70; i++) {
      assertThat(admin.inspect(ALL).getId()).isEqualTo(1);
      assertOnWire(() -> admin.drain(ALL), "refused", "no shards");
    }
  }

  @Test
  void connectionsOverTheLimitAreClosed() throws Exception {
    var host = single(server -> server.maxConnections(1));
    var first = client(host.address);
    first.propose(1L).get();
    try (Socket second = new Socket(InetAddress.getLoopbackAddress(), host.server.port())) {
      assertThat(second.getInputStream().read()).isEqualTo(-1);
    }
    first.close();
    assertThat(client(host.address).query("total").get()).isEqualTo(1);
  }

  @Test
  void largeMessagesPassThroughFlowControl() throws Exception {
    var host = single(server -> server);
    host.server.close();
    var echo = new Protocol<>(Codec.LONG, Codec.LONG, Codec.BYTES, Codec.BYTES);
    RemoteServer server =
        closing(
            RemoteServer.of(echo, host.node, host.machine, (machine, query) -> query)
                .bind(host.address)
                .start());
    var client =
        closing(
            RemoteClient.builder(server.address())
                .timeout(Duration.ofMinutes(2))
                .attemptTimeout(Duration.ofMinutes(2))
                .build(echo));
    byte[] largest = new byte[(4 << 20) - Integer.BYTES];
    for (var call : Stream.generate(() -> client.query(largest)).limit(4).toList()) {
      assertThat(call.get().length).isEqualTo(largest.length);
    }
  }
}
