// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;

/**
 * Verifies a server whose host name has an underscore. Container platforms hand out such names, but
 * the JVM's own check rejects them, whatever the certificate says.
 */
@NullMarked
public final class UnderscoreHostCheck extends X509ExtendedTrustManager {
  private final String host;
  private final X509TrustManager chains;

  private UnderscoreHostCheck(String host, X509TrustManager chains) {
    this.host = host;
    this.chains = chains;
  }

  /** The manager for connections to this host. For any other name it is {@code trust} itself. */
  public static TrustManager forHost(String host, TrustManager trust) {
    return host.contains("_") && trust instanceof X509TrustManager chains
        ? new UnderscoreHostCheck(host, chains)
        : trust;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    chains.checkServerTrusted(chain, type);
    // That has validated only the chain, so any certificate of the CA would pass.
    Subjects.requireDnsName(chain[0], host);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("this manager verifies only servers");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return chains.getAcceptedIssuers();
  }
}
