// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.storage.LogBudget;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A leader's record of the members that are catching up, from a snapshot or from the log. It names
 * the entries that they need, and reports those that the writes outrun.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #isFailing}. Times are in ticks.
 */
@NullMarked
public final class CatchUps implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** Lag is compared at intervals of this many election timeouts. */
  private static final int SAMPLE_TIMEOUTS = 5;

  /** For how many election timeouts a silent member is awaited; a transfer can fill its link. */
  private static final int SILENT_TIMEOUTS = 60;

  /** A burst of writes causes fewer in an ordinary catch-up. */
  private static final int MAX_SETBACKS = 3;

  private static final class CatchUp {
    /** The index of the snapshot that it was offered, 0 if none. It may get a newer one. */
    long snapshot;

    /** The entries that it lacked at the last sample, unless it was fetching a snapshot. */
    long lacked = Long.MAX_VALUE;

    long heardAt;
    boolean isFailing;

    /** Further snapshots, and samples with a wider gap, since the gap last shrank. */
    int setbacks;
  }

  private final GroupHandle group;
  private final GroupCore core;
  private final LogBudget budget;
  private final long electionTicks;
  private final Map<Long, CatchUp> members = new TreeMap<>();

  private long nextSample;
  private long sampledCommit;
  private volatile boolean isFailing;
  private volatile List<Long> failing = List.of();

  CatchUps(HostContext context, GroupHandle group, GroupCore core, LogBudget budget) {
    this.group = group;
    this.core = core;
    this.budget = budget;
    this.electionTicks = context.options.electionTicks();
  }

  /** Whether a member that answers has had a setback in its catch-up. For any thread. */
  public boolean isFailing() {
    return isFailing;
  }

  /** Those that keep having them. For any thread. */
  public List<Long> failingMembers() {
    return failing;
  }

  /** The lowest index of the snapshot from which this peer is catching up; 0 if there is none. */
  long snapshotOf(long peer) {
    CatchUp member = members.get(peer);
    return member == null ? 0 : member.snapshot;
  }

  @Override
  public boolean hasWork() {
    return !members.isEmpty();
  }

  @Override
  public void onStatus(Status status) {
    boolean isSample = group.ticks() >= nextSample;
    boolean fails = false;
    List<Long> found = List.of();
    List<Status.PeerProgress> peers = status.progress();
    for (int i = 0; i < peers.size(); i++) {
      if (watch(status, peers.get(i), isSample)) {
        fails = true;
        long id = peers.get(i).id();
        if (Objects.requireNonNull(members.get(id)).setbacks >= MAX_SETBACKS) {
          found = Stream.concat(found.stream(), Stream.of(id)).toList();
        }
      }
    }
    if (!members.isEmpty()) {
      members.keySet().removeIf(id -> peers.stream().noneMatch(peer -> peer.id() == id));
    }
    if (isSample) {
      nextSample = group.ticks() + SAMPLE_TIMEOUTS * electionTicks;
      sampledCommit = status.hardState().commit();
    }
    if (isFailing != fails || !failing.equals(found)) {
      isFailing = fails;
      failing = found;
    }
  }

  /** Returns whether the peer answers and cannot catch up. */
  private boolean watch(Status status, Status.PeerProgress peer, boolean isSample) {
    boolean isFetching = peer.pendingSnapshot() > 0;
    if (peer.active() && (isFetching || (isSample && peer.match() < sampledCommit))) {
      members.computeIfAbsent(peer.id(), id -> new CatchUp());
    }
    CatchUp member = members.isEmpty() ? null : members.get(peer.id());
    if (member == null) {
      return false;
    }
    if (peer.active()) {
      member.heardAt = group.ticks();
    }
    if (group.ticks() - member.heardAt > SILENT_TIMEOUTS * electionTicks
        || (peer.match() >= Math.max(sampledCommit, status.snapshotIndex())
            && core.isCaughtUp(peer.id()))) {
      members.remove(peer.id());
      return false;
    }
    if (isFetching && peer.match() >= member.snapshot) {
      if (member.snapshot > 0) {
        report(
            status,
            peer,
            member,
            "the entries after its last snapshot were not retained, so it needs another");
      }
      member.snapshot = peer.pendingSnapshot();
    }
    if (!peer.active() || peer.match() < member.snapshot) {
      member.lacked = Long.MAX_VALUE;
    } else if (isSample) {
      long lacks = status.hardState().commit() - peer.match();
      if (lacks > member.lacked && peer.match() < sampledCommit) {
        report(status, peer, member, "it stores entries more slowly than the group commits them");
      }
      if (lacks < member.lacked && member.lacked != Long.MAX_VALUE) {
        member.setbacks = 0;
      }
      member.lacked = lacks;
    }
    return member.isFailing && peer.active();
  }

  private void report(Status status, Status.PeerProgress peer, CatchUp member, String why) {
    if (!member.isFailing && budget.mayWarn()) {
      LOG.warn(
          "member {}: group {}: member {} cannot catch up, at index {} of {}: {}; check its link, disk and state machine, write less, or retain more with trailingBytes",
          MemberId.text(status.self().id()),
          group.id(),
          MemberId.text(peer.id()),
          peer.match(),
          status.hardState().commit(),
          why);
    }
    member.isFailing = true;
    member.setbacks++;
  }
}
