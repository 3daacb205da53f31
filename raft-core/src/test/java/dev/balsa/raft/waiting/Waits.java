// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.waiting;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;

/**
 * Waits for real threads, sockets and processes, until one {@link #DEADLINE}. A condition runs in
 * the caller's thread, the first time at once. Unless a method says otherwise, whatever the
 * condition throws ends the wait, and so does an interrupt.
 */
public final class Waits {
  /** The {@link #DEADLINE}, for {@code Future.get}, {@code BlockingQueue.poll} and the like. */
  public static final long DEADLINE_SECONDS = 120;

  /** Long enough for an overloaded machine. A test that passes never waits for it. */
  public static final Duration DEADLINE = Duration.ofSeconds(DEADLINE_SECONDS);

  private static final long MAX_POLL_MILLIS = 100;

  private static final ConditionFactory POLLING =
      Awaitility.await()
          .atMost(DEADLINE)
          .pollDelay(Duration.ZERO)
          // The interval grows from 1 ms, so a short wait ends promptly and a long one is cheap.
          .pollInterval((polls, previous) -> Duration.ofMillis(Math.min(polls, MAX_POLL_MILLIS)))
          .pollInSameThread()
          // That would replace the JVM's default handler, and report other tests' exceptions.
          .dontCatchUncaughtExceptions();

  private Waits() {}

  /** Waits until the condition holds. */
  public static void await(Callable<Boolean> condition) {
    await("the condition", condition);
  }

  /** Waits until the condition holds. A timeout's message includes the description. */
  public static void await(String description, Callable<Boolean> condition) {
    if (!holdsInTime(condition)) {
      throw timeout(description, null);
    }
  }

  /** Returns the first value that meets the condition. A timeout's message shows the last one. */
  public static <T> T awaitValue(Callable<T> query, Predicate<? super T> condition) {
    AtomicReference<T> last = new AtomicReference<>();
    Callable<Boolean> isMet =
        () -> {
          last.set(query.call());
          return condition.test(last.get());
        };
    if (!holdsInTime(isMet)) {
      throw timeout("a value other than " + last.get(), null);
    }
    return last.get();
  }

  /** Returns the first value that is not null. */
  public static <T> T awaitNonNull(String description, Callable<T> query) {
    AtomicReference<T> last = new AtomicReference<>();
    await(
        description,
        () -> {
          last.set(query.call());
          return last.get() != null;
        });
    return last.get();
  }

  /** Repeats the assertions until they pass. A timeout's message shows the last failure. */
  public static void awaitAsserted(ThrowingRunnable assertions) {
    POLLING.untilAsserted(
        () -> {
          throwIfInterrupted();
          assertions.run();
        });
  }

  /**
   * Repeats a call while it throws a transient exception, and returns its result. A timeout has the
   * last exception as its cause.
   */
  public static <T> T awaitSuccess(Callable<T> call, Predicate<Exception> isTransient) {
    AtomicReference<T> result = new AtomicReference<>();
    AtomicReference<Exception> last = new AtomicReference<>();
    Callable<Boolean> succeeds =
        () -> {
          try {
            result.set(call.call());
            return true;
          } catch (Exception e) {
            if (!isTransient.test(e)) {
              throw e;
            }
            last.set(e);
            return false;
          }
        };
    if (!holdsInTime(succeeds)) {
      throw timeout("a successful call", last.get());
    }
    return result.get();
  }

  /** Sleeps, to pace a load or to show that something does not happen. */
  public static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean holdsInTime(Callable<Boolean> condition) {
    try {
      POLLING.until(
          () -> {
            throwIfInterrupted();
            return condition.call();
          });
      return true;
    } catch (ConditionTimeoutException e) {
      return false;
    }
  }

  private static AssertionError timeout(String awaited, Throwable cause) {
    return new AssertionError("not within " + DEADLINE_SECONDS + " s: " + awaited, cause);
  }

  /** Awaitility sleeps through the interrupt with which JUnit ends a test. */
  private static void throwIfInterrupted() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("the wait was interrupted");
    }
  }
}
