// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls;

import dev.balsa.raft.tls.pem.Subjects;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509KeyManager;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A certificate chain that a port presents, leaf first.
 *
 * @param name its file, or else its subject
 * @param isForServer false if it is for outgoing connections
 */
@NullMarked
record PresentedChain(String name, List<X509Certificate> certificates, boolean isForServer) {
  private static final List<String> KEY_TYPES = List.of("EC", "RSA", "RSASSA-PSS", "EdDSA");

  /** Adds the chains that a handshake would choose; a key store may also hold unused ones. */
  static void addAll(List<PresentedChain> all, KeyManager keys) {
    for (String type : KEY_TYPES) {
      String[] types = {type};
      if (keys instanceof X509ExtendedKeyManager manager) {
        add(all, manager, manager.chooseEngineServerAlias(type, null, null), true);
        add(all, manager, manager.chooseEngineClientAlias(types, null, null), false);
      } else if (keys instanceof X509KeyManager manager) {
        add(all, manager, manager.chooseServerAlias(type, null, null), true);
      }
    }
  }

  private static void add(
      List<PresentedChain> all,
      X509KeyManager manager,
      @Nullable String alias,
      boolean isForServer) {
    X509Certificate[] chain = alias == null ? null : manager.getCertificateChain(alias);
    if (chain != null) {
      String name =
          manager instanceof CertificateSource source
              ? source.name(isForServer)
              : Subjects.textOf(chain[0]);
      all.add(new PresentedChain(name, List.of(chain), isForServer));
    }
  }

  /** The CA at which the chain ends. */
  X500Principal lastIssuer() {
    return certificates.get(certificates.size() - 1).getIssuerX500Principal();
  }

  /** Whether it contains this CA, and leads on to another. */
  boolean hasIntermediate(X500Principal ca) {
    return !ca.equals(lastIssuer())
        && certificates.stream()
            .skip(1)
            .anyMatch(each -> each.getSubjectX500Principal().equals(ca));
  }
}
