// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Creates the JDK's key and trust managers from keys and certificates in memory. */
@NullMarked
public final class Managers {
  private Managers() {}

  public static X509ExtendedKeyManager keys(String alias, Identity identity)
      throws GeneralSecurityException, IOException {
    KeyStore store = emptyStore();
    store.setKeyEntry(
        alias, identity.key(), new char[0], identity.chain().toArray(X509Certificate[]::new));
    KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
    factory.init(store, new char[0]);
    return (X509ExtendedKeyManager) factory.getKeyManagers()[0];
  }

  /** Trusts these CAs, or the JVM's if they are null. */
  public static X509ExtendedTrustManager trust(X509Certificate @Nullable [] authorities)
      throws GeneralSecurityException, IOException {
    KeyStore store = null;
    if (authorities != null) {
      store = emptyStore();
      for (int i = 0; i < authorities.length; i++) {
        store.setCertificateEntry(Integer.toString(i), authorities[i]);
      }
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    // The store never leaves memory. PKCS12 would run 10,000 rounds of PBKDF2 twice for each key.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }
}
