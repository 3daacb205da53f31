// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.host.PortTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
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
final class BundleTls implements PortTls {
  private static final Logger LOG = LoggerFactory.getLogger(BundleTls.class);

  /** Building the managers of a bundle is too slow to repeat for each connection. */
  private record Current(TlsBundle bundle, KeyManager keys, X509TrustManager trust) {}

  private record Peers(Certificates certificates, Path caFile) {}

  private final String name;
  private volatile Current current;
  private @Nullable BundleTls otherPort;
  private @Nullable Peers peers;

  private BundleTls(String name, SslBundle bundle) throws GeneralSecurityException {
    this.name = name;
    this.current = read(name, bundle);
  }

  static BundleTls load(SslBundles bundles, String name) throws GeneralSecurityException {
    BundleTls tls = new BundleTls(name, bundles.getBundle(name));
    bundles.addBundleUpdateHandler(name, tls::update);
    return tls;
  }

  private static Current read(String name, SslBundle bundle) throws GeneralSecurityException {
    TlsBundle checked = TlsBundle.of(name, bundle);
    return new Current(
        checked,
        bundle.getManagers().getKeyManagers()[0],
        (X509TrustManager) bundle.getManagers().getTrustManagers()[0]);
  }

  /** Refuses later updates that trust a CA of the other port. */
  synchronized void keepSeparateFrom(BundleTls other) {
    otherPort = other;
  }

  @Override
  public synchronized Certificates forPeers(Path dataDirectory)
      throws GeneralSecurityException, IOException {
    if (!Files.isDirectory(dataDirectory)) {
      Files.createDirectories(dataDirectory);
    }
    Path caFile = dataDirectory.resolve("peer-ca.pem");
    TlsBundle bundle = current.bundle;
    bundle.writeAuthorities(caFile);
    Certificates certificates =
        Certificates.builder().identity(bundle.chain(), bundle.key()).authorities(caFile).build();
    peers = new Peers(certificates, caFile);
    return certificates;
  }

  @Override
  public KeyManager keys() {
    return current.keys;
  }

  @Override
  public X509TrustManager trust() {
    return current.trust;
  }

  void secure(RemoteClient.Builder client) {
    client.reloadingTls(() -> current.keys, () -> current.trust);
  }

  /** Whether a port with this bundle accepts a client with the same one. */
  boolean trustsItself() {
    try {
      X509Certificate[] chain = current.bundle.chain().toArray(X509Certificate[]::new);
      current.trust.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private synchronized void update(SslBundle updated) {
    try {
      Current next = read(name, updated);
      if (otherPort != null
          && (peers != null
              ? PortTls.shareAuthority(next.trust, otherPort.trust())
              : PortTls.shareAuthority(otherPort.trust(), next.trust))) {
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
