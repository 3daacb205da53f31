// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.sched.ReportThreads;
import dev.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Turns the agents of a host, each on a thread of its own. One more thread watches them: it logs
 * the stack of an agent that has been in one call for 5 seconds (or for the request timeout, if
 * that is shorter), and bounds the time that {@link #close} takes. Another one finds {@linkplain
 * RaftHost#isLoopStalled stalled loops}.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
public final class HostThreads implements AutoCloseable {
  /** How long {@link #close()} waits beyond the election timeout that a leader may need. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofMinutes(1);

  /** The same while the state machine makes no progress. */
  private static final Duration CLOSE_IDLE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration MAX_CLOSE_TIMEOUT = Duration.ofDays(365);

  /** How long {@link RunningHost#abort} may take, the closing of the transport included. */
  private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(10);

  /** How often {@link #close} looks for a thread in {@link System#exit}. */
  private static final Duration EXIT_POLL = Duration.ofMillis(100);

  /** How long the other threads then get to transfer leadership, and again to close the log. */
  private static final Duration EXIT_TIMEOUT = Duration.ofMillis(500);

  private final RaftHost host;
  private final String name;
  private final List<Runner> runners;
  private final Watchdog watchdog;
  private final LoopMonitor monitor;
  private final Thread monitorThread;

  private HostThreads(RaftHost host, String name, List<Runner> runners, Watchdog watchdog) {
    this.watchdog = watchdog;
    this.host = host;
    this.name = name;
    this.runners = runners;
    this.monitor = new LoopMonitor(RunningHost.of(host).stalls(), runners);
    this.monitorThread = newThread(monitor, name + "-monitor");
  }

  private static final NanoClock SYSTEM_CLOCK =
      new NanoClock() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public long epochMillis() {
          return System.currentTimeMillis();
        }
      };

  /** The system's monotonic clock and wall clock. */
  public static NanoClock clock() {
    return SYSTEM_CLOCK;
  }

  /**
   * Starts the threads; they end when the host has terminated. They are not daemons: a program goes
   * on until its nodes are closed.
   *
   * @param name what the threads' names begin with
   */
  public static HostThreads start(RaftHost host, String name) {
    return start(host, name, null);
  }

  /**
   * Starts the threads, but for that of the host's first loop, which is turned on {@code loop}.
   *
   * @param name what the threads' names begin with
   * @param loop has one thread and outlives the host, such as the event loop of its transport: then
   *     a message costs no hand-over between threads; null for a thread of its own
   */
  public static HostThreads start(RaftHost host, String name, ScheduledExecutorService loop) {
    return start(host, name, loop, false);
  }

  private static HostThreads start(
      RaftHost host, String name, ScheduledExecutorService loop, boolean ownsLoop) {
    RunningHost.of(host).context().reports.use(reportThreads(name + "-report"));
    Watchdog watchdog = new Watchdog(host, name + "-watchdog");
    List<Runner> runners = new ArrayList<>();
    for (Agent agent : host.agents()) {
      boolean isOnLoop = loop != null && runners.isEmpty();
      runners.add(
          isOnLoop
              ? new ExecutorRunner(agent, clock(), loop, ownsLoop)
              : new AgentRunner(agent, clock(), name + "-" + agent.name()));
    }
    HostThreads threads = new HostThreads(host, name, List.copyOf(runners), watchdog);
    host.terminated().whenComplete((done, cause) -> threads.stop());
    try {
      runners.forEach(Runner::start);
      watchdog.start(runners);
      threads.monitorThread.start();
    } catch (Throwable e) {
      // Those that have started would keep the JVM from exiting.
      threads.stop();
      throw e;
    }
    return threads;
  }

  /**
   * Starts the threads as the builders do by default. The loop runs on the {@linkplain
   * Transport#shareThread transport's thread}, if that offers one and the options have one loop and
   * neither {@code logOnLoop} nor {@code applyOnLoop}.
   *
   * @param name what the threads' names begin with
   * @param transport the host's, not yet started
   */
  public static HostThreads startSharing(RaftHost host, String name, Transport transport) {
    NodeOptions options = host.options();
    // A stuck disk or state machine must not stop the transport too.
    boolean mayShare = options.loops() == 1 && !options.logOnLoop() && !options.applyOnLoop();
    return start(
        host, name, mayShare ? transport.shareThread(name + "-loop").orElse(null) : null, true);
  }

  /**
   * A thread that does not depend on which thread has started the host. It keeps that thread's
   * context class loader, through which state machines find the application's resources.
   */
  static Thread newThread(Runnable task, String name) {
    Thread thread = new Thread(null, task, name, 0, /* inheritThreadLocals= */ false);
    thread.setDaemon(false);
    thread.setPriority(Thread.NORM_PRIORITY);
    return thread;
  }

  /** They start with a report and end when idle. As daemons, they never delay an exit. */
  private static ReportThreads reportThreads(String name) {
    ThreadFactory daemons =
        task -> {
          Thread thread = newThread(task, name);
          thread.setDaemon(true);
          return thread;
        };
    // Half of the processors stay free for commands, but one long report must not block all others.
    int count = Math.max(2, Math.min(8, Runtime.getRuntime().availableProcessors() / 2));
    var workers =
        new ThreadPoolExecutor(
            count, count, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), daemons);
    workers.allowCoreThreadTimeOut(true);
    return new ReportThreads(workers, new ScheduledThreadPoolExecutor(0, daemons));
  }

  private void stop() {
    runners.forEach(Runner::stop);
    watchdog.stop();
    monitor.stop();
    LockSupport.unpark(monitorThread);
  }

  /**
   * A future that ends as {@code ended} does, by a thread made for it. What hangs on it holds up
   * nobody: it may wait for {@link #close}, or end the process, whose shutdown hooks do.
   */
  public CompletableFuture<Void> relay(CompletableFuture<Void> ended) {
    return ended.whenCompleteAsync(
        (done, cause) -> {}, task -> newThread(task, name + "-end").start());
  }

  /**
   * Shuts the host down and waits until it has terminated and the threads have ended; from one of
   * these threads itself it does not wait. Throws nothing if the host had failed: {@link
   * RaftHost#terminated} tells.
   *
   * <p>Gives up as {@link #close(Duration)} does when nothing has been applied for an election
   * timeout plus 10 seconds, and after an election timeout plus one minute in any case.
   */
  @Override
  public void close() {
    NodeOptions options = host.options();
    Duration transfer = options.tick().multipliedBy(options.electionTicks());
    close(bounded(transfer.plus(CLOSE_IDLE_TIMEOUT)), bounded(transfer.plus(CLOSE_TIMEOUT)));
  }

  /**
   * As {@link #close()}, with a time limit of the caller's. A host that has not stopped by then is
   * {@linkplain RunningHost#abort aborted}, which takes up to 10 seconds more. The stack of each
   * thread that is still busy is logged; the thread is not interrupted.
   *
   * @param timeout how long to wait for an orderly stop
   * @return whether the host has stopped and no longer uses any state machine; false also if this
   *     call did not wait
   */
  public boolean close(Duration timeout) {
    return close(bounded(timeout), bounded(timeout));
  }

  private static Duration bounded(Duration timeout) {
    Duration limit = timeout.isNegative() ? Duration.ZERO : timeout;
    return limit.compareTo(MAX_CLOSE_TIMEOUT) > 0 ? MAX_CLOSE_TIMEOUT : limit;
  }

  private boolean close(Duration idle, Duration limit) {
    long deadline = System.nanoTime() + limit.plus(ABORT_TIMEOUT).toNanos();
    host.shutdown();
    watchdog.abortAfter(idle, limit, "close() gave up");
    if (watchdog.isCurrentThread() || runners.stream().anyMatch(Runner::isCurrentThread)) {
      return false;
    }
    // It ends when the host has terminated, or when it has aborted the host.
    if (!awaitWatchdog(deadline) || watchdog.hasAborted()) {
      return false;
    }
    runners.forEach(Runner::awaitEnd);
    try {
      monitorThread.join(Runner.END_WAIT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return true;
  }

  /** A callback that calls System.exit waits for the shutdown hooks, and this may be one. */
  private boolean awaitWatchdog(long deadline) {
    while (!watchdog.awaitEnd(System.nanoTime() + EXIT_POLL.toNanos())) {
      if (runners.stream().anyMatch(runner -> runner.activity().isExiting())) {
        watchdog.abortAfter(EXIT_TIMEOUT, EXIT_TIMEOUT, "a callback has called System.exit");
        return watchdog.awaitEnd(System.nanoTime() + 2 * EXIT_TIMEOUT.toNanos());
      }
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
    }
    return true;
  }
}
