// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.RepairStatus.Kind;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The open repairs of a host. Every report reaches the status, the metrics, the log and the
 * listener through this class.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class Repairs {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private record Key(long group, Kind kind) {}

  private final String member;
  private final Meters metrics;
  private final NodeListener listener;
  private final Mailbox control;
  private final TreeMap<Key, RepairStatus> open =
      new TreeMap<>(Comparator.comparingLong(Key::group).thenComparing(Key::kind));

  /** A copy of {@link #open} for the probes, which must not wait for a report that is logging. */
  private volatile List<RepairStatus> published = List.of();

  Repairs(MemberId self, Meters metrics, NodeListener listener, Mailbox control) {
    this.member = MemberId.text(self.id());
    this.metrics = metrics;
    this.listener = listener;
    this.control = control;
    metrics.repairsPending.readFrom(() -> all().size());
    metrics.repairsBlocked.readFrom(
        () -> all().stream().filter(status -> status.phase() == Phase.BLOCKED).count());
  }

  /** Brings the counter up to the log engine's total. */
  public synchronized void countDroppedWrites(long total) {
    metrics.tornWritesDropped.add(Math.max(0, total - metrics.tornWritesDropped.value()));
  }

  /**
   * Reports on a lost or stale log.
   *
   * @param problem the runbook section to which the description is to refer; null for none
   */
  public void reportState(long group, Phase phase, String description, @Nullable Runbook problem) {
    report(
        problem == null
            ? RepairStatus.of(group, Kind.STATE, phase, description)
            : RepairStatus.of(group, Kind.STATE, phase, description + problem.reference())
                .withProblem(problem.toString()));
  }

  /** Replaces the open repair of this group and kind. Repeating a report has no effect. */
  public synchronized void report(RepairStatus status) {
    Key key = new Key(status.group(), status.kind());
    boolean isOver = status.phase() == Phase.REPAIRED;
    RepairStatus before = isOver ? open.remove(key) : open.put(key, status);
    if (status.equals(before)) {
      return;
    }
    published = List.copyOf(open.values());
    boolean isNew = before == null || (!isOver && !isCorruption(before));
    metrics.corruptionsFound.add(isNew && isCorruption(status) ? 1 : 0);
    metrics.repairsCompleted.add(isOver ? 1 : 0);
    if (status.phase() == Phase.BLOCKED) {
      LOG.error(
          "member {}: repair is blocked: {}{}",
          member,
          status,
          status.problem().isEmpty() ? Runbook.REPAIR_BLOCKED.reference() : "");
    } else if (before == null) {
      LOG.warn("member {}: {}: {}", member, isOver ? "repaired" : "repairing", status);
    } else {
      LOG.info("member {}: {}: {}", member, isOver ? "repaired" : "repairing", status);
    }
    control.add(Task.of(() -> notifyListener(status)));
  }

  /** What a plain power cut leaves must raise no alarm about the disk. */
  private boolean isCorruption(RepairStatus status) {
    return !status.problem().equals(Runbook.TORN_WRITE.toString());
  }

  private void notifyListener(RepairStatus status) {
    try {
      listener.onRepair(status);
    } catch (RuntimeException e) {
      LOG.error("member {}: NodeListener.onRepair threw", member, e);
    }
  }

  /** Reports the end of the open repair of this group and kind, if there is one. */
  public synchronized void finish(long group, Kind kind, String description) {
    if (open.containsKey(new Key(group, kind))) {
      report(RepairStatus.of(group, kind, Phase.REPAIRED, description));
    }
  }

  /** The group has left the host. */
  public synchronized void forget(long group) {
    for (Kind kind : Kind.values()) {
      open.remove(new Key(group, kind));
    }
    published = List.copyOf(open.values());
  }

  public List<RepairStatus> all() {
    return published;
  }

  /** Those of this group and of the whole directory. */
  public List<RepairStatus> of(long group) {
    return all().stream()
        .filter(status -> status.group() == group || status.group() == RepairStatus.ALL_GROUPS)
        .toList();
  }
}
