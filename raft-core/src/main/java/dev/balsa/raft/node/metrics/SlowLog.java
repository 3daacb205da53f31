// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.metrics;

import dev.balsa.raft.health.Calls.Kind;
import dev.balsa.raft.health.StatementTimes;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.sched.HostLogger;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a host's slow commands and queries at a limited rate. A line has no values, which may be
 * clients' data.
 *
 * <p><b>Threads.</b> Any apply thread.
 */
@NullMarked
public final class SlowLog {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final NanoClock clock;
  private final String member;
  private final long thresholdNanos;

  /** For each kind and level, so that frequent lines of one do not hide the others. */
  private final long[][] nextLineNanos;

  private long nextReportNanos;

  SlowLog(NanoClock clock, String member, Duration threshold) {
    this.clock = clock;
    this.member = member;
    this.thresholdNanos = threshold.toNanos();
    long now = clock.nanoTime();
    this.nextReportNanos = now;
    this.nextLineNanos = new long[][] {{now, now}, {now, now}};
  }

  public boolean isSlow(long nanos) {
    return nanos >= thresholdNanos;
  }

  /**
   * Logs {@code count} commands or queries that were {@linkplain #isSlow slow} on average.
   *
   * @param what is asked only if a line is due; gives null for one of Balsa's own entries
   * @param statements null if they have run none
   */
  public synchronized void maybeLog(
      long group,
      Kind kind,
      int count,
      long nanos,
      @Nullable StatementTimes statements,
      Supplier<@Nullable String> what) {
    boolean isCommand = kind == Kind.COMMAND;
    boolean isWarning = nanos / count >= WARNING_NANOS;
    long[] next = nextLineNanos[isCommand ? 0 : 1];
    int level = isWarning ? 0 : 1;
    long now = clock.nanoTime();
    String subject = now - next[level] < 0 ? null : what.get();
    if (subject == null) {
      return;
    }
    next[level] = now + INTERVAL_NANOS;
    String line =
        "member %s: group %s: slow %s: %s took %s ms to %s, while all other requests of the group waited; make it cheaper, or check for GC pauses. Others are not logged for %s s%s"
            .formatted(
                member,
                group,
                isCommand ? "command" : "query",
                subject,
                TimeUnit.NANOSECONDS.toMillis(nanos),
                isCommand ? "apply" : "answer",
                TimeUnit.NANOSECONDS.toSeconds(INTERVAL_NANOS),
                describe(statements));
    if (isWarning) {
      LOG.warn(line);
    } else {
      LOG.info(line);
    }
  }

  /** Never a warning, because no other request has waited for it. */
  synchronized void maybeLogReport(
      long group, String type, long nanos, @Nullable StatementTimes statements) {
    long now = clock.nanoTime();
    if (now - nextReportNanos >= 0) {
      nextReportNanos = now + INTERVAL_NANOS;
      LOG.info(
          "member {}: group {}: slow report: {} took {} ms beside the commands. Others are not logged for {} s{}",
          member,
          group,
          type,
          TimeUnit.NANOSECONDS.toMillis(nanos),
          TimeUnit.NANOSECONDS.toSeconds(INTERVAL_NANOS),
          describe(statements));
    }
  }

  private static String describe(@Nullable StatementTimes statements) {
    return statements == null ? "" : statements.describeSlowest();
  }
}
