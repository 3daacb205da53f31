// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.tls;

import dev.balsa.raft.netty.address.CertificateHosts;
import dev.balsa.raft.tls.pem.Authorities;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Validates the other side's certificate: its chain, its revocation and its names. */
@NullMarked
final class PeerCheck extends X509ExtendedTrustManager implements Authorities.Reloading {
  /** One attribute of an RFC 2253 name. Anchored, so that a value cannot pose as an attribute. */
  private static final Pattern ATTRIBUTE =
      Pattern.compile("\\G([^=]+)=((?:[^,+\\\\]++|\\\\.)*+)[,+]?", Pattern.DOTALL);

  private interface ChainCheck {
    void run(X509ExtendedTrustManager trust) throws CertificateException;
  }

  private final @Nullable Supplier<X509ExtendedTrustManager> chains;
  private final TrustedAuthorities trusted;
  private final @Nullable RevocationLists revocations;
  private final List<String> commonNames;
  private final List<String> hosts;

  /**
   * An empty list allows every name.
   *
   * @param chains validates chains against the current CAs; null to accept any certificate
   */
  PeerCheck(
      @Nullable Supplier<X509ExtendedTrustManager> chains,
      TrustedAuthorities trusted,
      @Nullable RevocationLists revocations,
      List<String> commonNames,
      List<String> hosts) {
    this.chains = chains;
    this.trusted = trusted;
    this.revocations = revocations;
    this.commonNames = commonNames;
    this.hosts = hosts;
  }

  private void check(X509Certificate[] chain, ChainCheck chainCheck) throws CertificateException {
    if (chains == null) {
      return;
    }
    if (revocations != null) {
      revocations.check(chain);
    }
    chainCheck.run(chains.get());
    if (!commonNames.isEmpty() && !commonNames.contains(commonName(chain[0]))) {
      throw new CertificateException(
          "its common name '" + commonName(chain[0]) + "' is not among the allowed " + commonNames);
    }
    for (String host : hosts) {
      if (CertificateHosts.isFor(chain[0], host)) {
        return;
      }
    }
    if (!hosts.isEmpty()) {
      throw new CertificateException(
          "its certificate is for "
              + CertificateHosts.namesOf(chain[0])
              + ", not for one of the allowed "
              + hosts);
    }
  }

  /** The most specific common name; empty if there is none. */
  private static String commonName(X509Certificate certificate) {
    Matcher attribute = ATTRIBUTE.matcher(certificate.getSubjectX500Principal().getName());
    while (attribute.find()) {
      if (attribute.group(1).equals("CN")) {
        return attribute.group(2).replaceAll("\\\\(\\D)", "$1");
      }
    }
    return "";
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain, trust -> trust.checkClientTrusted(chain, type, engine));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain, trust -> trust.checkClientTrusted(chain, type, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, trust -> trust.checkClientTrusted(chain, type));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain, trust -> trust.checkServerTrusted(chain, type, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain, trust -> trust.checkServerTrusted(chain, type, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, trust -> trust.checkServerTrusted(chain, type));
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return chains == null ? new X509Certificate[0] : chains.get().getAcceptedIssuers();
  }

  @Override
  public List<X509Certificate> loadedAuthorities() {
    return trusted.current();
  }

  @Override
  public void refuseAuthorities(Predicate<List<X509Certificate>> isShared) {
    trusted.refuse(isShared);
  }

  @Override
  public boolean isRevoked(List<X509Certificate> chain) {
    return revocations != null && revocations.namesAnyOf(chain);
  }
}
