// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.health.FollowerFault;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the followers that do not answer this leader, or that answer and store nothing. It only
 * observes: it sends no message, and does not wake a sleeping group.
 *
 * <p>A follower counts as replicating while it answers, and has all entries, acknowledges further
 * ones, or receives the bytes of a snapshot. So a steady lag and a long transfer are healthy. The
 * check has these limits:
 *
 * <ul>
 *   <li>A follower that needs a snapshot is reported only once it has requested one.
 *   <li>A path that drops large packets shows only once the leader sends one.
 *   <li>A fault between two followers shows only when one of them leads.
 *   <li>The blocked loop of a group's only member shows in its readiness probe alone.
 * </ul>
 *
 * <p>A follower is reported after about 5 election timeouts of silence, or after about 20 in which
 * it answers and stores nothing. So a very slow link is reported too, if it delays the heartbeats
 * or one append for that long. After a silence, an answer alone does not clear the report.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #faults}. Times are in ticks.
 */
@NullMarked
public final class FollowerWatch implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** In election timeouts, as are the next two. A GC pause or a reconnection is shorter. */
  public static final int SILENT_TIMEOUTS = 5;

  /** Long, so that a slow link or disk raises no alarm, yet a report comes within 30 timeouts. */
  private static final int STUCK_TIMEOUTS = 20;

  /**
   * After a longer silence, a follower gets the whole time again to store an entry. A path that
   * drops large packets causes shorter ones: each lasts until the transport's idle timeout of 6 s.
   */
  private static final int ABSENT_TIMEOUTS = 12;

  private static final class Follower {
    long match;

    /** The first sample of its current silence. */
    long silentSince = NEVER;

    /** The first sample at which it answered and lacked entries, since it last stored any. */
    long waitingSince = NEVER;

    /** The first sample at which it answered and needed a snapshot, since it last stored any. */
    long fetchingSince = NEVER;

    @Nullable FollowerFault fault;
  }

  private final GroupHandle group;
  private final GroupCore core;
  private final BooleanSupplier isAsleep;
  private final BooleanSupplier mayWarn;
  private final long electionTicks;
  private final Map<Long, Follower> followers = new TreeMap<>();

  private boolean isLeader;
  private long nextSample;

  /** When the next silent follower is to be reported. */
  private long silenceDueAt = NEVER;

  private volatile Map<Long, FollowerFault> faults = Map.of();

  public FollowerWatch(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      BooleanSupplier isAsleep,
      BooleanSupplier mayWarn) {
    this.group = group;
    this.core = core;
    this.isAsleep = isAsleep;
    this.mayWarn = mayWarn;
    this.electionTicks = context.options.electionTicks();
  }

  /** By member id; empty unless this member leads. For any thread. */
  public Map<Long, FollowerFault> faults() {
    return faults;
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    isLeader = now.role() == RoleType.LEADER;
    followers.clear();
    silenceDueAt = NEVER;
    faults = Map.of();
  }

  /** A group falls asleep beside a silent host, and then has no ticks of its own. */
  @Override
  public long dueTick() {
    return isAsleep.getAsBoolean() ? silenceDueAt : NEVER;
  }

  @Override
  public void onTick(long now) {
    if (isLeader && now >= Math.min(nextSample, silenceDueAt)) {
      sample(core.status());
    }
  }

  /** Takes the last sample before a sleep, and ends a fault as soon as there is evidence. */
  @Override
  public void onStatus(Status status) {
    if (isLeader && (isAsleep.getAsBoolean() || !faults.isEmpty())) {
      sample(status);
    }
  }

  private void sample(Status status) {
    // An answer makes a peer active for one election timeout, so this interval misses none.
    nextSample = group.ticks() + electionTicks / 2;
    silenceDueAt = NEVER;
    followers.keySet().removeIf(id -> !status.membership().contains(id));
    Map<Long, FollowerFault> found = new TreeMap<>();
    for (Status.PeerProgress peer : status.progress()) {
      if (status.membership().contains(peer.id())) {
        Follower follower = followers.computeIfAbsent(peer.id(), id -> new Follower());
        FollowerFault fault =
            peer.active() ? onAnswering(status, peer, follower) : onSilent(follower);
        if (fault != null) {
          found.put(peer.id(), fault);
          maybeWarn(status, peer, follower, fault);
        }
        follower.fault = fault;
      }
    }
    if (!found.equals(faults)) {
      faults = Map.copyOf(found);
    }
  }

  private @Nullable FollowerFault onSilent(Follower follower) {
    follower.silentSince = Math.min(follower.silentSince, group.ticks());
    if (hasLasted(follower.silentSince, ABSENT_TIMEOUTS)) {
      follower.waitingSince = NEVER;
    } else if (follower.fault == FollowerFault.STUCK) {
      return FollowerFault.STUCK;
    }
    // A transfer can fill the link, and delay the heartbeats.
    int limit = follower.fetchingSince == NEVER ? SILENT_TIMEOUTS : STUCK_TIMEOUTS;
    if (hasLasted(follower.silentSince, limit)) {
      return FollowerFault.SILENT;
    }
    silenceDueAt = Math.min(silenceDueAt, follower.silentSince + limit * electionTicks);
    return follower.fault;
  }

  private @Nullable FollowerFault onAnswering(
      Status status, Status.PeerProgress peer, Follower follower) {
    // For a voter not the commit index, which stands still too if the quorum needs that voter.
    boolean isVoter = status.membership().isVoter(peer.id());
    long sent = isVoter ? status.last().index() : status.hardState().commit();
    follower.silentSince = NEVER;
    // A full disk is reported as such, and is sent no commands.
    if (peer.match() != follower.match || peer.match() >= sent || peer.storageFull()) {
      follower.match = peer.match();
      follower.waitingSince = NEVER;
      follower.fetchingSince = peer.pendingSnapshot() > 0 ? group.ticks() : NEVER;
      return null;
    }
    follower.waitingSince = Math.min(follower.waitingSince, group.ticks());
    // An empty peer may have to wait until this leader has taken its first snapshot.
    if (peer.pendingSnapshot() > 0
        || (peer.next() == 1 && status.snapshotIndex() == 0 && core.isSnapshotNeeded())) {
      follower.fetchingSince = Math.min(follower.fetchingSince, group.ticks());
    }
    boolean isOverdue = hasLasted(follower.waitingSince, STUCK_TIMEOUTS);
    // An offer is no progress. A stuck follower stays so until it can know whether bytes arrive.
    if (hasLasted(
        follower.fetchingSince, follower.fault == FollowerFault.STUCK ? SILENT_TIMEOUTS : 0)) {
      return isOverdue ? FollowerFault.FETCHING : null;
    }
    // An answer alone does not end a silence: it may be all that gets through a new connection.
    return isOverdue ? FollowerFault.STUCK : follower.fault;
  }

  private boolean hasLasted(long since, int timeouts) {
    return group.ticks() - since >= timeouts * electionTicks;
  }

  private void maybeWarn(
      Status status, Status.PeerProgress peer, Follower follower, FollowerFault fault) {
    if (fault == follower.fault || !mayWarn.getAsBoolean()) {
      return;
    }
    if (fault == FollowerFault.FETCHING) {
      // Only the follower knows whether the transfer is long or stalled.
      LOG.info(
          "member {}: group {}: member {} has needed a snapshot for {} election timeouts; 'balsa-admin status' reports it if no bytes arrive",
          MemberId.text(status.self().id()),
          group.id(),
          MemberId.text(peer.id()),
          STUCK_TIMEOUTS);
    } else {
      LOG.warn(
          "member {}: group {}: member {} is not replicating, at index {} of {}: {}",
          MemberId.text(status.self().id()),
          group.id(),
          MemberId.text(peer.id()),
          peer.match(),
          status.last().index(),
          fault == FollowerFault.SILENT
              ? "it does not answer; check that it runs, that its event loop is not blocked, and that it can connect to this member"
              : "it answers, but acknowledges no entries; check its disk, and that large packets reach it (MTU)");
    }
  }
}
