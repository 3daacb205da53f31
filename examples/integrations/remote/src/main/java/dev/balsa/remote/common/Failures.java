// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.common;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.remote.proto.Failure;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Turns exceptions into outcomes on the wire. */
@NullMarked
public final class Failures {
  private static final int MAX_DETAIL_CHARS = 600;
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");
  private static final Set<String> TRANSIENT =
      Set.of(
          "NOT_LEADER",
          "NO_LEADER",
          "TRANSFERRING",
          "TOO_MANY_UNCOMMITTED",
          "STORAGE_FULL",
          "LEADER_CHANGED",
          "TIMED_OUT",
          "NOT_A_MEMBER",
          "OVERLOADED",
          "STOPPED",
          "NO_COMMIT_IN_TERM",
          "CHANGE_PENDING",
          "LEARNER_BEHIND",
          "RESTORING",
          "LIMIT_REACHED",
          "OUT_OF_ORDER",
          "NOT_HERE",
          "BUSY",
          "NO_QUORUM",
          "UNREACHABLE");

  private static final Set<String> FOR_LOAD =
      Set.of("OVERLOADED", "TOO_MANY_UNCOMMITTED", "LIMIT_REACHED");

  /** A gRPC library with a retry policy waits this long before its next attempt (gRFC A6). */
  private static final Metadata.Key<String> PUSHBACK =
      Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);

  private static final int MAX_PUSHBACK_MILLIS = 1000;

  private Failures() {}

  public static Failure refused(String reason, String detail) {
    String text = detail.startsWith(reason + ": ") ? detail.substring(reason.length() + 2) : detail;
    return Failure.newBuilder()
        .setOutcome(Failure.Outcome.REFUSED)
        .setReason(reason)
        .setDetail(oneLine(text))
        .setRetryable(TRANSIENT.contains(reason))
        .build();
  }

  public static Failure unknown(String reason, String detail) {
    return refused(reason, detail).toBuilder().setOutcome(Failure.Outcome.UNKNOWN).build();
  }

  /** Whether a refusal with this reason may pass. */
  public static boolean isTransient(String reason) {
    return TRANSIENT.contains(reason);
  }

  /** Only exceptions that promise "no effect" become refusals. */
  public static Failure of(Throwable thrown) {
    RaftException e = RaftException.from(thrown);
    Failure.Builder failure =
        refused(e.reasonName(), String.valueOf(e.getMessage())).toBuilder()
            .setOutcome(e.mayHaveEffect() ? Failure.Outcome.UNKNOWN : Failure.Outcome.REFUSED)
            .setRetryable(e.isRetryable())
            .setCode(e.code());
    if (e instanceof RefusedException refused) {
      failure.setSustainedOverload(refused.isSustainedOverload());
      if (refused.code().equals(RefusedException.HALTED)) {
        failure.setDetail(refused.refusal().detail()); // its message begins with STOPPED
      }
    } else if (e instanceof RejectedException rejection) {
      failure.setDuplicate(rejection.isDuplicate());
      failure.setRetryAfterMillis(rejection.retryAfter().toMillis());
    } else if (e instanceof ShardException shard) {
      shard.replicas().forEach(host -> host.clientAddress().ifPresent(failure::addHosts));
    }
    return failure.build();
  }

  /** The error of a unary call. */
  public static StatusRuntimeException toStatus(Failure failure) {
    Metadata trailers = new Metadata();
    trailers.put(key("outcome"), failure.getOutcome().name().toLowerCase(Locale.ROOT));
    trailers.put(key("reason"), failure.getReason());
    trailers.put(key("retryable"), String.valueOf(failure.getRetryable()));
    failure.getHostsList().forEach(host -> trailers.put(key("host"), host));
    if (!failure.getCode().isEmpty()) {
      trailers.put(
          Metadata.Key.of("balsa-code-bin", Metadata.BINARY_BYTE_MARSHALLER),
          failure.getCodeBytes().toByteArray());
    }
    if (failure.getRetryable()
        && failure.getOutcome() == Failure.Outcome.REFUSED
        && FOR_LOAD.contains(failure.getReason())) {
      // At random, so that the callers that were refused together do not return together.
      int longest = failure.getSustainedOverload() ? MAX_PUSHBACK_MILLIS : MAX_PUSHBACK_MILLIS / 2;
      int millis = ThreadLocalRandom.current().nextInt(longest / 2, longest + 1);
      trailers.put(PUSHBACK, String.valueOf(millis));
    }
    Status status = Status.UNKNOWN;
    if (failure.getOutcome() == Failure.Outcome.REFUSED) {
      // gRPC itself never reports these three, so the status alone says that nothing happened.
      if (failure.getRetryable()) {
        status = Status.ABORTED;
      } else if (failure.getReason().equals("PERMISSION_DENIED")) {
        status = Status.PERMISSION_DENIED;
      } else {
        status = Status.FAILED_PRECONDITION;
      }
    }
    return status
        .withDescription(failure.getReason() + ": " + failure.getDetail())
        .asRuntimeException(trailers);
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of("balsa-" + name, Metadata.ASCII_STRING_MARSHALLER);
  }

  public static String tooLarge(String what, int bytes, int limit) {
    return "the %s has %s bytes, over the server's maxMessageBytes=%s; shrink it or raise the limit"
        .formatted(what, bytes, limit);
  }

  /** Text from users must not forge log lines, or overflow gRPC's trailers. */
  public static String oneLine(String text) {
    String shortened =
        text.length() > MAX_DETAIL_CHARS ? text.substring(0, MAX_DETAIL_CHARS) + "..." : text;
    return UNPRINTABLE.matcher(shortened).replaceAll("?");
  }
}
