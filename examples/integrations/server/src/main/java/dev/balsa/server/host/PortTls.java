// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.netty.tls.Certificates;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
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

  /** Compares keys, because a renewed CA certificate verifies all that the old one did. */
  static boolean shareAuthority(X509TrustManager one, X509TrustManager other) {
    return !Collections.disjoint(authorityKeys(one), authorityKeys(other));
  }

  private static List<PublicKey> authorityKeys(X509TrustManager trust) {
    return Stream.of(trust.getAcceptedIssuers()).map(X509Certificate::getPublicKey).toList();
  }
}
