// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.netty.tls.CertificatesBuilder;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Where the certificates for one kind of connection are.
 *
 * @param certificate who this member is
 * @param key the certificate's private key
 * @param authorities whom to believe; null for those that the JVM believes
 * @param revocations certificate revocation lists; null for none
 * @param options the other settings; where they ask for a generated certificate, {@code
 *     certificate} and {@code key} are null
 */
public record TlsFiles(
    Path certificate, Path key, Path authorities, Path revocations, CertificateOptions options) {
  /** Without further options. */
  public TlsFiles(Path certificate, Path key, Path authorities, Path revocations) {
    this(certificate, key, authorities, revocations, CertificateOptions.NONE);
  }

  /**
   * Reads them, now and when they change.
   *
   * @throws IOException naming the file that cannot be used
   */
  public Certificates open() throws IOException {
    return builder().identity(certificate, key).build();
  }

  /** Has everything but the identity. */
  CertificatesBuilder builder() {
    return options.applyTo(
        Certificates.builder().authorities(authorities).revocations(revocations));
  }
}
