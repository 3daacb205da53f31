// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.load.SessionWindow;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One call of a client, through all of its attempts. It belongs to the client's loop. */
@NullMarked
final class PendingCall {
  final Request.Builder request;
  long startNanos = System.nanoTime();

  /** It is one attempt of an ordered session, which numbers and retries its commands itself. */
  boolean isOrdered;

  /** It only keeps an ordered session alive. */
  boolean isRenewal;

  /** Completed once by the loop, also with a failure as a response. */
  final CompletableFuture<Response> result = new CompletableFuture<>();

  /** An attempt was sent and has no response yet. */
  boolean isSent;

  /** Where the last attempt went; null before the first, and for a watch. */
  @Nullable Connection connection;

  /** An earlier attempt ended as unknown. */
  boolean maybeApplied;

  int retries;

  /** For how long servers have run the query of this watch without an answer. */
  long wastedMillis;

  /** Its number in the client's own session; null while it has none. */
  SessionWindow.@Nullable Numbered<PendingCall> numbered;

  /** When it got that number, by the wall clock. */
  long numberedMillis;

  /** It is in the queue of that session's window. */
  boolean isQueued;

  /** When its caller's time is over. */
  long endNanos;

  /** How many connections were closed under it for not answering a ping. */
  int silences;

  /** Null unless the call is traced. Set before it starts. */
  @Nullable CallTrace trace;

  PendingCall(Request.Builder request) {
    this.request = request;
  }

  /** Whether it is deduplicated by an idempotency key, and so needs no session. */
  boolean isKeyed() {
    return !request.getKey().isEmpty();
  }

  /** Whether a server may leave its attempt unanswered for minutes. */
  boolean mayPark() {
    return request.hasWatch() && !request.getWatch().hasTimeoutMillis();
  }

  /** Whether it is a query whose answer is due at once, and is still wanted. */
  boolean awaitsQuery() {
    return (request.hasQuery() || request.hasWatch()) && !mayPark() && !result.isDone();
  }

  int payloadBytes() {
    return request.getCommand().size()
        + request.getQuery().size()
        + request.getWatch().getQuery().size()
        + request.getCommandRecords().size()
        + request.getResultRecords().size();
  }

  /**
   * The outcome of the whole call. A refusal speaks only for the last attempt, and only commands
   * have effects.
   */
  Response failed(Failure last) {
    boolean isUnknown = request.hasCommand() && (maybeApplied || isSent);
    return Response.newBuilder()
        .setFailure(
            last.toBuilder()
                .setOutcome(isUnknown ? Failure.Outcome.UNKNOWN : Failure.Outcome.REFUSED))
        .build();
  }

  void trace(@Nullable CallTrace started) {
    trace = started;
    if (started != null) {
      request.setTraceparent(started.traceparent());
      started.set("balsa.shard", request.getShard());
      started.set("balsa.bytes", (long) payloadBytes());
    }
  }
}
