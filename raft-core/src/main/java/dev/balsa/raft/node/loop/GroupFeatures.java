// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.health.FollowerFault;
import dev.balsa.raft.health.HealthAccess;
import dev.balsa.raft.health.ReplicaNotes;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.apply.ApplyReporter;
import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.apply.GroupMachine;
import dev.balsa.raft.node.apply.GroupRestorer;
import dev.balsa.raft.node.apply.ParkedReads;
import dev.balsa.raft.node.apply.WaiterGuard;
import dev.balsa.raft.node.apply.Waiters;
import dev.balsa.raft.node.check.OddReplicas;
import dev.balsa.raft.node.check.StateChecks;
import dev.balsa.raft.node.context.DatabaseDisk;
import dev.balsa.raft.node.context.FetchWatch;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.ApplyBehind;
import dev.balsa.raft.node.control.ApplyLag;
import dev.balsa.raft.node.control.EmptyPeerSnapshots;
import dev.balsa.raft.node.control.FactsRecorder;
import dev.balsa.raft.node.control.FirstRaise;
import dev.balsa.raft.node.control.LevelRecorder;
import dev.balsa.raft.node.control.MemberPolls;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.control.MigrationPolls;
import dev.balsa.raft.node.control.ReadClock;
import dev.balsa.raft.node.control.SettingsRecorder;
import dev.balsa.raft.node.control.ShapeChecks;
import dev.balsa.raft.node.control.TimeStamper;
import dev.balsa.raft.node.control.VersionSnapshot;
import dev.balsa.raft.node.halting.EntrySkips;
import dev.balsa.raft.node.halting.SuspensionWatch;
import dev.balsa.raft.node.leadership.FollowerWatch;
import dev.balsa.raft.node.leadership.LeaderPin;
import dev.balsa.raft.node.leadership.LeaderPlacement;
import dev.balsa.raft.node.leadership.LeaderTerm;
import dev.balsa.raft.node.leadership.PlacementConfirmation;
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
import dev.balsa.raft.spi.CheckControl;
import dev.balsa.raft.spi.EntrySkipper;
import dev.balsa.raft.spi.MachineControl;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Builds one group's parts and connects them. A nullable part exists only for a typed state
 * machine.
 *
 * <p><b>Threads.</b> Immutable; each part documents its own rules.
 *
 * @param <R> what applying a command results in
 */
@NullMarked
public final class GroupFeatures<R> {
  public final @Nullable MachineControl control;

  public final HealthAccess.Machine machineView;

  public final boolean acceptsRawCommands;
  public final @Nullable MemberPolls polls;
  public final @Nullable MigrationPolls migrationPolls;
  public final @Nullable EntrySkips skips;
  public final @Nullable StateChecks checks;
  public final @Nullable FactsRecorder facts;
  public final OddReplicas odd;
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
  private final @Nullable ReadClock readClock;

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
    this.polls = control == null ? null : new MemberPolls(context, core, control);
    MemberPolls timePolls = control != null && control.usesTime() ? polls : null;
    this.health = health;
    this.overtakenCalls = new OvertakenCalls(context, loop);
    this.readClock = timePolls == null ? null : new ReadClock(context, loop, core, timePolls);
    this.applier =
        new GroupApplier<>(
            context,
            loop,
            machine,
            reporter,
            gates.commands,
            suspension,
            readClock == null ? () -> 0 : readClock::read,
            this::onStateChanged);
    GroupRestorer restorer = new GroupRestorer(context, loop, machine, applier);
    CheckControl checked = control == null ? null : control.checks().orElse(null);
    this.odd = new OddReplicas(context, loop, core, status::last, checked);
    snapshots.supply().allowWhile(odd::maySupply);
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
    MachineControl.Settings settings =
        control == null ? null : control.settingsControl().orElse(null);
    ShapeChecks shapes = settings == null ? null : new ShapeChecks(loop, core, queries, settings);
    this.migrationPolls =
        control == null || control.migrationControl().isEmpty()
            ? null
            : new MigrationPolls(context, queries, control);
    FirstRaise firstRaise =
        control == null || migrationPolls == null
            ? null
            : new FirstRaise(context, loop, core, migrationPolls, control, sleep::onActivity);
    this.facts =
        control == null || control.facts().isEmpty()
            ? null
            : new FactsRecorder(context, loop, core, queries, control, sleep::onActivity);
    SettingsRecorder.Hooks hooks =
        new SettingsRecorder.Hooks(
            sleep::onActivity, clients::releaseProposals, loop::deliver, firstRaise, facts);
    this.stateReplacement =
        new StateReplacement(context, loop, core, queries, snapshots, repair.state());
    this.recovery = new GroupRecovery(context, loop, core, snapshots, odd, lag, sleep::onActivity);
    this.captures = new GroupCaptures(context, loop, core, snapshots, control);
    RequestInbox requests = loop.requests();
    this.leases = new GroupLeases(context, shared, clients, sleep, requests);
    this.waiters = new Waiters(context, loop, applier.reads(), host.delays());
    this.checks =
        checked == null
            ? null
            : new StateChecks(context, loop, core, queries, requests, checked, snapshots.views());
    EntrySkipper skipper = machine.skipper();
    this.skips =
        skipper == null
            ? null
            : new EntrySkips(
                context,
                loop,
                core,
                applier,
                snapshots,
                skipper,
                queries,
                suspension,
                sleep::onActivity);
    placement.avoid(odd::isOdd);
    // A new leader knows all findings only when it has searched its log.
    clients.swap().avoid(peers::runsCatalog, id -> !odd.maySupply() || odd.isOdd(id));
    placement.leaveWhile(
        () -> suspension.isLasting() && (skips == null || !skips.isHaltedWithPeers()));
    LevelRecorder levels =
        settings == null
            ? null
            : new LevelRecorder(core, settings, context.lowestFeatureLevel, sleep::onActivity);
    this.founding = new GroupFounding(context, peers, core, loop);
    // A new feature adds its line here. Parts are called in this order, and stopped in reverse.
    this.parts =
        new PartTable(
            founding,
            retries,
            new LogTailCheck(context, loop, core, loop::deliver),
            repair,
            snapshots.trimmer(),
            snapshots.trimmer().catchUps(),
            install,
            snapshots.checkpoints(),
            snapshots.supply(),
            snapshots,
            polls,
            queries,
            lag,
            applyBehind,
            new ApplyBacklog(context, core, lag, host.log().budget(), snapshots::stateBytes),
            suspension,
            skips,
            stateReplacement,
            recovery,
            checks,
            odd,
            sleep,
            followers,
            shapes,
            firstRaise,
            levels,
            control == null || shapes == null
                ? null
                : new SettingsRecorder(context, loop, core, queries, shapes, control, hooks),
            timePolls == null
                ? null
                : new TimeStamper(
                    context,
                    loop,
                    core,
                    timePolls,
                    levels,
                    sleep::onActivity,
                    clients::releaseProposals),
            readClock,
            control == null || (control.supportedVersion() == 1 && facts == null)
                ? null
                : new VersionSnapshot(
                    control, snapshots::onAsk, !context.options.acceptRelease().isEmpty()),
            control == null || settings == null || facts == null
                ? null
                : new EmptyPeerSnapshots(core, control),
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
    applier.start(status.last().membership().founding());
  }

  private void onApplied(long index) {
    work.onApplied(index);
  }

  private void onStateChanged() {
    overtakenCalls.afterBatch(applyBehind.holds());
    waiters.onChange();
  }

  private boolean commit() {
    return applier.commit();
  }

  private long anyTarget() {
    return placement.anyTarget();
  }

  /** What state checks have found. For any thread. */
  public CheckControl.Findings findings() {
    return checks == null
        ? CheckControl.Findings.NONE
        : checks.findings(status.last().membership());
  }

  /** Whether the state machine is so far behind that requests time out. For any thread. */
  public boolean isApplyStalled() {
    return lag.isStalled();
  }

  /** For any thread. */
  public ReplicaNotes notes() {
    long leadMillis = readClock == null ? 0 : readClock.leadMillis();
    return new ReplicaNotes(
        health.hasGivenUpRestore(),
        leadMillis / 1000,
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

  /** See {@code RaftNode.isLeaderless}. For any thread. */
  public boolean isLeaderless() {
    return status.isLeaderless() || confirmation.isOverdue();
  }

  /** See {@code RaftNode.isElectionOverdue}. For any thread. */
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
