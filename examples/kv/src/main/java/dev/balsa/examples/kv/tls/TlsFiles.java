// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

import dev.balsa.raft.netty.tls.Certificates;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Where the certificates for one kind of connection are.
 *
 * @param certificate who this member is
 * @param key the certificate's private key
 * @param authorities whom to believe; null for those that the JVM believes
 * @param revocations certificate revocation lists; null for none
 */
public record TlsFiles(Path certificate, Path key, Path authorities, Path revocations) {
  /** Without revocation lists. */
  public TlsFiles(Path certificate, Path key, Path authorities) {
    this(certificate, key, authorities, null);
  }

  /**
   * Reads them, now and when they change.
   *
   * @throws IOException naming the file that cannot be used
   */
  public Certificates open() throws IOException {
    return Certificates.of(certificate, key, authorities, revocations);
  }
}
