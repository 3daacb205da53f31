// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.disk.Damage;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.List;

/** Harm done to disks. */
public final class DiskFaults {
  private static final long MAX_ROOM_LEFT = 1 << 16;
  private static final long SHORTEST_WRITE = 200;
  private static final long LONGEST_SHORT_WRITE = 4_096;

  private DiskFaults() {}

  /** Now and then a sync takes long, everywhere. */
  public static Runnable slow(Cluster<?> world, SeededRandom chance) {
    long oneIn = chance.logUniform(2, 1_000);
    world.members().forEach(member -> member.disk().slowOneIn(oneIn));
    return () -> world.members().forEach(member -> member.disk().slowOneIn(0));
  }

  /** The disk of one member, often the leader, does nothing for a while. */
  public static Runnable stall(Cluster<?> world, SeededRandom chance) {
    SimulatedDisk disk = Victims.often(world, chance).disk();
    disk.stall(true);
    return () -> disk.stall(false);
  }

  /** The next I/O of this kind fails. After a failed sync the data is in the cache alone. */
  public static Fault error(Operation operation) {
    return (world, chance) -> {
      Machine member = Victims.often(world, chance);
      if (!member.isRunning()) {
        return null;
      }
      member.disk().failAt(operation);
      return Fault.BY_ITSELF;
    };
  }

  /** One member's log or snapshot is corrupted in this way. */
  public static Fault damage(Damage damage) {
    return (world, chance) -> {
      Machine member = Victims.often(world, chance);
      // While a member starts nothing may change: a start that has read everything clears the disk.
      boolean happens = member.isRunning() && member.disk().damage(damage, chance);
      return happens ? Fault.BY_ITSELF : null;
    };
  }

  /** For a while a disk takes only a part of each write. */
  public static Runnable shortWrites(Cluster<?> world, SeededRandom chance) {
    SimulatedDisk disk = Victims.often(world, chance).disk();
    disk.limitWrites((int) chance.logUniform(SHORTEST_WRITE, LONGEST_SHORT_WRITE));
    return () -> disk.limitWrites(Integer.MAX_VALUE);
  }

  /** For a while a disk claims to write, and does so only when that is over. */
  public static Runnable lie(Cluster<?> world, SeededRandom chance) {
    SimulatedDisk disk = Victims.often(world, chance).disk();
    return disk.beginToLie() ? disk::endToLie : null;
  }

  /** There is next to no room left on a disk, for a while. */
  public static Runnable full(Cluster<?> world, SeededRandom chance) {
    SimulatedDisk disk = Victims.often(world, chance).disk();
    disk.limitRoom(chance.logUniform(1, MAX_ROOM_LEFT));
    return disk::freeRoom;
  }

  /** The same on the disks of a majority. */
  public static Runnable majorityFull(Cluster<?> world, SeededRandom chance) {
    List<Machine> row = Victims.shuffled(world, chance);
    List<Machine> most = row.subList(0, row.size() / 2 + 1);
    most.forEach(member -> member.disk().limitRoom(chance.logUniform(1, MAX_ROOM_LEFT)));
    return () -> most.forEach(member -> member.disk().freeRoom());
  }

  /** A copy-on-write file system is full, so even a write to a preallocated segment fails. */
  public static Runnable fullCopyOnWrite(Cluster<?> world, SeededRandom chance) {
    SimulatedDisk disk = Victims.often(world, chance).disk();
    disk.refuseOverwrites();
    return disk::freeRoom;
  }
}
