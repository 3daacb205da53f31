// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.StatementTimes;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.metrics.CallMeters;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.ReportThreads;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.query.QueryStoppedException;
import dev.balsa.raft.spi.Report;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs a host's reports. Each begins as an ordinary read, which fixes its state, and then waits for
 * a thread.
 *
 * <p><b>Threads.</b> Any. A host without {@code HostThreads}, as in the simulator, uses the
 * snapshot worker.
 */
@NullMarked
public final class Reports {
  /** Running and waiting together. Each holds a connection, with a page cache of up to 2 MB. */
  private static final int MAX_OPEN = 32;

  private static final long POLL_MILLIS = 100;

  private final NanoClock clock;
  private final CallMeters calls;
  private final LongFunction<Mailbox> snapshotWorker;
  private final QueryGuard.Limits limits;
  private final Semaphore places = new Semaphore(MAX_OPEN);

  /** The thread that removes a job from here releases it. */
  private final Queue<Job<?>> waiting = new ConcurrentLinkedQueue<>();

  private volatile @Nullable ReportThreads threads;

  Reports(
      NanoClock clock,
      NodeOptions options,
      Meters metrics,
      CallMeters calls,
      LongFunction<Mailbox> snapshotWorker) {
    this.clock = clock;
    this.calls = calls;
    this.snapshotWorker = snapshotWorker;
    limits =
        new QueryGuard.Limits(
            clock::nanoTime, "maxReportTime", options.maxReportTime(), options.maxQueryRows());
    metrics.reportsOpen.readFrom(() -> MAX_OPEN - places.availablePermits());
  }

  /** Called before the host runs. */
  public void use(ReportThreads own) {
    threads = own;
  }

  /** Ends {@code result} with the report's outcome. {@code read} submits an ordinary read. */
  public <T extends @Nullable Object> void start(
      long group,
      Supplier<Report<T>> query,
      CompletableFuture<T> result,
      Function<Supplier<Runnable>, CompletableFuture<Runnable>> read) {
    CompletableFuture<Runnable> begun = read.apply(new Call<>(group, query, result));
    var _ =
        begun.whenComplete(
            (next, failure) -> {
              if (failure == null) {
                next.run();
              } else {
                result.completeExceptionally(failure);
              }
            });
    var unusedEnd = result.whenComplete((answer, failure) -> begun.cancel(false));
  }

  /** The part of a report that runs as a read. It returns what to do once that has succeeded. */
  private final class Call<T extends @Nullable Object>
      implements Calls.Uncounted<Runnable>, Calls.Wrapper {
    final long group;
    final Supplier<Report<T>> query;
    final CompletableFuture<T> result;

    Call(long group, Supplier<Report<T>> query, CompletableFuture<T> result) {
      this.group = group;
      this.query = query;
      this.result = result;
    }

    @Override
    public Class<?> queryType() {
      return Objects.requireNonNull(CallMeters.typeOf(query));
    }

    @Override
    public boolean isAbandoned() {
      return result.isDone() || Queries.isAbandoned(query);
    }

    @Override
    public Runnable get() {
      Report<T> report = query.get();
      Optional<Report.Detached<T>> detached = report.detach(this::onStateGone);
      if (detached.isEmpty()) {
        T answer = report.run();
        return () -> result.complete(answer);
      }
      submit(new Job<>(this, detached.get()));
      return () -> {};
    }

    private void onStateGone() {
      String why =
          "the report's database is being closed or replaced; retry, or use another member";
      result.completeExceptionally(
          new RefusedException(new Refusal(Refusal.Reason.RESTORING, 0, why)));
    }
  }

  private void submit(Job<?> job) {

    if (!places.tryAcquire()) {
      job.report.release().run();
      String why =
          "this host has %s open reports, which is its limit; retry, and send fewer at once"
              .formatted(MAX_OPEN);
      throw new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0, why));
    }
    waiting.add(job);
    ReportThreads own = threads;
    if (own != null) {
      own.workers().execute(job);
      job.pollLater(own.timer());
    } else {
      snapshotWorker.apply(job.call.group).add(Task.of(job));
    }
    var _ = job.call.result.whenComplete((answer, failure) -> job.maybeWithdraw());
  }

  private final class Job<T extends @Nullable Object> implements Runnable {
    final Call<T> call;
    final Report.Detached<T> report;

    /** Its time includes the wait for a thread, because the state is held from the start. */
    final QueryGuard guard;

    private final AtomicBoolean isReleased = new AtomicBoolean();

    Job(Call<T> call, Report.Detached<T> report) {
      this.call = call;
      this.report = report;
      this.guard = new QueryGuard(limits, call.queryType(), call::isAbandoned);
    }

    /**
     * A job that waits, or whose handler blocks, never asks its guard, and would hold its state
     * forever.
     */
    void pollLater(ScheduledExecutorService timer) {
      var _ = timer.schedule(() -> poll(timer), POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void poll(ScheduledExecutorService timer) {
      if (isReleased.get()) {
        return;
      }
      if (guard.mustStop()) {
        abort();
      } else {
        pollLater(timer);
      }
    }

    private void abort() {
      release();
      try {
        guard.requireNotStopped();
      } catch (QueryStoppedException e) {
        call.result.completeExceptionally(e);
      }
    }

    private void release() {
      if (isReleased.compareAndSet(false, true)) {
        report.release().run();
      }
    }

    void maybeWithdraw() {
      if (waiting.contains(this) && guard.mustStop()) {
        ReportThreads own = threads;
        if (own != null) {
          own.workers().remove(this);
        }
        run(); // fails at once
      }
    }

    @Override
    public void run() {
      if (waiting.remove(this)) {
        try {
          call.result.complete(answerAndRelease());
        } catch (Throwable e) {
          call.result.completeExceptionally(e);
        }
      }
    }

    /** Releases its place before the caller, who may send the next report at once, is notified. */
    private T answerAndRelease() {
      long start = clock.nanoTime();
      StatementTimes.begin(limits.nanoTime());
      try {
        if (guard.mustStop()) {
          guard.requireNotStopped();
        }
        return guard.run(report.answer());
      } finally {
        try {
          // First, because the plan of a slow statement needs the report's connection.
          calls.onReportRan(call.group, call.queryType(), clock.nanoTime() - start);
        } finally {
          places.release();
          release();
        }
      }
    }
  }
}
