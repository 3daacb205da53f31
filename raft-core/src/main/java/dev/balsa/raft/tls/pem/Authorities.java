// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;

/** Keeps the certificate authorities (CAs) of the peer port and of the remote port apart. */
@NullMarked
public final class Authorities {
  /**
   * A trust manager that reads its CAs and revocation lists again when they change. For any thread.
   */
  public interface Reloading {
    /** The CAs in use. It takes no lock, because the other port asks during its own reload. */
    List<X509Certificate> loadedAuthorities();

    /** From now on, the former CAs stay in use if the file's are such that this is true. */
    void refuseAuthorities(Predicate<List<X509Certificate>> isShared);

    /** Whether a readable revocation list names a certificate of the chain. It may read a file. */
    boolean isRevoked(List<X509Certificate> chain);
  }

  private Authorities() {}

  /**
   * Whether the members would trust a client's certificate. They do if a CA of the clients is one
   * of theirs, or was issued by one of theirs, because a client can present that chain.
   */
  public static boolean letClientActAsMember(TrustManager members, TrustManager clients) {
    return overlap(namedBy(members), namedBy(clients));
  }

  /** Makes either port refuse a changed CA file with which a client could act as a member. */
  public static void keepApart(TrustManager members, Supplier<TrustManager> clients) {
    if (members instanceof Reloading file) {
      file.refuseAuthorities(changed -> overlap(changed, loadedBy(clients.get())));
    }
    if (clients.get() instanceof Reloading file) {
      file.refuseAuthorities(changed -> overlap(loadedBy(members), changed));
    }
  }

  private static List<X509Certificate> loadedBy(TrustManager trust) {
    return trust instanceof Reloading file ? file.loadedAuthorities() : namedBy(trust);
  }

  private static List<X509Certificate> namedBy(TrustManager trust) {
    X509Certificate[] issuers =
        trust instanceof X509TrustManager named ? named.getAcceptedIssuers() : null;
    return issuers == null ? List.of() : List.of(issuers);
  }

  private static boolean overlap(List<X509Certificate> ofMembers, List<X509Certificate> ofClients) {
    return ofMembers.stream()
        .anyMatch(members -> ofClients.stream().anyMatch(clients -> covers(members, clients)));
  }

  /** Compares keys, because a renewed CA certificate verifies all that the old one did. */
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
