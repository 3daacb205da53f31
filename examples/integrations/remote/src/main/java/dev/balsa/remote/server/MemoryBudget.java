// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.remote.common.Failures;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Failure;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The memory that a server spends on its clients. Each connection draws on it through an account.
 *
 * <p>An account must leave free an amount that grows with what it holds. So one connection gets
 * about half of an idle budget, the largest holders are refused first, and the last sixteenth is
 * for connections that hold little.
 *
 * <p>A request needs more memory to run than to arrive. So that arriving requests cannot keep each
 * other from running, they leave enough for one to run, and that one may use it.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class MemoryBudget {
  /** An account that holds no more than this may use the whole budget, and is never evicted. */
  static final int SMALL_BYTES = 32 << 10;

  /** A running request exists as bytes, decoded, and as a log entry. */
  static final int COPIES = 3;

  private static final long SCARCE_NANOS = Duration.ofSeconds(2).toNanos();

  final long capacity;
  private final AtomicLong used = new AtomicLong();

  /** The part of {@link #used} that running requests hold. No client can delay its release. */
  private final AtomicLong running = new AtomicLong();

  private final long largestRunBytes;
  private volatile long scarceUntilNanos = System.nanoTime();

  MemoryBudget(long capacity, int maxMessageBytes) {
    this.capacity = capacity;
    this.largestRunBytes = (long) COPIES * maxMessageBytes;
  }

  /** The least capacity in which one connection can send the largest query and get its answer. */
  static long minimum(int maxMessageBytes) {
    return 8L * (maxMessageBytes + Wire.ENVELOPE_BYTES);
  }

  long usedBytes() {
    return used.get();
  }

  /** Whether a connection was recently refused because of what others hold. */
  boolean isScarce() {
    return scarceUntilNanos - System.nanoTime() > 0;
  }

  /**
   * Whether an incoming message that already holds {@code held} bytes could get these as well, if
   * the server had nothing else to do. If not, a retry is useless.
   */
  private boolean fitsAlone(long held, long bytes) {
    return capacity - held - bytes >= inputMargin(bytes, held, 0);
  }

  private long inputMargin(long bytes, long held, long runningBytes) {
    long margin = margin(held, 4);
    if (bytes <= SMALL_BYTES) {
      return margin;
    }
    // It must also be able to pay for its frames, and then to run.
    long toFinish = Math.max(margin + bytes / 2, capacity / 16 + largestRunBytes + bytes / 64);
    return Math.max(margin, toFinish - runningBytes);
  }

  private long margin(long held, int divisor) {
    return (capacity / 2 + held) / divisor;
  }

  Account newAccount() {
    return new Account();
  }

  /** What one connection holds. */
  final class Account {
    private final AtomicLong held = new AtomicLong();

    /** Charges a response, if it fits. */
    boolean tryCharge(long bytes) {
      return tryCharge(bytes, margin(2));
    }

    /** Charges a request that is about to run, if it fits. Release it with {@link #finish}. */
    boolean tryStart(long bytes) {
      boolean isOnlyOne = running.getAndAdd(bytes) == 0;
      boolean fits = tryCharge(bytes, isOnlyOne ? capacity / 16 : margin(2));
      if (!fits) {
        running.addAndGet(-bytes);
      }
      return fits;
    }

    void finish(long bytes) {
      if (bytes != 0) {
        release(bytes);
        running.addAndGet(-bytes);
      }
    }

    /**
     * Charges a stream or an incoming message, if it fits. These may use more of the budget,
     * because refusing one ends a whole pipeline.
     */
    boolean tryChargeInput(long bytes) {
      return tryCharge(bytes, inputMargin(bytes, held.get(), running.get()));
    }

    private long margin(int divisor) {
      return MemoryBudget.this.margin(held.get(), divisor);
    }

    private boolean tryCharge(long bytes, long margin) {
      long before = held.get();
      long mustStayFree = before + bytes <= SMALL_BYTES ? 0 : margin;
      long current;
      do {
        current = used.get();
        if (capacity - current - bytes < mustStayFree) {
          if (current - before > before) {
            scarceUntilNanos = System.nanoTime() + SCARCE_NANOS;
          }
          return false;
        }
      } while (!used.compareAndSet(current, current + bytes));
      held.addAndGet(bytes);
      return true;
    }

    /** Charges what cannot be refused any more. */
    void charge(long bytes) {
      if (bytes != 0) {
        used.addAndGet(bytes);
        held.addAndGet(bytes);
      }
    }

    void release(long bytes) {
      charge(-bytes);
    }

    /** Says why {@code what} does not fit. */
    String shortage(String what, long bytes) {
      return "%s needs %s bytes, but clients hold %s of the server's memoryBytes=%s, and this connection %s; back off, and read responses promptly"
          .formatted(what, bytes, used.get(), capacity, held.get());
    }

    /** Refuses an incoming message that holds {@code own} bytes, and has not got {@code more}. */
    RequestRefusedException refuseInput(long own, long more) {
      return fitsAlone(own, more)
          ? new RequestRefusedException("OVERLOADED", shortage("the request", more))
          : new RequestRefusedException(
              "TOO_LARGE",
              "the request comes in so many chunks or frames that it needs over %s bytes, which never fits the server's memoryBytes=%s; send it in larger pieces"
                  .formatted(own + more, capacity));
    }

    Failure refusal(String what, long bytes) {
      return Failures.refused("OVERLOADED", shortage(what, bytes));
    }
  }
}
