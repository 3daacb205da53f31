// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.testkit.Loopback;
import io.etcd.jetcd.ByteSequence;
import io.grpc.netty.GrpcSslContexts;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three members on three addresses, each with a certificate for its own, and stock clients. Clients
 * have a CA of their own, so members cannot call each other's client ports.
 */
@Tag("e2e")
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TlsTest {

  @TempDir private static Path home;
  private static LocalCluster cluster;
  private static final List<MemberProcess> MEMBERS = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    Shell.require("etcdctl", "etcd-client");
    Loopback.assumeAvailable("127.0.0.2", "127.0.0.3");
    X509Bundle authority = builder("authority").setIsCertificateAuthority(true).buildSelfSigned();
    X509Bundle clients = builder("clients").setIsCertificateAuthority(true).buildSelfSigned();
    Files.writeString(home.resolve("clients-ca.crt"), clients.getCertificatePEM());
    Files.writeString(home.resolve("ca.crt"), authority.getCertificatePEM());
    issue("client", builder("client"), clients);
    List<String> names = List.of("member-1", "member-2", "member-3");
    cluster = new LocalCluster(Cluster.program(), List.of(), names, home, home);
    for (MemberProcess member : cluster.members()) {
      MEMBERS.add(member);
      issue(member.name(), builder(member.name()).addSanIpAddress(host(member)), authority);
    }
    MEMBERS.forEach(member -> start(member, member.name()));
    MEMBERS.forEach(TlsTest::awaitServing);
  }

  @AfterAll
  static void end() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static CertificateBuilder builder(String name) {
    return new CertificateBuilder().ecp256().subject("CN=" + name);
  }

  private static void issue(String name, CertificateBuilder builder, X509Bundle authority)
      throws Exception {
    X509Bundle bundle = builder.buildIssuedBy(authority);
    Files.writeString(home.resolve(name + ".crt"), bundle.getCertificatePathPEM());
    Files.writeString(home.resolve(name + ".key"), bundle.getPrivateKeyPEM());
  }

  private static String host(MemberProcess member) {
    return "127.0.0." + member.number();
  }

  private static String clientUrl(MemberProcess member) {
    return "https://" + host(member) + ":" + member.clientPort();
  }

  private static String peerUrl(MemberProcess member) {
    return "https://" + host(member) + ":" + member.peerPort();
  }

  /** With the certificate of this name among members. */
  private static void start(MemberProcess member, String peerCertificate) {
    member.start(
        List.of(
            "--name=" + member.name(),
            "--data-dir=" + member.dataDirectory(),
            "--listen-client-urls=" + clientUrl(member),
            "--cert-file=" + home.resolve(member.name() + ".crt"),
            "--key-file=" + home.resolve(member.name() + ".key"),
            "--trusted-ca-file=" + home.resolve("clients-ca.crt"),
            "--client-cert-auth",
            "--listen-peer-urls=" + peerUrl(member),
            "--peer-cert-file=" + home.resolve(peerCertificate + ".crt"),
            "--peer-key-file=" + home.resolve(peerCertificate + ".key"),
            "--peer-trusted-ca-file=" + home.resolve("ca.crt"),
            "--initial-cluster="
                + MEMBERS.stream()
                    .map(each -> each.name() + "=" + peerUrl(each))
                    .collect(Collectors.joining(","))));
  }

  private static void awaitServing(MemberProcess member) {
    await(member.name() + " serves", () -> reads(member));
  }

  /** One short attempt. */
  private static boolean reads(MemberProcess member) {
    return etcdctl(member, "--command-timeout=3s", "get", "by").exit() == 0;
  }

  private static Shell.Output etcdctl(MemberProcess member, String... words) {
    List<String> line = new ArrayList<>(certificates());
    line.addAll(List.of(words));
    return Shell.etcdctl(clientUrl(member), line.toArray(String[]::new));
  }

  private static List<String> certificates() {
    return List.of(
        "--cacert=" + home.resolve("ca.crt"),
        "--cert=" + home.resolve("client.crt"),
        "--key=" + home.resolve("client.key"));
  }

  @Test
  @Order(1)
  void aTls12ClientCannotRenegotiate() throws Exception {
    Certificates own =
        Certificates.of(
            home.resolve("client.crt"), home.resolve("client.key"), home.resolve("ca.crt"));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {own.keyManager()}, new TrustManager[] {own.trustManager()}, null);
    MemberProcess member = MEMBERS.get(0);
    try (SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket(host(member), member.clientPort())) {
      socket.setSoTimeout((int) DEADLINE.toMillis());
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.startHandshake();
      assertThatThrownBy(
              () -> {
                socket.startHandshake();
                socket.getInputStream().read();
              })
          .hasMessageContaining("handshake_failure");
    }
  }

  @Test
  @Order(1)
  void stockClientsWorkWithCertificates() throws Exception {
    for (MemberProcess member : MEMBERS) {
      etcdctl(member, "put", "by", member.name()).succeeds();
      assertThat(etcdctl(member, "get", "by", "--print-value-only").succeeds().text())
          .isEqualTo(member.name());
    }
    try (io.etcd.jetcd.Client client =
        io.etcd.jetcd.Client.builder()
            .endpoints(clientUrl(MEMBERS.get(1)))
            .sslContext(
                GrpcSslContexts.forClient()
                    .trustManager(home.resolve("ca.crt").toFile())
                    .keyManager(
                        home.resolve("client.crt").toFile(), home.resolve("client.key").toFile())
                    .build())
            .build()) {
      ByteSequence key = ByteSequence.from("by", UTF_8);
      assertThat(
              client
                  .getKVClient()
                  .get(key)
                  .get(DEADLINE_SECONDS, TimeUnit.SECONDS)
                  .getKvs()
                  .get(0)
                  .getValue())
          .isEqualTo(ByteSequence.from("member-3", UTF_8));
    }
  }

  @Test
  @Order(2)
  void whoHasNoCertificateGetsNothing() {
    String endpoint = clientUrl(MEMBERS.get(0));
    String authorities = "--cacert=" + home.resolve("ca.crt");
    Shell.etcdctl(endpoint, "--command-timeout=2s", authorities, "get", "by").fails(1);
    Shell.etcdctl(endpoint.replace("https", "http"), "--command-timeout=2s", "get", "by").fails(1);
    assertThat(MEMBERS.get(0).log()).contains("did not agree on TLS");
  }

  /** Of the three at least two do not lead, and have the leader make the change. */
  @Test
  @Order(3)
  void membersReachTheLeaderForClients() {
    for (MemberProcess member : MEMBERS) {
      String added =
          etcdctl(member, "member", "add", "new", "--learner", "--peer-urls=https://127.0.0.9:1")
              .succeeds()
              .out();
      String id = added.trim().split("\\s+")[1];
      etcdctl(member, "member", "update", id, "--peer-urls=https://127.0.0.9:2").succeeds();
      assertThat(etcdctl(member, "member", "list").succeeds().out()).contains("127.0.0.9:2");
      assertThat(etcdctl(member, "member", "promote", id).fails(1).err())
          .contains("in sync with leader");
      etcdctl(member, "member", "remove", id).succeeds();
    }
  }

  @Test
  @Order(4)
  void aMemberWithTheCertificateOfAnotherIsLeftOutUntilItHasItsOwn() {
    MemberProcess member = MEMBERS.get(2);
    member.kill();
    start(member, "member-2");
    await("it is refused", () -> member.log().contains("it may not connect there"));
    assertThat(MEMBERS.get(0).log() + MEMBERS.get(1).log())
        .contains("its certificate is not for the host of 127.0.0.3");
    assertThat(reads(member)).isFalse();
    member.kill();
    start(member, member.name());
    awaitServing(member);
  }

  @Test
  @Order(5)
  void aLostMemberIsReplacedWithCertificatesToo() throws IOException {
    MemberProcess member = MEMBERS.get(0);
    member.kill();
    Cluster.deleteTree(member.dataDirectory());
    List<String> command =
        new ArrayList<>(
            List.of(
                "rejoin",
                "--name=" + member.name(),
                "--data-dir=" + member.dataDirectory(),
                "--endpoints=" + clientUrl(MEMBERS.get(1))));
    assertThat(Cluster.command(command.toArray(String[]::new)).fails(1).err())
        .contains("no member at --endpoints serves");
    command.addAll(certificates());
    Cluster.command(command.toArray(String[]::new)).succeeds();
    start(member, member.name());
    awaitServing(member);
    assertThat(etcdctl(member, "get", "by", "--print-value-only").succeeds().text())
        .isEqualTo("member-3");
  }

  /**
   * The certificate says which user a client is that shows no token; also where it is passed on.
   */
  @Test
  @Order(6)
  void aCertificateNamesTheUser() {
    MemberProcess any = MEMBERS.get(0);
    etcdctl(any, "user", "add", "root:secret").succeeds();
    etcdctl(any, "user", "add", "client", "--no-password").succeeds();
    etcdctl(any, "auth", "enable").succeeds();
    assertThat(etcdctl(any, "get", "by").fails(1).err()).contains("permission denied");
    etcdctl(any, "--user=root:secret", "user", "grant-role", "client", "root").succeeds();
    for (MemberProcess member : MEMBERS) {
      assertThat(etcdctl(member, "get", "by", "--print-value-only").succeeds().text())
          .isEqualTo("member-3");
    }
    membersReachTheLeaderForClients();
  }
}
