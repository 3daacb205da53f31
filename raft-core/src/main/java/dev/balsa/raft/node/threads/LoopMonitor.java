// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LoopStalls;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Finds loops that have stopped, for the probes. It must never log, or take a lock of the host: a
 * blocked log appender is a likely cause of the stall, and blocks the {@link Watchdog} too.
 *
 * <p>It counts its own checks instead of time. A GC pause or a suspended process stops it together
 * with the loops, and so adds one second at most.
 *
 * <p><b>Threads.</b> One thread runs it, and any may stop it.
 */
@NullMarked
final class LoopMonitor implements Runnable {
  /** With up to two checks before the count begins, readiness fails within 7 s. */
  static final int STALLED_AFTER_CHECKS = 5;

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final LoopStalls stalls;
  private final List<Watch> watches;
  private final Set<String> storageClasses;
  private final Set<String> loggerClasses =
      withSuperclasses(LoggerFactory.getLogger(HostLogger.NAME).getClass());

  private volatile boolean isStopped;

  LoopMonitor(LoopStalls stalls, List<Runner> runners) {
    this.stalls = stalls;
    this.storageClasses = withSuperclasses(stalls.storageClass);
    this.watches =
        runners.stream()
            .filter(runner -> runner.activity().agentName().startsWith("loop"))
            .map(Watch::new)
            .toList();
  }

  private static Set<String> withSuperclasses(Class<?> type) {
    return Stream.<Class<?>>iterate(type, each -> each != Object.class, Class::getSuperclass)
        .map(Class::getName)
        .collect(Collectors.toSet());
  }

  /** Ends {@link #run} once its thread is unparked. */
  void stop() {
    isStopped = true;
  }

  @Override
  public void run() {
    long nextCheck = System.nanoTime() + CHECK_NANOS;
    while (!isStopped) {
      if (System.nanoTime() - nextCheck >= 0) {
        check();
        nextCheck = System.nanoTime() + CHECK_NANOS;
      }
      LockSupport.parkNanos(this, nextCheck - System.nanoTime());
      // An interrupt that stayed set would keep the thread from parking.
      Thread.interrupted();
    }
  }

  void check() {
    Set<String> stalled = new HashSet<>();
    long blockedChecks = 0;
    for (Watch watch : watches) {
      watch.check();
      if (watch.missedChecks >= STALLED_AFTER_CHECKS) {
        stalled.add(watch.runner.activity().agentName());
        blockedChecks = Math.max(blockedChecks, watch.blockedChecks);
      }
    }
    stalls.blockedSeconds = blockedChecks;
    stalls.stalledLoops = stalled;
    stalls.isStalled = !stalled.isEmpty();
  }

  /** A restart would not shorten such a call, and would repeat it in the replay. */
  private boolean isInMachineOrStorage(Activity activity) {
    Thread thread = activity.thread();
    StackTraceElement[] stack = thread == null ? new StackTraceElement[0] : thread.getStackTrace();
    List<String> classes = Stream.of(stack).map(StackTraceElement::getClassName).toList();
    for (int i = 1; i < classes.size(); i++) {
      // The workers on the loop also write log lines of the host, which are neither.
      if (loggerClasses.contains(classes.get(i - 1))
          && classes.get(i).startsWith("dev.balsa.raft.node.")) {
        return false;
      }
    }
    return activity.isInWorker() || classes.stream().anyMatch(storageClasses::contains);
  }

  /** Counts the checks since one loop last began or ended an iteration. */
  private final class Watch {
    private final Runner runner;
    private long progress = -1;
    private boolean isWoken;
    private long missedChecks;
    private long blockedChecks;

    Watch(Runner runner) {
      this.runner = runner;
    }

    void check() {
      long current = runner.activity().progress();
      if (current != progress) {
        progress = current;
        isWoken = false;
        missedChecks = 0;
        blockedChecks = 0;
      } else if (!isWoken) {
        // An idle loop looks the same as one whose executor is blocked in another task.
        isWoken = true;
        runner.wake();
      } else {
        missedChecks++;
        blockedChecks += isInMachineOrStorage(runner.activity()) ? 0 : 1;
      }
    }
  }
}
