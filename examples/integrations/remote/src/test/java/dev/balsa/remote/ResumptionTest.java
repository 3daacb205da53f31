// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Date;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each new connection is checked against the current trust, whatever session it offers. */
@Tag("slow")
class ResumptionTest extends RemoteFixture {
  /** Returns the first byte from the server, or -1. Reading also receives the session ticket. */
  private static int connect(SSLContext client, int port, String version) throws IOException {
    try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", port)) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setProtocols(new String[] {version});
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      return socket.getInputStream().read();
    }
  }

  private static void revoke(Path list, TestCa ca, X509Bundle bundle) throws Exception {
    Date now = Date.from(Instant.now());
    var builder = new JcaX509v2CRLBuilder(ca.root.getCertificate(), now);
    if (bundle != null) {
      builder.addCRLEntry(bundle.getCertificate().getSerialNumber(), now, 0);
    }
    var signer =
        new JcaContentSignerBuilder("SHA256withECDSA").build(ca.root.getKeyPair().getPrivate());
    Files.write(list, builder.build(signer).getEncoded());
  }

  @ParameterizedTest
  @CsvSource({"TLSv1.2, true", "TLSv1.3, true", "TLSv1.2, false", "TLSv1.3, false"})
  @Tag("slow")
  void aClientWithATicketIsRefusedOnceItIsNoLongerTrusted(String version, boolean isRevoked)
      throws Exception {
    TestCa ca = new TestCa(directory);
    Path trusted = Files.copy(ca.file, directory.resolve("trusted"));
    Path list = directory.resolve("crl");
    revoke(list, ca, null);
    Path own = ca.pem("CN=host");
    Certificates tls = Certificates.of(own, own, trusted, list);
    int port =
        closing(
                single(server -> server)
                    .builder()
                    .tls(tls.keyManager(), tls.trustManager())
                    .start())
            .port();
    X509Bundle ops = ca.issue("CN=ops");
    SSLContext client = SSLContext.getInstance("TLS");
    client.init(
        ops.toKeyManagerFactory().getKeyManagers(),
        ca.root.toTrustManagerFactory().getTrustManagers(),
        null);
    for (int i = 0; i < 2; i++) {
      assertThat(connect(client, port, version)).as("the start of HTTP/2's settings").isZero();
    }
    assertThat(client.getClientSessionContext().getIds().hasMoreElements())
        .as("the client has a session to offer")
        .isTrue();

    if (isRevoked) {
      revoke(list, ca, ops);
    } else {
      Files.writeString(trusted, "Another CA\n" + Files.readString(new TestCa(directory).file));
    }

    assertThatThrownBy(() -> connect(client, port, version)).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void theClientResumesNoSession(String version) throws Exception {
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    ResumingServer server = closing(new ResumingServer(tls, version));
    SSLContext ordinary = ResumingServer.context(tls);
    connect(ordinary, server.port(), version);
    connect(ordinary, server.port(), version);
    assertThat(server.sessions.take())
        .as("an ordinary client resumes")
        .isEqualTo(server.sessions.take());

    var _ =
        client(
                RemoteClient.builder("127.0.0.1:" + server.port())
                    .tls(tls.keyManager(), tls.trustManager()))
            .query("total");

    assertThat(server.sessions.take()).isNotEqualTo(server.sessions.take());
  }
}
