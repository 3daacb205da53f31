// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.health.FollowerFault;
import dev.balsa.raft.health.ReplicaNotes;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.apply.ApplyReporter;
import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.apply.GroupMachine;
import dev.balsa.raft.node.apply.GroupRestorer;
import dev.balsa.raft.node.apply.ParkedReads;
import dev.balsa.raft.node.apply.WaiterGuard;
import dev.balsa.raft.node.apply.Waiters;
import dev.balsa.raft.node.context.DatabaseDisk;
import dev.balsa.raft.node.context.FetchWatch;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.ApplyBehind;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.halting.SuspensionWatch;
import dev.balsa.raft.node.leadership.FollowerWatch;
import dev.balsa.raft.node.leadership.LeaderPin;
import dev.balsa.raft.node.leadership.LeaderPlacement;
import dev.balsa.raft.node.leadership.LeaderTerm;
import dev.balsa.raft.node.leadership.PlacementConfirmation;
import dev.balsa.raft.node.loop.TypedParts.Slot;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.machine.MachineView;
import dev.balsa.raft.node.peers.GroupSleep;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.peers.PeerGate;
import dev.balsa.raft.node.peers.PeerUpdates;
import dev.balsa.raft.node.reconfig.FounderQueries;
import dev.balsa.raft.node.reconfig.FoundingLevel;
import dev.balsa.raft.node.reconfig.GroupFounding;
import dev.balsa.raft.node.reconfig.GroupReplacement;
import dev.balsa.raft.node.reconfig.LevelLift;
import dev.balsa.raft.node.reconfig.NewGroupCheck;
import dev.balsa.raft.node.reconfig.SelfRemoval;
import dev.balsa.raft.node.reconfig.WaitReport;
import dev.balsa.raft.node.reconfig.ZonePublisher;
import dev.balsa.raft.node.recovery.GroupRecovery;
import dev.balsa.raft.node.recovery.StateReplacement;
import dev.balsa.raft.node.repair.GroupRepair;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.Signal;
import dev.balsa.raft.node.snapshot.GroupCaptures;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.snapshot.SnapshotInstall;
import dev.balsa.raft.node.stale.LogTailCheck;
import dev.balsa.raft.node.storage.ColdReads;
import dev.balsa.raft.node.storage.Retries;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Builds one group's parts and connects them. A typed state machine supplies further parts of its
 * own.
 *
 * <p><b>Threads.</b> Immutable; each part documents its own rules.
 *
 * @param <R> what applying a command results in
 */
@NullMarked
public final class GroupFeatures<R> {
  public final @Nullable HostedMachine control;

  public final MachineView machineView;

  public final boolean acceptsRawCommands;
  public final TypedParts typed;
  public final GroupCaptures captures;
  public final GroupRecovery recovery;
  public final GroupLeases leases;
  public final LeaderTerm leaderTerm;
  public final PlacementConfirmation confirmation;
  public final Waiters waiters;
  public final ApplyBehind applyBehind;
  final ApplyLag lag;
  final DiskLag diskLag;
  final GroupSleep sleep;
  final GroupClients<R> clients;
  final GroupSnapshots snapshots;
  final GroupRepair repair;
  final StateReplacement stateReplacement;
  final ReadyWork<R> work;
  final SelfRemoval self;
  final GroupStatus status;
  final GroupEventLog events;
  final LeaderPlacement placement;
  final ElectionPacer.Ticket firstElection;
  final GroupFounding founding;
  final GroupGates gates;
  final GroupApplier<R> applier;
  final PartTable parts;
  private final HostLoop host;
  private final FollowerWatch followers;
  private final FetchWatch fetches;
  private final GroupHealth health;
  private final DatabaseDisk disk;
  private final OvertakenCalls overtakenCalls;

  GroupFeatures(
      HostContext context,
      GroupLoop<R> loop,
      PeerGate gate,
      GroupCore core,
      GroupClock clock,
      GroupMachine<R> machine,
      RecoveredLog log) {
    this.host = loop.host();
    GroupHealth health = loop.health();
    PeerDirectory peers = host.peers();
    GroupReplacement replacement = new GroupReplacement(context, loop, core, log, gate::onLoss);
    ApplyReporter reporter = new ApplyReporter(context, loop, machine, this::onApplied);
    this.snapshots = new GroupSnapshots(context, loop, core, machine, reporter, host.log());
    this.status = new GroupStatus(context, core, snapshots::allFailures);
    this.control = machine.control();
    this.machineView = machine.view();
    this.disk = context.databaseDisk;
    this.fetches = context.fetchWatch;
    this.acceptsRawCommands = machine.acceptsRawCommands();
    this.gates =
        new GroupGates(context, gate.share(), new Signal(host.signals(), loop::takePart)::raise);
    this.leaderTerm = new LeaderTerm(context, loop, this::commit);
    SuspensionWatch suspension =
        new SuspensionWatch(context, loop, core, status::last, leaderTerm, loop::checkEntries);
    this.health = health;
    this.overtakenCalls = new OvertakenCalls(context, loop);
    this.applier =
        new GroupApplier<>(
            context,
            loop,
            machine,
            reporter,
            gates.commands,
            suspension,
            this::readMillis,
            this::onStateChanged);
    GroupRestorer restorer = new GroupRestorer(context, loop, machine, applier);
    SnapshotInstall install =
        new SnapshotInstall(context, loop, core, machine, restorer, snapshots);
    Retries retries = new Retries(context, loop);
    this.repair = new GroupRepair(context, loop, core, snapshots, install, host.log());
    this.self = new SelfRemoval(context, loop, core, log);
    this.events = new GroupEventLog(status.last(), () -> core.firstCorruptIndex() != 0);
    LeaderPin pin = new LeaderPin(context, loop, core);
    GroupParts<R> shared = new GroupParts<>(loop, core, applier, snapshots, self, pin, events);
    MemberQueries queries = new MemberQueries(context, core);
    this.lag = new ApplyLag(context, loop, core, queries);
    BatchDelay.Ticket delay = host.batchDelay().new Ticket(loop::takePart);
    this.clients =
        new GroupClients<>(
            context,
            shared,
            gates.commands,
            peers.reports(),
            host.leaderLinks(),
            lag,
            this::anyTarget,
            delay);
    this.diskLag = new DiskLag(loop, clients, context.options.electionTicks());
    this.sleep =
        new GroupSleep(context, loop, core, clock, host.hostLinks(), clients::isProbeAnswer);
    this.followers =
        new FollowerWatch(context, loop, core, sleep::isAsleep, host.log().budget()::mayWarn);
    this.applyBehind =
        new ApplyBehind(core, lag, context.options.electionTicks(), sleep::onActivity);
    ColdReads coldReads = new ColdReads(context, loop, core, retries, loop::checkEntries);
    this.work = new ReadyWork<>(context, shared, clients, install, coldReads, peers, loop);
    this.firstElection = host.pacer().new Ticket(loop, core, clock, status);
    this.confirmation =
        new PlacementConfirmation(context, loop, core, queries, leaderTerm, loop::onRequest);
    this.placement =
        new LeaderPlacement(
            context,
            loop,
            core,
            clients,
            host.balancer(),
            pin,
            lag,
            queries,
            leaderTerm,
            confirmation,
            snapshots::cannotServe);
    RequestInbox requests = loop.requests();
    this.typed =
        control instanceof TypedParts.Source source
            ? source.attach(
                new TypedParts.Wiring(
                    context,
                    loop,
                    core,
                    status::last,
                    queries,
                    requests,
                    applier,
                    snapshots,
                    suspension,
                    sleep::onActivity,
                    clients::releaseProposals,
                    loop::deliver))
            : TypedParts.NONE;
    snapshots.supply().allowWhile(typed::maySupply);
    this.stateReplacement =
        new StateReplacement(context, loop, core, queries, snapshots, repair.state());
    this.recovery =
        new GroupRecovery(context, loop, core, snapshots, this::isSelfOdd, lag, sleep::onActivity);
    this.captures = new GroupCaptures(context, loop, core, snapshots, control);
    this.leases = new GroupLeases(context, shared, clients, sleep, requests);
    this.waiters = new Waiters(context, loop, applier.reads(), host.delays());
    placement.avoid(typed::isOdd);
    // A new leader knows all findings only when it has searched its log.
    clients.swap().avoid(peers::runsCatalog, id -> !typed.maySupply() || typed.isOdd(id));
    placement.leaveWhile(() -> suspension.isLasting() && !typed.isHaltedWithPeers());
    this.founding = new GroupFounding(context, peers, core, loop);
    // A new feature adds its line here. Parts are called in this order, and stopped in reverse.
    List<GroupPart> all = new ArrayList<>();
    Collections.addAll(
        all,
        founding,
        retries,
        new LogTailCheck(context, loop, core, loop::deliver),
        repair,
        snapshots.trimmer(),
        snapshots.trimmer().catchUps(),
        install,
        snapshots.checkpoints(),
        snapshots.supply(),
        snapshots);
    all.addAll(typed.at(Slot.POLLS));
    Collections.addAll(
        all,
        queries,
        lag,
        applyBehind,
        new ApplyBacklog(context, core, lag, host.log().budget(), snapshots::stateBytes),
        suspension);
    all.addAll(typed.at(Slot.SKIPS));
    Collections.addAll(all, stateReplacement, recovery);
    all.addAll(typed.at(Slot.CHECKS));
    Collections.addAll(all, sleep, followers);
    all.addAll(typed.at(Slot.RECORDERS));
    Collections.addAll(
        all,
        firstElection,
        self,
        events,
        new PeerUpdates(peers),
        diskLag,
        confirmation,
        clients,
        new FounderQueries(context, core),
        new NewGroupCheck(context, peers, core, health.id()),
        replacement,
        new ZonePublisher(context, loop, requests),
        pin,
        new WaitReport(context, loop, core, gate.warnings(), peers.successors()),
        placement,
        new FoundingLevel(context, peers, core, status.last()),
        new LevelLift(context, health, core),
        new ParkedReads(context, loop, core, applier.reads()),
        new WaiterGuard(context, loop, waiters, requests),
        applier.idleCommits(),
        leases,
        leaderTerm);
    this.parts = new PartTable(all.toArray(GroupPart[]::new));
    applier.start(status.last().membership().founding());
  }

  private void onApplied(long index) {
    work.onApplied(index);
  }

  private void onStateChanged() {
    overtakenCalls.afterBatch(applyBehind.holds());
    waiters.onChange();
  }

  private long readMillis() {
    return typed.readMillis();
  }

  private boolean isSelfOdd() {
    return typed.isOdd(status.last().self().id());
  }

  private boolean commit() {
    return applier.commit();
  }

  private long anyTarget() {
    return placement.anyTarget();
  }

  /** Whether the state machine is so far behind that requests time out. For any thread. */
  public boolean isApplyStalled() {
    return lag.isStalled();
  }

  /** For any thread. */
  public ReplicaNotes notes() {
    return new ReplicaNotes(
        health.hasGivenUpRestore(),
        typed.clockLeadMillis() / 1000,
        snapshots.unencodable(),
        health.faults().worst(),
        health.databaseNotes().hasForeignReader,
        snapshots.trimmer().catchUps().failingMembers(),
        clients.swap().outlook(),
        disk::measure,
        followers.faults(),
        host.isIdleFor(FollowerWatch.SILENT_TIMEOUTS),
        fetches.isStalled(health.id(), status.last().snapshotFailures() > 0),
        health.databaseNotes().engine);
  }

  /** See {@code RunningNode.isLeaderless}. For any thread. */
  public boolean isLeaderless() {
    return status.isLeaderless() || confirmation.isOverdue();
  }

  /** See {@code RunningNode.isElectionOverdue}. For any thread. */
  public boolean isElectionOverdue() {
    return status.isElectionOverdue();
  }

  /** Whether this member leads, and another cannot catch up. For any thread. */
  public boolean outrunsMember() {
    return snapshots.trimmer().catchUps().isFailing()
        || followers.faults().containsValue(FollowerFault.STUCK);
  }

  /** Whether this member leads, and another has been silent for long. For any thread. */
  public boolean hasSilentMember() {
    return followers.faults().containsValue(FollowerFault.SILENT);
  }
}
