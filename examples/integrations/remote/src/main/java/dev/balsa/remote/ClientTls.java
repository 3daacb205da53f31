// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.tls.pem.UnderscoreHostCheck;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.NullMarked;

/** The sources of a client's key and trusted CAs. Only the client's loop calls them. */
@NullMarked
record ClientTls(Supplier<KeyManager> keys, Supplier<TrustManager> servers) {
  private static final List<String> KEY_TYPES = List.of("EC", "RSA", "RSASSA-PSS", "EdDSA");

  ChannelCredentials credentials(String host) {
    TrustManager trust = Objects.requireNonNull(servers.get(), "the trust manager is null");
    return TlsChannelCredentials.newBuilder()
        .keyManager(Objects.requireNonNull(keys.get(), "the key manager is null"))
        .trustManager(UnderscoreHostCheck.forHost(host, trust))
        .build();
  }

  /**
   * The certificates that a new connection could present; empty if they are unknown. A renewal
   * changes these, whereas a key manager may stay the same object, or be a new one each time.
   */
  Set<X509Certificate> certificates() {
    Set<X509Certificate> found = new HashSet<>();
    try {
      if (keys.get() instanceof X509KeyManager manager) {
        for (String type : KEY_TYPES) {
          String[] aliases = manager.getClientAliases(type, null);
          for (String alias : aliases == null ? new String[0] : aliases) {
            found.addAll(List.of(manager.getCertificateChain(alias)));
          }
        }
      }
      return Set.copyOf(found);
    } catch (RuntimeException e) {
      return Set.of(); // the next connection reports what is wrong with the manager
    }
  }
}
