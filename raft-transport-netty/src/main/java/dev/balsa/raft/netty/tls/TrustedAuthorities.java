// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The CAs that one {@link Certificates} trusts, and those that it refuses. For any thread. */
@NullMarked
final class TrustedAuthorities {
  /** One for each remote port that has been started with these certificates or beside them. */
  private final List<Predicate<List<X509Certificate>>> refusals = new CopyOnWriteArrayList<>();

  private volatile List<X509Certificate> current = List.of();

  List<X509Certificate> current() {
    return current;
  }

  void refuse(Predicate<List<X509Certificate>> isShared) {
    refusals.add(isShared);
  }

  /** Records the CAs of a trust manager that is about to be used, or throws if they are refused. */
  void adopt(X509TrustManager trust, @Nullable Path file) throws IOException {
    List<X509Certificate> changed = List.of(trust.getAcceptedIssuers());
    if (refusals.stream().anyMatch(isShared -> isShared.test(changed))) {
      throw new IOException(
          "with the CAs in %s, the peer port would trust the clients' CA, so a client could act as a member; use two CAs"
              .formatted(file));
    }
    current = changed;
  }
}
