// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.raft.node.Metric.Kind.COUNTER;
import static dev.balsa.raft.node.Metric.Kind.GAUGE;
import static dev.balsa.server.settings.Setting.WAL_SEGMENT_BYTES;

import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.server.settings.Settings;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link BackupAgent}, and exports its metrics.
 *
 * <p><b>Threads.</b> One of its own, because the directory may hang; none without a schedule.
 */
@NullMarked
public final class BackupSchedule implements AutoCloseable {
  private static final long CLOSE_SECONDS = 2;

  private final @Nullable BackupPlan plan;
  private final BackupSpace space;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(BackupSchedule::daemon);
  private volatile @Nullable BackupAgent agent;
  private volatile @Nullable LogEngine log;

  BackupSchedule(Settings settings, DataLayout layout) {
    this(
        BackupPlan.of(settings, layout),
        new BackupSpace(layout, settings.number(WAL_SEGMENT_BYTES), BackupSpace::usableBytes));
  }

  BackupSchedule(@Nullable BackupPlan plan, BackupSpace space) {
    this.plan = plan;
    this.space = space;
  }

  /** Wraps the host's log, which shows whether a backup is of its history. */
  LogDirectory reading(LogDirectory directory) {
    return new OpenedLog(directory, opened -> log = opened);
  }

  void start(RaftNode<?> node) {
    if (plan != null) {
      BackupAgent started = new BackupAgent(node, log, plan, space, RunningNode.of(node).clock());
      agent = started;
      long pollMillis = Math.min(1000, plan.intervalMillis() / 10);
      var _ = timer.scheduleWithFixedDelay(started::poll, 0, pollMillis, TimeUnit.MILLISECONDS);
    }
  }

  void visitMetrics(MetricVisitor visitor) {
    visitor.gauge(
        new Metric(GAUGE, "backup_overdue", "members", "1 if a scheduled backup is missing"),
        valueOf(each -> each.isOverdue() ? 1 : 0));
    visitor.gauge(
        new Metric(
            GAUGE, "backup_folder_vanished", "members", "1 if the backups' folder has vanished"),
        valueOf(each -> each.hasFolderVanished() ? 1 : 0));
    if (plan == null) {
      return;
    }
    visitor.gauge(
        new Metric(GAUGE, "backup_timestamp_seconds", "seconds", "The last verified backup, or 0"),
        valueOf(BackupAgent::lastEpochSeconds));
    visitor.gauge(
        new Metric(GAUGE, "backup_rewindable", "members", "1 if the log reaches the last backup"),
        valueOf(each -> each.isRewindable() ? 1 : 0));
    visitor.gauge(
        new Metric(
            GAUGE,
            "backup_reach_timestamp_seconds",
            "seconds",
            "The oldest backup that the log reaches, or 0"),
        valueOf(BackupAgent::reachEpochSeconds));
    visitor.counter(
        new Metric(COUNTER, "backup_failures", "attempts", "Scheduled backups that have failed"),
        valueOf(BackupAgent::failures));
  }

  private LongSupplier valueOf(ToLongFunction<BackupAgent> metric) {
    return () -> {
      BackupAgent started = agent;
      return started == null ? 0 : metric.applyAsLong(started);
    };
  }

  /** Aborts a running backup, and waits briefly for it to delete its partial file. */
  @Override
  public void close() {
    if (agent == null) {
      return;
    }
    // An interrupt closes the file, and waits for a write that may hang for as long as its mount.
    Thread closer = daemon(this::abort);
    closer.start();
    try {
      closer.join(TimeUnit.SECONDS.toMillis(CLOSE_SECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void abort() {
    timer.shutdownNow();
    try {
      timer.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "balsa-backup");
    thread.setDaemon(true);
    return thread;
  }
}
