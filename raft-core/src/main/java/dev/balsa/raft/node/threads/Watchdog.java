// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.sched.ApplySteps;
import dev.balsa.raft.node.sched.LoadProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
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

  /** What blocked the apply worker may block the callback of every other future as well. */
  private static final int MAX_CALLBACK_THREADS = 64;

  private final RaftHost host;
  private final Thread thread;
  private final List<Watch> watches = new ArrayList<>();
  private final long firstReportSeconds;

  private volatile boolean isStopped;
  private volatile boolean hasAborted;
  private volatile @Nullable Deadline deadline;

  /** When entries were last seen to be applied, and how many by then. */
  private long progressNanos = System.nanoTime();

  private long entriesApplied;

  /**
   * When to abort the host: once it has applied nothing for {@code idleNanos} after {@code since},
   * and at {@code latest} in any case. On {@link System#nanoTime}.
   */
  record Deadline(long since, long idleNanos, long latest, String why) {
    long nanosLeft(long now, long progress) {
      long idleFrom = progress - since > 0 ? progress : since;
      return Math.min(latest - now, idleFrom + idleNanos - now);
    }
  }

  Watchdog(RaftHost host, String name) {
    this.host = host;
    this.thread = HostThreads.newThread(this::run, name);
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

  /**
   * Waits until this thread has ended or the deadline has passed; returns whether it has ended. Not
   * interruptible, so that an interrupted thread still closes the host whole.
   */
  boolean awaitEnd(long deadlineNanos) {
    boolean wasInterrupted = false;
    while (thread.isAlive() && deadlineNanos - System.nanoTime() > 0) {
      try {
        TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNanos - System.nanoTime());
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }

  boolean isCurrentThread() {
    return Thread.currentThread().equals(thread);
  }

  boolean hasAborted() {
    return hasAborted;
  }

  /**
   * Aborts the host unless it has stopped after {@code limit}, or earlier once it has applied
   * nothing for {@code idle}. Of several calls, the one whose limit ends first counts.
   */
  synchronized void abortAfter(Duration idle, Duration limit, String why) {
    Deadline current = deadline;
    long now = System.nanoTime();
    if (current == null || now + limit.toNanos() - current.latest < 0) {
      deadline = new Deadline(now, idle.toNanos(), now + limit.toNanos(), why);
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    long nextCheck = System.nanoTime() + CHECK_NANOS;
    while (!isStopped) {
      long now = System.nanoTime();
      if (now - nextCheck >= 0) {
        // Checks are counted, not time, so a pause of the whole process is not taken for a hang.
        nextCheck = now + CHECK_NANOS;
        check(now);
      }
      Deadline due = deadline;
      long left = due == null ? CHECK_NANOS : due.nanosLeft(now, progressNanos);
      if (due != null && left <= 0) {
        long waited = TimeUnit.NANOSECONDS.toSeconds(now - due.since);
        abort(due.why + (waited == 0 ? "" : " after " + waited + " s"));
        return;
      }
      LockSupport.parkNanos(this, Math.min(nextCheck - now, left));
      // An interrupt that stayed set would keep the thread from parking.
      Thread.interrupted();
    }
  }

  private void check(long now) {
    // One call of the apply worker may work through a long backlog.
    long applied = host.metrics().entriesApplied.value();
    boolean hasApplied = applied != entriesApplied;
    if (hasApplied) {
      entriesApplied = applied;
      progressNanos = now;
    }
    watches.forEach(watch -> watch.check(hasApplied));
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
    ThreadPoolExecutor callbacks =
        new ThreadPoolExecutor(
            MAX_CALLBACK_THREADS,
            MAX_CALLBACK_THREADS,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
              Thread callback = HostThreads.newThread(task, thread.getName() + "-abort");
              callback.setDaemon(true);
              return callback;
            });
    RunningHost.of(host).abort(cause, callbacks);
    watches.forEach(watch -> watch.runner.stop());
    callbacks.shutdown();
    try {
      if (!callbacks.awaitTermination(1, TimeUnit.SECONDS)) {
        LOG.warn("member {}: callbacks of failed futures are still running", host.self());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * An idle group notices a blocked apply worker only through a read. One group suffices for the
   * host's readiness; the highest id is the catalog's, if there are shards.
   */
  private void probeApplyWorker() {
    host.runningGroups().stream()
        .max(Long::compare)
        .flatMap(host::find)
        .ifPresent(
            node -> {
              var _ = node.readLocally(Calls.internal(() -> 0));
            });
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
    private long loadSteps;
    private long applySteps;
    private boolean isReported;

    Watch(Runner runner) {
      this.runner = runner;
      this.activity = runner.activity();
      this.reportAt = firstReportAt();
    }

    private boolean mayApply() {
      // In a pool, the progress may be another thread's.
      return host.options().applyThreads() == 1
          && activity.agentName().equals(host.options().applyOnLoop() ? "loop" : "apply");
    }

    private boolean isPooled() {
      return activity.agentName().startsWith("database-")
          || activity.agentName().startsWith("snapshot-")
          || (host.options().applyThreads() > 1 && activity.agentName().startsWith("apply"));
    }

    private long firstReportAt() {
      // Writing a large snapshot or hashing a large state takes long and holds up no request.
      boolean isBackground =
          activity.agentName().startsWith("snapshot") || activity.agentName().equals("check");
      return isBackground ? MAX_REPORT_INTERVAL_SECONDS : firstReportSeconds;
    }

    /** A machine may index what it has read, and a database checks its own files. */
    private boolean isBuildingState(Thread owner) {
      return loadSteps != 0
          && owner.getState() == Thread.State.RUNNABLE
          && seconds < MAX_REPORT_INTERVAL_SECONDS;
    }

    void check(boolean hasApplied) {
      if (runner.isAbandoned()) {
        String remedy = " (close the node before the executor)";
        abortAfter(Duration.ZERO, Duration.ZERO, "the executor of its loop was shut down" + remedy);
      }
      Thread owner = activity.thread();
      long now = activity.currentCall();
      if (owner == null) {
        if (++seconds == firstReportSeconds) {
          isReported = true;
          LOG.warn(
              "member {}: the executor of its loop has not run it for {} s; a task there blocks,"
                  + " perhaps on a future of this node",
              host.self(),
              seconds);
        }
        return;
      }
      long steps = LoadProgress.stepsOf(owner);
      long stepsBefore = applySteps;
      applySteps = ApplySteps.of(owner);
      boolean hasStepped = steps != loadSteps || applySteps != stepsBefore;
      if (now == 0 || now != call || hasStepped || (hasApplied && mayApply())) {
        if (isReported) {
          LOG.info("thread {} continues after about {} s", owner.getName(), seconds);
        }
        call = now;
        loadSteps = steps;
        isReported = false;
        seconds = 0;
        reportAt = firstReportAt();
      } else if (++seconds >= reportAt && !isBuildingState(owner)) {
        isReported = true;
        reportAt = seconds + Math.min(seconds, MAX_REPORT_INTERVAL_SECONDS);
        LOG.warn(
            "member {}: thread {} has been stuck in {} for {} s, and {} cannot go on"
                + " without it; the state machine, listeners and callbacks must not block",
            host.self(),
            owner.getName(),
            activity.agentName(),
            seconds,
            isPooled() ? "one group" : "the member",
            stackOf(owner));
        if (activity.agentName().startsWith("apply")) {
          probeApplyWorker();
        }
      }
    }
  }
}
