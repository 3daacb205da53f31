// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.message.Sleep;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.GroupTask;
import dev.balsa.raft.node.context.HostContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stops the clock of an idle group's core, so that it sends no heartbeats and starts no election.
 * Safety does not depend on ticks: reads need a quorum's answer or a lease that ends by the clock,
 * so a mistake here can cost only availability.
 *
 * <p>An idle leader follows each heartbeat with an offer. A follower that accepts sleeps; the
 * leader sleeps when all followers have accepted, except those whose host is down. From then on
 * {@link HostLinks} watches the other hosts. A leader wakes its followers with its heartbeats. A
 * follower asks its leader to wake until it hears from it. See docs/6-internals/wire-format.md.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class GroupSleep implements GroupPart {
  /** The clock of the group's core. */
  public interface Clock {
    void pause();

    /** Runs again. The ticks after {@code since} count, if any have passed. */
    void resume(long since);
  }

  /** For how many election timeouts a leader makes no offer after its followers declined. */
  private static final int BACKOFF_TIMEOUTS = 4;

  private final HostContext context;
  private final NodeOptions options;
  private final GroupHandle group;
  private final GroupCore core;
  private final Clock clock;
  private final HostLinks links;
  private final Predicate<Message> isProbeAnswer;
  private final boolean isEnabled;

  /** A leader watches all other members, a follower its leader. */
  private final Map<Long, HostLink> watched = new TreeMap<>();

  /** The followers that have accepted this leader's offer. */
  private final Set<Long> accepted = new TreeSet<>();

  /** As of the last iteration that changed it. */
  private Status known;

  private boolean isAsleep;
  private long wokeAt;
  private long idleAt;
  private long offersEndAt = NEVER;

  /** The followers whose acceptance has not arrived since the leader stopped offering. */
  private final Set<Long> overdue = new TreeSet<>();

  /** When this follower asks its leader to wake, unless it hears from it before. */
  private long askAt = NEVER;

  /** An offer that arrived in this iteration, after all other messages. */
  private @Nullable Sleep offer;

  public GroupSleep(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      Clock clock,
      HostLinks links,
      Predicate<Message> isProbeAnswer) {
    this.isProbeAnswer = isProbeAnswer;
    this.context = context;
    this.options = context.options;
    this.group = group;
    this.core = core;
    this.clock = clock;
    this.links = links;
    this.known = core.status();
    // Without PreVote and CheckQuorum a follower that wakes alone would depose a healthy leader.
    this.isEnabled =
        options.sleepAfterTicks() > 0
            && options.preVote()
            && options.checkQuorum()
            && context.transport.carriesSleepMessages();
  }

  public boolean isEnabled() {
    return isEnabled;
  }

  public boolean isAsleep() {
    return isAsleep;
  }

  /** Once it is wide awake, and a leader has noted activity in this tick, more changes nothing. */
  @Override
  public boolean hasWork() {
    return isAsleep
        || askAt != NEVER
        || offersEndAt != NEVER
        || group.ticks() - wokeAt <= options.heartbeatTicks()
        || (isLeader() && idleAt != group.ticks() + options.sleepAfterTicks());
  }

  /** When {@link #advance} must be called even if nothing happens. */
  @Override
  public long dueTick() {
    return askAt;
  }

  private boolean isLeader() {
    return known.role() == RoleType.LEADER;
  }

  // ---------------------------------------------------------------- waking

  /** Wakes the group and restarts its idle time. Call it before the core sees the cause. */
  public void onActivity() {
    wake();
    overdue.clear();
    idleAt = group.ticks() + options.sleepAfterTicks();
  }

  private void wake() {
    accepted.clear();
    offersEndAt = NEVER;
    if (isAsleep) {
      // If the leader's host is overdue, a follower's election timeout counts from when it was last
      // heard, so that failover takes no longer than for a group that is awake.
      HostLink leader = watched.get(known.leader());
      long now = group.ticks();
      long heard = leader == null ? now : leader.lastHeard();
      resume(now - heard > options.heartbeatTicks() ? heard : now);
      askAt = leader == null ? NEVER : now;
    }
  }

  private void resume(long since) {
    isAsleep = false;
    wokeAt = group.ticks();
    context.metrics.groupWakeUps.add(1);
    context.metrics.onSleeping(-1);
    clock.resume(since);
    group.touch();
  }

  @Override
  public boolean intercept(Message message) {
    if (message instanceof Sleep sleep) {
      onSleep(sleep);
      return true;
    }
    if (!isProbeAnswer.test(message)) {
      onPeerActive(message);
    }
    return false;
  }

  private void onPeerActive(Message message) {
    // A delayed message of an earlier term does not show that the leader is awake.
    if (message.from() == known.leader() && message.term() >= known.hardState().term()) {
      onLeaderHeard();
    } else if (message instanceof ReadIndex) {
      // It may be a LeaderLink's probe, which would keep one group awake for ever.
      onFollowerAwake(message.from());
    } else if (!isLeader()) {
      wake();
    } else if (!(message instanceof HeartbeatResponse)) {
      onActivity();
    }
  }

  private void onSleep(Sleep message) {
    if (message.kind() == Sleep.Kind.OFFER) {
      offer = message;
    } else if (message.kind() == Sleep.Kind.WAKE) {
      onFollowerAwake(message.from());
    } else if (offersEndAt != NEVER && isCurrent(message, known)) {
      accepted.add(message.from());
    } else if (isCurrent(message, known) && overdue.remove(message.from()) && overdue.isEmpty()) {
      // All were willing, but slow. Only sleep relieves a congested network, so offer again.
      idleAt = group.ticks();
    }
  }

  private void onFollowerAwake(long peer) {
    accepted.remove(peer);
    if (isAsleep) {
      wake();
    }
  }

  private void onLeaderHeard() {
    long now = group.ticks();
    offer = null;
    if (isAsleep) {
      resume(now);
    } else if (now - wokeAt > options.heartbeatTicks()) {
      askAt = NEVER;
      return;
    }
    // One message may be the last before the leader slept; a second one shows that it is awake.
    expectHeartbeat(now);
  }

  private void expectHeartbeat(long now) {
    askAt = watched.isEmpty() ? NEVER : now + options.heartbeatTicks() + 1;
  }

  /** Revokes the sleep if the term, the leader or the configuration has changed. */
  @Override
  public void onStatus(Status status) {
    boolean isChanged =
        status.leader() != known.leader()
            || status.hardState().term() != known.hardState().term()
            || !status.membership().id().equals(known.membership().id());
    known = status;
    if (isChanged) {
      revoke();
      wake();
    }
  }

  /** The group has stopped or failed. Does not call the core. */
  @Override
  public void stop() {
    revoke();
    if (isAsleep) {
      isAsleep = false;
      context.metrics.onSleeping(-1);
    }
  }

  private void revoke() {
    askAt = NEVER;
    if (!watched.isEmpty()) {
      links.revoke(group.id(), watched.values(), group.ticks());
      watched.clear();
    }
  }

  // ---------------------------------------------------------------- falling asleep

  /**
   * Called in each iteration of the group, after the core's messages were queued.
   *
   * @param ready this iteration's, null if there is none
   * @param isIdle whether no client waits
   * @return how many messages it has queued in the transport
   */
  public int advance(@Nullable Ready ready, boolean isIdle) {
    Sleep offered = offer;
    offer = null;
    if (!isEnabled) {
      return 0;
    }
    if (isAsleep && (!isIdle || (ready != null && needsClock(ready)))) {
      wake();
    }
    if (ready != null && (ready.softState() != null || ready.membership() != null)) {
      // Wait for onStatus.
      return 0;
    }
    boolean maySleep = isIdle && group.ticks() >= idleAt && context.state.healthyGroups.get() > 1;
    if (isLeader()) {
      return maySleep && !isAsleep ? advanceLeader(ready) : 0;
    }
    if (offered != null && offered.from() == known.leader() && maySleep && maybeAccept(offered)) {
      return 1;
    }
    if (offered != null && !isAsleep) {
      // The leader may still hold an earlier acceptance.
      expectHeartbeat(group.ticks());
    }
    if (group.ticks() < askAt) {
      return 0;
    }
    askAt = group.ticks() + options.heartbeatTicks();
    links.send(known, known.leader(), Sleep.Kind.WAKE);
    return 1;
  }

  /**
   * Not for the late answer to a probe: waking would bring the next heartbeat, and the next probe.
   */
  private static boolean needsClock(Ready ready) {
    return !ready.messages().stream().allMatch(ReadIndexResponse.class::isInstance)
        || !ready.messagesAfterPersist().isEmpty()
        || !ready.persist().isEmpty();
  }

  private boolean maybeAccept(Sleep offered) {
    Status status = core.status();
    if (!isSettled(status) || !status.membership().contains(offered.from())) {
      return false;
    }
    watch(offered.from());
    if (!isCurrent(offered, status)) {
      return false;
    }
    links.send(status, offered.from(), Sleep.Kind.ACCEPT);
    fallAsleep();
    return true;
  }

  private int advanceLeader(@Nullable Ready ready) {
    Status status = core.status();
    List<Long> followers = isSettled(status) ? caughtUpFollowers(status) : null;
    if (followers == null) {
      wake();
      return 0;
    }
    long now = group.ticks();
    offersEndAt = Math.min(offersEndAt, now + options.electionTicks());
    int sent = 0;
    if (ready != null && ready.messages().stream().anyMatch(Heartbeat.class::isInstance)) {
      // A heartbeat wakes even a follower that has accepted.
      followers.forEach(peer -> links.send(status, peer, Sleep.Kind.OFFER));
      sent = followers.size();
    }
    if (accepted.containsAll(followers)) {
      fallAsleep();
    } else if (now >= offersEndAt) {
      wake();
      overdue.clear();
      overdue.addAll(followers);
      idleAt = now + (long) BACKOFF_TIMEOUTS * options.electionTicks();
    }
    return sent;
  }

  /**
   * The followers that must accept; null if one is not caught up. A follower is left out if both
   * its replica and its host are silent: the host's return wakes the group, and CheckQuorum ensures
   * that the rest are a quorum.
   */
  private @Nullable List<Long> caughtUpFollowers(Status status) {
    List<Long> followers = new ArrayList<>();
    for (Status.PeerProgress peer : status.progress()) {
      if (!status.membership().contains(peer.id())) {
        return null;
      }
      boolean isHostAlive = watch(peer.id()).isAlive();
      boolean isCaughtUp = peer.match() == status.last().index() && !peer.storageFull();
      if (peer.active() && isHostAlive && isCaughtUp) {
        followers.add(peer.id());
      } else if (peer.active() || isHostAlive) {
        return null;
      }
    }
    return followers;
  }

  private boolean isSettled(Status status) {
    long last = status.last().index();
    Membership membership = status.membership();
    return status.appliedIndex() == last
        && status.durableIndex() == last
        && status.transferee() == 0
        && !status.storageFull()
        && !core.isRestoring()
        && membership.isBound()
        && !membership.isJoint();
  }

  private boolean isCurrent(Sleep message, Status status) {
    HostLink link = watched.get(message.from());
    return link != null
        && link.isCurrent(message)
        && message.term() == status.hardState().term()
        && message.index() == status.last().index();
  }

  private HostLink watch(long peer) {
    return watched.computeIfAbsent(
        peer, any -> links.watch(peer, group.id(), GroupTask.of(group, this::wake)::run));
  }

  private void fallAsleep() {
    askAt = NEVER;
    if (!isAsleep) {
      isAsleep = true;
      context.metrics.onSleeping(1);
      clock.pause();
    }
  }
}
