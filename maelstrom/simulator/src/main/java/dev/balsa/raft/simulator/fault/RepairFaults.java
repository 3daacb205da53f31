// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.disk.Damage;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Faults that members with repair on recover from. They hit running and stopped members. */
@NullMarked
public final class RepairFaults {
  static final List<Damage> DAMAGES =
      List.of(Damage.ROT, Damage.ZEROED, Damage.UNREADABLE, Damage.REMOVED);

  private static final long MAX_FULL_NANOS = 1_500_000_000;

  private RepairFaults() {}

  /** One member, or all of them. */
  private static List<SimulatedMember<?>> victims(World<?> world, SeededRandom chance) {
    List<SimulatedMember<?>> victims =
        chance.oneIn(2) ? Victims.shuffled(world, chance) : List.of(Victims.often(world, chance));
    return victims.stream().filter(member -> isExposed(world, member)).toList();
  }

  private static boolean isExposed(World<?> world, SimulatedMember<?> member) {
    return world.repairs()
        && !member.hasStopped()
        && !member.repair().isOlderCopy()
        && member.observed().acknowledged() != null;
  }

  /** The fault is found at the next start, or else by a read or the scrub. */
  private static @Nullable Runnable inject(
      World<?> world, SeededRandom chance, Predicate<SimulatedMember<?>> fault) {
    boolean restarts = chance.oneIn(2);
    boolean hasHit = false;
    for (SimulatedMember<?> member : victims(world, chance)) {
      if (member.disk().deleteSetAside()) {
        world.marks().on(Situation.SET_ASIDE);
      }
      if (fault.test(member)) {
        hasHit = true;
        if (restarts) {
          member.crash(CrashMode.KEEP_ALL);
        }
      }
    }
    return hasHit ? Fault.BY_ITSELF : null;
  }

  /** A bit flips in the data of an entry, often one of the last. */
  public static @Nullable Runnable corruptEntry(World<?> world, SeededRandom chance) {
    return inject(world, chance, member -> corruptEntry(world, chance, member));
  }

  private static boolean corruptEntry(
      World<?> world, SeededRandom chance, SimulatedMember<?> member) {
    MemberLog log = member.observed().acknowledged();
    long count = log.lastIndex() - log.firstIndex() + 1;
    Entry entry = count == 0 ? null : log.entry(log.lastIndex() + 1 - chance.logUniform(1, count));
    // A corrupt configuration entry is lost state.
    if (entry == null
        || !world.marks().allows(entry.type() == EntryType.NORMAL, Withheld.OTHER_ENTRY)
        || !member
            .disk()
            .data()
            .corruptEntry(entry, chance, after -> world.oracle().allows(member.id(), after))) {
      return false;
    }
    world.trace().note("damage", member.id(), "data of " + entry.id());
    return true;
  }

  /** The snapshot that the log begins with is corrupted or removed. */
  public static @Nullable Runnable corruptSnapshot(World<?> world, SeededRandom chance) {
    return inject(
        world,
        chance,
        member -> {
          Damage damage = DAMAGES.get(chance.below(DAMAGES.size()));
          boolean isDone =
              member
                  .disk()
                  .data()
                  .corruptSnapshot(
                      damage, chance, after -> world.oracle().allows(member.id(), after));
          if (isDone) {
            world.trace().note("damage", member.id(), damage + " of the snapshot");
          }
          return isDone;
        });
  }

  /** Any part of any file is corrupted, which may cost the member its term, vote or log. */
  public static @Nullable Runnable corruptFile(World<?> world, SeededRandom chance) {
    return inject(
        world,
        chance,
        member -> member.disk().damage(DAMAGES.get(chance.below(DAMAGES.size())), chance));
  }

  /** Bits flip in snapshots on their way. */
  public static Runnable corruptTransfers(Cluster<?> world, SeededRandom chance) {
    world.network().corruptTransfers(() -> world.marks().on(Situation.CORRUPT_TRANSFER));
    return () -> world.network().corruptTransfers(null);
  }

  /** Each disk is full for a moment, just when its member has to store a finding. */
  public static Runnable fullAtFinding(Cluster<?> world, SeededRandom chance) {
    List<Machine> members = List.copyOf(world.members());
    List<SimulatedDisk> full = new ArrayList<>();
    for (Machine member : members) {
      SimulatedDisk disk = member.disk();
      disk.fillAtFinding(
          () -> {
            world.marks().on(Situation.FULL_AT_FINDING);
            world.trace().note("full", member.id(), "at a finding");
            full.add(disk);
            world.schedule(chance.between(1, MAX_FULL_NANOS), disk::freeRoom);
          });
    }
    return () -> {
      members.forEach(member -> member.disk().fillAtFinding(null));
      full.forEach(SimulatedDisk::freeRoom);
    };
  }

  /** A member comes back with an empty disk. */
  static @Nullable Runnable emptyDisk(World<?> world, SeededRandom chance) {
    return replace(world, Victims.often(world, chance), new SimulatedFileSystem())
        ? Fault.BY_ITSELF
        : null;
  }

  /** A member's disk is backed up now, and restored when the fault ends. */
  public static @Nullable Runnable olderCopy(World<?> world, SeededRandom chance) {
    SimulatedMember<?> member = world.anyMember(chance);
    if (!world.repairs()
        || !member.isUp()
        || !world
            .marks()
            .allows(
                world.isSound(member.id()) && !member.disk().data().isPending(),
                Withheld.SECOND_DISK_FAULT)
        || !world
            .marks()
            .allows(
                world.oracle().isReplaceable(member)
                    && member.view().membership().voters().size() > 1,
                Withheld.SOLE_VOTER_COPY)) {
      return null;
    }
    SimulatedFileSystem backup = member.disk().volume().image();
    // So that the copy is of the same run, of an earlier run, or of an earlier incarnation.
    switch (chance.below(3)) {
      case 0 -> member.crash(CrashMode.KEEP_ALL);
      case 1 -> replace(world, member, new SimulatedFileSystem());
      default -> {}
    }
    return () -> replace(world, member, backup);
  }

  /** An older copy that turns out to be undetectable is emptied, so that has to be allowed. */
  private static boolean replace(
      World<?> world, SimulatedMember<?> member, SimulatedFileSystem content) {
    boolean isAllowed = world.isOpen() && isExposed(world, member) && member.disk().mayBeReplaced();
    if (isAllowed) {
      member.replaceDisk(content);
    }
    return isAllowed;
  }
}
