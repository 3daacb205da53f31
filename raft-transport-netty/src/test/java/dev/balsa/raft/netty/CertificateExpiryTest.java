// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.RecordingListener;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.tls.CertificateExpiry;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class CertificateExpiryTest {
  @RegisterExtension final CapturedLog log = new CapturedLog();
  @TempDir private Path directory;
  private final Instant today = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private Instant now = today;

  private Instant day(int day) {
    return today.plus(Duration.ofDays(day));
  }

  private CertificateBuilder valid(String name, int firstDay, int lastDay) {
    return new CertificateBuilder()
        .ecp256()
        .subject("CN=" + name)
        .notBefore(day(firstDay))
        .notAfter(day(lastDay));
  }

  private X509Bundle root() throws Exception {
    return valid("root", -1000, 9000).setIsCertificateAuthority(true).buildSelfSigned();
  }

  private Path write(X509Bundle bundle) throws IOException {
    return Files.writeString(
        directory.resolve("own.pem"), bundle.getPrivateKeyPEM() + bundle.getCertificatePathPEM());
  }

  private Certificates load(X509Bundle bundle) throws IOException {
    Path file = write(bundle);
    return Certificates.of(file, file, file);
  }

  @Test
  void warningsBeginInTheLastTenthAndRepeatDaily() throws Exception {
    Certificates certificates = load(valid("member", 0, 1000).buildIssuedBy(root()));
    CertificateExpiry expiry = new CertificateExpiry("port", certificates::keyManager, () -> now);

    now = day(900).minusSeconds(2);
    assertThat(expiry.check()).isEqualTo(Duration.ofSeconds(2));
    assertThat(expiry.expiring()).isZero();
    assertThat(log.lines("WARN")).isEmpty();

    now = day(900);
    expiry.check();
    now = day(901).minusSeconds(1);
    expiry.check();
    assertThat(expiry.expiring()).isOne();
    assertThat(log.lines("WARN", "CN=member of the port expires at " + day(1000))).hasSize(1);

    now = day(901);
    expiry.check();
    assertThat(log.lines("WARN", "expires at")).hasSize(2);

    now = day(1000);
    expiry.check();
    assertThat(log.lines("WARN", "has expired at " + day(1000))).hasSize(1);
  }

  @Test
  void anIntermediateCertificateCounts() throws Exception {
    X509Bundle middle =
        valid("middle", -95, 5).setIsCertificateAuthority(true).buildIssuedBy(root());
    Certificates certificates = load(valid("member", 0, 365).buildIssuedBy(middle));
    CertificateExpiry expiry = new CertificateExpiry("port", certificates::keyManager, () -> now);
    expiry.check();

    assertThat(certificates.expires()).isEqualTo(day(5));
    assertThat(expiry.expirySeconds()).isEqualTo(day(5).getEpochSecond());
    assertThat(log.lines("WARN")).singleElement().asString().contains("CN=middle");
  }

  @Test
  @Tag("slow")
  void theTransportWarnsAndSeesARenewalWithoutAHandshake() throws Exception {
    X509Bundle root = root();
    Certificates certificates = load(valid("member", -95, 5).buildIssuedBy(root));
    NettyTransport transport =
        NettyTransport.builder().bind("127.0.0.1:0").tls(certificates).build();
    try {
      transport.start(new LogIdentity(1, new MemberId(1, 1), 1), new RecordingListener());
      assertThat(log.lines("WARN", "of the peer port expires at " + day(5))).hasSize(1);
      assertThat(gauges(transport))
          .containsEntry("transport_certificates_expiring", 1L)
          .containsEntry("transport_certificate_expiry_timestamp_seconds", day(5).getEpochSecond());

      write(valid("renewed-member", 0, 100).buildIssuedBy(root));
      assertThat(gauges(transport))
          .containsEntry("transport_certificates_expiring", 0L)
          .containsEntry(
              "transport_certificate_expiry_timestamp_seconds", day(100).getEpochSecond());
    } finally {
      transport.close();
    }
  }

  static Map<String, Long> gauges(NettyTransport transport) {
    Map<String, Long> values = new TreeMap<>();
    transport.visitMetrics(
        new MetricVisitor() {
          @Override
          public void counter(Metric metric, LongSupplier value) {}

          @Override
          public void gauge(Metric metric, LongSupplier value) {
            values.put(metric.name(), value.getAsLong());
          }

          @Override
          public void histogram(Metric metric, HostMetrics.Histogram unused) {}
        });
    return values;
  }
}
