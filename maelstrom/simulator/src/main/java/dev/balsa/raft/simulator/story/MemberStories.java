// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.simulator.cluster.Settings;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.fault.DiskFaults;
import dev.balsa.raft.simulator.fault.MemberFaults;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.List;

/** What happens to processes and disks, and what a cluster owes its users meanwhile and after. */
public final class MemberStories extends Story {
  private static final long KILL_PERIOD = 2_000_000_000;

  /** What a log keeps in reserve, which is much where little is written. */
  private static final long SPARE_BYTES = 1 << 20;

  private static final long STALL_LENGTH = 10_000_000_000L;
  private static final long SHORTEST_UPGRADE_GAP = 100_000_000;
  private static final long LONGEST_UPGRADE_GAP = 5_000_000_000L;

  private boolean isGoingBack;

  /** rolling-kills: one after the other is killed, every two seconds. */
  public boolean rollingKill() {
    kill(0);
    requireProgress(SOMEDAY);
    return true;
  }

  private void kill(int turn) {
    List<? extends SimulatedMember<?>> members = world.members();
    members.get(turn % members.size()).crash(CrashMode.KEEP_ALL);
    after(KILL_PERIOD, () -> kill(turn + 1));
  }

  /** majority-paused: a majority stands still, long enough to be given up, and goes on. */
  public boolean pausedMajority() {
    Runnable resume = MemberFaults.majorityPause(world, chance);
    repairLater(resume);
    after(world.timeouts(5), () -> goOn(resume));
    return true;
  }

  private void goOn(Runnable resume) {
    resume.run();
    requireWithin(
        10,
        () -> settledLeader() != null,
        "not all follow one leader",
        () -> after(1, this::pausedMajority));
  }

  /** crash-loop: one member dies as soon as it runs, a thousand times. */
  public boolean killedForever() {
    SimulatedMember<?> victim = world.anyMember(chance);
    repairLater(MemberFaults.killLoop(world, chance, victim));
    watchDisk(victim);
    requireProgress(SOMEDAY);
    return true;
  }

  /** Each start may leave something behind: files half made, and logs never compacted. */
  private void watchDisk(SimulatedMember<?> victim) {
    long others =
        world.members().stream()
            .filter(member -> member != victim)
            .mapToLong(member -> member.disk().usedBytes())
            .max()
            .orElse(0);
    require(
        victim.disk().usedBytes() <= 2 * others + SPARE_BYTES,
        "the disk of m" + victim.id() + " fills up with every start");
    after(LOOK_AGAIN, () -> watchDisk(victim));
  }

  /**
   * failed-leadership-transfer: leadership is to go to somebody who dies, or is cut off, and writes
   * go on soon.
   */
  public void vainTransfer(SimulatedMember<?> leader) {
    SimulatedMember<?> target = anyFollower(leader);
    if (chance.oneIn(2)) {
      target.crash(CrashMode.KEEP_ALL);
    } else {
      repairLater(NetworkFaults.isolate(world, target));
    }
    leader.run(() -> leader.node().transferLeadership(target.id()));
    long term = leader.view().term();
    after(world.timeouts(1) + 2 * Settings.TICK_NANOS, () -> write(world, leader.id(), term));
  }

  /** As long as leadership is being handed over, the leader takes no proposals. */
  private <R> void write(World<R> all, long id, long term) {
    SimulatedMember<R> leader = all.member(id);
    if (!leader.isLeader() || leader.view().term() > term) {
      return;
    }
    long committed = leader.view().commit();
    all.clients()
        .write(
            leader.id(),
            succeeded -> {
              if (!succeeded && leader.isLeader() && leader.view().term() == term) {
                // Only beside uncommitted entries can a proposal be refused for its size.
                require(
                    leader.view().lastIndex() > committed,
                    "m" + leader.id() + " still takes no proposals");
                after(Settings.TICK_NANOS, () -> write(all, id, term));
              }
            });
  }

  /** majority-disks-full: the disks of a majority are full, and get room again. */
  public boolean fullMajority() {
    Runnable free = DiskFaults.majorityFull(world, chance);
    repairLater(free);
    after(
        world.timeouts(1 + chance.below(SOMEDAY)),
        () -> {
          free.run();
          requireProgress(10);
        });
    return true;
  }

  /**
   * leader-disk-stall: the leader's disk stands still, for ten seconds from the first write that
   * meets it.
   */
  public void stalledLeader(SimulatedMember<?> leader) {
    Runnable goOn = () -> leader.disk().stall(false);
    repairLater(goOn);
    leader.disk().stall(true);
    awaitWrite(leader, leader.view().term(), goOn);
  }

  /** Nobody can tell that a disk stands still that has nothing to do. */
  private void awaitWrite(SimulatedMember<?> leader, long term, Runnable goOn) {
    if (leader.view().durableIndex() == leader.view().lastIndex()) {
      after(Settings.TICK_NANOS, () -> awaitWrite(leader, term, goOn));
      return;
    }
    after(STALL_LENGTH, goOn);
    // A stalled write without entries may have made it resign already, and learn a later term.
    requireSuccessor(
        leader, term, 10, next -> requireSteady(next, "the disk of m" + leader.id() + " stalls"));
  }

  /**
   * Members are stopped and started again with the next version, one by one; somewhere on the way,
   * or at its end, people think better of it, and all go back.
   */
  public boolean upgrade() {
    restartNext();
    return true;
  }

  private void restartNext() {
    isGoingBack |= chance.oneIn(2 * world.members().size());
    SimulatedMember<?> next =
        world.members().stream()
            .filter(member -> member.isOfNextVersion() == isGoingBack && member.isUp())
            .findFirst()
            .orElse(null);
    if (next == null) {
      isGoingBack = !isGoingBack;
    } else {
      next.crash(CrashMode.KEEP_ALL);
      next.install(!isGoingBack);
      next.start();
    }
    after(chance.logUniform(SHORTEST_UPGRADE_GAP, LONGEST_UPGRADE_GAP), this::restartNext);
  }
}
