// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.remote.proto.Failure;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Turns exceptions into outcomes on the wire. */
@NullMarked
final class Failures {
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
          "NOT_HERE",
          "BUSY",
          "NO_QUORUM",
          "UNREACHABLE");

  private Failures() {}

  static Failure refused(String reason, String detail) {
    String text = detail.startsWith(reason + ": ") ? detail.substring(reason.length() + 2) : detail;
    return Failure.newBuilder()
        .setOutcome(Failure.Outcome.REFUSED)
        .setReason(reason)
        .setDetail(oneLine(text))
        .setRetryable(TRANSIENT.contains(reason))
        .build();
  }

  static Failure unknown(String reason, String detail) {
    return refused(reason, detail).toBuilder().setOutcome(Failure.Outcome.UNKNOWN).build();
  }

  /** Only exceptions that promise "no effect" become refusals. */
  static Failure of(Throwable failure) {
    if (failure instanceof CompletionException && failure.getCause() != null) {
      return of(failure.getCause());
    }
    String message = String.valueOf(failure.getMessage());
    if (failure instanceof RemoteRefusedException e) {
      return refused(e.reason(), e.detail);
    } else if (failure instanceof RefusedException e) {
      return refused(e.refusal().reason().name(), message).toBuilder()
          .setSustainedOverload(e.isSustainedOverload())
          .build();
    } else if (failure instanceof RejectedException e) {
      // This rejection reports that the command has run.
      return e.reason() == RejectedException.Reason.RESULT_UNREADABLE
          ? unknown(e.reason().name(), message)
          : refused(e.reason().name(), message).toBuilder().setCode(e.code()).build();
    } else if (failure instanceof ShardException e) {
      return refused(e.reason().name(), message).toBuilder()
          .addAllHosts(
              e.replicas().stream().flatMap(host -> host.clientAddress().stream()).toList())
          .build();
    } else if (failure instanceof OutcomeUnknownException) {
      return unknown("OUTCOME_UNKNOWN", message).toBuilder().setRetryable(true).build();
    }
    return unknown("INTERNAL", failure.toString());
  }

  /** The error of a unary call. */
  static StatusRuntimeException toStatus(Failure failure) {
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
    Status status = Status.UNKNOWN;
    if (failure.getOutcome() == Failure.Outcome.REFUSED) {
      // gRPC itself never reports these two.
      status =
          failure.getReason().equals("PERMISSION_DENIED")
              ? Status.PERMISSION_DENIED
              : Status.FAILED_PRECONDITION;
    }
    return status
        .withDescription(failure.getReason() + ": " + failure.getDetail())
        .asRuntimeException(trailers);
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of("balsa-" + name, Metadata.ASCII_STRING_MARSHALLER);
  }

  static String tooLarge(String what, int bytes, int limit) {
    return "the %s has %s bytes, over the server's maxMessageBytes=%s; shrink it or raise the limit"
        .formatted(what, bytes, limit);
  }

  /** Text from users must not forge log lines, or overflow gRPC's trailers. */
  static String oneLine(String text) {
    String shortened =
        text.length() > MAX_DETAIL_CHARS ? text.substring(0, MAX_DETAIL_CHARS) + "..." : text;
    return UNPRINTABLE.matcher(shortened).replaceAll("?");
  }
}
