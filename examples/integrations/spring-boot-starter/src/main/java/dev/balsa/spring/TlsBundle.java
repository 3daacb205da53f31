// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.ssl.SslBundle;

/** An SSL bundle that is fit for mutual TLS. */
@NullMarked
record TlsBundle(SslBundle bundle, String alias, List<X509Certificate> authorities) {
  static TlsBundle of(String name, SslBundle bundle) throws GeneralSecurityException {
    // Without a trust store, a certificate from any public CA would be accepted.
    if (bundle.getStores().getTrustStore() == null) {
      throw unfit(name, "has no truststore; add one with the CAs to trust");
    }
    if (bundle.getOptions().isSpecified()) {
      throw unfit(name, "sets ciphers or protocols, which Balsa would ignore; remove its options");
    }
    List<String> aliases = new ArrayList<>();
    KeyStore keys = bundle.getStores().getKeyStore();
    String wanted = bundle.getKey().getAlias();
    if (keys != null) {
      for (String alias : Collections.list(keys.aliases())) {
        if (keys.isKeyEntry(alias) && (wanted == null || wanted.equalsIgnoreCase(alias))) {
          aliases.add(alias);
        }
      }
    }
    if (aliases.size() != 1) {
      throw unfit(
          name,
          "must select one private key, but selects "
              + aliases
              + "; set its keystore and key.alias");
    }
    X509TrustManager trust = (X509TrustManager) bundle.getManagers().getTrustManagers()[0];
    return new TlsBundle(bundle, aliases.get(0), List.of(trust.getAcceptedIssuers()));
  }

  private static IllegalArgumentException unfit(String name, String problem) {
    return new IllegalArgumentException("SSL bundle '" + name + "' " + problem);
  }

  /**
   * The transport reads CAs only from a file, so they are written there. The key stays in memory.
   */
  void writeAuthorities(Path caFile) throws GeneralSecurityException, IOException {
    StringBuilder pem = new StringBuilder();
    for (X509Certificate authority : authorities) {
      pem.append("-----BEGIN CERTIFICATE-----\n")
          .append(
              Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(authority.getEncoded()))
          .append("\n-----END CERTIFICATE-----\n");
    }
    // An unchanged file is left alone, so that a member can restart on a full disk.
    if (!Files.exists(caFile)
        || !Files.readString(caFile, StandardCharsets.ISO_8859_1).contentEquals(pem)) {
      // A handshake may read the file at any time.
      Path next = Files.writeString(caFile.resolveSibling(caFile.getFileName() + ".tmp"), pem);
      Files.move(next, caFile, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  PrivateKey key() throws GeneralSecurityException {
    String password =
        Optional.ofNullable(bundle.getKey().getPassword())
            .orElse(bundle.getStores().getKeyStorePassword());
    return (PrivateKey)
        bundle
            .getStores()
            .getKeyStore()
            .getKey(alias, password == null ? null : password.toCharArray());
  }

  List<X509Certificate> chain() throws GeneralSecurityException {
    return Stream.of(bundle.getStores().getKeyStore().getCertificateChain(alias))
        .map(X509Certificate.class::cast)
        .toList();
  }
}
