// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.apply.GroupMachine;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.durable.CheckpointServer;
import dev.balsa.raft.node.peers.GroupAccess;
import dev.balsa.raft.node.peers.GroupSleep;
import dev.balsa.raft.node.peers.PeerGate;
import dev.balsa.raft.node.recovery.GroupRecovery;
import dev.balsa.raft.node.recovery.RecoverableGroup;
import dev.balsa.raft.node.request.Delays;
import dev.balsa.raft.node.request.FoundingOrder;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.request.ReplaceAsk;
import dev.balsa.raft.node.request.Request;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.Signal;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.sched.TaskQueue;
import dev.balsa.raft.node.sched.TickWheel;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * One group on its loop: runs its iterations, and calls its {@linkplain GroupPart parts} in them.
 *
 * <p>In a turn it takes what waits for it, up to a bound, so that a busy group does not hold up the
 * others; what is left makes it take part in the next turn. A group to which nothing happens takes
 * part in none. {@link GroupFeatures} builds the parts.
 *
 * <p><b>Threads.</b> Its loop's alone, but for {@link #status}, {@link #post} and what is final.
 *
 * @param <R> what applying a command results in
 */
public final class GroupLoop<R> extends TickWheel.Timer
    implements RecoverableGroup, ReadyWork.Listener {
  /** How much of each kind a group takes in one turn. */
  private static final int MAX_PER_TURN = 1_024;

  private final HostContext context;
  private final HostLoop host;
  private final GroupHealth health;
  private final GroupCore core;
  private final GroupClock clock;
  private final GroupFeatures<R> features;
  private final GroupSleep sleep;
  private final GroupClients<R> clients;
  private final ReadyWork<R> work;
  private final GroupStatus status;
  private final GroupAccess access;
  private final GroupGates gates;
  private final PartTable parts;
  private final long sleepPart;
  private final TaskQueue messages = new TaskQueue();
  private final RequestInbox requests;
  private final Consumer<Request<?>> requestHandler;

  private SoftState soft = new SoftState(RoleType.FOLLOWER, 0);

  /** The last leader known; kept through an election. */
  private long lastLeader;

  /** What this turn has brought, null if nothing. */
  private Ready ready;

  /** Its index in its loop's list of groups. */
  int position;

  /** The end of the log, with the appends that this iteration has received. */
  private long lastIndex;

  /** The tick at which the idle parts are called again; {@code NEVER} if they are up to date. */
  private long resubscribeAt = GroupPart.NEVER;

  /** Whether this iteration has seen anything but plain replication. */
  private boolean isEventful;

  private boolean isActive;
  private volatile boolean isStopped;

  public GroupLoop(
      HostContext context,
      HostLoop host,
      GroupHealth health,
      PeerGate gate,
      GroupCore core,
      GroupMachine<R> machine,
      RecoveredLog log) {
    this.context = context;
    this.host = host;
    this.health = health;
    this.core = core;
    this.clock = new GroupClock(context, host, core);
    Signal signal = new Signal(host.signals(), this::onRequests);
    this.requests = new RequestInbox(host.openFutures(), signal::raise);
    this.features = new GroupFeatures<>(context, this, gate, core, clock, machine, log);
    this.sleep = features.sleep;
    this.clients = features.clients;
    this.work = features.work;
    this.status = features.status;
    this.parts = features.parts;
    this.sleepPart = parts.setOf(sleep);
    this.requestHandler = this::onRequest;

    this.access = new GroupAccess(status::last, context.options.checkQuorum());
    this.gates = features.gates;
    health.observe(core);
    health.onFailure(() -> host.post(Task.of(this::onFailed)));
    health.stateFence().onDiscarded(() -> post(this::onFinding));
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

  public GroupFeatures<R> features() {
    return features;
  }

  @Override
  public GroupRecovery recovery() {
    return features.recovery;
  }

  @Override
  public Delays delays() {
    return host.delays();
  }

  @Override
  public void setSuperseded(Founding founding, boolean isSuperseded) {
    post(() -> features.recovery.setSuperseded(founding, isSuperseded));
  }

  @Override
  public void requireStateToSupply() throws IOException {
    features.typed.requireNotOdd();
  }

  @Override
  public CheckpointServer checkpoints() {
    return features.snapshots.checkpoints();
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
    return state == NodeState.RUNNING && features.self.isRemoved() ? NodeState.REMOVED : state;
  }

  @Override
  public ReplicaCondition condition() {
    return health
        .condition()
        .with(Limit.STOPPED, isStopped)
        .with(Limit.REMOVED, isRemoved())
        .with(Limit.ODD, features.typed.refusesCalls())
        .with(Limit.DISK_BEHIND, features.diskLag.isBehind())
        .with(Limit.APPLY_BEHIND, features.applyBehind.holds());
  }

  @Override
  public Refusal refusalOf(Use use) {
    Limit limit = condition().refusing(use);
    if (limit == null) {
      return null;
    }
    Status last = status.last();
    long otherLeader = last.leader() == last.self().id() ? 0 : last.leader();
    return limit == Limit.REMOVED ? Refusals.removed(last) : health.refusal(limit, otherLeader);
  }

  /** The runbook's names for this replica's founding conflicts and failure. For any thread. */
  public List<String> problems() {
    Runbook histories = features.snapshots.keepsUnrecoveredWrites() ? Runbook.TWO_HISTORIES : null;
    return Stream.of(host.peers().conflicts().problemOf(id()), histories, health.failureProblem())
        .filter(Objects::nonNull)
        .map(Runbook::toString)
        .toList();
  }

  /** Whether this member knows of its removal, also after a failure. For any thread. */
  @Override
  public boolean isRemoved() {
    return features.self.isRemoved();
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
    core.attach(this::touch, this::onProgress);
    features.events.onStarted();
    host.peers().onStarted(id(), status.last().membership());
    touch();
    features.firstElection.start(sleep.isEnabled());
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
    subscribeParts();
    onProgress();
  }

  @Override
  public void subscribeParts() {
    isEventful = true;
    parts.subscribeAll();
  }

  /** Entries have become durable or have been applied. */
  private void onProgress() {
    takePart();
    catchUp();
  }

  void takePart() {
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

  void onRequest(Request<?> request) {
    if (!(request instanceof Proposal)) {
      subscribeParts();
    }
    if (!isOut() && !(request instanceof Read<?> read && read.isLocal)) {
      features.firstElection.bypass();
      sleep.onActivity();
    } else if (!isOut()) {
      features.lag.onReads();
    }
    if (request instanceof ReplaceAsk ask) {
      features.stateReplacement.onAsk(ask);
    } else if (request instanceof FoundingOrder order && isOut()) {
      Refusal stopped = new Refusal(Refusal.Reason.STOPPED, 0);
      applies().add(Task.of(() -> order.refuse(stopped)));
    } else if (request instanceof FoundingOrder order) {
      features.founding.onOrder(order);
    } else if (!features.confirmation.maybeHold(request)) {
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

  void deliver(Message message) {
    if (!Replication.isPlain(message, status.last(), lastIndex)) {
      subscribeParts();
    } else if (message instanceof AppendEntries append) {
      lastIndex += append.entries().size();
    }
    if (!parts.intercept(message)) {
      core.step(message);
      parts.onMessage(message);
      clients.onHeard(message);
    }
  }

  /** Only the core may see it: the other parts would take its terms and indexes for this log's. */
  private void onOtherFounding(Message message) {
    subscribeParts();
    core.step(message);
    core.invalidateStatus();
    if (!features.recovery.onOtherFounding(message.route().founding())
        && message.route().isFounded()) {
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
    post(() -> features.repair.checkSnapshot(index, readsAll));
  }

  @Override
  public void onSnapshotUnreadable(long index) {
    post(() -> features.snapshots.onSendFailed(index));
    checkSnapshot(index, true);
  }

  @Override
  public void checkEntries() {
    post(features.repair::checkEntries);
  }

  void onUnreachable(long peer) {
    if (isLeader()) {
      core.unreachable(peer);
    }
  }

  /** Messages to or from this peer may have been lost. */
  void onConnectionLost(long peer) {
    if (peer == soft.leader() && clients.maybeLimitForwards()) {
      touch();
    }
  }

  /** This peer's process has ended. */
  void onGone(long peer) {
    if (peer == soft.leader()) {
      features.events.onLeaderGone();
      sleep.onActivity();
      core.hastenElection();
    }
  }

  void onStorageFull(boolean full) {
    sleep.onActivity();
    core.storageFull(full);
    features.snapshots.onStorageFull(full);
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
    return Math.min(resubscribeAt, Math.min(clock.dueTick(), partsDueTick()));
  }

  private long partsDueTick() {
    long due = parts.dueTick();
    return due == GroupPart.EACH_TICK ? host.ticksBefore() + 1 : due;
  }

  /** Transfers leadership, if this member leads and another can. */
  void maybeHandOver() {
    touch();
    requests.drain(requestHandler, Integer.MAX_VALUE);
    if (isLeader()) {
      features.placement.handOver("it is shutting down");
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
    if (host.ticks() >= resubscribeAt) {
      parts.subscribeAll();
    }
    if (parts.areAllSubscribed()) {
      resubscribeAt = GroupPart.NEVER;
    }
    isEventful = false;
    lastIndex = status.last().last().index();
    if (!isOut()) {
      parts.beforeInputs();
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
    parts.beforeTick();
    passTime();
    // Only plain replication delays commands, so that no other request overtakes them.
    clients.flush(!parts.areAllSubscribed());
    core.observe(context.clock);
    ready = core.takeReady();
    if (ready != null && !Replication.isPlain(ready)) {
      subscribeParts();
    }
    features.leases.publish();
    int sent = work.sendEarly(ready);
    return parts.isSubscribed(sleepPart) ? sent + advanceSleep() : sent;
  }

  private int advanceSleep() {
    int sent = sleep.advance(ready, clients.isIdle() && features.repair.isIdle());
    if (sleep.isAsleep()) {
      // No later iteration may come to refresh it.
      core.invalidateStatus();
    }
    return sent;
  }

  private void passTime() {
    boolean isDropped = !messages.isEmpty() && clock.maybeDropTick();
    if (!isDropped && (clock.isDue() || partsDueTick() <= host.ticks())) {
      subscribeParts();
      clock.tellAll();
      parts.onTick(host.ticks());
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
    // Before listeners and futures hear of this turn: they may ask for the status at once.
    health.observe(core);
    boolean isStatusNew = status.maybePublish(now != null);
    if (isStatusNew && parts.areAllSubscribed()) {
      features.events.logChanges(status.last());
    }
    if (now != null) {
      carryOut(now);
    }
    parts.onStatus(status.last(), isStatusNew);
    parts.afterIteration();
    clients.tellEndings();
    if (!isEventful && (!parts.areAllSubscribed() || Replication.movesEntries(now))) {
      parts.unsubscribeIdle();
      resubscribeAt = host.ticks() + 1;
    }
    assert parts.checkUnsubscribedAreIdle();
    host.wakeAt(this, parts.areAllSubscribed() ? dueTick() : resubscribeAt);
  }

  private void carryOut(Ready now) {
    work.carryOut(now);
    if (!now.reads().isEmpty()) {
      features.lag.onReads();
    }
    features.leaderTerm.onCommitted(status.last(), now.committed());
  }

  @Override
  public void send(Message message) {
    if (!Replication.isPlain(message)) {
      subscribeParts();
    }
    if (!parts.takeOutgoing(message)) {
      context.transport.send(id(), message);
    }
  }

  @Override
  public void onSoftState(SoftState state) {
    SoftState before = soft;
    soft = state;
    if (state.leader() != 0 && state.leader() != lastLeader) {
      context.metrics.leaderChanges.add(lastLeader == 0 ? 0 : 1);
      lastLeader = state.leader();
    }
    parts.onSoftState(before, state);
    context.listener.onSoftState(id(), core.status().hardState().term(), state);
  }

  // ---------------------------------------------------------------- the end

  /** Ends, on {@code callbacks}, what a stuck loop or apply worker never would. For any thread. */
  public void abort(Executor callbacks) {
    features.leaderTerm.abort(callbacks);
    features.leases.abort(callbacks);
    features.waiters.abort(callbacks);
    features.typed.abort(callbacks);
    host.delays().abort(health, callbacks);
    requests.refuseAll(callbacks);
  }

  private void onFailed() {
    stop();
    health.tellFailure();
    applies().add(Task.of(() -> health.end(null)));
  }

  /** The host is about to stop. Only a rewind needs the commit index, and only of a sole group. */
  void beforeShutdown() {
    boolean canBeRewound = features.control != null && context.state.healthyGroups.get() <= 1;
    if (canBeRewound && !isOut() && !context.state.hasFailed() && !status.last().storageFull()) {
      work.storeCommit(status.last());
    }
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
    parts.stop();
    Refusal refusal = new Refusal(Refusal.Reason.STOPPED, 0);
    applies().add(Task.of(() -> features.applier.stop(refusal)));
  }

  /** Stops, and gives back its shares of what the groups of the host use together. */
  public void release() {
    stop();
    // The host's shutdown does not visit a group that has left.
    requests.refuseAll(refusal -> applies().add(Task.of(refusal)));
    health.uncount();
    gates.release();
    context.repairs.forget(id());
    features.snapshots.release();
  }
}
