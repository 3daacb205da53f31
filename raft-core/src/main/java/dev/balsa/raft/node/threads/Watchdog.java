// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.node.RaftHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that logs the stack of an agent that is stuck, and aborts a host that does not stop in
 * time. It cannot be an agent itself, because any agent may be the one that is stuck.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
@NullMarked
final class Watchdog {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

  private static final long MAX_FIRST_REPORT_SECONDS = 5;
  private static final long MAX_REPORT_INTERVAL_SECONDS = 300;
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RaftHost host;
  private final Thread thread;
  private final List<Watch> watches = new ArrayList<>();
  private final long firstReportSeconds;

  private volatile boolean isStopped;
  private volatile boolean hasAborted;
  private volatile @Nullable Deadline deadline;

  /** When to abort the host, on {@link System#nanoTime}, and why. */
  private record Deadline(long nanos, String why) {}

  Watchdog(RaftHost host, String name) {
    this.host = host;
    this.thread = new Thread(this::run, name);
    long timeoutSeconds = host.options().requestTimeout().toSeconds();
    this.firstReportSeconds = Math.max(1, Math.min(MAX_FIRST_REPORT_SECONDS, timeoutSeconds));
  }

  void start(List<Runner> runners) {
    runners.forEach(runner -> watches.add(new Watch(runner)));
    thread.start();
  }

  void stop() {
    isStopped = true;
    LockSupport.unpark(thread);
  }

  void awaitEnd(long timeoutNanos) {
    try {
      TimeUnit.NANOSECONDS.timedJoin(thread, timeoutNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean isCurrentThread() {
    return Thread.currentThread().equals(thread);
  }

  boolean hasAborted() {
    return hasAborted;
  }

  /** Aborts the host unless it has stopped by then. The earliest deadline counts. */
  synchronized void abortAfter(Duration delay, String why) {
    Deadline current = deadline;
    long nanos = System.nanoTime() + delay.toNanos();
    if (current == null || nanos - current.nanos < 0) {
      deadline = new Deadline(nanos, why);
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    long nextCheck = System.nanoTime() + CHECK_NANOS;
    while (!isStopped) {
      long now = System.nanoTime();
      Deadline due = deadline;
      if (due != null && now - due.nanos >= 0) {
        abort(due.why);
        return;
      }
      if (now - nextCheck >= 0) {
        // Checks are counted, not time, so a pause of the whole process is not taken for a hang.
        nextCheck = now + CHECK_NANOS;
        watches.forEach(Watch::check);
      }
      LockSupport.parkNanos(
          this, Math.min(nextCheck - now, due == null ? CHECK_NANOS : due.nanos - now));
      // An interrupt that stayed set would keep the thread from parking.
      Thread.interrupted();
    }
  }

  private void abort(String reason) {
    hasAborted = true;
    StringBuilder why = new StringBuilder(reason);
    List<Throwable> stacks = new ArrayList<>();
    for (Watch watch : watches) {
      Thread busy = watch.activity.thread();
      if (busy != null && watch.activity.currentCall() != 0) {
        why.append("; ").append(watch.activity.agentName()).append(" is still running");
        why.append(" on thread ").append(busy.getName());
        stacks.add(stackOf(busy));
      }
    }
    IllegalStateException cause = new IllegalStateException(why.toString());
    stacks.forEach(cause::addSuppressed);
    host.abort(cause);
  }

  private static Throwable stackOf(Thread thread) {
    Throwable stack = new Throwable("stack of thread " + thread.getName());
    stack.setStackTrace(thread.getStackTrace());
    return stack;
  }

  /** Counts for how long one agent has been in the same call. */
  private final class Watch {
    private final Runner runner;
    private final Activity activity;
    private long call;
    private long seconds;
    private long reportAt;

    Watch(Runner runner) {
      this.runner = runner;
      this.activity = runner.activity();
      this.reportAt = firstReportAt();
    }

    private long firstReportAt() {
      // Writing a large snapshot takes long and holds up no request.
      boolean isSnapshotWorker = activity.agentName().equals("snapshot");
      return isSnapshotWorker ? MAX_REPORT_INTERVAL_SECONDS : firstReportSeconds;
    }

    void check() {
      if (runner.isAbandoned()) {
        String remedy = "; close the node before the executor";
        abortAfter(Duration.ZERO, "the executor of its loop was shut down" + remedy);
      }
      Thread owner = activity.thread();
      long now = activity.currentCall();
      if (owner == null) {
        return;
      }
      if (now == 0 || now != call) {
        if (seconds >= firstReportAt()) {
          LOG.info("thread {} continues after about {} s", owner.getName(), seconds);
        }
        call = now;
        seconds = 0;
        reportAt = firstReportAt();
      } else if (++seconds >= reportAt) {
        reportAt += Math.min(reportAt, MAX_REPORT_INTERVAL_SECONDS);
        LOG.warn(
            "member {}: thread {} has been stuck in {} for {} s, and the member cannot go on"
                + " without it; the state machine, listeners and callbacks must not block",
            host.self(),
            owner.getName(),
            activity.agentName(),
            seconds,
            stackOf(owner));
      }
    }
  }
}
