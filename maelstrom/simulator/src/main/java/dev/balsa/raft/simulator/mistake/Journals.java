// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.host.HostProcess;
import dev.balsa.raft.simulator.host.Program;
import dev.balsa.raft.trace.TraceEvent;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** The groups of one process, each with a {@link Journal}. */
@NullMarked
final class Journals extends Program {
  private static final long MAX_LATE_NANOS = 700_000_000;
  private static final long MAX_FULL_NANOS = 1_500_000_000;

  /** A refusal is stored by then, unless the disk is full. */
  private static final long STORE_NANOS = 50_000_000;

  final int number;
  final Site site;
  final TrackedVolume volume;
  final Map<Long, Replica> replicas = new TreeMap<>();

  private final Fleet fleet;
  private boolean wasFull;
  private boolean isRefused;

  Journals(HostProcess process, Fleet fleet, Site site) {
    super(process);
    this.number = ++fleet.runs;
    this.fleet = fleet;
    this.site = site;
    this.volume = site.volume();
    volume.runs.add(number);
    volume.startedAtNanos = fleet.scheduler().now();
  }

  /** Runs the action in this process, unless that has ended. */
  void run(Runnable action) {
    if (site.runs(process())) {
      site.runOrHold(action);
    }
  }

  @Override
  protected void addGroups(RaftHost host) throws IOException {
    for (Map.Entry<Long, Site.Placement> each : site.groups.entrySet()) {
      long group = each.getKey();
      Site.Placement placement = each.getValue();
      if (fleet.addsGroupsLate) {
        site.later(site.chance().between(0, MAX_LATE_NANOS), () -> add(group, false));
      } else {
        Replica replica = newReplica(group);
        replica.node =
            placement.joins()
                ? host.join(group, replica.journal, placement.members())
                : host.group(group, replica.journal, placement.members());
      }
    }
    if (site.chance().oneIn(4)) {
      site.disk().fillAtFinding(this::onFull);
    }
  }

  private void onFull() {
    wasFull = true;
    fleet.marks().on(Situation.FULL_AT_FINDING);
    fleet.trace().note("full", site.id(), "at a finding");
    site.later(site.chance().between(1, MAX_FULL_NANOS), site.disk()::freeRoom);
  }

  private Replica newReplica(long group) {
    Replica replica = new Replica(this, group, fleet.writes);
    replicas.put(group, replica);
    return replica;
  }

  /** Adds a group of this machine to the running host, unless that is done. */
  @SuppressWarnings("FutureReturnValueIgnored") // The callback reports a failure.
  void add(long group, boolean wasDeleted) {
    Site.Placement placement = site.groups.get(group);
    if (placement == null || replicas.containsKey(group) || site.isClosing()) {
      return;
    }
    Replica replica = newReplica(group);
    CompletableFuture<RaftNode<Integer>> started =
        wasDeleted
            ? host().rejoinAsync(group, replica.journal, placement.members())
            : placement.joins()
                ? host().joinAsync(group, replica.journal, placement.members())
                : host().groupAsync(group, replica.journal, placement.members());
    started.whenComplete(
        (node, failure) -> {
          replica.node = node;
          if (failure != null && wasFull) {
            fleet.marks().on(Excuse.RESTART_AFTER_FULL_DISK);
            site.onExit();
          } else if (failure != null && !site.isClosing()) {
            onGroupFailed(group, failure);
          }
        });
  }

  @Override
  protected void onTrace(Watch watch, TraceEvent event) {
    Replica replica = Objects.requireNonNull(replicas.get(watch.group()));
    replica.view = watch.view();
    if (event instanceof TraceEvent.Received received) {
      replica.cause = received.message();
    } else if (event instanceof TraceEvent.Ticked || event instanceof TraceEvent.HandedOut) {
      replica.cause = null;
    }
    fleet.foundings.onTrace(replica, event);
    fleet.copies.onTrace(replica, event);
    fleet.writes.onTrace(replica, event);
  }

  /** A peer has refused the volume as another directory, or as one of another cluster. */
  void onRefused() {
    isRefused = true;
    site.later(STORE_NANOS, () -> volume.wasRefused |= !wasFull && !site.isClosing());
  }

  @Override
  public void onRepair(RepairStatus status) {
    fleet.trace().note("repair", site.id(), status.phase() + " " + status);
    if (status.kind() == RepairStatus.Kind.STATE
        && status.group() == RepairStatus.ALL_GROUPS
        && status.phase() != RepairStatus.Phase.REPAIRED) {
      fleet.copies.onHarm(volume, "reports " + status);
      if (status.phase() == RepairStatus.Phase.BLOCKED) {
        fleet.marks().on(Situation.NO_PROOF);
      }
    }
  }

  @Override
  public void onFatal(Throwable cause) {
    site.onFailure("stops", cause);
    volume.wasRefused |= isRefused && !wasFull;
    site.onExit();
  }

  @Override
  public void onGroupFailed(long group, Throwable cause) {
    site.onFailure("stops group " + group, cause);
  }
}
