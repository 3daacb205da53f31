// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;

/**
 * The current SSL bundle of one port. It follows Spring's updates, so that new connections are
 * checked against the current CAs.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class PortTls {
  private static final Logger LOG = LoggerFactory.getLogger(PortTls.class);

  /** Building the managers of a bundle is too slow to repeat for each connection. */
  private record Current(TlsBundle bundle, KeyManager keys, TrustManager trust) {}

  private record Peers(Certificates certificates, Path caFile) {}

  private final String name;
  private volatile Current current;
  private @Nullable PortTls otherPort;
  private @Nullable Peers peers;

  private PortTls(String name, SslBundle bundle) throws GeneralSecurityException {
    this.name = name;
    this.current = read(name, bundle);
  }

  static PortTls load(SslBundles bundles, String name) throws GeneralSecurityException {
    PortTls tls = new PortTls(name, bundles.getBundle(name));
    bundles.addBundleUpdateHandler(name, tls::update);
    return tls;
  }

  private static Current read(String name, SslBundle bundle) throws GeneralSecurityException {
    TlsBundle checked = TlsBundle.of(name, bundle);
    return new Current(
        checked,
        bundle.getManagers().getKeyManagers()[0],
        bundle.getManagers().getTrustManagers()[0]);
  }

  /** Returns whether the two ports trust different CAs. Updates that change this are refused. */
  boolean separateFrom(PortTls other) {
    setOtherPort(other);
    other.setOtherPort(this);
    return !current.bundle.sharesAuthorityWith(other.current.bundle);
  }

  private synchronized void setOtherPort(PortTls other) {
    otherPort = other;
  }

  synchronized Certificates forPeers(Path caFile) throws GeneralSecurityException, IOException {
    TlsBundle bundle = current.bundle;
    bundle.writeAuthorities(caFile);
    Certificates certificates =
        Certificates.builder().identity(bundle.chain(), bundle.key()).authorities(caFile).build();
    peers = new Peers(certificates, caFile);
    return certificates;
  }

  void secure(RemoteServer.Builder server) {
    server.reloadingTls(() -> current.keys, () -> current.trust);
  }

  void secure(RemoteClient.Builder client) {
    client.reloadingTls(() -> current.keys, () -> current.trust);
  }

  /** Whether a port with this bundle accepts a client with the same one. */
  boolean trustsItself() {
    try {
      X509Certificate[] chain = current.bundle.chain().toArray(X509Certificate[]::new);
      ((X509TrustManager) current.trust)
          .checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private synchronized void update(SslBundle updated) {
    try {
      Current next = read(name, updated);
      if (otherPort != null && next.bundle.sharesAuthorityWith(otherPort.current.bundle)) {
        throw new IllegalArgumentException(
            "it trusts a CA of SSL bundle '"
                + otherPort.name
                + "', so a client could act as a member; use two CAs");
      }
      if (peers != null) {
        next.bundle.writeAuthorities(peers.caFile);
        peers.certificates.replaceIdentity(next.bundle.chain(), next.bundle.key());
      }
      current = next;
      LOG.info("new connections use the updated SSL bundle '{}'", name);
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      LOG.error(
          "cannot use the updated SSL bundle '{}'; its former certificate and CAs stay in use: {}",
          name,
          e.toString());
    }
  }
}
