// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * One run of a scenario: its random choices, its threads and its faults. The seed repeats the
 * options and the calls, but not the order in which the threads run.
 *
 * <p><b>Threads.</b> Any, but only the thread that plays the scenario uses {@link #random}.
 */
final class Run {
  /** Only a fault makes a run wait this long, so it can allow for an overloaded machine. */
  static final Duration DEADLINE = Duration.ofSeconds(60);

  /** The same for work that needs no timer. Host clocks are set ahead by twice this time. */
  static final Duration PROMPTLY = Duration.ofSeconds(15);

  final Random random;
  final CallLog calls = new CallLog(this);
  private final Queue<String> settings = new ConcurrentLinkedQueue<>();
  private final Queue<String> faults = new ConcurrentLinkedQueue<>();
  private final Queue<Throwable> causes = new ConcurrentLinkedQueue<>();

  /** What a thread runs, with random numbers of its own. */
  interface Work {
    void run(Random random) throws Exception;
  }

  Run(long seed) {
    // The first numbers of neighboring seeds would be alike.
    random = new Random(seed * 0x9E3779B97F4A7C15L);
  }

  /** Turns a setting on in one of so many runs, and names it in the report of a fault. */
  boolean maybe(String setting, int oneIn) {
    boolean isOn = random.nextInt(oneIn) == 0;
    if (isOn) {
      settings.add(setting);
    }
    return isOn;
  }

  List<String> settings() {
    return settings.stream().distinct().toList();
  }

  void check(boolean holds, String fault) {
    if (!holds) {
      faults.add(fault);
    }
  }

  void fail(String fault, Throwable cause) {
    faults.add(fault + ": " + cause.getClass().getName());
    causes.add(cause);
  }

  boolean hasFailed() {
    return !faults.isEmpty();
  }

  Set<String> faults() {
    return new TreeSet<>(faults);
  }

  List<Throwable> causes() {
    return List.copyOf(causes);
  }

  Thread start(String name, Work work) {
    Random own = new Random(random.nextLong());
    Runnable guarded =
        () -> {
          try {
            work.run(own);
          } catch (Exception e) {
            fail("thrown", e);
          }
        };
    Thread thread = new Thread(guarded, name);
    thread.start();
    return thread;
  }

  static void join(List<Thread> threads) throws InterruptedException {
    for (Thread thread : threads) {
      thread.join();
    }
  }

  /** Delays this thread by up to 0.5 ms. */
  static void jitter() {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    int choice = random.nextInt(8);
    if (choice == 0) {
      LockSupport.parkNanos(random.nextInt(500_000));
    } else if (choice < 4) {
      for (int spins = random.nextInt(1000); spins > 0; spins--) {
        Thread.onSpinWait();
      }
    }
  }

  /** Returns whether the future ends in time, with a result or a failure. */
  static boolean ends(CompletableFuture<?> future, Duration time) throws InterruptedException {
    CountDownLatch ended = new CountDownLatch(1);
    var _ = future.whenComplete((value, failure) -> ended.countDown());
    return ended.await(time.toNanos(), TimeUnit.NANOSECONDS);
  }
}
