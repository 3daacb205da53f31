// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.netty.tls.CertificatesBuilder;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/** Gives certificates for hosts, as files of a directory. */
final class TestAuthority {
  private static final CertificateBuilder TEMPLATE = new CertificateBuilder().ecp256();

  private final Path directory;
  private final X509Bundle own;
  private int made;

  TestAuthority(Path directory) {
    this.directory = directory;
    try {
      own =
          TEMPLATE.copy().subject("CN=authority").setIsCertificateAuthority(true).buildSelfSigned();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  String pem() {
    return own.getCertificatePEM();
  }

  X509Bundle issue(CertificateBuilder what) {
    try {
      return what.buildIssuedBy(own);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /** Of a member that is found at each of these hosts. */
  Certificates certificates(String... hosts) {
    return certificates(issue(forHosts(hosts)));
  }

  static CertificateBuilder forHosts(String... hosts) {
    GeneralName[] names =
        Stream.of(hosts)
            .map(
                host ->
                    new GeneralName(
                        Character.isDigit(host.charAt(0))
                            ? GeneralName.iPAddress
                            : GeneralName.dNSName,
                        host))
            .toArray(GeneralName[]::new);
    try {
      return TEMPLATE
          .copy()
          .subject("CN=member")
          .addExtensionOctetString(
              Extension.subjectAlternativeName.getId(),
              false,
              new GeneralNames(names).getEncoded());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Certificates certificates(X509Bundle bundle) {
    try {
      return Certificates.of(
          write(bundle.getCertificatePathPEM()),
          write(bundle.getPrivateKeyPEM()),
          write(own.getCertificatePEM()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A builder for a member at this host. */
  CertificatesBuilder builder(String host) throws IOException {
    Path both = file(host);
    return Certificates.builder().identity(both, both).authorities(write(own.getCertificatePEM()));
  }

  /** A new key and its certificate for this host. */
  Path file(String host) throws IOException {
    X509Bundle bundle = issue(forHosts(host));
    return write(bundle.getPrivateKeyPEM() + bundle.getCertificatePathPEM());
  }

  private Path write(String pem) throws IOException {
    return Files.writeString(directory.resolve(System.identityHashCode(this) + "-" + made++), pem);
  }
}
