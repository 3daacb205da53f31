// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls;

import dev.balsa.raft.tls.pem.Subjects;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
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
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the certificate chains that one port presents, and warns in the last tenth of a
 * certificate's life. Open connections outlive an expiry, so it would otherwise go unnoticed until
 * the next restarts. The key manager is asked each time, so a renewed certificate is seen. It also
 * warns of a chain that is unusable for another reason, which is as easily overlooked.
 *
 * <p><b>Threads.</b> Any. The key manager may read files.
 */
@NullMarked
public final class CertificateExpiry {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateExpiry.class);
  private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final Duration MAX_WARNING_INTERVAL = Duration.ofDays(1);

  /** Checks one of the port's own chains as the other side would. */
  public interface Verifier {
    /** Throws if the other side would reject the chain in this role. */
    void verify(X509Certificate[] chain, boolean isForServer) throws CertificateException;
  }

  private final String port;
  private final Supplier<? extends KeyManager> keys;
  private final InstantSource clock;
  private final ChainFaults faults;
  private Map<String, String> reportedFaults = Map.of();
  private List<PresentedChain> chains = List.of();
  private @Nullable CertificateSource source;

  /** When each certificate that has been reported is reported again. */
  private final Map<X509Certificate, Instant> reminders = new HashMap<>();

  private volatile @Nullable Future<?> nextCheck;
  private volatile boolean isStopped;

  /** Takes the name of the port, for the log. */
  public CertificateExpiry(String port, Supplier<? extends KeyManager> keys, InstantSource clock) {
    this(port, keys, clock, null);
  }

  /** For a port that knows how the other side checks its certificates. */
  public CertificateExpiry(
      String port,
      Supplier<? extends KeyManager> keys,
      InstantSource clock,
      @Nullable Verifier verifier) {
    this.faults = new ChainFaults(verifier);
    this.port = port;
    this.keys = keys;
    this.clock = clock;
  }

  /** The earliest expiry in seconds since 1970; 0 if the key manager shows no certificate. */
  public long expirySeconds() {
    return presented().stream().mapToLong(each -> end(each).getEpochSecond()).min().orElse(0);
  }

  /** How many certificates are in the last tenth of their life, have expired, or are unusable. */
  public synchronized long expiring() {
    Instant now = clock.instant();
    long old = presented().stream().filter(each -> !now.isBefore(lastTenth(each))).count();
    reportFaults();
    return old + reportedFaults.size() + (source != null && source.hasUnusableFile() ? 1 : 0);
  }

  /** A client has completed a handshake in which the port presented this chain. */
  public synchronized void onAccepted(List<Certificate> chain) {
    faults.onAccepted(chain);
  }

  /** A client has ended a handshake because of the port's certificate. */
  public synchronized void onRejected() {
    refresh();
    faults.onRejected(clock.instant());
    reportFaults();
  }

  private void reportFaults() {
    Map<String, String> found = faults.find(clock.instant());
    if (!found.equals(reportedFaults)) {
      reportedFaults = found;
      found.forEach(
          (name, fault) ->
              LOG.warn(
                  "new connections can fail with the certificate {} of the {}: {}",
                  oneLine(name),
                  port,
                  oneLine(fault)));
    }
  }

  private static String oneLine(String text) {
    return text.replaceAll("\\p{Cc}", " ");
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
    reportFaults();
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
        oneLine(Subjects.textOf(certificate)),
        port,
        hasExpired ? "has expired" : "expires",
        end);
    Instant latest = now.plus(MAX_WARNING_INTERVAL);
    Instant soon = now.plus(life(certificate).dividedBy(100));
    return hasExpired ? latest : earlier(latest, earlier(soon, end));
  }

  private synchronized Set<X509Certificate> presented() {
    refresh();
    Set<X509Certificate> all = new LinkedHashSet<>();
    chains.forEach(chain -> all.addAll(chain.certificates()));
    return all;
  }

  private void refresh() {
    chains = new ArrayList<>();
    try {
      KeyManager manager = keys.get();
      source = manager instanceof CertificateSource known ? known : null;
      PresentedChain.addAll(chains, manager);
    } catch (RuntimeException e) {
      // A user's key manager may need a connection to choose. That must not stop the port.
      LOG.debug("the key manager of the {} shows no certificate", port, e);
    }
    faults.update(chains);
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
