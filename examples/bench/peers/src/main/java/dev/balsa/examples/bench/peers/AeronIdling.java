// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.peers;

import io.aeron.driver.Configuration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.IdleStrategy;
import org.jspecify.annotations.NullMarked;

/**
 * The idle strategies of one Aeron member. Under load they are Aeron's own: {@code yield}, or the
 * alias in the system property {@code bench.aeron.idle}, such as {@code backoff} or {@code
 * sleep-ns}. Between runs they sleep, so that Aeron's polling takes no CPU from the library being
 * measured.
 */
@NullMarked
final class AeronIdling {
  private static final String STRATEGY = System.getProperty("bench.aeron.idle", "yield");
  private static final long REST_AFTER_MILLIS = 1000;
  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A member does not rest before its first command, because that would slow the election. */
  private volatile long lastCommandMillis = Long.MAX_VALUE;

  /** Records the wall-clock time of a command. */
  void onCommand(long epochMillis) {
    if (lastCommandMillis != epochMillis) {
      lastCommandMillis = epochMillis;
    }
  }

  /** A strategy for one thread. */
  IdleStrategy newStrategy() {
    IdleStrategy underLoad = Configuration.agentIdleStrategy(STRATEGY, null);
    return new IdleStrategy() {
      @Override
      public void idle(int workCount) {
        if (workCount > 0) {
          reset();
        } else {
          idle();
        }
      }

      @Override
      public void idle() {
        if (System.currentTimeMillis() - lastCommandMillis > REST_AFTER_MILLIS) {
          LockSupport.parkNanos(REST_NANOS);
        } else {
          underLoad.idle();
        }
      }

      @Override
      public void reset() {
        underLoad.reset();
      }
    };
  }
}
