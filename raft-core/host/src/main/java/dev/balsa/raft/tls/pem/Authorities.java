// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;

/** Compares the certificate authorities (CAs) that the peer port and the remote port trust. */
@NullMarked
public final class Authorities {
  private Authorities() {}

  /** The CAs that a trust manager names. */
  public static List<X509Certificate> of(TrustManager trust) {
    X509Certificate[] issuers =
        trust instanceof X509TrustManager named ? named.getAcceptedIssuers() : null;
    return issuers == null ? List.of() : List.of(issuers);
  }

  /**
   * Whether the members would trust a client's certificate. They do if a CA of the clients is one
   * of theirs, or was issued by one of theirs, because a client can present that chain. Keys are
   * compared, because a renewed CA certificate verifies all that the old one did.
   */
  public static boolean letClientActAsMember(
      List<X509Certificate> ofMembers, List<X509Certificate> ofClients) {
    return ofMembers.stream()
        .anyMatch(members -> ofClients.stream().anyMatch(clients -> covers(members, clients)));
  }

  private static boolean covers(X509Certificate authority, X509Certificate other) {
    if (authority.getPublicKey().equals(other.getPublicKey())) {
      return true;
    }
    try {
      other.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException signedByAnotherKey) {
      return false;
    }
  }
}
