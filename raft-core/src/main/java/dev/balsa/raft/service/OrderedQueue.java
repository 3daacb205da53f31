// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.OrderedSession.Command;
import dev.balsa.raft.util.ExponentialBackoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The open commands of an {@link OrderedSession}: which to send next, and what to report for each.
 * It retries by go-back-N. After a failed attempt it pauses, halves its window, and sends again
 * from the first command that the group may lack. Each result widens the window by one.
 *
 * <p><b>Threads.</b> Any. It neither sends nor completes a future under its lock. One thread at a
 * time sends, and one delivers, so both happen in order.
 *
 * @param <T> the type of the results
 */
@NullMarked
final class OrderedQueue<T> {
  private static final long MAX_BYTES = 64L << 20;
  private static final int ENTRY_OVERHEAD_BYTES = 256;
  private static final long FIRST_PAUSE_MILLIS = 5;
  private static final long MAX_PAUSE_MILLIS = 500;

  /** A pause fails when its member stops, and another member may run. Several mean none does. */
  private static final int MAX_FAILED_PAUSES = 3;

  /** The failures that are the stored outcome of a command that has run. */
  private static final Set<String> HAS_RUN =
      Set.of("DECLINED", "CONSTRAINT_VIOLATED", "SKIPPED", "RESULT_UNREADABLE");

  /** Another client has used the session's numbers, so a gap in ours proves nothing. */
  private static final Set<String> SHARED = Set.of("ALREADY_ACKNOWLEDGED", "COMMAND_MISMATCH");

  /** What is delivered to a caller. */
  interface Outcome {
    void complete();
  }

  /** Waits for the commands up to this sequence number. */
  private record Flush(long sequence, CompletableFuture<@Nullable Void> future) {}

  /** One call. Its fields are guarded by the queue until it is delivered. */
  static final class Entry<T> implements Outcome {
    private final long sequence;
    private @Nullable Command<T> command;
    private long bytes = ENTRY_OVERHEAD_BYTES;
    private @Nullable Entry<T> next;
    private @Nullable CompletableFuture<T> future;
    private int attempts;

    /** The attempts that are in flight, or whose outcome is unknown. */
    private int unrefusedAttempts;

    private boolean hasRun;
    private @Nullable T result;

    /** The stored rejection if it has run, and otherwise why it is not sent again. */
    private @Nullable RaftException failure;

    private Entry(long sequence) {
      this.sequence = sequence;
    }

    @Override
    public void complete() {
      if (command != null) {
        command.release();
      }
      CompletableFuture<T> caller = Objects.requireNonNull(future);
      if (failure == null) {
        caller.complete(Objects.requireNonNull(result));
      } else {
        caller.completeExceptionally(failure);
      }
    }
  }

  /** The attempt with this {@code number} of one command. */
  record Attempt<T>(Entry<T> entry, Command<T> command, int number, long acknowledged) {
    CompletableFuture<T> send() {
      return command.send(entry.sequence, acknowledged);
    }
  }

  private final long retryNanos;
  private final Queue<Flush> flushes = new ArrayDeque<>();
  private long session;

  /** The oldest entry that is not delivered; null if there is none. */
  private @Nullable Entry<T> head;

  private @Nullable Entry<T> tail;

  /** The next entry to send; null if all are sent. */
  private @Nullable Entry<T> cursor;

  private long lastSequence;
  private long delivered;
  private long bytes;
  private long window = Integer.MAX_VALUE;

  /** When the head became the head. */
  private long headSinceNanos;

  private int pauses;
  private int failedPauses;
  private boolean isPaused;
  private boolean isSending;
  private boolean isDelivering;
  private boolean isFinished;

  /** The latest attempt or pause. Callers' futures derive from it. */
  private volatile CompletableFuture<?> awaited = new CompletableFuture<>();

  /** What new commands are refused with; null while the session takes them. */
  private @Nullable RaftException refusal;

  /** What the commands after the first delivered failure get, if they cannot run. */
  private @Nullable RaftException ending;

  /** The failure of the first command that was given up. */
  private @Nullable RaftException firstFailure;

  /** Whether a command can never run, so that no later one can. */
  private boolean hasGap;

  private boolean isShared;

  OrderedQueue(long session, long retryNanos) {
    this.session = session;
    this.retryNanos = retryNanos;
  }

  synchronized long session() {
    return session;
  }

  synchronized void setSession(long id) {
    session = id;
  }

  Entry<T> add(Command<T> command, LongSupplier clock) {
    RaftException refused;
    synchronized (this) {
      long size = (long) ENTRY_OVERHEAD_BYTES + command.bytes();
      if (refusal == null && (head == null || bytes + size <= MAX_BYTES)) {
        if (head == null) {
          headSinceNanos = clock.getAsLong();
        }
        Entry<T> entry = new Entry<>(++lastSequence);
        entry.command = command;
        entry.bytes = size;
        return append(entry);
      }
      refused = refusal != null ? refusal : overflow();
    }
    command.release();
    return addRefused(refused);
  }

  private RaftException overflow() {
    String why =
        "ordered session %s holds %s bytes of open commands, and the limit is %s; wait for results before proposing more"
            .formatted(session, bytes, MAX_BYTES);
    return new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0, why));
  }

  /** Adds a command that is never sent, so that its future still completes in order. */
  synchronized Entry<T> addRefused(RaftException why) {
    // A caller that ignores the end must not fill the heap, so its calls then share one future.
    if (refusal != null && tail != null && tail.command == null && bytes > 2 * MAX_BYTES) {
      return tail;
    }
    Entry<T> entry = new Entry<>(++lastSequence);
    entry.failure = refusal != null ? refusal : why;
    refuseFurther(why);
    return append(entry);
  }

  private Entry<T> append(Entry<T> entry) {
    if (tail == null) {
      head = entry;
    } else {
      tail.next = entry;
    }
    tail = entry;
    if (cursor == null) {
      cursor = entry;
    }
    bytes += entry.bytes;
    return entry;
  }

  private void refuseFurther(RaftException cause) {
    if (refusal == null) {
      refusal = endedBy(cause);
    }
  }

  private RaftException endedBy(RaftException cause) {
    return new RejectedException(
        RejectedException.Reason.SESSION_EXPIRED,
        "ordered session %s has ended, because an earlier command failed (%s); open a new one"
            .formatted(session, cause.getMessage()));
  }

  synchronized CompletableFuture<T> futureOf(Entry<T> entry) {
    if (entry.future == null) {
      entry.future = awaited.newIncompleteFuture();
    }
    return entry.future;
  }

  void onAwaiting(CompletableFuture<?> future) {
    awaited = future;
  }

  synchronized boolean isEnded() {
    return refusal != null;
  }

  /** Returns a future that is delivered after the commands so far. */
  synchronized CompletableFuture<@Nullable Void> flush() {
    Flush flush = new Flush(lastSequence, awaited.<@Nullable Void>newIncompleteFuture());
    flushes.add(flush);
    return flush.future;
  }

  private boolean isFlushDue() {
    return !flushes.isEmpty() && flushes.element().sequence <= delivered;
  }

  /** Refuses further commands, and returns a new future for the caller. */
  synchronized CompletableFuture<@Nullable Void> close() {
    if (refusal == null) {
      refusal =
          new RejectedException(
              RejectedException.Reason.SESSION_EXPIRED,
              "ordered session %s was closed; open a new one".formatted(session));
    }
    return awaited.<@Nullable Void>newIncompleteFuture();
  }

  /** True once: when the session takes no commands, and all are delivered. */
  synchronized boolean tryFinish() {
    if (isFinished || refusal == null || head != null || isDelivering) {
      return false;
    }
    isFinished = true;
    return true;
  }

  /** If true, the caller must call {@link #nextAttempt} until that returns null. */
  synchronized boolean tryBeginSending() {
    if (isSending || cursor == null) {
      return false;
    }
    isSending = true;
    return true;
  }

  synchronized @Nullable Attempt<T> nextAttempt(int maxUnacknowledged) {
    while (cursor != null && cursor.hasRun) {
      cursor = cursor.next;
    }
    Entry<T> entry = cursor;
    // After the end, a command may have been reported as refused, so it must never be sent.
    if (entry == null
        || ending != null
        || entry.failure != null
        || isPaused
        || entry.sequence - delivered > Math.min(window, maxUnacknowledged)) {
      isSending = false;
      return null;
    }
    cursor = entry.next;
    entry.unrefusedAttempts++;
    return new Attempt<>(entry, Objects.requireNonNull(entry.command), ++entry.attempts, delivered);
  }

  synchronized void onResult(Attempt<T> attempt, T result) {
    Entry<T> entry = attempt.entry;
    if (isOpen(entry)) {
      entry.hasRun = true;
      entry.result = result;
      entry.failure = null;
    }
  }

  private boolean isOpen(Entry<T> entry) {
    return entry.sequence > delivered && !entry.hasRun;
  }

  /** Returns the pause to begin, after which {@link #onPauseEnded} is due; null if none. */
  synchronized @Nullable Duration onFailure(
      Attempt<T> attempt, RaftException failure, long nowNanos) {
    Entry<T> entry = attempt.entry;
    if (!isOpen(entry)) {
      return null;
    }
    if (HAS_RUN.contains(failure.reasonName())) {
      entry.hasRun = true;
      entry.failure = failure;
      return null;
    }
    isShared |= SHARED.contains(failure.reasonName());
    if (!failure.mayHaveEffect()) {
      entry.unrefusedAttempts--;
    }
    if (attempt.number != entry.attempts || ending != null) {
      return null;
    }
    boolean isFirstUnsent = cursor == null || entry.sequence < cursor.sequence;
    if (!failure.isRetryable() || (isFirstUnsent && isOutOfTime(nowNanos))) {
      entry.failure = failure;
      refuseFurther(failure);
      cursor = isFirstUnsent ? entry : cursor;
      return null;
    }
    return isFirstUnsent ? goBack(entry, failure) : null;
  }

  private boolean isOutOfTime(long nowNanos) {
    return nowNanos - headSinceNanos >= retryNanos || failedPauses >= MAX_FAILED_PAUSES;
  }

  private @Nullable Duration goBack(Entry<T> failed, RaftException failure) {
    long lastSent = cursor == null ? lastSequence : cursor.sequence - 1;
    // An earlier attempt is lost or late. Sending it again is faster than waiting for its timeout.
    cursor = failure.reasonName().equals("OUT_OF_ORDER") ? head : failed;
    if (isPaused) {
      return null;
    }
    isPaused = true;
    window = Math.max(1, (lastSent - delivered) / 2);
    return Duration.ofMillis(
        ExponentialBackoff.delay(FIRST_PAUSE_MILLIS, MAX_PAUSE_MILLIS, pauses++));
  }

  synchronized void onPauseEnded(boolean hasElapsed) {
    isPaused = false;
    failedPauses = hasElapsed ? 0 : failedPauses + 1;
  }

  /** If true, the caller must call {@link #nextOutcome} until that returns null. */
  synchronized boolean tryBeginDelivering() {
    boolean isDue = isFlushDue() || (head == null ? refusal != null : isDecided(head));
    if (isDelivering || !isDue) {
      return false;
    }
    isDelivering = true;
    return true;
  }

  private boolean isDecided(Entry<T> entry) {
    return entry.hasRun || entry.failure != null || ending != null;
  }

  /**
   * Removes a flush that is due, or the head if its outcome is decided. The caller then completes
   * it.
   */
  synchronized @Nullable Outcome nextOutcome(LongSupplier clock) {
    if (isFlushDue()) {
      CompletableFuture<@Nullable Void> future = flushes.remove().future;
      RaftException failure = firstFailure;
      return failure == null
          ? () -> future.complete(null)
          : () -> future.completeExceptionally(failure);
    }
    Entry<T> entry = head;
    if (entry == null || !isDecided(entry)) {
      isDelivering = false;
      return null;
    }
    if (entry.hasRun) {
      window++;
      pauses = 0;
      failedPauses = 0;
      headSinceNanos = clock.getAsLong();
    } else {
      giveUp(entry);
    }
    delivered = entry.sequence;
    bytes -= entry.bytes;
    head = entry.next;
    if (head == null) {
      tail = null;
    }
    if (cursor != null && cursor.sequence <= delivered) {
      cursor = head;
    }
    entry.next = null; // a late attempt must not keep all later entries alive
    var _ = futureOf(entry);
    return entry;
  }

  private void giveUp(Entry<T> entry) {
    RaftException cause = ending != null ? ending : Objects.requireNonNull(entry.failure);
    if (ending == null) {
      ending = entry.command == null && cause.equals(refusal) ? cause : endedBy(cause);
    }
    // A refusal speaks for one attempt only. Any other may run, unless a predecessor never can.
    boolean mayRun = entry.unrefusedAttempts > 0 && (!hasGap || isShared);
    hasGap |= !mayRun;
    entry.failure =
        mayRun
            ? new OutcomeUnknownException(
                "the command may have been applied, and ordered session %s has ended: %s"
                    .formatted(session, cause.getMessage()),
                "OUTCOME_UNKNOWN",
                false)
            : cause;
    if (firstFailure == null) {
      firstFailure = entry.failure;
    }
  }
}
