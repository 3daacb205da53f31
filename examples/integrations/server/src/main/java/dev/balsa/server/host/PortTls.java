// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.tls.pem.Authorities;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;

/**
 * The certificate of one port and the CAs that it trusts. Both may be renewed at any time.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface PortTls {
  /** The certificates for the peer port. It may keep a file in {@code dataDirectory}. */
  Certificates forPeers(Path dataDirectory) throws GeneralSecurityException, IOException;

  KeyManager keys();

  X509TrustManager trust();

  /** Whether the peer port would trust a certificate from the clients' CAs. */
  static boolean shareAuthority(X509TrustManager members, X509TrustManager clients) {
    return Authorities.letClientActAsMember(members, clients);
  }
}
