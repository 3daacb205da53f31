// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static dev.balsa.raft.memory.RecordingListener.await;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.memory.RecordingListener.Refused;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.address.Address;
import dev.balsa.raft.netty.address.CertificateHosts;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import io.netty.pkitesting.CertificateBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who is believed to be a member. */
@Timeout(300)
@Tag("slow")
class TlsTest {
  private static final long CLUSTER = 77;
  private static final MemberId ONE = new MemberId(1, 10);
  private static final MemberId TWO = new MemberId(2, 20);

  @TempDir private Path directory;
  private final List<NettyTransport> open = new ArrayList<>();
  private final RecordingListener listener = new RecordingListener();
  private TestAuthority authority;
  private NettyTransport one;

  @BeforeEach
  void startOne() throws IOException {
    authority = new TestAuthority(directory);
    listener.addresses = Map.of(2L, "127.0.0.2:7001", 3L, "three.example:7001");
    one = start(ONE, authority.certificates("127.0.0.1"), listener);
  }

  @AfterEach
  void closeAll() {
    open.forEach(NettyTransport::close);
  }

  private NettyTransport start(MemberId self, Certificates certificates, RecordingListener to)
      throws IOException {
    NettyTransport transport =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .tls(certificates)
            .options(options -> options.reconnect(Duration.ofMillis(5), Duration.ofMillis(50)))
            .build();
    open.add(transport);
    transport.start(new LogIdentity(CLUSTER, self, 1), to);
    return transport;
  }

  private String address() {
    return "127.0.0.1:" + one.boundAddress().getPort();
  }

  /** Has a member with these certificates connect to member 1; returns what it hears. */
  private RecordingListener connect(MemberId as, Certificates certificates) throws IOException {
    RecordingListener hears = new RecordingListener();
    hears.addresses = Map.of(as.id(), "elsewhere.example:7001");
    start(as, certificates, hears).addPeer(1, address());
    return hears;
  }

  @ParameterizedTest
  @CsvSource({"2, 127.0.0.2", "3, three.example", "3, *.example", "4, elsewhere.example"})
  @Tag("smoke")
  void aMemberIsWhoItsCertificateIsFor(long id, String host) throws Exception {
    MemberId member = new MemberId(id, 7);
    connect(member, authority.certificates(host));
    assertThat(await(listener.handshakes).from()).isEqualTo(member);
  }

  @ParameterizedTest
  @Tag("S3")
  @CsvSource({"3, 127.0.0.2", "2, three.example", "2, 127.0.0.1", "4, three.example"})
  void andNobodyElse(long id, String host) throws Exception {
    RecordingListener hears = connect(new MemberId(id, 7), authority.certificates(host));
    assertThat(await(hears.refused)).isEqualTo(Refused.of(1, HandshakeRefusal.NOT_ALLOWED));
    assertThat(listener.handshakes).isEmpty();
  }

  @Test
  void aCertificateOfAnotherAuthorityIsWorthNothing() throws Exception {
    connect(TWO, new TestAuthority(directory).certificates("127.0.0.2"));
    nobodyIsHeard();
  }

  @Test
  void norIsOneThatIsValidNoMore() throws Exception {
    CertificateBuilder expired =
        TestAuthority.forHosts("127.0.0.2")
            .notBefore(Instant.now().minusSeconds(100))
            .notAfter(Instant.now().minusSeconds(1));
    connect(TWO, authority.certificates(authority.issue(expired)));
    nobodyIsHeard();
  }

  @Test
  void onlyAllowedHostsConnect() throws Exception {
    one =
        start(
            ONE,
            authority
                .builder("127.0.0.1")
                .allowedHosts(List.of("a.example", "three.example"))
                .build(),
            listener);
    connect(TWO, authority.certificates("127.0.0.2"));
    nobodyIsHeard();
    connect(new MemberId(3, 7), authority.certificates("*.example"));
    assertThat(await(listener.handshakes).from().id()).isEqualTo(3);
  }

  @Test
  void theClientIdentityIsShownWhenDialling() throws Exception {
    Path client = authority.file("127.0.0.2");
    connect(TWO, authority.builder("other.example").clientIdentity(client, client).build());
    assertThat(await(listener.handshakes).from()).isEqualTo(TWO);
  }

  @Test
  void skippingTheHostCheckStillNeedsATrustedCertificate() throws Exception {
    one = start(ONE, authority.builder("127.0.0.1").skipClientHostCheck().build(), listener);
    Path foreign = new TestAuthority(directory).file("127.0.0.2");
    connect(TWO, Certificates.builder().identity(foreign, foreign).trustAnyPeer().build());
    nobodyIsHeard();
    connect(TWO, authority.certificates("other.example"));
    assertThat(await(listener.handshakes).from()).isEqualTo(TWO);
  }

  @Test
  void membersThatTrustAnyPeerNeedNoCommonAuthorityOrHostName() throws Exception {
    Path first = authority.file("a.example");
    Path second = new TestAuthority(directory).file("b.example");
    one =
        start(ONE, Certificates.builder().identity(first, first).trustAnyPeer().build(), listener);
    connect(TWO, Certificates.builder().identity(second, second).trustAnyPeer().build());
    assertThat(await(listener.handshakes).from()).isEqualTo(TWO);
  }

  @Test
  void sessionsAreNotResumed() throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    Certificates own = authority.certificates("127.0.0.2");
    context.init(
        new KeyManager[] {own.keyManager()}, new TrustManager[] {own.trustManager()}, null);
    List<Long> created = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      try (SSLSocket socket =
          (SSLSocket)
              context.getSocketFactory().createSocket("127.0.0.1", one.boundAddress().getPort())) {
        socket
            .getOutputStream()
            .write("not a handshake of members".getBytes(StandardCharsets.UTF_8));
        // Reading to the end also reads a session ticket.
        socket.getInputStream().readAllBytes();
        created.add(socket.getSession().getCreationTime());
      }
    }
    assertThat(created).as("a resumed session keeps its creation time").doesNotHaveDuplicates();
  }

  /** An earlier release, or whoever holds a revoked key, may issue tickets. */
  @Test
  void aDialledPeerIsCheckedAgainAlthoughItIssuesTickets() throws Exception {
    Certificates theirs = authority.certificates("127.0.0.1");
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(new KeyManager[] {theirs.keyManager()}, null, null);
    Path trusted = Files.writeString(directory.resolve("trusted"), authority.pem());
    PeerTls tls =
        new PeerTls(authority.builder("127.0.0.2").authorities(trusted).build(), Runnable::run);
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket server =
        context.getServerSocketFactory().createServerSocket(0, 8, loopback)) {
      new Thread(() -> greet(server)).start();
      int port = server.getLocalPort();
      Callable<Integer> dial =
          () -> {
            try (Socket socket =
                tls.dialling(new Socket(loopback, port), new Address("127.0.0.1", port))) {
              return socket.getInputStream().read();
            }
          };
      assertThat(dial.call()).isEqualTo(7);
      assertThat(dial.call()).isEqualTo(7);

      Files.writeString(trusted, "Another CA\n" + new TestAuthority(directory).pem());

      assertThatThrownBy(dial::call).isInstanceOf(SSLHandshakeException.class);
    }
  }

  private static void greet(ServerSocket server) {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        socket.getOutputStream().write(7);
      } catch (IOException e) {
        // the client has refused it, or the server is closed
      }
    }
  }

  private void nobodyIsHeard() {
    await(() -> one.metrics().malformedConnections() >= 3);
    assertThat(listener.handshakes).isEmpty();
  }

  /** Older versions can be asked to negotiate anew, again and again. */
  @Test
  @Tag("S2")
  void olderVersionsThanTls13AreNotSpoken() throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    Certificates own = authority.certificates("127.0.0.2");
    context.init(
        new KeyManager[] {own.keyManager()}, new TrustManager[] {own.trustManager()}, null);
    for (String version : List.of("TLSv1.3", "TLSv1.2")) {
      try (SSLSocket socket =
          (SSLSocket)
              context.getSocketFactory().createSocket("127.0.0.1", one.boundAddress().getPort())) {
        socket.setEnabledProtocols(new String[] {version});
        if (version.equals("TLSv1.3")) {
          socket.startHandshake();
        } else {
          assertThatThrownBy(socket::startHandshake).hasMessageContaining("protocol_version");
        }
      }
    }
  }

  @Test
  void whoAnswersHasToProveItToo() throws Exception {
    RecordingListener hears = new RecordingListener();
    NettyTransport two = start(TWO, authority.certificates("127.0.0.2"), hears);
    one.addPeer(2, "127.0.0.1:" + two.boundAddress().getPort());
    await(() -> one.metrics().peers().get(0).failedConnects() >= 3);
    assertThat(hears.handshakes).isEmpty();
  }

  @Test
  void whoHasNoCertificatesHearsWhatIsWrong() throws Exception {
    NettyTransport plain = NettyTransport.builder().bind("127.0.0.1:0").build();
    open.add(plain);
    assertThatThrownBy(() -> plain.ask(address())).hasMessageContaining("all members need them");
    plain.start(new LogIdentity(CLUSTER, TWO, 1), new RecordingListener());
    plain.addPeer(1, address());
    nobodyIsHeard();
    assertThatThrownBy(() -> one.ask("127.0.0.1:" + plain.boundAddress().getPort()))
        .isInstanceOf(IOException.class);
  }

  @Test
  void oneThatWantsToJoinIsToldOfTheClusterIfItHasACertificate() throws Exception {
    NettyTransport newcomer =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .tls(authority.certificates("new.example"))
            .build();
    assertThat(newcomer.ask(address()).addresses()).isEqualTo(listener.addresses);
    NettyTransport stranger =
        NettyTransport.builder()
            .bind("127.0.0.1:0")
            .tls(new TestAuthority(directory).certificates("new.example"))
            .build();
    assertThatThrownBy(() -> stranger.ask(address())).isInstanceOf(IOException.class);
  }

  @Test
  @Tag("S1")
  void whereOthersReachItATransportNeedsCertificatesOrAWord() {
    NettyTransport.Builder open = NettyTransport.builder().bind("0.0.0.0:0");
    assertThatThrownBy(open::build)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("other machines can reach 0.0.0.0:0")
        .hasMessageContaining("tls(...)")
        .hasMessageContaining("plaintext()");
    assertThat(open.plaintext().build()).isNotNull();
    assertThat(NettyTransport.builder().bind("10.0.0.1:0").tls(authority.certificates("a")).build())
        .isNotNull();
    assertThat(NettyTransport.builder().bind("localhost:0").build()).isNotNull();
  }

  @ParameterizedTest
  @CsvSource({
    "one.example, ONE.example, true",
    "one.example, two.example, false",
    "*.example, one.example, true",
    "*.example, a.one.example, false",
    "*.example, example, false",
    "*.example, .example, false",
    "127.0.0.1, 127.0.0.1, true",
    "127.0.0.1, 127.0.0.2, false",
    "0:0:0:0:0:0:0:1, ::1, true",
    "one.example, 127.0.0.1, false"
  })
  void aCertificateIsForTheHostsThatItNames(String name, String host, boolean isFor)
      throws Exception {
    X509Certificate certificate = authority.issue(TestAuthority.forHosts(name)).getCertificate();
    assertThat(CertificateHosts.isFor(certificate, host)).isEqualTo(isFor);
  }

  @Test
  void aNameAsASubjectAloneCountsForNothing() throws Exception {
    CertificateBuilder builder = new CertificateBuilder().ecp256().subject("CN=one.example");
    assertThat(CertificateHosts.isFor(authority.issue(builder).getCertificate(), "one.example"))
        .isFalse();
  }
}
