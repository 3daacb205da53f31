// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Internal: watches the certificate chains that one port presents, and warns in the last tenth of a
 * certificate's life. Open connections outlive an expiry, so it would otherwise go unnoticed until
 * the next restarts. The key manager is asked each time, so a renewed certificate is seen.
 *
 * <p><b>Threads.</b> Any. The key manager may read files.
 *
 * @hidden
 */
@NullMarked
@SuppressWarnings("InvalidBlockTag") // javadoc knows @hidden
public final class CertificateExpiry {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateExpiry.class);
  private static final List<String> KEY_TYPES = List.of("EC", "RSA", "RSASSA-PSS", "EdDSA");
  private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final Duration MAX_WARNING_INTERVAL = Duration.ofDays(1);

  private final String port;
  private final Supplier<? extends KeyManager> keys;
  private final InstantSource clock;

  /** When each certificate that has been reported is reported again. */
  private final Map<X509Certificate, Instant> reminders = new HashMap<>();

  private volatile @Nullable Future<?> nextCheck;
  private volatile boolean isStopped;

  /** Takes the name of the port, for the log. */
  public CertificateExpiry(String port, Supplier<? extends KeyManager> keys, InstantSource clock) {
    this.port = port;
    this.keys = keys;
    this.clock = clock;
  }

  /** The earliest expiry in seconds since 1970; 0 if the key manager shows no certificate. */
  public long expirySeconds() {
    return presented().stream().mapToLong(each -> end(each).getEpochSecond()).min().orElse(0);
  }

  /** How many certificates are in the last tenth of their life, or have expired. */
  public long expiring() {
    Instant now = clock.instant();
    return presented().stream().filter(each -> !now.isBefore(lastTenth(each))).count();
  }

  /** Checks now, and then on {@code worker} whenever {@code timer} finds it due. */
  public void start(ScheduledExecutorService timer, Executor worker) {
    if (isStopped) {
      return;
    }
    long delayMillis = check().toMillis() + 1;
    try {
      nextCheck =
          timer.schedule(
              () -> worker.execute(() -> start(timer, worker)), delayMillis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the {} has closed", port, e);
    }
  }

  /** Ends the checks. */
  public void stop() {
    isStopped = true;
    Future<?> pending = nextCheck;
    if (pending != null) {
      pending.cancel(false);
    }
  }

  /** Logs what is due, and returns the time until the next check. */
  public synchronized Duration check() {
    Instant now = clock.instant();
    Instant next = now.plus(MAX_CHECK_INTERVAL);
    Set<X509Certificate> certificates = presented();
    reminders.keySet().retainAll(certificates);
    for (X509Certificate each : certificates) {
      Instant due = reminders.getOrDefault(each, lastTenth(each));
      if (now.isBefore(due)) {
        next = earlier(next, due);
      } else {
        reminders.put(each, warn(each, now));
      }
    }
    return Duration.between(now, next);
  }

  /** Returns when to warn again: about ten times in the last tenth, and at least daily. */
  private Instant warn(X509Certificate certificate, Instant now) {
    Instant end = end(certificate);
    boolean hasExpired = !now.isBefore(end);
    LOG.warn(
        "the certificate {} of the {} {} at {}, and from then on no new connection can be made with it; replace it",
        certificate.getSubjectX500Principal().getName().replaceAll("\\p{Cc}", " "),
        port,
        hasExpired ? "has expired" : "expires",
        end);
    Instant latest = now.plus(MAX_WARNING_INTERVAL);
    Instant soon = now.plus(life(certificate).dividedBy(100));
    return hasExpired ? latest : earlier(latest, earlier(soon, end));
  }

  /** The chains that a handshake would choose; a key store may also hold unused ones. */
  private Set<X509Certificate> presented() {
    Set<X509Certificate> all = new LinkedHashSet<>();
    try {
      if (keys.get() instanceof X509KeyManager manager) {
        for (String type : KEY_TYPES) {
          String[] types = {type};
          if (manager instanceof X509ExtendedKeyManager extended) {
            addChain(all, manager, extended.chooseEngineServerAlias(type, null, null));
            addChain(all, manager, extended.chooseEngineClientAlias(types, null, null));
          } else {
            addChain(all, manager, manager.chooseServerAlias(type, null, null));
          }
        }
      }
    } catch (RuntimeException e) {
      // A user's key manager may need a connection to choose. That must not stop the port.
      LOG.debug("the key manager of the {} shows no certificate", port, e);
    }
    return all;
  }

  private static void addChain(
      Set<X509Certificate> all, X509KeyManager manager, @Nullable String alias) {
    X509Certificate[] chain = alias == null ? null : manager.getCertificateChain(alias);
    if (chain != null) {
      all.addAll(List.of(chain));
    }
  }

  private static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  private static Duration life(X509Certificate certificate) {
    return Duration.between(certificate.getNotBefore().toInstant(), end(certificate));
  }

  private static Instant lastTenth(X509Certificate certificate) {
    return end(certificate).minus(life(certificate).dividedBy(10));
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }
}
