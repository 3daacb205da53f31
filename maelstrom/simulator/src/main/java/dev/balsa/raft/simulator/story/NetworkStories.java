// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.fault.MemberFaults;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.fault.Victims;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Partitions that have stopped other clusters, and what a cluster owes its users in each. They
 * begin when all is well: what is owed follows from the partition alone.
 */
public final class NetworkStories extends Story {
  /** In ticks: a message, and the turns of the members until it has been acted on. */
  private static final int SLACK_TICKS = 3;

  /** The longest timeout that a member draws, in the shortest ones. */
  private static final int LONGEST = 2;

  private static final int OLD_MESSAGES = 10_000;
  private static final int IDLE_CONNECTIONS = 1_000;
  private static final long LONGEST_CONNECT_GAP = 10_000_000;

  /**
   * leader-isolated: the leader is cut off, another takes over, and the first one is no trouble.
   */
  public void lostLeader(SimulatedMember<?> lost) {
    Runnable reconnect = NetworkFaults.isolate(world, lost);
    repairLater(reconnect);
    requireResignation(lost, "and hears nobody");
    requireSuccessor(
        lost,
        2 * LONGEST,
        next ->
            after(chance.between(0, world.timeouts(20)), () -> comeBack(lost, next, reconnect)));
  }

  private void comeBack(SimulatedMember<?> lost, SimulatedMember<?> next, Runnable reconnect) {
    long committed = next.view().commit();
    reconnect.run();
    requireSteady(next, "m" + lost.id() + " came back");
    requireWithin(
        10,
        () -> lost.view().commit() >= committed,
        "m" + lost.id() + " came back and has not caught up with " + committed,
        () -> {});
  }

  /** deaf-leader: the leader is heard and hears nothing; leadership changes once. */
  public void deafLeader(SimulatedMember<?> deaf) {
    repairLater(NetworkFaults.deafen(world, deaf));
    requireResignation(deaf, "and hears nobody");
    // Without check-quorum it goes on, and its heartbeats keep all others from an election.
    if (world.options().checkQuorum()) {
      // It leads on for a timeout, and is heard.
      requireSuccessor(
          deaf, 1 + 2 * LONGEST, next -> requireSteady(next, "m" + deaf.id() + " hears nothing"));
    }
  }

  /** deaf-follower: a follower that hears nothing campaigns, and disturbs nobody. */
  public void deafFollower(SimulatedMember<?> leader) {
    SimulatedMember<?> follower = anyFollower(leader);
    repairLater(NetworkFaults.deafen(world, follower));
    requireSteady(leader, "m" + follower.id() + " is deaf");
  }

  /** mute-follower: a follower that nobody hears has no reason to campaign. */
  public void muteFollower(SimulatedMember<?> leader) {
    SimulatedMember<?> follower = anyFollower(leader);
    repairLater(NetworkFaults.mute(world, follower));
    requireSteady(leader, "m" + follower.id() + " is mute");
  }

  /** star-network: the others reach one member alone, which has to lead then. */
  public void hub(SimulatedMember<?> leader) {
    // Who has less than the others can be reached by all and elected by none: that is
    // star-network-stale-hub.
    SimulatedMember<?> hub =
        world.members().stream()
            .filter(member -> member != leader)
            .max(Comparator.comparingLong(member -> member.view().lastIndex()))
            .orElseThrow();
    repairLater(NetworkFaults.allow(world, (one, other) -> one == hub || other == hub));
    requireResignation(leader, "and hears one member alone");
    // Without check-quorum it leads on, and the hub follows it.
    if (world.options().checkQuorum()) {
      requireSuccessor(
          leader,
          10,
          next -> {
            require(next == hub, "m" + next.id() + " leads and reaches m" + hub.id() + " alone");
            requireSteady(next, "it alone is reached by all");
          });
    }
  }

  /** broken-triangle: leader and follower reach each other through a third member only. */
  public void brokenTriangle(SimulatedMember<?> leader) {
    SimulatedMember<?> end = anyFollower(leader);
    repairLater(NetworkFaults.cut(world, leader, end));
    repairLater(NetworkFaults.cut(world, end, leader));
    requireSteady(leader, "m" + end.id() + " does not reach it");
    requireProgress(10);
  }

  /**
   * star-network-stale-hub: all reach one member alone, whose log is behind. Nobody can be elected,
   * which is the price of reaching so few; one more wire is enough.
   */
  public void staleHub(SimulatedMember<?> leader) {
    SimulatedMember<?> hub = anyFollower(leader);
    Runnable reconnect = NetworkFaults.isolate(world, hub);
    repairLater(reconnect);
    fallBehind(leader, hub, reconnect);
  }

  private void fallBehind(SimulatedMember<?> leader, SimulatedMember<?> hub, Runnable reconnect) {
    if (leader.view().commit() <= hub.view().lastIndex()) {
      after(LOOK_AGAIN, () -> fallBehind(leader, hub, reconnect));
      return;
    }
    // Were the leader to reach the hub, it would bring it up to date.
    Runnable connectOthers = NetworkFaults.allow(world, (one, other) -> one == hub || other == hub);
    repairLater(connectOthers);
    after(
        world.timeouts(4),
        () -> {
          reconnect.run();
          after(world.timeouts(10), () -> connectTwo(hub, connectOthers));
        });
  }

  private void connectTwo(SimulatedMember<?> hub, Runnable connectOthers) {
    if (world.options().checkQuorum()) {
      require(world.leader() == null, "somebody leads who cannot have been elected");
    }
    List<SimulatedMember<?>> others = new ArrayList<>(world.members());
    others.remove(hub);
    others.sort(Comparator.comparingLong(member -> -member.view().lastIndex()));
    List<SimulatedMember<?>> three = List.of(hub, others.get(0), others.get(1));
    repairLater(
        NetworkFaults.allow(
            world,
            (one, other) ->
                one == hub || other == hub || three.contains(one) && three.contains(other)));
    connectOthers.run();
    requireWithin(5, () -> world.leader() != null, "nobody leads, and three could,", () -> {});
  }

  /** bridge-partition: two halves that reach each other through one member. */
  public void longBridge(SimulatedMember<?> leader) {
    repairLater(NetworkFaults.bridge(world, chance));
    requireProgress(10);
  }

  /** ring-partition: each member reaches another majority. */
  public void longRing(SimulatedMember<?> leader) {
    repairLater(NetworkFaults.majorityRing(world, chance));
    requireProgress(10);
  }

  /**
   * lossy-member: half of what one member sends and is sent gets lost. Once it does not lead,
   * nobody notices.
   */
  public void flapping(SimulatedMember<?> leader) {
    SimulatedMember<?> sick = Victims.often(world, chance);
    world.network().flap(sick.id(), true);
    repairLater(() -> world.network().flap(sick.id(), false));
    awaitSoundLeader(sick);
  }

  private void awaitSoundLeader(SimulatedMember<?> sick) {
    SimulatedMember<?> leader = world.leader();
    if (leader == null || leader == sick || !leader.view().hasCommittedInTerm()) {
      after(LOOK_AGAIN, () -> awaitSoundLeader(sick));
      return;
    }
    requireSteady(leader, "the wires of m" + sick.id() + " flap");
    requireQuickCommits(leader);
  }

  /** What the leader has appended is committed before anybody would call it lost. */
  private void requireQuickCommits(SimulatedMember<?> leader) {
    long appended = leader.view().lastIndex();
    after(
        world.timeouts(1),
        () -> {
          require(
              !leader.isLeader() || leader.view().commit() >= appended,
              "an entry is not committed after an election timeout");
          requireQuickCommits(leader);
        });
  }

  /** stale-messages: all that was said long ago is said again, by those who run no more. */
  public void oldMail(SimulatedMember<?> leader) {
    // Of another term and another run of a member than what is said now.
    MemberFaults.leaderCrash(world, chance);
    requireWithin(
        SOMEDAY, () -> settledLeader() != null, "not all follow one leader", this::deliver);
  }

  private void deliver() {
    world.network().replay(chance, OLD_MESSAGES);
    requireSteady(settledLeader(), "old messages arrive");
  }

  /** message-storm: half of all messages are lost, half arrive twice, and none in order. */
  public void storm(SimulatedMember<?> leader) {
    // Of two heartbeats a timeout, half of them lost, no reign lasts for long: each may end before
    // all that the last ones have left is on a majority.
    boolean lasts = 3 * world.options().heartbeatTicks() <= world.options().electionTicks();
    repairLater(NetworkFaults.storm(world, chance));
    requireProgress(lasts ? 1_000 : Integer.MAX_VALUE);
  }

  /**
   * A thousand connect to each member, say who they are, and never another word. Those that do not
   * get so far are the transport's alone, which is simulated here: the real one has tests of its
   * own.
   */
  public void idleConnections(SimulatedMember<?> leader) {
    connect(1);
    requireSteady(leader, "strangers connect and fall silent");
    requireProgress(10);
  }

  private void connect(int number) {
    MemberId stranger = new MemberId(Observed.MAX_MEMBERS + number, number);
    for (SimulatedMember<?> member : world.members()) {
      member.run(() -> member.transport().acceptIdle(stranger));
    }
    if (number < IDLE_CONNECTIONS) {
      after(chance.between(0, LONGEST_CONNECT_GAP), () -> connect(number + 1));
    }
  }

  /** Whoever has heard of no quorum for an election timeout leads no more (check-quorum). */
  private void requireResignation(SimulatedMember<?> leader, String why) {
    long term = leader.view().term();
    long ticks = world.options().electionTicks() + SLACK_TICKS;
    after(
        ticks * Settings.TICK_NANOS,
        () ->
            require(
                !world.options().checkQuorum() || !leader.isLeader() || leader.view().term() > term,
                "m" + leader.id() + " leads on " + why));
  }
}
