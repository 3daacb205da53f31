// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.apply.ParkedReads;
import dev.balsa.raft.node.check.OddReplicas;
import dev.balsa.raft.node.check.StateChecks;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.control.ApplyLag;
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
import dev.balsa.raft.node.durable.CheckpointServer;
import dev.balsa.raft.node.leadership.LeaderPin;
import dev.balsa.raft.node.leadership.LeaderPlacement;
import dev.balsa.raft.node.leadership.LeaderTerm;
import dev.balsa.raft.node.peers.GroupAccess;
import dev.balsa.raft.node.peers.GroupSleep;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.peers.PeerGate;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.peers.PeerUpdates;
import dev.balsa.raft.node.reconfig.FounderQueries;
import dev.balsa.raft.node.reconfig.FoundingLevel;
import dev.balsa.raft.node.reconfig.GroupFounding;
import dev.balsa.raft.node.reconfig.GroupReplacement;
import dev.balsa.raft.node.reconfig.NewGroupCheck;
import dev.balsa.raft.node.reconfig.SelfRemoval;
import dev.balsa.raft.node.reconfig.WaitReport;
import dev.balsa.raft.node.repair.GroupRepair;
import dev.balsa.raft.node.repair.LogTailCheck;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.ReplaceAsk;
import dev.balsa.raft.node.request.Request;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.Signal;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.sched.TaskQueue;
import dev.balsa.raft.node.sched.TickWheel;
import dev.balsa.raft.node.snapshot.GroupCaptures;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.snapshot.SnapshotInstall;
import dev.balsa.raft.node.storage.ColdReads;
import dev.balsa.raft.node.storage.Retries;
import dev.balsa.raft.spi.CheckControl;
import dev.balsa.raft.spi.EntrySkipper;
import dev.balsa.raft.spi.MachineControl;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * One group on its loop: runs its iterations, and calls its {@linkplain GroupPart parts} in them.
 *
 * <p>In a turn it takes what waits for it, up to a bound, so that a busy group does not hold up the
 * others; what is left makes it take part in the next turn. A group to which nothing happens takes
 * part in none.
 *
 * <p><b>Threads.</b> Its loop's alone, but for {@link #status}, {@link #post} and what is final.
 *
 * @param <R> what applying a command results in
 */
public final class GroupLoop<R> extends TickWheel.Timer implements PeerGroup, ReadyWork.Listener {
  /** How much of each kind a group takes in one turn. */
  private static final int MAX_PER_TURN = 1_024;

  private interface FinishStep {
    void run(GroupLoop<?> group, Ready now);
  }

  /**
   * The steps of {@link #finish}. The JIT compiler does not inline a call with this many targets,
   * so a rare branch makes it recompile one step instead of all.
   */
  private static final FinishStep[] FINISH_STEPS = {
    GroupLoop::publishStatus, GroupLoop::carryOut, (group, now) -> group.endIteration()
  };

  private final HostContext context;
  private final HostLoop host;
  private final GroupHealth health;
  private final GroupCore core;
  private final GroupApplier<R> applier;
  private final GroupClock clock;
  private final GroupSleep sleep;
  private final GroupClients<R> clients;
  private final GroupSnapshots snapshots;
  private final GroupRepair repair;
  private final StateReplacement stateReplacement;
  private final GroupRecovery recovery;
  private final GroupCaptures captures;
  private final ReadyWork<R> work;
  private final SelfRemoval self;
  private final GroupStatus status;
  private final GroupEventLog events;
  private final GroupAccess access;
  private final LeaderTerm leaderTerm;
  private final ApplyLag lag;
  private final GroupLeases leases;
  private final MemberPolls polls;
  private final MigrationPolls migrationPolls;
  private final EntrySkips skips;
  private final StateChecks checks;
  private final OddReplicas odd;
  private final LeaderPlacement placement;
  private final GroupGates gates;
  private final ElectionPacer.Ticket firstElection;
  private final PartTable parts;
  private final TaskQueue messages = new TaskQueue();
  private final RequestInbox requests;
  private final Consumer<Request<?>> requestHandler;

  private SoftState soft = new SoftState(RoleType.FOLLOWER, 0);

  /** What this turn has brought, null if nothing. */
  private Ready ready;

  /** Its index in its loop's list of groups. */
  int position;

  /** Whether this iteration has published the status. */
  private boolean isStatusDue;

  private boolean isActive;
  private volatile boolean isStopped;

  public GroupLoop(
      HostContext context,
      HostLoop host,
      GroupHealth health,
      PeerGate gate,
      GroupCore core,
      GroupApplier<R> applier,
      RecoveredLog log) {
    this.context = context;
    this.host = host;
    this.health = health;
    this.core = core;
    this.applier = applier;
    PeerDirectory peers = host.peers();
    GroupReplacement replacement =
        new GroupReplacement(context, this, core, peers, log, gate::onLoss);
    this.clock = new GroupClock(context, host, core);
    this.snapshots = new GroupSnapshots(context, this, core, applier, host.log());
    this.status = new GroupStatus(core, snapshots::allFailures);
    MachineControl control = applier.control();
    CheckControl checked = control == null ? null : control.checks().orElse(null);
    this.odd = new OddReplicas(context, this, core, status::last, checked);
    snapshots.supply().allowWhile(odd::maySupply);
    SnapshotInstall install = new SnapshotInstall(context, this, core, applier, snapshots);
    Retries retries = new Retries(context, this);
    this.repair =
        new GroupRepair(context, this, core, snapshots, install, host.log(), peers.reports());
    this.self = new SelfRemoval(context, this, core, log);
    this.events = new GroupEventLog(status.last(), () -> core.firstCorruptIndex() != 0);
    LeaderPin pin = new LeaderPin(context, this, core);
    GroupParts<R> shared = new GroupParts<>(this, core, applier, snapshots, self, pin, events);
    MemberQueries queries = new MemberQueries(context, core);
    this.lag = new ApplyLag(context, this, core, queries);
    this.clients =
        new GroupClients<>(
            context, shared, peers.reports(), host.leaderLinks(), lag, this::anyTarget);
    this.sleep =
        new GroupSleep(context, this, core, clock, host.hostLinks(), clients::isProbeAnswer);
    ColdReads coldReads = new ColdReads(context, this, core, retries, this::checkEntries);
    this.work = new ReadyWork<>(context, shared, clients, install, coldReads, peers, this);
    this.firstElection = host.pacer().new Ticket(this, core, clock);
    this.leaderTerm = new LeaderTerm(this, context.listener, applier::commit);
    this.placement =
        new LeaderPlacement(
            context,
            this,
            core,
            clients,
            host.balancer(),
            pin,
            lag,
            leaderTerm,
            snapshots::cannotServe);
    this.polls = control == null ? null : new MemberPolls(context, core, control);
    ReadClock readClock =
        polls == null || !control.usesTime() ? null : new ReadClock(context, this, core, polls);
    if (readClock != null) {
      applier.setReadClock(readClock::read);
    }
    MachineControl.Settings settings =
        control == null ? null : control.settingsControl().orElse(null);
    ShapeChecks shapes = settings == null ? null : new ShapeChecks(this, core, queries, settings);
    boolean mayMigrate = control != null && control.migrationControl().isPresent();
    this.migrationPolls = mayMigrate ? new MigrationPolls(context, queries, control) : null;
    FirstRaise firstRaise =
        mayMigrate
            ? new FirstRaise(context, this, core, migrationPolls, control, sleep::onActivity)
            : null;
    SettingsRecorder.Hooks hooks =
        new SettingsRecorder.Hooks(
            sleep::onActivity, clients::releaseProposals, this::deliver, firstRaise);
    this.stateReplacement =
        new StateReplacement(context, this, core, queries, snapshots, repair.state());
    this.recovery = new GroupRecovery(context, this, core, snapshots, odd, sleep::onActivity);
    this.captures = new GroupCaptures(context, this, core, snapshots, control);
    Signal signal = new Signal(host.signals(), this::onRequests);
    this.requests = new RequestInbox(host.openFutures(), signal::raise);
    this.leases = new GroupLeases(context, shared, clients, sleep, requests);
    this.checks =
        checked == null ? null : new StateChecks(context, this, core, queries, requests, checked);
    SuspensionWatch suspension =
        new SuspensionWatch(context, this, core, status::last, leaderTerm, this::checkEntries);
    EntrySkipper skipper = applier.skipper();
    this.skips =
        skipper == null
            ? null
            : new EntrySkips(context, shared, skipper, queries, suspension, sleep::onActivity);
    placement.avoid(odd::isOdd);
    placement.leaveWhile(
        () -> suspension.isLasting() && (skips == null || !skips.isHaltedWithPeers()));
    // A new feature adds its line here. Parts are called in this order, and stopped in reverse.
    this.parts =
        new PartTable(
            new GroupFounding(context, peers, core, health.id()),
            retries,
            new LogTailCheck(context, this, core, this::deliver),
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
            new ApplyBacklog(context, core, lag, host.log().budget(), snapshots::stateBytes),
            suspension,
            skips,
            stateReplacement,
            recovery,
            checks,
            odd,
            sleep,
            shapes,
            firstRaise,
            settings == null ? null : new LevelRecorder(core, settings, sleep::onActivity),
            settings == null
                ? null
                : new SettingsRecorder(context, this, core, queries, shapes, control, hooks),
            control == null || !control.usesTime()
                ? null
                : new TimeStamper(
                    context, this, core, polls, sleep::onActivity, clients::releaseProposals),
            readClock,
            control == null || control.supportedVersion() == 1
                ? null
                : new VersionSnapshot(control, snapshots::onAsk),
            firstElection,
            self,
            events,
            new PeerUpdates(peers),
            clients,
            new FounderQueries(context, peers, core),
            new NewGroupCheck(context, peers, core, health.id()),
            replacement,
            pin,
            new WaitReport(context, this, core, gate.warnings()),
            placement,
            new FoundingLevel(context, peers, core, status.last(), applier.durable() != null),
            new ParkedReads(context, this, core, applier),
            applier.idleCommits(),
            leases,
            leaderTerm);
    this.requestHandler = this::onRequest;

    this.access = new GroupAccess(status::last, context.options.checkQuorum());
    this.gates = new GroupGates(context, gate.share());
    health.onFailure(() -> host.post(Task.of(this::onFailed)));
    health.stateFence().onDiscarded(() -> post(this::onFinding));
    applier.reportTo(this, work::onApplied);
    applier.recoverWith(suspension, status.last().membership().founding());
  }

  public HostLoop host() {
    return host;
  }

  @Override
  public GroupHealth health() {
    return health;
  }

  public GroupGates gates() {
    return gates;
  }

  /** Where clients put their requests. For any thread. */
  public RequestInbox requests() {
    return requests;
  }

  /** Null unless the state machine is typed. */
  public MemberPolls polls() {
    return polls;
  }

  /** Null unless the state machine is typed. */
  public MigrationPolls migrationPolls() {
    return migrationPolls;
  }

  /** Null unless the state machine is typed. */
  public MachineControl machineControl() {
    return polls == null ? null : polls.control();
  }

  /** Null unless the state machine is typed. */
  public StateChecks checks() {
    return checks;
  }

  /** For any thread. */
  public OddReplicas oddReplicas() {
    return odd;
  }

  @Override
  public void requireStateToSupply() throws IOException {
    odd.requireNotOdd();
  }

  /** What state checks have found. For any thread. */
  public CheckControl.Findings findings() {
    return checks == null ? CheckControl.Findings.NONE : checks.findings(membership());
  }

  /** Null unless the state machine is typed. */
  public EntrySkips skips() {
    return skips;
  }

  /** For any thread. */
  public GroupCaptures captures() {
    return captures;
  }

  public GroupRecovery recovery() {
    return recovery;
  }

  public GroupLeases leases() {
    return leases;
  }

  /** For any thread. */
  public boolean isApplyStalled() {
    return lag.isStalled();
  }

  /** Whether this member leads, and another cannot catch up. For any thread. */
  public boolean outrunsMember() {
    return snapshots.trimmer().catchUps().isFailing();
  }

  private long anyTarget() {
    return placement.anyTarget();
  }

  public LeaderTerm leaderTerm() {
    return leaderTerm;
  }

  @Override
  public CheckpointServer checkpoints() {
    return snapshots.checkpoints();
  }

  GroupSnapshots snapshots() {
    return snapshots;
  }

  /**
   * How the group stood at the end of its last turn; a leader's view of its peers may be that of
   * the turn before the last question. For any thread.
   */
  @Override
  public Status status() {
    return status.read(isOut(), host.peers().conflicts().of(id()));
  }

  /** The current configuration as of the last turn. For any thread. */
  @Override
  public Membership membership() {
    return status.last().membership();
  }

  @Override
  public void post(Task task) {
    host.post(task);
  }

  @Override
  public long ticks() {
    return host.ticks();
  }

  /** How this member stands in the group. For any thread. */
  public NodeState state() {
    NodeState state = health.state();
    return state == NodeState.RUNNING && self.isRemoved() ? NodeState.REMOVED : state;
  }

  /** Whether this member knows of its removal, also after a failure. For any thread. */
  @Override
  public boolean isRemoved() {
    return self.isRemoved();
  }

  @Override
  public GroupAccess access() {
    return access;
  }

  @Override
  public boolean isStopped() {
    return isStopped;
  }

  boolean isLeader() {
    return soft.role() == RoleType.LEADER;
  }

  /** Whether no client of this member waits for the group's loop. */
  boolean isIdle() {
    return isOut() || requests.isEmpty() && clients.isIdle();
  }

  /** Whether this member leads and has somebody to hand over to. */
  boolean isHandingOver() {
    return !isOut() && isLeader() && core.status().transferee() != 0;
  }

  /** The loop has it now: its first turn names the peers. */
  void begun() {
    clock.start();
    core.attach(this::touch);
    events.onStarted();
    host.peers().onStarted(id(), status.last().membership());
    touch();
    firstElection.start(sleep.isEnabled());
  }

  /** All groups are there: each has its share of what they may keep in memory. */
  void onStarted(int groups) {
    shareCache(groups);
  }

  void shareCache(int groups) {
    core.setEntryCacheBytes(HostSettings.entryCacheShare(context.options, groups));
  }

  @Override
  public void touch() {
    takePart();
    catchUp();
  }

  private void takePart() {
    if (!isActive) {
      isActive = true;
      host.activate(this);
    }
  }

  private void catchUp() {
    if (!isOut()) {
      clock.catchUp();
    }
  }

  // ---------------------------------------------------------------- inputs

  @Override
  public boolean offer(Message message) {
    PeerMessage taken = new PeerMessage(this, message);
    boolean isAdmitted = gates.messages.maybeEnter(taken.bytes);
    if (isAdmitted) {
      host.deliver(taken);
    }
    return isAdmitted;
  }

  void enqueue(PeerMessage message) {
    messages.add(message);
    // The answer to a probe waits for the next heartbeat, so an idle group takes no turn for it.
    if (isStopped || !clients.isProbeAnswer(message.message) || sleep.isAsleep()) {
      takePart();
    }
  }

  private void onRequests() {
    if (!requests.isEmpty()) {
      takePart();
    }
  }

  private void onRequest(Request<?> request) {
    if (!isOut() && !(request instanceof Read<?> read && read.isLocal)) {
      firstElection.bypass();
      sleep.onActivity();
    }
    if (request instanceof ReplaceAsk ask) {
      stateReplacement.onAsk(ask);
    } else {
      clients.onRequest(request);
    }
  }

  void onMessage(PeerMessage taken) {
    gates.messages.leave(taken.bytes);
    if (isOut()) {
      return;
    }
    Message message = taken.message;
    if (core.isOfOtherFounding(message)) {
      onOtherFounding(message);
    } else {
      deliver(message);
    }
  }

  private void deliver(Message message) {
    for (GroupPart part : parts.intercept) {
      if (part.intercept(message)) {
        return;
      }
    }
    core.step(message);
    for (GroupPart part : parts.onMessage) {
      part.onMessage(message);
    }
  }

  /** Only the core may see it: the other parts would take its terms and indexes for this log's. */
  private void onOtherFounding(Message message) {
    core.step(message);
    core.invalidateStatus();
    if (!recovery.onOtherFounding(message.route().founding()) && message.route().isFounded()) {
      host.peers().conflicts().onMessage(this, message.route());
    }
  }

  /** The directory has turned out to be out of date, or the state has been discarded. */
  void onFinding() {
    sleep.onActivity();
    touch();
  }

  @Override
  public void checkSnapshot(long index, boolean readsAll) {
    post(() -> repair.checkSnapshot(index, readsAll));
  }

  @Override
  public void onSnapshotUnreadable(long index) {
    post(() -> snapshots.onSendFailed(index));
    checkSnapshot(index, true);
  }

  @Override
  public void checkEntries() {
    post(repair::checkEntries);
  }

  void onUnreachable(long peer) {
    if (isLeader()) {
      core.unreachable(peer);
    }
  }

  /** This peer's process has ended. */
  void onGone(long peer) {
    if (peer == soft.leader()) {
      events.onLeaderGone();
      sleep.onActivity();
      core.hastenElection();
    }
  }

  void onStorageFull(boolean full) {
    sleep.onActivity();
    core.storageFull(full);
    snapshots.onStorageFull(full);
  }

  /** It may be due: takes part in this turn if it is, else waits on. */
  void onTimer() {
    long due = dueTick();
    if (due <= host.ticks()) {
      takePart();
    } else if (!isOut()) {
      host.wakeAt(this, due);
    }
  }

  private long dueTick() {
    return Math.min(clock.dueTick(), partsDueTick());
  }

  private long partsDueTick() {
    long due = GroupPart.NEVER;
    for (GroupPart part : parts.dueTick) {
      due = Math.min(due, part.dueTick());
    }
    return due == GroupPart.EACH_TICK ? host.ticksBefore() + 1 : due;
  }

  /** Transfers leadership, if this member leads and another can. */
  void maybeHandOver() {
    touch();
    requests.drain(requestHandler, Integer.MAX_VALUE);
    if (isLeader()) {
      placement.handOver("it is shutting down");
    }
  }

  // ---------------------------------------------------------------- the turn

  /**
   * Feeds the core what has gathered, and sends at once what may leave at once.
   *
   * @return how many messages were handed to the transport
   */
  int begin() {
    isActive = false;
    catchUp();
    core.collect();
    if (!isOut()) {
      for (GroupPart part : parts.beforeInputs) {
        part.beforeInputs();
      }
    }
    messages.run(MAX_PER_TURN);
    if (requests.drain(requestHandler, MAX_PER_TURN) > 0) {
      core.invalidateStatus();
    }
    if (!messages.isEmpty() || !requests.isEmpty()) {
      takePart();
    }
    if (isOut()) {
      return 0;
    }
    for (GroupPart part : parts.beforeTick) {
      part.beforeTick();
    }
    passTime();
    clients.flush();
    core.observe(context.clock);
    ready = core.takeReady();
    leases.publish();
    int sent = work.sendEarly(ready);
    sent += sleep.advance(ready, clients.isIdle() && repair.isIdle());
    if (sleep.isAsleep()) {
      // No later iteration may come to refresh it.
      core.invalidateStatus();
    }
    return sent;
  }

  private void passTime() {
    boolean isDropped = !messages.isEmpty() && clock.maybeDropTick();
    if (!isDropped && (clock.isDue() || partsDueTick() <= host.ticks())) {
      clock.tellAll();
      for (GroupPart part : parts.all) {
        part.onTick(host.ticks());
      }
    }
  }

  /** Carries out the rest: to the log, to the state machine, to whoever waits. */
  void finish() {
    Ready now = ready;
    ready = null;
    if (isOut()) {
      clients.tellEndings();
      return;
    }
    for (FinishStep step : FINISH_STEPS) {
      step.run(this, now);
    }
  }

  private void publishStatus(Ready now) {
    // Before listeners and futures hear of this turn: they may ask for the status at once.
    isStatusDue = status.maybePublish(now != null);
    if (isStatusDue) {
      events.logChanges(status.last());
    }
  }

  private void carryOut(Ready now) {
    if (now != null) {
      work.carryOut(now);
      if (!now.reads().isEmpty()) {
        lag.onReads();
      }
      leaderTerm.onCommitted(status.last(), now.committed());
    }
  }

  private void endIteration() {
    if (isStatusDue) {
      for (GroupPart part : parts.onStatus) {
        part.onStatus(status.last());
      }
    }
    for (GroupPart part : parts.afterIteration) {
      part.afterIteration();
    }
    clients.tellEndings();
    host.wakeAt(this, dueTick());
  }

  @Override
  public void send(Message message) {
    for (GroupPart part : parts.takeOutgoing) {
      if (part.takeOutgoing(message)) {
        return;
      }
    }
    context.transport.send(id(), message);
  }

  @Override
  public void onSoftState(SoftState state) {
    SoftState before = soft;
    soft = state;
    for (GroupPart part : parts.all) {
      part.onSoftState(before, state);
    }
    context.listener.onSoftState(id(), core.status().hardState().term(), state);
  }

  // ---------------------------------------------------------------- the end

  /** Ends, on {@code callbacks}, what a stuck loop or apply worker never would. For any thread. */
  public void abort(Executor callbacks) {
    leaderTerm.abort(callbacks);
    leases.abort(callbacks);
    if (checks != null) {
      checks.abort(callbacks);
    }
    host.delays().abort(health, callbacks);
    requests.refuseAll(callbacks);
  }

  private void onFailed() {
    stop();
    health.tellFailure();
    applies().add(Task.of(() -> health.end(null)));
  }

  /** Ends everything that waits. The core is not asked any more: it may be what broke. */
  void stop() {
    if (isStopped) {
      return;
    }
    isStopped = true;
    host.wakeNever(this);
    host.delays().stop(health);
    messages.run(Integer.MAX_VALUE);
    requests.drain(requestHandler, Integer.MAX_VALUE);
    for (int i = parts.all.length - 1; i >= 0; i--) {
      parts.all[i].stop();
    }
    Refusal refusal = new Refusal(Refusal.Reason.STOPPED, 0);
    applies().add(Task.of(() -> applier.stop(refusal)));
  }

  /** Stops, and gives back its shares of what the groups of the host use together. */
  public void release() {
    stop();
    // The host's shutdown does not visit a group that has left.
    requests.refuseAll(refusal -> applies().add(Task.of(refusal)));
    health.uncount();
    gates.release();
    context.repairs.forget(id());
    snapshots.release();
  }
}
