// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One group beside the main one, and the operator who creates it, restarts its replicas, has them
 * deleted and readmitted one at a time, and at last deletes it on every host.
 */
@NullMarked
final class Shard {
  private static final long MAX_AMBUSH_NANOS = 30_000_000;

  private enum Phase {
    SERVING,
    /** One replica is removed from the membership, or not, and then deleted. */
    EVICTING,
    /** That replica is readmitted, and has yet to catch up: two must not forget their logs. */
    READMITTED,
    DELETING
  }

  private final World<?> world;
  private final Focus focus;
  private final long group;
  private final ShardSafety safety;
  private final SeededRandom chance;
  private final IdlePeriods idlePeriods;
  private final List<ShardReplica> replicas = new ArrayList<>();
  private final ShardClients clients;
  private final SleepLiveness liveness;
  private ShardReplica evicted;
  private boolean removesFirst;

  private Phase phase = Phase.SERVING;
  private long readmittedAt;
  private long lastFaultAt;
  private boolean hasRecovered;

  Shard(World<?> world, long group, List<SimulatedMember<?>> hosts) {
    this.world = world;
    this.focus = world.focus();
    this.group = group;
    this.safety = new ShardSafety(world.verdict(), group);
    this.chance = world.chance().fork("shard", group);
    this.idlePeriods = new IdlePeriods(world.chance().fork("idle periods", group), focus);
    Members founders = World.membersOf(hosts.stream().mapToLong(SimulatedMember::id));
    boolean isDurable = focus == Focus.DURABLE || chance.oneIn(3);
    for (SimulatedMember<?> host : hosts) {
      replicas.add(
          new ShardReplica(
              world, host, group, founders, safety, isDurable, replica -> maybeAmbush(replica, 5)));
    }
    this.evicted = replicas.get(0);
    this.clients = new ShardClients(world, safety, group, replicas);
    this.liveness = new SleepLiveness(world, safety, replicas);
  }

  ShardReplica replicaAt(long member) {
    for (ShardReplica replica : replicas) {
      if (replica.member.id() == member) {
        return replica;
      }
    }
    throw new IllegalStateException("m" + member + " has no replica of group " + group);
  }

  void onSend(Message message) {
    safety.onSend(message);
    liveness.onSend();
    replicaAt(message.from()).onSend();
  }

  void onTrace(ShardReplica replica, TraceEvent event) {
    safety.onTrace(replica.member.id(), event);
    replica.onTrace(event);
    maybeAmbush(replica, ambushOneIn(event));
  }

  /** Stops or deletes the replica within moments. */
  private void maybeAmbush(ShardReplica replica, int oneIn) {
    if (chance.oneIn(oneIn)) {
      world.schedule(
          chance.logUniform(10_000, MAX_AMBUSH_NANOS),
          () -> {
            if (mayDisturb()
                && replica.run() != null
                && !(chance.oneIn(3) && maybeEvict(replica))) {
              stop(replica);
            }
          });
    }
  }

  /**
   * A stop at a random time would seldom meet an election, a transfer or a write that waits. 0 is
   * never.
   */
  private int ambushOneIn(TraceEvent event) {
    if (event instanceof TraceEvent.Received received
        && received.message() instanceof InstallSnapshot) {
      return 4;
    }
    if (event instanceof TraceEvent.StorageFull disk && disk.full()) {
      return 2;
    }
    return event instanceof TraceEvent.RoleChanged ? focus.stopOneIn : 0;
  }

  boolean isGone() {
    return phase == Phase.DELETING
        && replicas.stream().allMatch(each -> each.isLost() || each.isDeleted());
  }

  /** Whether it is deleted everywhere, or every replica has served since the healing. */
  boolean hasRecovered() {
    return (phase == Phase.DELETING ? isGone() : hasRecovered) && history().isComplete();
  }

  private boolean haveAllServed(long afterNanos) {
    return replicas.stream().allMatch(each -> clients.hasServed(each, afterNanos));
  }

  ShardHistory history() {
    return clients.history();
  }

  /** Takes the next steps. */
  void advance() {
    boolean isOpen = world.isOpen();
    boolean disturbs = mayDisturb();
    if (replicas.stream().anyMatch(ShardReplica::isLost)) {
      if (phase != Phase.DELETING) {
        world.marks().on(Excuse.GROUP_DELETED);
      }
      phase = Phase.DELETING;
    } else if (disturbs && chance.oneIn(focus.deleteOneIn)) {
      phase = Phase.DELETING;
    } else if (phase == Phase.READMITTED && hasCaughtUp()) {
      phase = Phase.SERVING;
    } else if (disturbs && chance.oneIn(focus.evictOneIn)) {
      maybeEvict(drawVictim());
    }
    if (focus == Focus.SLEEP && isOpen) {
      idlePeriods.set(!needsRequests() && !(disturbs && chance.oneIn(10)));
    } else {
      idlePeriods.advance(isOpen, replicas);
    }
    for (ShardReplica replica : replicas) {
      if (replica.isIdle() && !chance.oneIn(3)) {
        advance(replica, isOpen);
      }
    }
    if (focus == Focus.SLEEP
        && phase != Phase.DELETING
        && idlePeriods.isIdle()
        && haveAllServed(0)) {
      liveness.check(phase == Phase.SERVING ? null : evicted);
    } else {
      liveness.reset();
    }
    lastFaultAt = isOpen ? world.scheduler().now() : lastFaultAt;
    hasRecovered =
        phase != Phase.DELETING && haveAllServed(lastFaultAt) && clients.advanceExpiryTest();
  }

  private boolean mayDisturb() {
    return world.isOpen() && !focus.isQuiet(world.scheduler().now());
  }

  /** Whether the next eviction waits for requests, and they would hide no lost wake-up. */
  private boolean needsRequests() {
    return !haveAllServed(0)
        || (phase == Phase.READMITTED && SleepLiveness.haveOneLeader(replicas));
  }

  /** The leader half of the time. */
  private ShardReplica drawVictim() {
    ShardReplica any = replicas.get(chance.below(replicas.size()));
    return chance.oneIn(2) ? any : replicas.stream().filter(Shard::leads).findFirst().orElse(any);
  }

  private static boolean leads(ShardReplica replica) {
    ShardReplica.Run run = replica.run();
    return run != null && run.node().status().role() == RoleType.LEADER;
  }

  private boolean hasCaughtUp() {
    return clients.hasServed(evicted, readmittedAt) && evicted.isBoundVoter();
  }

  private void advance(ShardReplica replica, boolean isOpen) {
    ShardReplica.Run run = replica.run();
    if (phase == Phase.DELETING) {
      if (!replica.isDeleted()) {
        replica.delete(true);
      } else if (chance.oneIn(10)) {
        replica.requireRefusal();
      }
    } else if (phase == Phase.EVICTING && replica.equals(evicted)) {
      evict(run);
    } else if (run == null) {
      if (!isOpen || !haveAllServed(0) || (mayDisturb() && !replica.staysDown())) {
        start(replica);
      }
    } else if (mayDisturb() && chance.oneIn(focus.stopOneIn * (idlePeriods.isIdle() ? 3L : 1))) {
      stop(replica);
    } else {
      maybeReconfigure(replica, run.node());
      if (!idlePeriods.isIdle() && (isOpen || !haveAllServed(lastFaultAt))) {
        use(replica, run.node(), isOpen);
      }
    }
  }

  private void start(ShardReplica replica) {
    replica.start(phase == Phase.READMITTED && replica.equals(evicted));
  }

  private void stop(ShardReplica replica) {
    replica.stop();
    // The eviction or deletion would otherwise race with the start.
    boolean mayStart =
        phase != Phase.DELETING && !(phase == Phase.EVICTING && replica.equals(evicted));
    if (mayStart && chance.oneIn(2) && replica.member.isRunning()) {
      start(replica);
    } else {
      replica.keepDown();
    }
  }

  private void use(ShardReplica replica, RaftNode<?> node, boolean isOpen) {
    ShardReplica.Run stopped = replica.stoppedRun();
    if (isOpen && chance.oneIn(40)) {
      replica.member.ask(() -> node.transferLeadership(0));
    } else if (isOpen && chance.oneIn(40)) {
      replica.member.ask(node::takeSnapshot);
    } else if (isOpen && focus.hasLeases() && chance.oneIn(5)) {
      replica.member.run(() -> node.setLeaseReads(LeaseScenario.drawSettings(chance, focus)));
    } else if (stopped != null && chance.oneIn(40)) {
      clients.callStopped(replica, stopped);
    } else {
      clients.callAt(replica);
    }
  }

  /** Returns whether the eviction has begun. */
  private boolean maybeEvict(ShardReplica victim) {
    if (phase != Phase.SERVING || replicas.size() < 3 || !haveAllServed(0)) {
      return false;
    }
    phase = Phase.EVICTING;
    evicted = victim;
    // A removal would wake the group before the deletion.
    removesFirst = focus != Focus.SLEEP && chance.oneIn(2);
    if (victim.isIdle()) {
      evict(victim.run());
    }
    return true;
  }

  private void evict(ShardReplica.@Nullable Run run) {
    if (evicted.isDeleted()) {
      phase = Phase.READMITTED;
      readmittedAt = world.scheduler().now();
      evicted.keepDown();
    } else if (run != null && run.node().state() == NodeState.REMOVED) {
      evicted.delete(false);
    } else if (run == null || !removesFirst || chance.oneIn(10)) {
      evicted.delete(true);
    } else {
      maybeReconfigure(evicted, run.node());
    }
  }

  private void maybeReconfigure(ShardReplica at, RaftNode<?> node) {
    Status status = node.status();
    long id = evicted.member.id();
    boolean isMember = status.membership().contains(id);
    MembershipChange none = MembershipChange.none();
    MembershipChange change = none;
    if (phase == Phase.EVICTING && removesFirst && isMember) {
      change = none.remove(id);
    } else if (phase == Phase.READMITTED && !isMember && evicted.member.isUp()) {
      long incarnation = evicted.member.host().self().incarnation();
      change = none.addLearner(Member.of(id, World.addressOf(id)).bound(incarnation));
    } else if (phase == Phase.READMITTED && isMember && !status.membership().isVoter(id)) {
      change = none.promote(id);
    }
    if (status.role() == RoleType.LEADER && !change.equals(none)) {
      MembershipChange asked = change;
      at.member.ask(() -> node.changeMembership(asked));
    }
  }

  @Override
  public String toString() {
    return phase
        + (idlePeriods.isIdle() ? ", idle" : "")
        + (history().isComplete() ? "" : ", with calls that have not ended")
        + (haveAllServed(lastFaultAt) && !hasRecovered ? ", and its sessions do not expire" : "")
        + ShardReplica.describe(replicas);
  }
}
