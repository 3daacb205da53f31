// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.remote.common.Failures;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Who sent a request. Immutable. */
@NullMarked
public final class Caller {
  private final @Nullable X509Certificate certificate;
  private final Optional<String> commonName;

  Caller(@Nullable X509Certificate certificate) {
    this.certificate = certificate;
    this.commonName = certificate().flatMap(Caller::commonNameOf);
  }

  private static Optional<String> commonNameOf(X509Certificate certificate) {
    try {
      // Parsed, because another attribute's value can contain "CN=".
      List<Object> names = new ArrayList<>();
      for (Rdn rdn : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        // One part can have several values, as in CN=ops+CN=zed.
        Attribute values = rdn.toAttributes().get("CN");
        if (values != null) {
          names.addAll(Collections.list(values.getAll()));
        }
      }
      return names.size() == 1 && names.get(0) instanceof String name
          ? Optional.of(name)
          : Optional.empty();
    } catch (NamingException e) {
      return Optional.empty();
    }
  }

  /** The verified client certificate; empty without TLS. */
  public Optional<X509Certificate> certificate() {
    return Optional.ofNullable(certificate);
  }

  /** The certificate's common name, if it has exactly one. */
  public Optional<String> commonName() {
    return commonName;
  }

  /** The certificate's subject, without control characters. */
  @Override
  public String toString() {
    return certificate == null
        ? "a client without a certificate"
        : Failures.oneLine(certificate.getSubjectX500Principal().getName());
  }
}
