// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A power cut that reorders the last write on several disks at once. It needs repair, without which
 * those members refuse to start.
 */
@NullMarked
record TornWriteFaults(Cluster<?> world, SeededRandom chance) {
  /** A member that has not begun a sync by then loses power all the same. */
  private static final long MAX_SYNC_WAIT_NANOS = 100_000_000;

  /** For how many election timeouts a second cut waits until all members run again. */
  private static final int RESTART_TIMEOUTS = 50;

  /** A cure writes a vote and then an entry, with a write and a sync each. */
  private static final int CURE_OPERATIONS = 6;

  /** For how many election timeouts a further cut waits for a configuration. */
  private static final int JOINT_TIMEOUTS = 20;

  void begin() {
    cutInNextSync();
    if (chance.oneIn(2)) {
      cutInNextJointChange(world.scheduler().now() + world.timeouts(JOINT_TIMEOUTS));
    } else if (chance.oneIn(2)) {
      cutBetweenSyncs();
    }
  }

  /** Each member that soon stores a configuration loses power once the write's body is synced. */
  private void cutBetweenSyncs() {
    long deadline = world.scheduler().now() + world.timeouts(JOINT_TIMEOUTS);
    for (Machine member : world.members()) {
      member
          .disk()
          .betweenSyncs()
          .arm(
              chance.oneIn(2) ? Operation.WRITE : Operation.FORCE,
              () -> world.isOpen() && world.scheduler().now() < deadline);
    }
  }

  /** A joint configuration is too short-lived for a cut at a random time to meet it. */
  private void cutInNextJointChange(long deadline) {
    if (world.members().stream()
        .flatMap(member -> member.nodes().stream())
        .anyMatch(
            node ->
                node.status().role() == RoleType.LEADER && node.status().membership().isJoint())) {
      cutInNextSync();
    } else if (world.scheduler().now() < deadline) {
      world.scheduleIfOpen(world.options().tick().toNanos(), () -> cutInNextJointChange(deadline));
    }
  }

  private void cutInNextSync() {
    CrashMode mode = chance.oneIn(3) ? CrashMode.TEAR_SECTORS : CrashMode.KEEP_SUBSET;
    List<Machine> members = List.copyOf(world.members());
    boolean[] hasBegun = {false};
    for (Machine member : members) {
      if (member.isUp()) {
        // The next sync is that of the same entry on most of them.
        member.disk().crashAt(Operation.FORCE, mode);
        member.onNextCrash(
            () -> {
              if (!hasBegun[0]) {
                hasBegun[0] = true;
                cutTheRest(members, mode);
              }
            });
      }
    }
  }

  private void cutTheRest(List<Machine> members, CrashMode mode) {
    for (Machine member : members) {
      member.later(MAX_SYNC_WAIT_NANOS, () -> world.scheduleIfOpen(0, () -> member.crash(mode)));
    }
    if (chance.oneIn(2)) {
      long deadline = world.scheduler().now() + world.timeouts(RESTART_TIMEOUTS);
      world.scheduleIfOpen(2 * MAX_SYNC_WAIT_NANOS, () -> interruptCure(mode, deadline));
    }
  }

  /** Cuts the power again at one of the next I/Os of each member, if a torn entry is left. */
  private void interruptCure(CrashMode mode, long deadline) {
    if (world.members().stream().anyMatch(member -> !member.isUp() && !member.hasStopped())) {
      if (world.scheduler().now() < deadline) {
        world.scheduleIfOpen(world.options().tick().toNanos(), () -> interruptCure(mode, deadline));
      }
    } else if (world.members().stream().anyMatch(Machine::hasTornEntry)) {
      for (Machine member : world.members()) {
        if (member.isUp()) {
          member.disk().crashAfter(1 + chance.below(CURE_OPERATIONS), mode);
        }
      }
    }
  }
}
