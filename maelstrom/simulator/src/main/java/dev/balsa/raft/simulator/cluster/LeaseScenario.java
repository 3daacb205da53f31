// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Turns lease reads on, and creates what random faults seldom do: a leader that holds a lease while
 * its successor runs. All clocks run at one end of the drift bound or the other.
 */
@NullMarked
final class LeaseScenario {
  private static final int DRIFT_PER_MILLE = 300;
  private static final long MILLI = 1_000_000;

  private final World<?> world;
  private final SeededRandom chance;
  private final List<Runnable> mends = new ArrayList<>();

  LeaseScenario(World<?> world) {
    this.world = world;
    this.chance = world.chance().fork("leases");
  }

  /** Most leases outlast an election, because shorter ones would be safe without any rule. */
  static LeaseReads drawSettings(SeededRandom chance, Focus focus) {
    long millis =
        chance.oneIn(6) ? 0 : chance.oneIn(4) ? chance.between(1, 100) : chance.between(400, 700);
    return new LeaseReads(millis * MILLI, focus == Focus.LEASES ? DRIFT_PER_MILLE / 1000.0 : 0.01);
  }

  void begin() {
    after(0, this::prepare);
    after(0, this::probe);
  }

  private void after(long nanos, Runnable action) {
    world
        .scheduler()
        .after(
            nanos,
            () -> {
              if (world.isOpen()) {
                action.run();
              }
            });
  }

  private void changeSettings(List<? extends SimulatedMember<?>> members) {
    LeaseReads settings = drawSettings(chance, world.focus());
    world.trace().note("leases", 0, settings.lengthNanos() / MILLI + " ms");
    members.forEach(member -> member.run(() -> member.node().setLeaseReads(settings)));
  }

  private void prepare() {
    changeSettings(world.members());
    for (SimulatedMember<?> member : world.members()) {
      boolean isSlow = member.isLeader() != chance.oneIn(5);
      member.clock().drift(isSlow ? -DRIFT_PER_MILLE : DRIFT_PER_MILLE);
    }
    after(chance.between(300, 900) * MILLI, this::depose);
    after(3_000 * MILLI, this::prepare);
  }

  /** Cuts the leader off, perhaps with one follower, and adds one further fault. */
  private void depose() {
    SimulatedMember<?> leader = world.leader();
    if (leader == null) {
      return;
    }
    List<SimulatedMember<?>> minority = List.of(leader, world.anyMember(chance));
    List<SimulatedMember<?>> others = new ArrayList<>(world.members());
    others.removeAll(minority);
    long length = chance.between(1_000, 1_800) * MILLI;
    long delay = 0;
    switch (chance.below(7)) {
      case 0, 1 -> {
        // The entry may or may not get out.
        changeSettings(world.members());
        delay = chance.oneIn(2) ? 0 : chance.between(0, MILLI);
      }
      case 2 -> {
        pauseAfterHeartbeats(leader, length, () -> partition(minority, others, length));
        return;
      }
      case 3 ->
          others.forEach(
              member -> {
                member.crash(CrashMode.KEEP_ALL);
                member.start();
              });
      case 4 -> after(chance.between(200, 500) * MILLI, this::transfer);
      case 5 -> {
        transfer();
        delay = chance.logUniform(100_000, 20 * MILLI);
      }
      default -> {}
    }
    after(delay, () -> partition(minority, others, length));
  }

  /** The answers to its last heartbeats reach the leader only when the pause ends. */
  private void pauseAfterHeartbeats(SimulatedMember<?> leader, long nanos, Runnable partition) {
    leader.onNextHeartbeat(
        () -> {
          after(0, leader::pause);
          after(2 * MILLI, partition);
          after(chance.between(nanos / 2, nanos), leader::resume);
        });
  }

  private void partition(
      List<SimulatedMember<?>> side, List<SimulatedMember<?>> others, long nanos) {
    side.forEach(one -> others.forEach(other -> cut(one.id(), other.id(), nanos)));
  }

  private void transfer() {
    SimulatedMember<?> leader = world.leader();
    if (leader != null) {
      leader.run(
          () -> {
            var unused = leader.node().transferLeadership(0);
          });
    }
  }

  private void cut(long one, long other, long nanos) {
    world.network().cut(one, other);
    world.network().cut(other, one);
    Runnable mend =
        () -> {
          world.network().mend(one, other);
          world.network().mend(other, one);
        };
    mends.add(mend);
    after(
        nanos,
        () -> {
          mends.remove(mend);
          mend.run();
        });
  }

  /** The faults end. Lease reads stay as they are. */
  void heal() {
    mends.forEach(Runnable::run);
    mends.clear();
    world.members().forEach(member -> member.clock().drift(0));
  }

  /** Reads wherever a stale read is possible now: at each member that lacks a committed entry. */
  private void probe() {
    long committed = world.checkers().committed().highestCommit();
    for (SimulatedMember<?> member : world.members()) {
      if (member.isUp()
          && member.status().appliedIndex() < committed
          && !member.run(() -> read(member, committed))) {
        member.whenResumed(() -> read(member, committed));
      }
    }
    after(chance.between(1, 80) * MILLI, this::probe);
  }

  private void read(SimulatedMember<?> member, long committed) {
    var unused =
        member
            .node()
            .readIndex()
            .thenAccept(
                index -> {
                  if (index < committed && member.isRunning()) {
                    world
                        .verdict()
                        .violated(
                            Property.LINEARIZABILITY,
                            "stale read: m"
                                + member.id()
                                + " reads at index "
                                + index
                                + ", and "
                                + committed
                                + " was committed before the call");
                  }
                });
  }
}
