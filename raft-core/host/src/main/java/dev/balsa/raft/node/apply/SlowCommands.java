// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.EntrySkipper;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a host's slow commands at a limited rate. A line has no values, which may be clients' data.
 *
 * <p><b>Threads.</b> Any apply thread.
 */
@NullMarked
final class SlowCommands {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final HostContext context;
  private boolean hasLogged;
  private long loggedAtNanos;

  SlowCommands(HostContext context) {
    this.context = context;
  }

  /** For a typed machine, whose commands were timed one by one. */
  void onApplied(long group, CommandBatch<?> batch, EntrySkipper machine) {
    if (batch.slowestNanos >= SLOW_NANOS) {
      String type = machine.typeOf(batch.commandNoCopy(batch.slowest));
      if (type != null) {
        maybeLog(group, type + " at index " + batch.index(batch.slowest), batch.slowestNanos);
      }
    }
  }

  /** For a machine on bytes, which may apply a batch in one step. Only the mean is known. */
  void onApplied(long group, CommandBatch<?> batch, long nanos) {
    if (nanos >= SLOW_NANOS * batch.size()) {
      maybeLog(group, batch.size() + " command(s) from index " + batch.index(0), nanos);
    }
  }

  private synchronized void maybeLog(long group, String what, long nanos) {
    long now = context.clock.nanoTime();
    if (hasLogged && now - loggedAtNanos < INTERVAL_NANOS) {
      return;
    }
    hasLogged = true;
    loggedAtNanos = now;
    LOG.warn(
        "member {}: group {}: slow command: {} took {} ms to apply, while all other requests of the group waited; make it cheaper, or check for GC pauses. Others are not logged for {} s",
        MemberId.text(context.identity.member().id()),
        group,
        what,
        TimeUnit.NANOSECONDS.toMillis(nanos),
        TimeUnit.NANOSECONDS.toSeconds(INTERVAL_NANOS));
  }
}
