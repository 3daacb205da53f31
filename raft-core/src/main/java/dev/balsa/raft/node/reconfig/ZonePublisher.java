// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this host's zone, and the priority that {@link NodeOptions#leaderZones} gives that zone, in
 * one group's configuration. Each host writes only its own member, so hosts with different settings
 * never undo each other's changes.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class ZonePublisher implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHandle group;
  private final RequestInbox requests;
  private final Runnable onTurn;

  private Membership membership = Membership.NONE;

  /** What that configuration lacks; null if nothing. */
  private @Nullable MembershipChange needed;

  private boolean hasLeader;

  /** Whether it waits for a turn, or for the outcome of a request. */
  private boolean isBusy;

  private long retryAt;

  /** When a turn ends without an outcome, which a blocked state machine can delay forever. */
  private long turnEnd = NEVER;

  public ZonePublisher(HostContext context, GroupHandle group, RequestInbox requests) {
    this.context = context;
    this.group = group;
    this.requests = requests;
    this.onTurn = () -> group.post(this::send);
  }

  @Override
  public void onStatus(Status status) {
    hasLeader = status.leader() != 0;
    if (!status.membership().equals(membership)) {
      membership = status.membership();
      needed = nextChange();
      retryAt = 0;
      maybeWarnOfLeaderZones();
    }
  }

  /** A mistyped zone has no other symptom than leaders in the wrong place. */
  private void maybeWarnOfLeaderZones() {
    List<String> preferred = context.options.leaderZones();
    long self = context.identity.member().id();
    if (preferred.isEmpty() || preferred.contains("none") || !membership.contains(self)) {
      return;
    }
    Set<String> zones = new TreeSet<>();
    for (Member each : membership.members()) {
      // The configuration may still have this host's former zone. A shard's has no zones.
      zones.add(
          each.zone().map(zone -> each.id() == self ? context.options.zone() : zone).orElse(""));
    }
    if (!zones.contains("")
        && Collections.disjoint(zones, preferred)
        && !context.hasWarnedOfLeaderZones.getAndSet(true)) {
      LOG.warn(
          "member {}: leader-zone lists {}, but the hosts are in the zones {}, so it has no effect; correct the setting",
          MemberId.text(self),
          preferred,
          zones);
    }
  }

  /** The zone comes first, because a change has at most one step for each member. */
  private @Nullable MembershipChange nextChange() {
    Member self = membership.member(context.identity.member().id());
    // A replaced directory must not write over the settings of its successor.
    if (self == null
        || !self.memberId().equals(context.identity.member())
        || membership.isJoint()) {
      return null;
    }
    String zone = context.options.zone();
    // A shard's members have their hosts' zones, as they have their addresses.
    if (!Addresses.isShared(self.context()) && !self.zone().orElse("").equals(zone)) {
      return MembershipChange.none()
          .updateContext(self.id(), self.withZone(zone).context())
          .expecting(membership.id());
    }
    List<String> preferred = context.options.leaderZones();
    int priority = preferred.contains(zone) ? preferred.size() - preferred.indexOf(zone) : 0;
    return !preferred.isEmpty() && membership.isVoter(self.id()) && self.priority() != priority
        ? MembershipChange.none().setPriority(self.id(), priority)
        : null;
  }

  @Override
  public long dueTick() {
    return !isBusy && needed != null && hasLeader ? retryAt : turnEnd;
  }

  @Override
  public void onTick(long now) {
    if (now < dueTick()) {
      return;
    }
    if (isBusy) {
      endTurn();
    } else {
      isBusy = true;
      context.zoneTurns.request(onTurn);
    }
  }

  private void send() {
    if (needed == null || !hasLeader) {
      onOutcome();
      return;
    }
    retryAt = group.ticks() + context.options.electionTicks();
    turnEnd = group.ticks() + HostSettings.requestTicks(context.options);
    // The outcome is not needed: the next configuration shows whether to try again.
    CompletableFuture<Membership> outcome = new CompletableFuture<>();
    var _ = outcome.whenComplete((next, failure) -> group.post(this::onOutcome));
    RequestGate gate = new RequestGate(1, 0);
    gate.maybeEnter(0);
    requests.add(new MembershipRequest(gate, MembershipRequest.Kind.FORWARD, needed, outcome));
  }

  private void onOutcome() {
    isBusy = false;
    endTurn();
    group.touch();
  }

  private void endTurn() {
    turnEnd = NEVER;
    context.zoneTurns.release(onTurn);
  }

  @Override
  public void stop() {
    endTurn();
  }
}
