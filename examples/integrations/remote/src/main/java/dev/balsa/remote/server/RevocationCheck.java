// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.tls.pem.Authorities;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out whether one connection's certificate has been revoked since its handshake. A client
 * could otherwise keep its access for as long as it keeps the connection.
 *
 * <p><b>Threads.</b> Any. A race only repeats a check.
 */
@NullMarked
final class RevocationCheck {
  /** A check looks at the list's file, which would cost too much for each request. */
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Supplier<TrustManager> trust;
  private final List<X509Certificate> chain;
  private volatile long checkedNanos = System.nanoTime() - INTERVAL_NANOS;
  private volatile boolean isRevoked;

  RevocationCheck(Supplier<TrustManager> trust, List<X509Certificate> chain) {
    this.trust = trust;
    this.chain = chain;
  }

  /** Once true, it stays so for this connection. */
  boolean isRevoked() {
    long now = System.nanoTime();
    if (!isRevoked && now - checkedNanos >= INTERVAL_NANOS) {
      checkedNanos = now;
      if (trust.get() instanceof Authorities.Reloading lists && lists.isRevoked(chain)) {
        isRevoked = true;
      }
    }
    return isRevoked;
  }
}
