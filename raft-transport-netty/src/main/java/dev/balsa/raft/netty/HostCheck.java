// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty;

import dev.balsa.raft.netty.address.CertificateHosts;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.NullMarked;

/**
 * Checks that a dialled peer's certificate is for the dialled host, by the same rule that the
 * accepting side uses. The JVM's own check has other rules: it rejects names with an underscore,
 * for one.
 */
@NullMarked
final class HostCheck extends X509ExtendedTrustManager {
  private final X509ExtendedTrustManager chains;
  private final boolean isEnabled;

  /** Adds the check to a trust manager that validates certificate chains. */
  HostCheck(X509ExtendedTrustManager chains, boolean isEnabled) {
    this.isEnabled = isEnabled;
    this.chains = chains;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    chains.checkServerTrusted(chain, type, engine);
    requireHost(chain[0], engine.getPeerHost());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    chains.checkServerTrusted(chain, type, socket);
    requireHost(chain[0], ((SSLSocket) socket).getHandshakeSession().getPeerHost());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("the dialled host is not known");
  }

  /** Without this, any holder of a certificate from the same CA could answer as this member. */
  private void requireHost(X509Certificate certificate, String host) throws CertificateException {
    if (isEnabled && !CertificateHosts.isFor(certificate, host)) {
      throw new CertificateException(
          "its certificate is for "
              + CertificateHosts.namesOf(certificate)
              + ", not for "
              + host
              + "; add that subject alternative name, or correct the address");
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    chains.checkClientTrusted(chain, type, engine);
    // An invalid session gets no ticket, which no later connection could use anyway.
    engine.getHandshakeSession().invalidate();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    chains.checkClientTrusted(chain, type, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    chains.checkClientTrusted(chain, type);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return chains.getAcceptedIssuers();
  }
}
