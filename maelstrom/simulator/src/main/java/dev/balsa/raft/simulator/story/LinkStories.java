// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.host.Figures;
import dev.balsa.raft.simulator.host.Machine;
import org.jspecify.annotations.NullMarked;

/** Slow links and slow members, with the bounds that a group should keep under them. */
@NullMarked
public final class LinkStories extends Story {
  private static final long STEP_NANOS = 20_000_000;

  /**
   * The least time for a catch-up, because short election timeouts make no link faster. The slowest
   * link needs 16 s for 1,000 entries of 200 bytes. The scenario ends after 30 s.
   */
  private static final long CATCH_UP_NANOS = 20_000_000_000L;

  /** The leader's apply hangs. It serves nobody, so another member should lead. */
  public boolean hungLeader() {
    SimulatedMember<?> leader = settledLeader();
    if (leader == null) {
      return false;
    }
    if (world.options().applyOnLoop()) {
      leader.pause(); // the event loop hangs with it
      repairLater(leader::resume);
    } else {
      leader.slowApply(Machine.HANGS);
      repairLater(() -> leader.slowApply(0));
      // Only a command can hang in apply, and the clients may be sending none.
      load(leader, 2, 20, () -> {});
    }
    requireSuccessor(leader, SOMEDAY, next -> {});
    return true;
  }

  /** The leader falls silent while a follower fetches its snapshot. The others should go on. */
  public void silentSender(SimulatedMember<?> leader) {
    SimulatedMember<?> follower = anyFollower(leader);
    leaveBehind(leader, follower, () -> awaitFetch(follower));
  }

  private void awaitFetch(SimulatedMember<?> follower) {
    SimulatedMember<?> leader = world.leader();
    if (leader != null && leader.snapshotsBeingSent() > 0) {
      repairLater(NetworkFaults.silence(world, leader));
      long committed = leader.view().lastIndex();
      requireWithin(
          SOMEDAY,
          () -> world.checkers().committed().highestCommit() > committed,
          "m" + follower.id() + " waits for a silent sender's snapshot, and nothing commits",
          () -> {});
    } else if (leader == null || follower.view().commit() < leader.view().firstIndex()) {
      after(Settings.TICK_NANOS / 50, () -> awaitFetch(follower));
    }
  }

  /**
   * The follower that the quorum needs catches up over a slow link. That should cost no election.
   */
  public boolean slowCatchUp() {
    SimulatedMember<?> leader = settledLeader();
    if (leader == null || !world.options().preVote()) {
      return false;
    }
    SimulatedMember<?> follower = anyFollower(leader);
    leaveBehind(leader, follower, () -> catchUp(leader, follower));
    return true;
  }

  private void catchUp(SimulatedMember<?> leader, SimulatedMember<?> follower) {
    world.clients().setQuiet(true);
    repairLater(() -> world.clients().setQuiet(false));
    // Heartbeats take at most a quarter of that.
    repairLater(NetworkFaults.throttle(world, follower, chance.between(12 << 10, 24 << 10), 0));
    // The link must first come up: a leader that hears nobody for a timeout is right to step down.
    requireWithin(
        SOMEDAY,
        () ->
            leader.node().status().progress().stream()
                .anyMatch(peer -> peer.id() == follower.id() && peer.active()),
        "the leader has not heard from m" + follower.id() + " over a slow link",
        () -> dependOn(leader, follower));
  }

  /** Cuts off all other members, so that the leader's quorum needs this follower. */
  private void dependOn(SimulatedMember<?> leader, SimulatedMember<?> follower) {
    for (SimulatedMember<?> other : world.members()) {
      if (!other.equals(leader) && !other.equals(follower)) {
        repairLater(NetworkFaults.isolate(world, other));
      }
    }
    long term = leader.view().term();
    long goal = leader.view().commit();
    requireWithin(
        Math.max(SOMEDAY, Math.toIntExact(CATCH_UP_NANOS / world.timeouts(1))),
        () -> follower.view().commit() >= goal,
        "m" + follower.id() + " has not caught up over a slow link",
        () ->
            require(
                leader.view().term() == term,
                "catching up over a slow link cost "
                    + (leader.view().term() - term)
                    + " elections"));
  }

  /** More commands arrive than the leader's links carry. The excess should be refused. */
  public void overload(SimulatedMember<?> leader) {
    // With those that confirm reads, heartbeats take up to 10 KiB per second, and go first.
    repairLater(NetworkFaults.throttle(world, leader, chance.between(32 << 10, 48 << 10), 0));
    // Several times the capacity. What is admitted before that shows takes seconds to drain.
    load(leader, 24, 300, () -> measure(leader));
  }

  private void measure(SimulatedMember<?> leader) {
    Figures before = world.clients().figures();
    load(
        leader,
        24,
        150,
        () -> {
          Figures after = world.clients().figures();
          long acknowledged = after.acknowledged() - before.acknowledged();
          long unknown = after.unknown() - before.unknown();
          require(
              4 * unknown < acknowledged,
              "under overload "
                  + unknown
                  + " commands end unknown, and only "
                  + acknowledged
                  + " succeed");
        });
  }

  /** Makes so many calls at the member in each of so many steps. */
  private void load(SimulatedMember<?> member, long calls, long steps, Runnable then) {
    if (steps == 0) {
      then.run();
      return;
    }
    for (long i = 0; i < calls; i++) {
      world.clients().callBesides(member.id());
    }
    after(STEP_NANOS, () -> load(member, calls, steps - 1, then));
  }

  /** Isolates the follower while about a thousand commands commit. */
  private void leaveBehind(SimulatedMember<?> leader, SimulatedMember<?> follower, Runnable then) {
    follower.pause();
    Runnable mend = NetworkFaults.isolate(world, follower);
    repairLater(mend);
    repairLater(follower::resume);
    load(
        leader,
        16,
        100,
        () -> {
          mend.run();
          world.network().reset(leader.id(), follower.id());
          follower.resume();
          then.run();
        });
  }
}
