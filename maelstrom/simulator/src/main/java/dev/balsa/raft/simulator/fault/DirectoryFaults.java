// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.util.stream.Stream;

/** A member comes back with another data directory than it had. */
public final class DirectoryFaults {
  private DirectoryFaults() {}

  /** A disk was replaced by an empty one, and the member is started as it was the first time. */
  public static Runnable emptyDisk(World<?> world, SeededRandom chance) {
    if (world.repairs()) {
      return RepairFaults.emptyDisk(world, chance);
    }
    SimulatedMember<?> member = world.anyMember(chance);
    if (!mayReplace(world, member)
        || !world.marks().allows(isKnownByDirectory(world, member), Withheld.UNBOUND_DIRECTORY)) {
      return null;
    }
    member.replaceDisk(new SimulatedFileSystem());
    return Fault.BY_ITSELF;
  }

  /**
   * A backup of a disk is restored. One that was made since the last start looks to everybody like
   * the disk itself, so there has to be a start in between.
   */
  public static Runnable olderCopy(World<?> world, SeededRandom chance) {
    if (world.repairs()) {
      return RepairFaults.olderCopy(world, chance);
    }
    SimulatedMember<?> member = world.anyMember(chance);
    if (!member.isUp()
        || !world.marks().allows(!member.disk().isDoubtful(), Withheld.SECOND_DISK_FAULT)
        || !world.marks().allows(!isQuorumAlone(world, member), Withheld.SOLE_VOTER_COPY)) {
      return null;
    }
    SimulatedFileSystem backup = member.disk().volume().image();
    int boot = member.boot();
    return () -> {
      if (world.isOpen()
          && member.isRunning()
          && world.marks().allows(member.boot() > boot, Withheld.SAME_START_COPY)
          && mayReplace(world, member)) {
        member.replaceDisk(backup);
      }
    };
  }

  /** A copy of such a member would lead at once: it asks nobody, so nobody can refuse it. */
  private static boolean isQuorumAlone(World<?> world, SimulatedMember<?> member) {
    return Stream.of(member.view().membership(), world.configuration())
        .anyMatch(membership -> Quorums.isQuorum(membership, id -> id == member.id()));
  }

  /**
   * One at a time: two members that have forgotten everything could be a quorum of the first
   * configuration, and begin anew.
   */
  private static boolean mayReplace(World<?> world, SimulatedMember<?> member) {
    boolean isOnlyOne =
        world.members().stream()
            .noneMatch(other -> other.disk().isForeign() && !other.hasStopped());
    return world.marks().allows(isOnlyOne, Withheld.SECOND_DIRECTORY)
        && member.isUp()
        && member.disk().mayBeReplaced();
  }

  /**
   * Whether all others know for good which directory belongs to the member's id. Before the first
   * leader has written that down, nobody can tell an emptied disk from one that is new.
   */
  private static boolean isKnownByDirectory(World<?> world, SimulatedMember<?> member) {
    Membership committed = world.configuration();
    Member named = committed.member(member.id());
    return named != null
        && named.memberId().incarnation() != 0
        && world.members().stream()
            .allMatch(
                other -> other == member || other.hasStopped() || holds(other, committed.id()));
  }

  private static boolean holds(SimulatedMember<?> member, EntryId configuration) {
    MemberLog log = member.observed().acknowledged();
    return log != null
        && (log.snapshot().index() >= configuration.index()
            || configuration.equals(log.idAt(configuration.index())));
  }
}
