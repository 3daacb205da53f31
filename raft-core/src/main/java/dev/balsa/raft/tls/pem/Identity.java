// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A private key and its certificate chain, leaf first. */
@NullMarked
public record Identity(PrivateKey key, List<X509Certificate> chain) {
  /** Builds the chain from the leaf upward. Unrelated and repeated certificates are left out. */
  static Identity of(PrivateKey key, X509Certificate leaf, List<X509Certificate> all) {
    List<X509Certificate> chain = new ArrayList<>();
    Optional<X509Certificate> next = Optional.of(leaf);
    while (next.isPresent()) {
      X509Certificate last = next.get();
      chain.add(last);
      next =
          all.stream()
              .filter(each -> each.getSubjectX500Principal().equals(last.getIssuerX500Principal()))
              .filter(each -> !chain.contains(each))
              .findFirst();
    }
    return new Identity(key, List.copyOf(chain));
  }

  /** An intermediate certificate may expire before the leaf. */
  public Instant expires() {
    return Collections.min(chain.stream().map(each -> each.getNotAfter().toInstant()).toList());
  }

  /** Omits the key. */
  @Override
  public String toString() {
    return Subjects.textOf(chain.get(0));
  }
}
