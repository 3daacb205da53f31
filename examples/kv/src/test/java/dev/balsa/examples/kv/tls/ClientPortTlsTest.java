// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.raft.netty.tls.Certificates;
import io.grpc.ManagedChannel;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.ParameterException;

/** The TLS flags, as a client of a real member sees them. */
@Tag("slow")
class ClientPortTlsTest {
  private static final String GCM_128 = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
  private static final String CBC = "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA";
  private static final String CHACHA = "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305";

  @TempDir private Path home;
  private X509Bundle authority;
  private X509Bundle user;
  private KvMember member;

  @BeforeEach
  void issue() throws Exception {
    authority =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=ca")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    user = issue("user.example");
    Files.writeString(home.resolve("ca"), authority.getCertificatePEM());
    Files.writeString(home.resolve("both"), user.getPrivateKeyPEM() + user.getCertificatePEM());
  }

  private X509Bundle issue(String host) throws Exception {
    return new CertificateBuilder()
        .ecp256()
        .subject("CN=user")
        .addSanDnsName(host)
        .buildIssuedBy(authority);
  }

  @AfterEach
  void stop() {
    if (member != null) {
      member.close();
      member = null;
    }
  }

  private void start(String... flags) throws Exception {
    stop();
    List<String> all = new ArrayList<>(List.of(flags));
    all.add("--listen-client-urls=https://127.0.0.1:0");
    if (!all.contains("--auto-tls")) {
      all.addAll(
          List.of("--cert-file=" + home.resolve("both"), "--key-file=" + home.resolve("both")));
    }
    all.add(
        "--listen-peer-urls="
            + (all.contains("--peer-auto-tls") ? "https" : "http")
            + "://127.0.0.1:0");
    member = Members.start(home.resolve("data"), all.toArray(String[]::new));
  }

  private static SSLContext client(X509Bundle as) throws Exception {
    Certificates own =
        Certificates.builder()
            .identity(List.of(as.getCertificate()), as.getKeyPair().getPrivate())
            .trustAnyPeer()
            .build();
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {own.keyManager()}, new TrustManager[] {own.trustManager()}, null);
    return context;
  }

  /** Fails unless a request is answered. */
  private SSLSession request(SSLContext client, String version, String... suites)
      throws IOException {
    return request(member.clientPort(), "/version", client, version, suites);
  }

  private static SSLSession request(
      int port, String path, SSLContext client, String version, String... suites)
      throws IOException {
    try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout((int) DEADLINE.toMillis());
      socket.setEnabledProtocols(new String[] {version});
      if (suites.length > 0) {
        socket.setEnabledCipherSuites(suites);
      }
      socket
          .getOutputStream()
          .write(("GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n").getBytes(UTF_8));
      if (!new String(socket.getInputStream().readNBytes(12), UTF_8).equals("HTTP/1.1 200")) {
        throw new IOException("no answer");
      }
      return socket.getSession();
    }
  }

  private void assertRefused(SSLContext client, String version, String... suites) {
    assertThatThrownBy(() -> request(client, version, suites)).isInstanceOf(IOException.class);
  }

  @Test
  void versionsAndCipherSuitesAreThoseOfTheFlags() throws Exception {
    start();
    request(client(user), "TLSv1.3");
    request(client(user), "TLSv1.2", GCM_128);
    assertRefused(client(user), "TLSv1.2", CBC);

    start("--tls-min-version=TLS1.3");
    request(client(user), "TLSv1.3");
    assertRefused(client(user), "TLSv1.2");

    start("--tls-max-version=TLS1.2", "--cipher-suites=" + CBC + "," + CHACHA);
    request(client(user), "TLSv1.2", CBC);
    request(client(user), "TLSv1.2", CHACHA + "_SHA256");
    assertRefused(client(user), "TLSv1.2", GCM_128);
    assertRefused(client(user), "TLSv1.3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void aResumedSessionDoesNotOutliveRevocation(String version) throws Exception {
    revoke(issue("other.example"));
    int metrics = Ports.reserve();
    start(
        "--listen-metrics-urls=https://127.0.0.1:" + metrics,
        "--trusted-ca-file=" + home.resolve("ca"),
        "--client-crl-file=" + home.resolve("crl"),
        "--client-cert-allowed-hostname=a.example,user.example");
    assertRefused(client(issue("other.example")), version);
    SSLContext client = client(user);
    request(client, version);
    request(client, version);
    request(metrics, "/metrics", client, version);
    request(metrics, "/metrics", client, version);

    revoke(user, issue("other.example"));

    assertRefused(client, version);
    assertThatThrownBy(() -> request(metrics, "/metrics", client, version))
        .isInstanceOf(IOException.class);
    request(client(issue("a.example")), version);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void aCallerChecksARevokedServerThatIssuesTickets(String version) throws Exception {
    revoke();
    Path both = home.resolve("both");
    Certificates own = Certificates.of(both, both, home.resolve("ca"), home.resolve("crl"));
    SslContext server = SslContextBuilder.forServer(own.keyManager()).protocols(version).build();
    SslContext caller = TlsContexts.forCalls(own);
    handshake(caller, server);
    handshake(caller, server);

    revoke(user);

    assertThatThrownBy(() -> handshake(caller, server)).hasStackTraceContaining("is revoked");
  }

  /** Makes the caller's engine as gRPC does, and delivers everything, including tickets. */
  private static void handshake(SslContext caller, SslContext server) {
    SslHandler tls = new SslHandler(caller.newEngine(ByteBufAllocator.DEFAULT, "user.example", 1));
    EmbeddedChannel near = new EmbeddedChannel(tls);
    EmbeddedChannel far = new EmbeddedChannel(server.newHandler(ByteBufAllocator.DEFAULT));
    while (!near.outboundMessages().isEmpty() || !far.outboundMessages().isEmpty()) {
      boolean isNear = !near.outboundMessages().isEmpty();
      Object bytes = (isNear ? near : far).readOutbound();
      (isNear ? far : near).writeInbound(bytes);
    }
    assertThat(tls.handshakeFuture().isSuccess()).isTrue();
  }

  @Test
  void onlyClientsWithAnAllowedCommonNameAreServed() throws Exception {
    start("--trusted-ca-file=" + home.resolve("ca"), "--client-cert-allowed-cn=app,user");
    X509Bundle other =
        new CertificateBuilder().ecp256().subject("CN=user2").buildIssuedBy(authority);
    for (String version : List.of("TLSv1.2", "TLSv1.3")) {
      request(client(user), version);
      assertRefused(client(other), version);
    }
  }

  @Test
  void aHostNameMayHaveAnUnderscore() throws Exception {
    GeneratedCertificate own = GeneratedCertificate.forHosts(List.of("kv_1.localhost"), 1);
    Path pem = Files.writeString(home.resolve("both"), own.keyPem() + own.certificatePem());
    start();
    try (SSLSocket socket =
        (SSLSocket)
            client(user).getSocketFactory().createSocket("127.0.0.1", member.clientPort())) {
      SSLParameters parameters = socket.getSSLParameters();
      // As Go and OpenSSL send it; SNIHostName refuses the name.
      parameters.setServerNames(List.of(new SNIServerName(0, "kv_1".getBytes(UTF_8)) {}));
      socket.setSSLParameters(parameters);
      socket.startHandshake();
    }

    assertThat(status("kv_1.localhost", pem)).isEqualTo("3.7.1");
    assertThatThrownBy(() -> status("kv_2.localhost", pem))
        .hasStackTraceContaining("no subject alternative name matches kv_2.localhost");
    assertThatThrownBy(() -> status("kv_1.localhost", null)).hasStackTraceContaining("PKIX");
  }

  /** Calls the member on loopback, expecting a certificate for this host. */
  private String status(String host, Path authorities) throws Exception {
    ManagedChannel channel =
        MemberChannels.to("127.0.0.1:" + member.clientPort())
            .overrideAuthority(host)
            .sslContext(
                TlsContexts.forCalls(
                    null, Certificates.trustManagerOf(authorities), TlsProtocols.DEFAULTS))
            .build();
    try {
      return MaintenanceGrpc.newBlockingStub(channel)
          .status(StatusRequest.getDefaultInstance())
          .getVersion();
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aChannelTakesAHostNameWithAnUnderscore() {
    ManagedChannel channel = MemberChannels.to("kv_1.localhost:2379").usePlaintext().build();
    assertThat(channel.authority()).isEqualTo("kv_1.localhost");
    channel.shutdownNow();
  }

  @Test
  void theMostSpecificCommonNameIsTheUser() throws Exception {
    user =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=alice,CN=Users,DC=example")
            .buildIssuedBy(authority);
    Files.writeString(home.resolve("both"), user.getPrivateKeyPEM() + user.getCertificatePEM());
    start();
    assertThat(Callers.commonName(request(client(user), "TLSv1.3"))).isEqualTo("alice");
  }

  private void revoke(X509Bundle... bundles) throws Exception {
    Date now = Date.from(Instant.now());
    X509v2CRLBuilder list = new JcaX509v2CRLBuilder(authority.getCertificate(), now);
    for (X509Bundle each : bundles) {
      list.addCRLEntry(each.getCertificate().getSerialNumber(), now, 0);
    }
    var signer =
        new JcaContentSignerBuilder("SHA256withECDSA").build(authority.getKeyPair().getPrivate());
    Files.write(home.resolve("crl"), list.build(signer).getEncoded());
  }

  @Test
  void generatedCertificatesAreKeptAndReplacedWhenUnusable() throws Exception {
    String[] flags = {"--auto-tls", "--peer-auto-tls", "--self-signed-cert-validity=3"};
    start(flags);
    X509Certificate first = (X509Certificate) shown();
    assertThat(first.getSubjectAlternativeNames()).contains(List.of(7, "127.0.0.1"));
    assertThat(ChronoUnit.DAYS.between(Instant.now(), first.getNotAfter().toInstant()))
        .isBetween(1_094L, 1_096L);
    Path fixtures = home.resolve("data/fixtures");
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(fixtures.resolve("peer/key.pem"))))
        .isEqualTo("rw-------");

    start(flags);
    assertThat(shown()).isEqualTo(first);

    Files.writeString(fixtures.resolve("client/key.pem"), "");
    start(flags);
    assertThat(shown()).isNotEqualTo(first);
  }

  private Certificate shown() throws Exception {
    return request(client(user), "TLSv1.3").getPeerCertificates()[0];
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --tls-min-version=TLS1.1|unexpected TLS version "TLS1.1"
          --tls-min-version=TLS1.3 --tls-max-version=TLS1.2|is greater than max version
          --tls-min-version=TLS1.3 --cipher-suites=TLS_AES_128_GCM_SHA256|when only TLS1.3 is enabled
          --cipher-suites=AES128-SHA|unexpected TLS cipher suite "AES128-SHA"
          --cipher-suites=TLS_RSA_WITH_RC4_128_SHA|enables none of
          --auto-tls|--auto-tls is for https://
          --peer-auto-tls|--peer-auto-tls needs an https://
          --peer-cert-allowed-cn=a|--peer-cert-allowed-cn needs an https://
          --peer-client-cert-file=c|must be given together
          --listen-client-urls=https://h:1 --auto-tls --client-cert-allowed-hostname=a|has no effect unless
          --listen-client-urls=https://h:1 --auto-tls --self-signed-cert-validity=0|from 1 to 1000 years
          --listen-peer-urls=https://h:1 --peer-auto-tls --peer-client-cert-auth|members are not authenticated
          --listen-peer-urls=https://h:1 --peer-auto-tls --peer-trusted-ca-file=a|members are not authenticated
          """)
  void contradictoryFlagsAreRefused(String flags, String message) {
    assertThatThrownBy(() -> Members.configure(flags.split(" ", -1)))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining(message);
  }
}
