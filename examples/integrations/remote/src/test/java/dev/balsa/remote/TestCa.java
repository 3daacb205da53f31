// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.netty.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/** A certificate authority whose certificates name 127.0.0.1. */
public final class TestCa {
  public final Path file;
  final X509Bundle root;

  public TestCa(Path directory) throws Exception {
    // All have the same name, so that a client also presents a certificate of the wrong one.
    root =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=ca")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    file =
        Files.writeString(Files.createTempFile(directory, "ca", ".pem"), root.getCertificatePEM());
  }

  X509Bundle issue(String subject) throws Exception {
    return new CertificateBuilder()
        .ecp256()
        .subject(subject)
        .addSanIpAddress("127.0.0.1")
        .addSanDnsName("pod-0.invalid")
        .buildIssuedBy(root);
  }

  /** A certificate with a life of 100 days, of which this many are left; negative if expired. */
  public X509Bundle withDaysLeft(String subject, int days) throws Exception {
    Instant end = Instant.now().plus(Duration.ofDays(days));
    return new CertificateBuilder()
        .ecp256()
        .subject(subject)
        .notBefore(end.minus(Duration.ofDays(100)))
        .notAfter(end)
        .buildIssuedBy(root);
  }

  /** One file with a new key and its certificate. */
  public Path pem(String subject) throws Exception {
    return write(issue(subject));
  }

  private Path write(X509Bundle issued) throws Exception {
    return Files.writeString(
        Files.createTempFile(file.getParent(), "key", ".pem"),
        issued.getPrivateKeyPEM() + issued.getCertificatePEM());
  }

  /** As {@link #pem}, from a new intermediate CA, whose certificate the file may omit. */
  public Path pemOfIntermediate(boolean isComplete) throws Exception {
    X509Bundle middle =
        new CertificateBuilder()
            .subject("CN=middle")
            .setIsCertificateAuthority(true)
            .buildIssuedBy(root);
    X509Bundle leaf =
        new CertificateBuilder()
            .subject("CN=host")
            .addSanIpAddress("127.0.0.1")
            .buildIssuedBy(middle);
    return Files.writeString(
        Files.createTempFile(file.getParent(), "key", ".pem"),
        leaf.getPrivateKeyPEM()
            + (isComplete ? leaf.getCertificatePathPEM() : leaf.getCertificatePEM()));
  }

  public Certificates certificates(String subject, TestCa trusted) throws Exception {
    Path pem = pem(subject);
    return Certificates.of(pem, pem, trusted.file);
  }

  /** A server's certificate with one DNS name, which the builder would refuse for an underscore. */
  public Certificates certificatesOfHost(String name) throws Exception {
    // In DER, a sequence of one dNSName.
    ByteArrayOutputStream names = new ByteArrayOutputStream();
    names.writeBytes(
        new byte[] {0x30, (byte) (name.length() + 2), (byte) 0x82, (byte) name.length()});
    names.writeBytes(name.getBytes(StandardCharsets.US_ASCII));
    X509Bundle issued =
        new CertificateBuilder()
            .ecp256()
            .subject("CN=host")
            .addExtensionOctetString("2.5.29.17", false, names.toByteArray())
            .buildIssuedBy(root);
    Path pem = write(issued);
    return Certificates.of(pem, pem, file);
  }
}
