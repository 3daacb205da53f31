// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.fault.MemberFaults;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Partitions that have stopped other clusters, and what a cluster owes its users in each. They
 * begin when all is well: what is owed follows from the partition alone.
 */
public final class NetworkStories {
  /** In ticks: a message, and the turns of the members until it has been acted on. */
  private static final int SLACK_TICKS = 3;

  /** The longest timeout that a member draws, in the shortest ones. */
  private static final int LONGEST = 2;

  private NetworkStories() {}

  /** A partition that one member suffers from, by its place in the cluster. */
  abstract static class Partition extends SettledStory {
    /** Whoever has heard of no quorum for an election timeout leads no more (check-quorum). */
    final void requireResignation(SimulatedMember<?> leader, String why) {
      long term = leader.view().term();
      long ticks = world.options().electionTicks() + SLACK_TICKS;
      after(
          ticks * Settings.TICK_NANOS,
          () ->
              require(
                  !world.options().checkQuorum()
                      || !leader.isLeader()
                      || leader.view().term() > term,
                  "m" + leader.id() + " leads on " + why));
    }
  }

  /**
   * leader-isolated, leader-rejoins: the leader is cut off, another takes over, and the first one
   * is no trouble.
   */
  public static final class LostLeader extends Partition {
    @Override
    void tell(SimulatedMember<?> lost) {
      Runnable reconnect = NetworkFaults.isolate(world, lost);
      repairLater(reconnect);
      requireResignation(lost, "and hears nobody");
      requireSuccessor(
          lost,
          2 * LONGEST,
          next -> after(chance.between(0, timeouts(20)), () -> comeBack(lost, next, reconnect)));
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
  }

  /** deaf-leader: the leader is heard and hears nothing; leadership changes once. */
  public static final class DeafLeader extends Partition {
    @Override
    void tell(SimulatedMember<?> deaf) {
      repairLater(NetworkFaults.deafen(world, deaf));
      requireResignation(deaf, "and hears nobody");
      // Without check-quorum it goes on, and its heartbeats keep all others from an election.
      if (world.options().checkQuorum()) {
        // It leads on for a timeout, and is heard.
        requireSuccessor(
            deaf, 1 + 2 * LONGEST, next -> requireSteady(next, "m" + deaf.id() + " hears nothing"));
      }
    }
  }

  /** deaf-follower: a follower that hears nothing campaigns, and disturbs nobody. */
  public static Runnable deafFollower(World<?> world, SeededRandom chance) {
    return new SickFollower(NetworkFaults::deafen).begin(world, chance);
  }

  /** mute-follower: a follower that nobody hears has no reason to campaign. */
  public static Runnable muteFollower(World<?> world, SeededRandom chance) {
    return new SickFollower(NetworkFaults::mute).begin(world, chance);
  }

  /** Harm to the wires of one member. */
  private interface Harm {
    Runnable doTo(World<?> world, SimulatedMember<?> member);
  }

  private static final class SickFollower extends Partition {
    private final Harm harm;

    SickFollower(Harm harm) {
      this.harm = harm;
    }

    @Override
    void tell(SimulatedMember<?> leader) {
      SimulatedMember<?> follower = anyFollower(leader);
      repairLater(harm.doTo(world, follower));
      requireSteady(leader, "m" + follower.id() + " is deaf or mute");
    }
  }

  /** star-network: the others reach one member alone, which has to lead then. */
  public static final class Hub extends Partition {
    @Override
    void tell(SimulatedMember<?> leader) {
      // Who has less than the others can be reached by all and elected by none: that is
      // star-network-stale-hub.
      SimulatedMember<?> hub =
          freshest(world.members().stream().filter(member -> member != leader).toList());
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
  }

  private static SimulatedMember<?> freshest(List<? extends SimulatedMember<?>> members) {
    return members.stream()
        .max(Comparator.comparingLong(member -> member.view().lastIndex()))
        .orElseThrow();
  }

  /** broken-triangle: leader and follower reach each other through a third member only. */
  public static final class BrokenTriangle extends Partition {
    @Override
    void tell(SimulatedMember<?> leader) {
      SimulatedMember<?> end = anyFollower(leader);
      repairLater(NetworkFaults.cut(world, leader, end));
      repairLater(NetworkFaults.cut(world, end, leader));
      requireSteady(leader, "m" + end.id() + " does not reach it");
      requireProgress(10);
    }
  }

  /**
   * star-network-stale-hub: all reach one member alone, whose log is behind. Nobody can be elected,
   * which is the price of reaching so few; one more wire is enough.
   */
  public static final class StaleHub extends Partition {
    @Override
    void tell(SimulatedMember<?> leader) {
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
      Runnable connectOthers =
          NetworkFaults.allow(world, (one, other) -> one == hub || other == hub);
      repairLater(connectOthers);
      after(
          timeouts(4),
          () -> {
            reconnect.run();
            after(timeouts(10), () -> connectTwo(hub, connectOthers));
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
  }

  /** bridge-partition: two halves that reach each other through one member. */
  public static Runnable longBridge(World<?> world, SeededRandom chance) {
    return new Endured(NetworkFaults::bridge, 10).begin(world, chance);
  }

  /** ring-partition: each member reaches another majority. */
  public static Runnable longRing(World<?> world, SeededRandom chance) {
    return new Endured(NetworkFaults::majorityRing, 10).begin(world, chance);
  }

  /**
   * lossy-member: half of what one member sends and is sent gets lost. Once it does not lead,
   * nobody notices.
   */
  public static final class Flapping extends Partition {
    @Override
    void tell(SimulatedMember<?> leader) {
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
          timeouts(1),
          () -> {
            require(
                !leader.isLeader() || leader.view().commit() >= appended,
                "an entry is not committed after an election timeout");
            requireQuickCommits(leader);
          });
    }
  }

  /** stale-messages: all that was said long ago is said again, by those who run no more. */
  public static final class OldMail extends Partition {
    private static final int MESSAGES = 10_000;

    @Override
    void tell(SimulatedMember<?> leader) {
      // Of another term and another run of a member than what is said now.
      MemberFaults.leaderCrash(world, chance);
      requireWithin(
          SOMEDAY, () -> settledLeader() != null, "not all follow one leader", this::deliver);
    }

    private void deliver() {
      world.network().replay(chance, MESSAGES);
      requireSteady(settledLeader(), "old messages arrive");
    }
  }

  /** message-storm: half of all messages are lost, half arrive twice, and none in order. */
  public static Runnable storm(World<?> world, SeededRandom chance) {
    // Of two heartbeats a timeout, half of them lost, no reign lasts for long: each may end before
    // all that the last ones have left is on a majority.
    boolean lasts = 3 * world.options().heartbeatTicks() <= world.options().electionTicks();
    int timeouts = lasts ? 1_000 : Integer.MAX_VALUE;
    return new Endured(NetworkFaults::storm, timeouts).begin(world, chance);
  }

  /** Somebody still reaches a majority, so the cluster has to serve. */
  private static final class Endured extends Partition {
    private final Fault fault;
    private final int timeouts;

    Endured(Fault fault, int timeouts) {
      this.fault = fault;
      this.timeouts = timeouts;
    }

    @Override
    void tell(SimulatedMember<?> leader) {
      repairLater(fault.begin(world, chance));
      requireProgress(timeouts);
    }
  }
}
