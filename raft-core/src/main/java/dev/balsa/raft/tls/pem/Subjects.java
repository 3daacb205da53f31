// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.NullMarked;

/** The names in certificates. */
@NullMarked
public final class Subjects {
  /** RFC 2253 has no keyword for this attribute, so the JDK would print its value in hex. */
  private static final Map<String, String> KEYWORDS =
      Map.of("1.2.840.113549.1.9.1", "emailAddress");

  private static final Integer DNS_NAME = 2;

  private Subjects() {}

  /** For display only. It may contain control characters. */
  public static String textOf(X509Certificate certificate) {
    return certificate.getSubjectX500Principal().getName(X500Principal.RFC2253, KEYWORDS);
  }

  /** Throws unless an alternative name is this host's, or a wildcard for its first label. */
  public static void requireDnsName(X509Certificate certificate, String dialed)
      throws CertificateException {
    String host = dialed.replaceFirst("\\.$", "");
    String wildcard = host.replaceFirst("^[^.]+(?=\\.)", "*");
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    for (List<?> name : names == null ? List.<List<?>>of() : names) {
      if (DNS_NAME.equals(name.get(0))
          && name.get(1) instanceof String text
          && (text.equalsIgnoreCase(host) || text.equalsIgnoreCase(wildcard))) {
        return;
      }
    }
    throw new CertificateException("no subject alternative name matches " + host);
  }
}
