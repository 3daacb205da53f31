// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.RepairStatus.Kind;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.WorkerAgent;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.StorageFinding;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshot worker of a host with the repair option. Between its tasks it verifies the log and
 * the snapshots at a limited rate, and passes on what the log engine has found. It runs on neither
 * a loop nor the log worker, so no request waits for it.
 */
@NullMarked
public final class Scrubber extends WorkerAgent {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int SLICES_PER_SECOND = 10;
  private static final long MAX_SLICE_BYTES = 1 << 20;

  /** The pause after a pass, in election timeouts; a small log would be read without end. */
  private static final int PAUSE_TIMEOUTS = 10;

  /** How many groups are checked for a missing snapshot in each election timeout. */
  private static final int GROUPS_PER_POLL = 16;

  private final HostContext context;
  private final GroupTable<? extends PeerGroup> groups;
  private final LogWorker log;
  private final long timeoutNanos;
  private final long bytesPerSecond;

  /** The groups that are still to be checked in this pass. */
  private final List<PeerGroup> unchecked = new ArrayList<>();

  private long sliceAtNanos;
  private long pollAtNanos;

  public Scrubber(HostContext context, GroupTable<? extends PeerGroup> groups, LogWorker log) {
    super("snapshot", context.snapshots, context);
    this.context = context;
    this.groups = groups;
    this.log = log;
    this.timeoutNanos = context.options.tick().toNanos() * context.options.electionTicks();
    this.bytesPerSecond = context.options.scrubBytesPerSecond();
    this.pollAtNanos = context.clock.nanoTime();
    // The start has just read the log.
    this.sliceAtNanos = pollAtNanos + timeoutNanos;
  }

  private boolean isOver() {
    return context.state.stopping || context.state.hasFailed();
  }

  @Override
  public long dueNanos() {
    if (isOver()) {
      return Long.MAX_VALUE;
    }
    return bytesPerSecond > 0 && sliceAtNanos - pollAtNanos < 0 ? sliceAtNanos : pollAtNanos;
  }

  @Override
  public int work() {
    int work = super.work();
    long now = context.clock.nanoTime();
    if (isOver() || now - dueNanos() < 0) {
      return work;
    }
    if (bytesPerSecond > 0 && now - sliceAtNanos >= 0) {
      scrub(now);
    }
    if (now - pollAtNanos >= 0) {
      pollAtNanos = now + timeoutNanos;
      checkGroups();
    }
    context.storage.drainFindings().forEach(this::onFinding);
    if (context.storage.hasRepairWork()) {
      log.reclaimSoon();
    }
    return work + 1;
  }

  private void scrub(long now) {
    long slice = Math.max(1, Math.min(MAX_SLICE_BYTES, bytesPerSecond / SLICES_PER_SECOND));
    long pause = PAUSE_TIMEOUTS * timeoutNanos;
    try {
      long bytes = context.storage.scrub(slice);
      context.metrics.bytesScrubbed.add(bytes);
      // By what was read, which may be more than a slice. Time spent on other tasks earns no burst.
      long cost = (long) ((double) bytes * SECOND_NANOS / bytesPerSecond);
      sliceAtNanos = now + Math.max(1, cost) + (bytes < slice ? pause : 0);
      if (bytes < slice && unchecked.isEmpty()) {
        unchecked.addAll(groups.all());
      }
    } catch (IOException e) {
      LOG.warn("member {}: the scrub failed, and is retried", context.identity.member(), e);
      sliceAtNanos = now + pause;
    }
  }

  /** The log engine reads the files that exist; only a group knows which one it needs. */
  private void checkGroups() {
    for (int i = 0; i < GROUPS_PER_POLL && !unchecked.isEmpty(); i++) {
      PeerGroup group = unchecked.remove(unchecked.size() - 1);
      group.checkSnapshot(group.status().snapshotIndex(), false);
      // The engine keeps a bounded number of findings.
      group.checkEntries();
    }
  }

  private void onFinding(StorageFinding finding) {
    PeerGroup group = groups.find(finding.group());
    StorageFinding.Kind kind = finding.kind();
    // A group that does not run looks at its entries and snapshot when it starts.
    if (kind == StorageFinding.Kind.CORRUPT_ENTRY && group != null) {
      group.checkEntries();
    } else if (kind == StorageFinding.Kind.CORRUPT_ENTRY) {
      LOG.warn(
          "member {}: group {} is not running and has a corrupt entry; the log cannot free its later"
              + " segments until that group is started or deleted",
          context.identity.member(),
          finding.group());
    } else if (kind == StorageFinding.Kind.CORRUPT_SNAPSHOT && group != null) {
      group.checkSnapshot(finding.index(), true);
    } else if (kind == StorageFinding.Kind.REPAIRED_LOCALLY) {
      context.repairs.report(
          RepairStatus.of(
              RepairStatus.ALL_GROUPS, Kind.LOG_FILE, Phase.REPAIRED, finding.message()));
    }
  }
}
