// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.tls.CertificateExpiry;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class CertificateRenewalTest {
  @TempDir private Path directory;
  private final X509Bundle root = authority("root").buildSelfSigned();
  private final X509Bundle middle = authority("middle").buildIssuedBy(root);
  private final X509Bundle other = authority("other").buildSelfSigned();
  private Instant now = Instant.now();
  private NettyTransport transport;
  @RegisterExtension final CapturedLog log = new CapturedLog();

  CertificateRenewalTest() throws Exception {}

  @AfterEach
  void close() {
    if (transport != null) {
      transport.close();
    }
  }

  private static CertificateBuilder authority(String name) {
    return new CertificateBuilder().subject("CN=" + name).setIsCertificateAuthority(true);
  }

  private static CertificateBuilder leaf(String host) {
    return new CertificateBuilder().subject("CN=member").addSanIpAddress(host);
  }

  private static CertificateBuilder leaf() {
    return leaf("127.0.0.1");
  }

  private Path write(String name, String key, X509Bundle... certificates) throws Exception {
    StringBuilder text = new StringBuilder(key);
    for (X509Bundle each : certificates) {
      text.append(each.getCertificatePEM());
    }
    Path next = Files.writeString(directory.resolve("next"), text);
    return Files.move(next, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }

  private Path renew(X509Bundle... chain) throws Exception {
    return write("own.pem", chain[0].getPrivateKeyPEM(), chain);
  }

  private Certificates load(X509Bundle... trusted) throws Exception {
    Path own = renew(leaf().buildIssuedBy(middle), middle);
    return Certificates.of(own, own, write("ca.pem", "", trusted));
  }

  private void startPeerPort(Certificates certificates) throws Exception {
    RecordingListener listener = new RecordingListener();
    listener.addresses = Map.of(1L, "127.0.0.1:7000");
    transport = NettyTransport.builder().bind("127.0.0.1:0").tls(certificates).build();
    transport.start(new LogIdentity(1, new MemberId(1, 1), 1), listener);
    assertThat(gauge()).isZero();
  }

  private CertificateExpiry startClientPort() throws Exception {
    var port = new CertificateExpiry("client port", load(other)::keyManager, () -> now);
    assertThat(port.expiring()).isZero();
    return port;
  }

  private long gauge() {
    return CertificateExpiryTest.gauges(transport).get("transport_certificates_expiring");
  }

  private void assertReportedUntilRenewed(String cause) throws Exception {
    assertThat(List.of(gauge(), gauge())).containsOnly(1L);
    assertThat(log.lines("WARN", cause)).singleElement().asString().contains("own.pem");
    renew(leaf().buildIssuedBy(middle), middle);
    assertThat(gauge()).isZero();
  }

  @Test
  @Tag("slow")
  void thePeerPortReportsEachUnusableRenewal() throws Exception {
    startPeerPort(load(root));
    renew(leaf().buildIssuedBy(middle));
    assertReportedUntilRenewed("lacks the intermediate certificate CN=middle");
    renew(leaf().buildIssuedBy(other));
    assertReportedUntilRenewed("would reject it");
    renew(leaf().buildIssuedBy(authority("middle").buildIssuedBy(root)), middle);
    assertReportedUntilRenewed("signature");
    renew(leaf("127.0.0.2").buildIssuedBy(middle), middle);
    assertReportedUntilRenewed("not for the host of 127.0.0.1:7000");
    renew(leaf().addExtendedKeyUsageServerAuth().buildIssuedBy(middle), middle);
    assertReportedUntilRenewed("TLS client authentication");
    renew(leaf().notBefore(now.plusSeconds(3600)).buildIssuedBy(middle), middle);
    assertReportedUntilRenewed("not valid before");
    write("own.pem", other.getPrivateKeyPEM(), leaf().buildIssuedBy(middle));
    assertReportedUntilRenewed("is not that of its certificate");
  }

  @Test
  @Tag("slow")
  void aTrustedIntermediateAndAChangeOfCaAreQuiet() throws Exception {
    startPeerPort(load(root, middle, other));
    renew(leaf().buildIssuedBy(middle));
    assertThat(gauge()).isZero();
    renew(leaf().buildIssuedBy(other));
    assertThat(gauge()).isZero();
    assertThat(log.lines("WARN")).isEmpty();
  }

  @Test
  @Tag("slow")
  void separateCasAreQuiet() throws Exception {
    startPeerPort(load(other));
    renew(leaf().buildIssuedBy(middle), middle, root);
    assertThat(gauge()).isZero();
    renew(leaf().buildIssuedBy(root));
    assertThat(gauge()).isZero();
    assertThat(log.lines("WARN")).isEmpty();
  }

  @Test
  void aMissingIntermediateCountsUnlessClientsAcceptTheChain() throws Exception {
    CertificateExpiry port = startClientPort();
    renew(leaf().buildIssuedBy(middle));
    assertThat(port.expiring()).isOne();
    X509Bundle second = leaf().buildIssuedBy(middle);
    renew(second);
    assertThat(port.expiring()).isOne();
    port.onAccepted(List.of(second.getCertificate()));
    assertThat(port.expiring()).isZero();
    port.onRejected();
    assertThat(port.expiring()).isOne();
  }

  @Test
  void aMisconfiguredClientCountsOnlyBrieflyAndUntilAnotherConnects() throws Exception {
    CertificateExpiry port = startClientPort();
    X509Bundle renewed = leaf().buildIssuedBy(root);
    renew(renewed);
    port.onRejected();
    assertThat(port.expiring()).isOne();
    now = now.plus(Duration.ofMinutes(5));
    assertThat(port.expiring()).isZero();
    port.onAccepted(List.of(renewed.getCertificate()));
    port.onRejected();
    assertThat(port.expiring()).isZero();
  }
}
