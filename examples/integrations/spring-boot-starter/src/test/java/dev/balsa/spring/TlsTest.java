// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteRefusedException;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleRegistry;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

@Tag("slow")
class TlsTest extends Applications {
  private final X509Bundle membersCa = authority("members");
  private final X509Bundle clientsCa = authority("clients");
  private final X509Bundle member = issue("member", membersCa);

  TlsTest() throws Exception {}

  private static X509Bundle authority(String name) throws Exception {
    return new CertificateBuilder()
        .subject("CN=" + name)
        .setIsCertificateAuthority(true)
        .buildSelfSigned();
  }

  private static X509Bundle issue(String name, X509Bundle ca) throws Exception {
    return new CertificateBuilder()
        .subject("CN=" + name)
        .addSanIpAddress("127.0.0.1")
        .buildIssuedBy(ca);
  }

  /** With peer TLS, a cluster waits for the order. */
  @Override
  ConfigurableApplicationContext start(Class<?> source, String... properties) throws IOException {
    ConfigurableApplicationContext started = super.start(source, properties);
    RaftHost host = started.getBean(RaftHost.class);
    var _ = host.find(Shards.CATALOG_GROUP).or(() -> host.find(1)).orElseThrow().found(DEADLINE);
    return started;
  }

  private String[] bundles(String... more) {
    List<String> all = new ArrayList<>(List.of(more));
    for (String name : List.of("peers", "clients", "trustless")) {
      all.add(
          "spring.ssl.bundle.pem." + name + ".keystore.certificate=" + member.getCertificatePEM());
      all.add(
          "spring.ssl.bundle.pem." + name + ".keystore.private-key=" + member.getPrivateKeyPEM());
    }
    all.add("spring.ssl.bundle.pem.peers.truststore.certificate=" + membersCa.getCertificatePEM());
    all.add(
        "spring.ssl.bundle.pem.clients.truststore.certificate=" + clientsCa.getCertificatePEM());
    return all.toArray(String[]::new);
  }

  private RemoteClient<Long, Long, Long, Long> client(String address, X509Bundle ca, int seconds)
      throws Exception {
    return RemoteClient.builder(address)
        .tls(issue("alice", ca).toKeyManagerFactory(), membersCa.toTrustManagerFactory())
        .timeout(Duration.ofSeconds(seconds))
        .build(PROTOCOL);
  }

  @Test
  @Tag("slow")
  void pemAndPkcs12BundlesProtectBothPorts() throws Exception {
    String members = "balsa.members=1=" + FreePorts.address() + ",2=" + FreePorts.address();
    String address = FreePorts.address();
    Path store = directory.resolve("member.p12");
    try (var out = Files.newOutputStream(store)) {
      member.toKeyStore("secret".toCharArray()).store(out, "secret".toCharArray());
    }
    var one =
        start(
            OneGroup.class,
            bundles(
                members,
                "balsa.peer.ssl-bundle=peers",
                "balsa.remote.ssl-bundle=clients",
                "balsa.remote.bind=" + address));
    var two =
        start(
            OneGroup.class,
            members,
            "balsa.id=2",
            "balsa.peer.ssl-bundle=p12",
            "spring.ssl.bundle.jks.p12.keystore.location=" + store,
            "spring.ssl.bundle.jks.p12.keystore.password=secret",
            "spring.ssl.bundle.jks.p12.truststore.location=" + store,
            "spring.ssl.bundle.jks.p12.truststore.password=secret");
    await(() -> isReady(one));

    try (var trusted = client(address, clientsCa, 60);
        var untrusted = client(address, membersCa, 1)) {
      assertThat(trusted.propose(5L).get().result()).isEqualTo(5);
      assertThatThrownBy(() -> untrusted.propose(1L).get())
          .hasCauseInstanceOf(RemoteRefusedException.class);
      assertThat(trusted.query(0L).get()).isEqualTo(5);
    }
    RaftNode<?> other = two.getBean(RaftNode.class);
    await(() -> other.status().membership().clientAddress(1).equals(Optional.of(address)));
    String peer = Members.addressOf(other.status().membership().member(1));
    try (NettyTransport plaintext = NettyTransport.builder().bind("127.0.0.1:0").build()) {
      assertThatThrownBy(() -> plaintext.ask(peer)).isInstanceOf(IOException.class);
    }

    two.close();
    await(() -> !isReady(one));
  }

  @ImportAutoConfiguration(ClientAutoConfiguration.class)
  static class Gateway extends Bare {
    @Bean
    ShardedService<Long, Long, Total> service() {
      return ShardedService.of(PROTOCOL, shard -> new Total(), (machine, query) -> machine.total);
    }

    @Bean
    RemoteClientBeanTest.User user(RemoteClient<Long, Long, Long, Long> client) {
      return new RemoteClientBeanTest.User(client);
    }
  }

  static class ImpatientGateway extends Gateway {
    @Bean
    BalsaCustomizer impatience() {
      return new BalsaCustomizer() {
        @Override
        public void client(RemoteClient.Builder client) {
          client.timeout(Duration.ofMillis(1));
        }
      };
    }
  }

  @Test
  @Tag("slow")
  void theClientBeanUsesItsOwnBundleOrThePortsOrSaysWhatToSet() throws Exception {
    X509Bundle gateway = issue("gateway", clientsCa);
    String members = "balsa.members=1=" + FreePorts.address();
    String bind = "balsa.remote.bind=" + FreePorts.address();
    String[] unfit = bundles(members, bind, "balsa.remote.ssl-bundle=clients");
    String remedy = "balsa.remote.client-ssl-bundle: is not set";
    assertRefused(Gateway.class, remedy, unfit);
    try (var app = start(ImpatientGateway.class, unfit)) {
      var client = app.getBean(RemoteClientBeanTest.User.class).client();
      // The first call may time out before the client has dialed.
      await(() -> client.query(1, 0L).handle((none, e) -> "" + e).join().contains(remedy));
    }

    String pem = "spring.ssl.bundle.pem.gateway.";
    String[] ownBundle =
        bundles(
            members,
            bind,
            "balsa.remote.ssl-bundle=clients",
            "balsa.remote.client-ssl-bundle=gateway",
            pem + "keystore.certificate=" + gateway.getCertificatePEM(),
            pem + "keystore.private-key=" + gateway.getPrivateKeyPEM(),
            pem + "truststore.certificate=" + membersCa.getCertificatePEM());
    String[] portsBundle = bundles(members, bind, "balsa.remote.ssl-bundle=peers");
    long shard = 0;
    for (String[] properties : List.of(ownBundle, portsBundle)) {
      try (var app = start(Gateway.class, properties)) {
        await(() -> isReady(app));
        Shards<?, ?, ?> shards = app.getBean(Shards.class);
        shards.create(++shard, Set.of(1L)).get();
        var client = app.getBean(RemoteClientBeanTest.User.class).client();
        assertThat(client.proposeOnce(shard, "order", 5L).get().result()).isEqualTo(5);
      }
    }
  }

  @Test
  void newConnectionsToBothPortsUseUpdatedBundles() throws Exception {
    String peer = FreePorts.address();
    String remote = FreePorts.address();
    SslBundleRegistry registry =
        start(
                OneGroup.class,
                bundles(
                    "balsa.members=1=" + peer,
                    "balsa.peer.ssl-bundle=peers",
                    "balsa.remote.ssl-bundle=clients",
                    "balsa.remote.bind=" + remote))
            .getBean(SslBundleRegistry.class);
    SSLContext oldMember = bundle(member, membersCa).createSslContext();
    SSLContext oldClient = bundle(issue("alice", clientsCa), membersCa).createSslContext();
    connect(oldMember, peer);
    connect(oldClient, remote);

    X509Bundle renewed = issue("renewed", membersCa);
    registry.updateBundle("clients", bundle(renewed, membersCa));
    assertThat(connect(oldClient, remote))
        .as("after an update that shares a CA")
        .isEqualTo("CN=member");

    X509Bundle newMembers = authority("new members");
    X509Bundle newClients = authority("new clients");
    registry.updateBundle("peers", bundle(renewed, newMembers));
    registry.updateBundle("clients", bundle(renewed, newClients));

    assertThatThrownBy(() -> connect(oldMember, peer)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> connect(oldClient, remote)).isInstanceOf(IOException.class);
    assertThat(connect(bundle(issue("m", newMembers), membersCa).createSslContext(), peer))
        .isEqualTo("CN=renewed");
    assertThat(connect(bundle(issue("c", newClients), membersCa).createSslContext(), remote))
        .isEqualTo("CN=renewed");
  }

  private static SslBundle bundle(X509Bundle own, X509Bundle trusted) {
    return SslBundle.of(
        new PemSslStoreBundle(
            PemSslStoreDetails.forCertificate(own.getCertificatePEM())
                .withPrivateKey(own.getPrivateKeyPEM()),
            PemSslStoreDetails.forCertificate(trusted.getCertificatePEM())));
  }

  /** Returns the server's name. Reading receives a session ticket, or the alert of a refusal. */
  private static String connect(SSLContext client, String address) throws IOException {
    int port = URI.create("//" + address).getPort();
    try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", port)) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket
          .getOutputStream()
          .write("neither port's protocol starts so".getBytes(StandardCharsets.UTF_8));
      socket.getInputStream().readNBytes(1);
      return socket.getSession().getPeerPrincipal().getName();
    }
  }

  @Test
  void onlyListedCommonNamesAdminister() throws Exception {
    String address = FreePorts.address();
    start(
        OneGroup.class,
        bundles(
            "balsa.remote.bind=" + address,
            "balsa.remote.ssl-bundle=clients",
            "balsa.remote.admins=ops, deploy"));
    assertThat(drainAs("alice", address)).contains("does not allow ADMINISTER to CN=alice");
    assertThat(drainAs("deploy", address)).contains("one group and no shards");
  }

  /** The error of a gRPC call with an empty message. balsa-remote's own stubs are relocated. */
  private String drainAs(String name, String address) throws Exception {
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(
        issue(name, clientsCa).toKeyManagerFactory().getKeyManagers(),
        membersCa.toTrustManagerFactory().getTrustManagers(),
        null);
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("https://" + address + "/balsa.remote.v1.Admin/Drain"))
            .headers("content-type", "application/grpc", "te", "trailers")
            .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[5]))
            .build();
    return HttpClient.newBuilder()
        .sslContext(tls)
        .build()
        .send(request, HttpResponse.BodyHandlers.discarding())
        .headers()
        .firstValue("grpc-message")
        .orElseThrow();
  }

  @Test
  void unsafeBundlesAreRefused() {
    assertRefused(
        OneGroup.class,
        "balsa.remote.ssl-bundle: SSL bundle 'trustless' has no truststore",
        bundles("balsa.remote.ssl-bundle=trustless"));
    assertRefused(
        OneGroup.class,
        "a client could act as a member",
        bundles("balsa.peer.ssl-bundle=peers", "balsa.remote.ssl-bundle=peers"));
    assertRefused(
        OneGroup.class,
        "sets ciphers or protocols",
        bundles(
            "balsa.peer.ssl-bundle=peers",
            "spring.ssl.bundle.pem.peers.options.enabled-protocols=TLSv1.2"));
    assertThat(directory.resolve("1/wal")).doesNotExist();
  }

  @Test
  void anotherCertificateForTheKeyOfTheMembersCaIsRefused() throws Exception {
    X509Bundle renewed =
        new CertificateBuilder()
            .subject("CN=members")
            .setIsCertificateAuthority(true)
            .publicKey(membersCa.getCertificate().getPublicKey())
            .buildIssuedBy(membersCa);
    assertRefused(
        OneGroup.class,
        "a client could act as a member",
        bundles(
            "balsa.peer.ssl-bundle=peers",
            "balsa.remote.ssl-bundle=trustless",
            "spring.ssl.bundle.pem.trustless.truststore.certificate="
                + renewed.getCertificatePEM()));
  }
}
