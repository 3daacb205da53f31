// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.simulator.check.Configurations;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Quorums;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.disk.DiskContents;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the end of a run with repair on has to show. */
@NullMarked
record RepairOutcome(World<?> world) {
  /** What is not repaired yet; null if every member is intact and has its role back. */
  @Nullable String unfinished() {
    Membership committed = world.configuration();
    for (SimulatedMember<?> member : world.survivors()) {
      if (!member.isUp() || !member.repair().isIntact()) {
        return member.observed() + " is not admitted";
      }
      if (!member.host().repairs().isEmpty()) {
        return member.observed() + " still reports " + member.host().repairs();
      }
      if (member.repair().isOwedItsVote() && !committed.isVoter(member.id())) {
        return member.observed() + " does not vote again";
      }
      DiskContents disk = member.disk().data().contents();
      if (disk == null || !disk.isIntact()) {
        return member.observed()
            + " has a corrupt disk: "
            + (disk == null ? "state" : disk.hasSnapshot() ? disk.corrupt() : "snapshot");
      }
    }
    return null;
  }

  /** Restarts all members at once, so that only what is on their disks counts. */
  void restartAll() {
    world.members().forEach(member -> member.crash(CrashMode.KEEP_ALL));
    world.members().forEach(SimulatedMember::start);
  }

  /**
   * If each of these voters has lost its state, was told that its state is corrupt, or cannot get
   * past a corrupt entry, none may supply a state. Only the operator can trust a state again, by
   * restarting its member.
   */
  void maybeWithdrawRestores(LongPredicate isHealed) {
    Membership committed = world.configuration();
    List<SimulatedMember<?>> voters = new ArrayList<>(world.members());
    voters.removeIf(
        each ->
            !committed.isVoter(each.id()) || !isHealed.test(each.id()) || !keepsState(each.id()));
    List<SimulatedMember<?>> restoring =
        voters.stream().filter(member -> member.view().awaitsRestore()).toList();
    if (restoring.isEmpty()
        || !voters.stream().allMatch(each -> restoring.contains(each) || lacksEntry(each, voters))
        || (restoring.equals(voters) && voters.stream().allMatch(RepairOutcome::hasSnapshot))) {
      return;
    }
    for (SimulatedMember<?> member : restoring) {
      if (hasSnapshot(member)) {
        world.marks().on(Excuse.RESTORE_WITHDRAWN);
        member.crash(CrashMode.KEEP_ALL);
        member.start();
      }
    }
  }

  /** Whether it has yet to apply a corrupt entry of which none of these voters has a copy. */
  private static boolean lacksEntry(SimulatedMember<?> member, List<SimulatedMember<?>> voters) {
    DiskContents disk = member.disk().data().contents();
    return disk != null
        && disk.corrupt().stream()
            .filter(entry -> entry.index() > member.status().appliedIndex())
            .anyMatch(entry -> voters.stream().noneMatch(voter -> hasCopy(voter, entry)));
  }

  private static boolean hasCopy(SimulatedMember<?> member, EntryId entry) {
    DiskContents disk = member.disk().data().contents();
    return disk != null
        && disk.log().firstIndex() <= entry.index()
        && !disk.corrupt().contains(entry);
  }

  private static boolean hasSnapshot(SimulatedMember<?> member) {
    DiskContents disk = member.disk().data().contents();
    return disk != null && disk.hasSnapshot();
  }

  /** A start has shown whether a corrupt log has kept its state. */
  private boolean keepsState(long id) {
    return world.member(id).isUp() && world.member(id).repair().isIntact();
  }

  /** Whether the cluster has to recover. To be asked after {@link #restartAll}. */
  boolean isRepairable() {
    return world
        .operator()
        .canGoOn(id -> keepsState(id) && !world.member(id).database().isBehind());
  }

  /** Whether no configuration that may be in force has a quorum that has kept its state. */
  boolean isQuorumLost() {
    Configurations known = world.checkers().configurations();
    return Stream.concat(Stream.of(known.committed()), known.uncommitted().stream())
        .noneMatch(membership -> Quorums.isQuorum(membership, this::keepsState));
  }

  /** Whether a member reports what it cannot get, or has stopped for that. */
  boolean isExplained() {
    return world.members().stream()
        .anyMatch(member -> member.hasStopped() || (member.isUp() && isBlocked(member)));
  }

  private static boolean isBlocked(SimulatedMember<?> member) {
    return member.host().repairs().stream()
        .anyMatch(
            repair ->
                (repair.group() == Observed.GROUP || repair.group() == RepairStatus.ALL_GROUPS)
                    && repair.phase() == RepairStatus.Phase.BLOCKED
                    && (repair.kind() == RepairStatus.Kind.STATE || !repair.missing().isEmpty()));
  }
}
