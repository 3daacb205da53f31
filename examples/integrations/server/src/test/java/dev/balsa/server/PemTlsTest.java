// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteRefusedException;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PemTlsTest extends Servers {
  private final X509Bundle membersCa = authority("members");
  private final X509Bundle clientsCa = authority("clients");

  PemTlsTest() throws Exception {}

  private static X509Bundle authority(String name) throws Exception {
    return new CertificateBuilder()
        .subject("CN=" + name)
        .setIsCertificateAuthority(true)
        .buildSelfSigned();
  }

  private static X509Bundle issue(X509Bundle ca) throws Exception {
    return new CertificateBuilder()
        .subject("CN=leaf")
        .addSanIpAddress("127.0.0.1")
        .buildIssuedBy(ca);
  }

  /** Writes the files of one port, and returns its arguments. */
  private List<String> write(String port, X509Bundle issuer, X509Bundle trusted) throws Exception {
    X509Bundle own = issue(issuer);
    return List.of(
        file(port + ".cert", own.getCertificatePEM()),
        file(port + ".key", own.getPrivateKeyPEM()),
        file(port + ".ca", trusted.getCertificatePEM()));
  }

  private String file(String name, String pem) throws IOException {
    return "--" + name + "-file=" + Files.writeString(directory.resolve(name), pem);
  }

  private List<String> bothPorts(X509Bundle clients) throws Exception {
    List<String> arguments = new ArrayList<>(write("peer", membersCa, membersCa));
    arguments.addAll(write("remote", membersCa, clients));
    return arguments;
  }

  private static long query(String address, X509Bundle own, X509Bundle trusted, Duration timeout)
      throws Exception {
    try (var client =
        RemoteClient.builder(address)
            .tls(own.toKeyManagerFactory(), trusted.toTrustManagerFactory())
            .timeout(timeout)
            .build(Total.PROTOCOL)) {
      return client.query(0L).get();
    }
  }

  @Test
  void bothPortsUseTheFilesAndFollowTheirRenewal() throws Exception {
    String peer = FreePorts.address();
    List<String> arguments = bothPorts(clientsCa);
    arguments.add("--members=1=" + peer);
    String remote = startReady(arguments.toArray(String[]::new)).remoteAddress();
    assertThat(query(remote, issue(clientsCa), membersCa, DEADLINE)).isZero();
    try (var plaintext = NettyTransport.builder().bind("127.0.0.1:0").build()) {
      assertThatThrownBy(() -> plaintext.ask(peer)).isInstanceOf(IOException.class);
    }

    X509Bundle nextMembers = authority("next members");
    X509Bundle nextClients = authority("next clients");
    write("peer", nextMembers, nextMembers);
    write("remote", nextMembers, nextClients);
    assertThat(query(remote, issue(nextClients), nextMembers, DEADLINE)).isZero();
    assertThatThrownBy(() -> query(remote, issue(clientsCa), nextMembers, Duration.ofSeconds(1)))
        .hasCauseInstanceOf(RemoteRefusedException.class);
    var renewed =
        Certificates.of(
            directory.resolve("peer.cert"),
            directory.resolve("peer.key"),
            directory.resolve("peer.ca"));
    try (var member = NettyTransport.builder().bind("127.0.0.1:0").tls(renewed).build()) {
      assertThat(awaitSuccess(() -> member.ask(peer), IOException.class::isInstance).addresses())
          .containsValue(peer);
    }
  }

  @Test
  void oneCaForMembersAndClientsIsRefused() throws Exception {
    String[] arguments = bothPorts(membersCa).toArray(String[]::new);
    assertThatThrownBy(() -> start(arguments))
        .hasMessageStartingWith("balsa.remote.ca-file: trusts a CA of balsa.peer.ca-file");
    assertThat(data()).doesNotExist();
  }

  @Test
  void aCaThatTheMembersCaHasIssuedIsRefusedForClients() throws Exception {
    X509Bundle intermediate =
        new CertificateBuilder()
            .subject("CN=clients")
            .setIsCertificateAuthority(true)
            .buildIssuedBy(membersCa);
    String[] arguments = bothPorts(intermediate).toArray(String[]::new);
    assertThatThrownBy(() -> start(arguments)).hasMessageContaining("use two CAs");
  }

  @Test
  void aClientIsDeniedOnItsOpenConnectionOnceItIsRevoked() throws Exception {
    X509Bundle own = issue(clientsCa);
    List<String> arguments = bothPorts(clientsCa);
    arguments.add("--remote.crl-file=" + revoke(issue(clientsCa)));
    try (var client =
        RemoteClient.builder(startReady(arguments.toArray(String[]::new)).remoteAddress())
            .tls(own.toKeyManagerFactory(), membersCa.toTrustManagerFactory())
            .build(Total.PROTOCOL)) {
      assertThat(client.query(0L).get()).isZero();
      revoke(own);
      await(() -> client.query(0L).handle((total, failure) -> failure != null).join());
      assertThatThrownBy(client.query(0L)::get).hasMessageContaining("has been revoked");
    }
  }

  /** Returns the list's file, which then names only this certificate. */
  private Path revoke(X509Bundle revoked) throws Exception {
    Date now = Date.from(Instant.now());
    var list =
        new JcaX509v2CRLBuilder(clientsCa.getCertificate(), now)
            .addCRLEntry(revoked.getCertificate().getSerialNumber(), now, 0)
            .build(
                new JcaContentSignerBuilder("SHA256withECDSA")
                    .build(clientsCa.getKeyPair().getPrivate()));
    return Files.write(directory.resolve("crl"), list.getEncoded());
  }

  @Test
  void aRevokedClientIsRefused() throws Exception {
    X509Bundle revoked = issue(clientsCa);
    List<String> arguments = bothPorts(clientsCa);
    arguments.add("--remote.crl-file=" + revoke(revoked));
    String remote = startReady(arguments.toArray(String[]::new)).remoteAddress();
    assertThat(query(remote, issue(clientsCa), membersCa, DEADLINE)).isZero();
    assertThatThrownBy(() -> query(remote, revoked, membersCa, Duration.ofSeconds(1)))
        .hasCauseInstanceOf(RemoteRefusedException.class);
  }
}
