// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.health.Streak;
import dev.balsa.raft.tls.pem.Subjects;
import dev.balsa.remote.common.Failures;
import java.security.GeneralSecurityException;
import java.security.cert.CertPath;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the certificates that clients present, and warns in the last tenth of their life. For
 * each subject it remembers the one that expires last.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class ClientCertificates {
  static final int MAX_SUBJECTS = 1024;

  private static final Logger LOG = LoggerFactory.getLogger(PortLogger.NAME);
  private static final int MAX_NOTICES = 3;

  /** How long a subject without a connection is remembered. Its client may be gone for good. */
  private static final Duration MEMORY = Duration.ofHours(1);

  private static final class Subject {
    final String name;
    Instant lastTenth = Instant.MIN;
    Instant end = Instant.MIN;
    Instant seen = Instant.MIN;
    int connections;
    String logged = "";

    Subject(String name) {
      this.name = name;
    }

    String describe(Instant now) {
      return "the client certificate %s %s at %s"
          .formatted(name, now.isBefore(end) ? "expires" : "has expired", end);
    }
  }

  /** The handshakes that have failed for expiry since the port last served a call. */
  final Streak lockouts;

  private final Supplier<@Nullable TrustManager> trust;
  private final InstantSource clock;
  private final Map<String, Subject> subjects = new HashMap<>();

  ClientCertificates(Supplier<@Nullable TrustManager> trust, InstantSource clock) {
    this.trust = trust;
    this.clock = clock;
    this.lockouts =
        new Streak(() -> TimeUnit.MILLISECONDS.toNanos(clock.millis()), Duration.ofMinutes(5));
  }

  /** A handshake has succeeded. Run the result when its connection closes. */
  synchronized Runnable onAccepted(X509Certificate client) {
    Subject subject = remember(client, client);
    subject.connections++;
    return () -> onClosed(subject);
  }

  private synchronized void onClosed(Subject subject) {
    subject.connections--;
    subject.seen = clock.instant();
  }

  /** A handshake has failed. Returns the subject of the client's certificate, if that is known. */
  @Nullable String onRefused(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertPathValidatorException invalid && invalid.getCertPath() != null) {
        return onInvalid(invalid.getCertPath());
      }
    }
    return null;
  }

  private @Nullable String onInvalid(CertPath path) {
    List<X509Certificate> chain =
        path.getCertificates().stream().map(X509Certificate.class::cast).toList();
    if (chain.isEmpty()) {
      return null;
    }
    X509Certificate first = Collections.min(chain, Comparator.comparing(ClientCertificates::end));
    if (end(first).isBefore(clock.instant()) && wasValid(path, end(first))) {
      remember(chain.get(0), first);
      lockouts.onFailure();
    }
    return nameOf(chain.get(0));
  }

  /** The JDK checks the dates before the signature, so anybody could present an "expired" one. */
  @SuppressWarnings("JavaUtilDate") // PKIXParameters takes no other type
  private boolean wasValid(CertPath path, Instant time) {
    try {
      if (!(trust.get() instanceof X509TrustManager manager)) {
        return false;
      }
      PKIXParameters rules =
          new PKIXParameters(
              Stream.of(manager.getAcceptedIssuers())
                  .map(authority -> new TrustAnchor(authority, null))
                  .collect(Collectors.toSet()));
      rules.setRevocationEnabled(false);
      rules.setDate(Date.from(time));
      CertPathValidator.getInstance("PKIX").validate(path, rules);
      return true;
    } catch (GeneralSecurityException | RuntimeException e) {
      return false;
    }
  }

  /** {@code expiring} is the client's own certificate, or one of its chain. */
  private synchronized Subject remember(X509Certificate client, X509Certificate expiring) {
    String name = nameOf(client);
    if (subjects.size() >= MAX_SUBJECTS && !subjects.containsKey(name)) {
      // The one that needs a warning last.
      subjects.remove(
          Collections.max(subjects.values(), Comparator.comparing(each -> each.lastTenth)).name);
    }
    Subject subject = subjects.computeIfAbsent(name, Subject::new);
    Instant end = end(expiring);
    if (end.isAfter(subject.end)) {
      Duration life = Duration.between(expiring.getNotBefore().toInstant(), end);
      subject.end = end;
      subject.lastTenth = end.minus(life.dividedBy(10));
    }
    subject.seen = clock.instant();
    return subject;
  }

  /** Logs each certificate once before its expiry, and once after it. Called every few seconds. */
  synchronized void check() {
    Instant now = clock.instant();
    for (Subject subject : due()) {
      String text = subject.describe(now);
      if (!text.equals(subject.logged)) {
        subject.logged = text;
        LOG.warn("{}, and from then on its client cannot connect; renew it", text);
      }
    }
  }

  /** How many subjects' newest certificates are in the last tenth of their life, or expired. */
  synchronized long expiring() {
    return due().size();
  }

  synchronized List<String> notices() {
    return due().stream()
        .limit(MAX_NOTICES)
        .map(each -> each.describe(clock.instant()))
        .map(text -> text + " (see docs/4-operate/monitoring.md#client-certificates)")
        .toList();
  }

  private List<Subject> due() {
    Instant now = clock.instant();
    subjects
        .values()
        .removeIf(each -> each.connections == 0 && now.isAfter(each.seen.plus(MEMORY)));
    return subjects.values().stream()
        .filter(each -> !now.isBefore(each.lastTenth))
        .sorted(Comparator.comparing(each -> each.end))
        .toList();
  }

  private static String nameOf(X509Certificate certificate) {
    return Failures.oneLine(Subjects.textOf(certificate));
  }

  private static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }
}
