// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.health.ApplyProgress;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.reconfig.LevelLift;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;

/** Connects a host's gauges to what they measure. They cost nothing until they are read. */
@NullMarked
final class HostGauges {
  private static final int FILLING_PERCENT = 75;

  private HostGauges() {}

  static void connect(HostContext context, GroupTable<GroupLoop<?>> groups) {
    Meters meters = context.metrics;
    long self = context.identity.member().id();
    meters.groups.readFrom(running(groups, group -> true));
    meters.leaders.readFrom(running(groups, group -> group.status().role() == RoleType.LEADER));
    meters.groupsWithoutLeader.readFrom(running(groups, group -> group.status().leader() == 0));
    meters.groupsBelowFeatureLevel.readFrom(
        running(groups, group -> LevelLift.isBehind(group.status())));
    meters.applicationVersion.readFrom(
        () ->
            groups.all().stream()
                .filter(group -> !group.isOut())
                .map(group -> group.features().control)
                .mapToLong(control -> control == null ? 1 : control.version())
                .min()
                .orElse(0));
    meters.groupsFailed.readFrom(
        () -> groups.all().stream().filter(group -> group.state() == NodeState.FAILED).count());
    meters.groupsHalted.readFrom(
        () -> groups.all().stream().filter(group -> !group.isOut() && isHalted(group)).count());
    meters.groupsReopening.readFrom(
        running(
            groups,
            group ->
                group.condition().has(Limit.REOPENING) && !group.condition().has(Limit.DISCARDED)));
    meters.groupsStopped.readFrom(() -> stopped(context, groups));
    meters.groupsRemoved.readFrom(running(groups, GroupLoop::isRemoved));
    meters.groupsAwaitingAdmission.readFrom(
        running(groups, group -> !group.isRemoved() && !group.membership().contains(self)));
    meters.groupsRestoring.readFrom(
        running(groups, group -> group.condition().has(Limit.RESTORING)));
    meters.groupsCorrupt.readFrom(
        () ->
            groups.all().stream().filter(group -> group.health().stateFence().isCorrupt()).count());
    meters.groupsFailingSnapshots.readFrom(
        running(groups, group -> group.status().snapshotFailures() > 0));
    meters.groupsMissingMembers.readFrom(
        running(
            groups, group -> missesMember(group.status()) || group.features().hasSilentMember()));
    meters.groupsStorageFull.readFrom(
        running(
            groups, group -> group.status().storageFull() || group.health().faults().lacksSpace()));
    meters.databaseBytes.readFrom(() -> context.databaseDisk.measure().databases());
    meters.databaseWalBytes.readFrom(() -> context.databaseDisk.measure().wals());
    meters.diskFreeBytes.readFrom(() -> context.databaseDisk.measure().free());
    meters.diskNeededBytes.readFrom(() -> context.databaseDisk.measure().needed());
    meters.groupsDiskStalled.readFrom(running(groups, group -> group.status().diskStalled()));
    meters.groupsApplyStalled.readFrom(running(groups, group -> group.features().isApplyStalled()));
    meters.groupsReplaying.readFrom(
        running(
            groups,
            group ->
                group.features().isApplyStalled()
                    && group.health().activity().isReplayAdvancing()));
    meters.replicatedTimeLeadSeconds.readFrom(
        () ->
            groups.all().stream()
                .filter(group -> !group.isOut())
                .mapToLong(group -> group.features().notes().timeLeadSeconds())
                .max()
                .orElse(0));
    // A stalled leader transfers its leadership if any voter keeps up, so it stands for them all.
    meters.groupsBlocked.readFrom(
        running(
            groups,
            group ->
                group.status().role() == RoleType.LEADER
                    && group.health().activity().progress() == ApplyProgress.BLOCKED));
    meters.groupsLaggingMembers.readFrom(
        running(groups, group -> group.features().outrunsMember()));
    meters.groupsDiverged.readFrom(
        running(groups, group -> group.features().typed.findings().hasDifference()));
    meters.groupsOdd.readFrom(
        running(groups, group -> group.features().typed.findings().odd().contains(self)));
    meters.oddMember.readFrom(
        () ->
            groups.all().stream()
                .flatMap(group -> group.features().typed.findings().odd().stream())
                .min(Long::compareUnsigned)
                .orElse(0L));
    meters.requestsPending.readFrom(context.gate::count);
    meters.waiters.readFrom(context.waiters::count);
    meters.requestBytesPending.readFrom(context.gate::bytes);
    meters.sessionsOpen.readFrom(typed(groups, HostedMachine::openSessions));
    meters.sessionTableBytes.readFrom(typed(groups, HostedMachine::sessionBytes));
    meters.sessionTableLiveBytes.readFrom(typed(groups, HostedMachine::liveSessionBytes));
    meters.groupsSessionTableFilling.readFrom(
        typed(groups, control -> control.sessionTablePercent() >= FILLING_PERCENT ? 1 : 0));
    meters.groupsSessionTableFull.readFrom(
        typed(groups, control -> control.isSessionTableFull() ? 1 : 0));
  }

  private static LongSupplier typed(
      GroupTable<GroupLoop<?>> groups, ToLongFunction<HostedMachine> value) {
    return () ->
        groups.all().stream()
            .filter(group -> !group.isOut())
            .mapToLong(
                group -> {
                  HostedMachine control = group.features().control;
                  return control == null ? 0 : value.applyAsLong(control);
                })
            .sum();
  }

  private static long stopped(HostContext context, GroupTable<?> groups) {
    try {
      return context.storage.storedGroups().stream().filter(id -> groups.find(id) == null).count();
    } catch (UnsupportedOperationException e) {
      // Listing groups is optional for a log engine.
      return 0;
    }
  }

  private static boolean missesMember(Status status) {
    return status.progress().stream()
        .anyMatch(peer -> !peer.active() && status.membership().contains(peer.id()));
  }

  private static LongSupplier running(
      GroupTable<GroupLoop<?>> groups, Predicate<GroupLoop<?>> which) {
    return () ->
        groups.all().stream()
            .filter(group -> !group.isOut() && !isHalted(group))
            .filter(which)
            .count();
  }

  private static boolean isHalted(GroupLoop<?> group) {
    return group.condition().has(Limit.HALTED);
  }
}
