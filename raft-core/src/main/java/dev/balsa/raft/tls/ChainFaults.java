// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls;

import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds out why the other side would reject the chains of one port. A port does not know which CAs
 * its clients trust. So this compares a chain with its predecessor, and follows the handshakes.
 *
 * <p><b>Threads.</b> The caller synchronizes.
 */
@NullMarked
final class ChainFaults {
  /** After this, one misconfigured client no longer counts against a port that has no others. */
  private static final Duration REJECTION_MEMORY = Duration.ofMinutes(5);

  private final CertificateExpiry.@Nullable Verifier verifier;

  /** Until it has accepted the port's own chains, the verifier may be meant for other CAs. */
  private boolean hasVerified;

  private List<PresentedChain> current = List.of();

  /** The latest earlier chains that lacked no intermediate certificate. */
  private List<PresentedChain> former = List.of();

  private List<Certificate> lastAccepted = List.of();
  private Instant rejectedUntil = Instant.MIN;

  ChainFaults(CertificateExpiry.@Nullable Verifier verifier) {
    this.verifier = verifier;
  }

  void update(List<PresentedChain> chains) {
    if (!chains.equals(current)) {
      if (current.stream().noneMatch(this::lacksIntermediate)) {
        former = current;
      }
      current = chains;
      rejectedUntil = Instant.MIN;
    }
  }

  void onAccepted(List<Certificate> chain) {
    lastAccepted = chain;
  }

  void onRejected(Instant now) {
    rejectedUntil = now.plus(REJECTION_MEMORY);
  }

  /** The cause and remedy for each unusable chain, by its name. */
  Map<String, String> find(Instant now) {
    hasVerified =
        hasVerified
            || (verifier != null && current.stream().allMatch(each -> refusalOf(each) == null));
    Map<String, String> faults = new TreeMap<>();
    for (PresentedChain chain : current) {
      String fault = faultOf(chain, now);
      if (fault != null) {
        faults.putIfAbsent(chain.name(), fault);
      }
    }
    return faults;
  }

  private @Nullable String faultOf(PresentedChain chain, Instant now) {
    for (X509Certificate each : chain.certificates()) {
      Instant start = each.getNotBefore().toInstant();
      if (now.isBefore(start)) {
        return "it is not valid before " + start + "; check the clocks, or restore the former one";
      } else if (now.isAfter(each.getNotAfter().toInstant())) {
        return null; // reported as an expiry
      }
    }
    String refusal = hasVerified ? refusalOf(chain) : null;
    boolean isAccepted =
        hasVerified
            ? refusal == null
            : current.stream().anyMatch(each -> lastAccepted.equals(each.certificates()));
    boolean isRejected = now.isBefore(rejectedUntil);
    // Clients may trust the intermediate CA itself, or only some of them may.
    if (lacksIntermediate(chain) && (isRejected || !isAccepted)) {
      return "it lacks the intermediate certificate %s, which the former chain had; append that"
          .formatted(chain.lastIssuer().getName());
    } else if (refusal != null) {
      return "a member with this port's CAs would reject it (%s); correct it or the CAs"
          .formatted(refusal);
    } else if (isRejected && !isAccepted) {
      return "a client has rejected it, and none has accepted it. Its chain ends at %s; if clients do not trust that CA, append the intermediate certificates. Also check that it names this host and allows server use"
          .formatted(chain.lastIssuer().getName());
    }
    return null;
  }

  private boolean lacksIntermediate(PresentedChain chain) {
    return former.stream().anyMatch(each -> each.hasIntermediate(chain.lastIssuer()));
  }

  private @Nullable String refusalOf(PresentedChain chain) {
    try {
      if (verifier != null) {
        verifier.verify(chain.certificates().toArray(X509Certificate[]::new), chain.isForServer());
      }
      return null;
    } catch (CertificateException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
