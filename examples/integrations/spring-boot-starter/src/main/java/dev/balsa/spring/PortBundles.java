// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.remote.RemoteClient;
import dev.balsa.server.host.PortSecurity;
import dev.balsa.server.settings.SettingException;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;

/**
 * The SSL bundles that the properties name, for both ports and for the {@link RemoteClient} bean.
 */
@NullMarked
final class PortBundles {
  private static final String PEER_BUNDLE = "balsa.peer.ssl-bundle";
  private static final String REMOTE_BUNDLE = "balsa.remote.ssl-bundle";
  private static final String CLIENT_BUNDLE = "balsa.remote.client-ssl-bundle";

  final PortSecurity peer;
  final PortSecurity remote;
  private final @Nullable BundleTls tls;
  private final @Nullable BundleTls clientTls;
  private final boolean isCustomized;

  PortBundles(BalsaProperties properties, Supplier<SslBundles> bundles, boolean isCustomized) {
    this.isCustomized = isCustomized;
    BundleTls peerTls = load(bundles, PEER_BUNDLE, properties.peer().sslBundle());
    tls = load(bundles, REMOTE_BUNDLE, properties.remote().sslBundle());
    clientTls = load(bundles, CLIENT_BUNDLE, properties.remote().clientSslBundle());
    require(
        clientTls == null || tls != null || isCustomized, CLIENT_BUNDLE, "needs " + REMOTE_BUNDLE);
    if (tls != null && peerTls != null) {
      tls.keepSeparateFrom(peerTls);
      peerTls.keepSeparateFrom(tls);
    }
    peer = new PortSecurity(peerTls, PEER_BUNDLE, PEER_BUNDLE);
    remote = new PortSecurity(tls, REMOTE_BUNDLE, REMOTE_BUNDLE);
  }

  private static @Nullable BundleTls load(
      Supplier<SslBundles> bundles, String property, @Nullable String name) {
    return name == null ? null : naming(property, () -> BundleTls.load(bundles.get(), name));
  }

  void secure(RemoteClient.Builder client) {
    if (clientTls != null) {
      clientTls.secure(client);
    } else if (tls != null && tls.trustsItself()) {
      tls.secure(client);
    } else if (tls != null) {
      String problem =
          "is not set, and the port would refuse its own certificate from the RemoteClient bean; name a bundle with a certificate from the clients' CA that trusts the servers' CA";
      require(isCustomized, CLIENT_BUNDLE, problem);
      // A customizer may still set TLS. If none does, each call fails with this message.
      client.reloadingTls(failing(problem), failing(problem));
    }
  }

  private static <T> Supplier<T> failing(String problem) {
    return () -> {
      throw new SettingException(CLIENT_BUNDLE, problem);
    };
  }
}
