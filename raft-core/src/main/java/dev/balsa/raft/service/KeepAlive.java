// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RaftException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a session three times per time to live. The log has no entry for that, so each kind of
 * session sends a command that the table answers without running it. This needs no feature level:
 * the table notes a session's use before it checks the sequence number. The command must decode, so
 * the client keeps the first one that has reached {@code apply}.
 *
 * <ul>
 *   <li>A plain session sends it with the highest possible sequence number, and gets {@code
 *       LIMIT_REACHED}.
 *   <li>An ordered session retries it, and gets its stored result or {@code ALREADY_ACKNOWLEDGED}.
 *       If a restore returns the session to just before that command, the retry applies it, as any
 *       delayed attempt would. If all its commands were skipped, the session is not renewed.
 *   <li>A session without any command opens a new one, and closes the old one.
 * </ul>
 *
 * <p><b>Threads.</b> Any. One step runs at a time.
 */
@NullMarked
final class KeepAlive {
  private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);
  private static final int RENEWALS_PER_TIME_TO_LIVE = 3;
  private static final int RETRIES_PER_INTERVAL = 10;

  /** A pause fails when its member stops, and another member may run. Several mean none does. */
  private static final int MAX_FAILED_PAUSES = 3;

  /** The session, and its way to the group. */
  interface Target {
    long id();

    CompletableFuture<?> renew();

    CompletableFuture<Duration> timeToLive();

    CompletableFuture<?> after(Duration pause);
  }

  private final Target target;
  private final NanoClock clock;
  private final AtomicBoolean isRunning = new AtomicBoolean();
  private volatile boolean isWanted;
  private volatile boolean isStopped;
  private volatile @Nullable CompletableFuture<?> timer;
  private long renewedNanos;
  private Duration retryPause = Duration.ofSeconds(1);

  /** For a session that has just been opened. */
  KeepAlive(Target target, NanoClock clock) {
    this.target = target;
    this.clock = clock;
    this.renewedNanos = clock.nanoTime();
  }

  void start() {
    isWanted = true;
    resume();
  }

  /** Called with each result, because the timers end while none of the client's members runs. */
  void resume() {
    if (isWanted && !isRunning.get() && isRunning.compareAndSet(false, true)) {
      schedule();
    }
  }

  void stop() {
    isStopped = true;
    CompletableFuture<?> pending = timer;
    if (pending != null) {
      pending.cancel(false);
    }
  }

  private void schedule() {
    then(
        target::timeToLive,
        timeToLive -> {
          Duration interval = timeToLive.dividedBy(RENEWALS_PER_TIME_TO_LIVE);
          retryPause = interval.dividedBy(RETRIES_PER_INTERVAL);
          runAt(renewedNanos + interval.toNanos(), 0, this::renew);
        });
  }

  private void renew() {
    long startNanos = clock.nanoTime();
    then(
        () -> target.renew().thenApply(any -> startNanos),
        nanos -> {
          renewedNanos = nanos;
          schedule();
        });
  }

  private <V> void then(Supplier<CompletableFuture<V>> step, Consumer<V> next) {
    if (isStopped) {
      return;
    }
    var _ =
        Call.guarded(step)
            .whenComplete(
                (value, failure) -> {
                  if (failure == null) {
                    next.accept(value);
                  } else if (!isStopped) {
                    onFailure(RaftException.from(failure));
                  }
                });
  }

  private void onFailure(RaftException failure) {
    if (failure.reasonName().equals("SESSION_EXPIRED") || failure.reasonName().equals("DELETED")) {
      LOG.warn("session {} has ended despite keepAlive(): {}", target.id(), failure.getMessage());
      return;
    }
    if (!failure.reasonName().equals("STOPPED")) {
      LOG.warn("session {} was not renewed ({}); retrying", target.id(), failure.reasonName());
    }
    runAt(clock.nanoTime() + retryPause.toNanos(), 0, this::schedule);
  }

  private void runAt(long dueNanos, int failedPauses, Runnable step) {
    CompletableFuture<?> pause =
        Call.guarded(
            () -> target.after(Duration.ofNanos(Math.max(0, dueNanos - clock.nanoTime()))));
    // Set before the flag is read, so that this thread or the one that stops cancels it.
    timer = pause;
    if (isStopped) {
      pause.cancel(false);
    }
    var _ =
        pause.whenComplete(
            (none, failure) -> {
              if (isStopped) {
                return;
              }
              if (failure == null) {
                step.run();
              } else if (failedPauses < MAX_FAILED_PAUSES) {
                runAt(dueNanos, failedPauses + 1, step);
              } else {
                LOG.info(
                    "session {} is not renewed while its client is closed or has no running member ({}); a successful command resumes the renewals",
                    target.id(),
                    RaftException.from(failure).reasonName());
                isRunning.set(false);
              }
            });
  }

  /**
   * Whether a command with this outcome has reached {@code apply}, and so decodes. One that was
   * skipped may not, and sending it again could halt the group.
   */
  static boolean hasDecoded(@Nullable Throwable failure) {
    return failure == null
        || switch (RaftException.from(failure).reasonName()) {
          case "DECLINED", "CONSTRAINT_VIOLATED", "RESULT_UNREADABLE" -> true;
          default -> false;
        };
  }

  /** Succeeds if the table has answered the attempt with a stored outcome or this rejection. */
  static CompletableFuture<Boolean> expecting(
      RejectedException.Reason rejection, CompletableFuture<?> attempt) {
    return attempt.handle(
        (result, failure) -> {
          if (!hasDecoded(failure)
              && !RaftException.from(failure).reasonName().equals(rejection.name())) {
            throw RaftException.from(failure);
          }
          return true;
        });
  }
}
