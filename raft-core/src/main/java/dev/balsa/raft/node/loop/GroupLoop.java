// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.Sleep;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.durable.CheckpointServer;
import dev.balsa.raft.node.leadership.LeaderPlacement;
import dev.balsa.raft.node.leadership.LeaderTerm;
import dev.balsa.raft.node.peers.GroupAccess;
import dev.balsa.raft.node.peers.GroupSleep;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.reconfig.FoundingLevel;
import dev.balsa.raft.node.reconfig.GroupFounding;
import dev.balsa.raft.node.reconfig.GroupReplacement;
import dev.balsa.raft.node.reconfig.SelfWatch;
import dev.balsa.raft.node.repair.GroupRepair;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.request.Request;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Signal;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.sched.TaskQueue;
import dev.balsa.raft.node.sched.TickWheel;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.node.storage.Retries;
import dev.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * One group on its loop: feeds its core and carries out its Readys, one for each turn.
 *
 * <p>In a turn it takes what waits for it, up to a bound, so that a busy group does not hold up the
 * others; what is left makes it take part in the next turn. A group to which nothing happens takes
 * part in none.
 *
 * <p><b>Threads.</b> Its loop's alone, but for {@link #status}, {@link #post} and what is final.
 *
 * @param <R> what applying a command results in
 */
public final class GroupLoop<R> extends TickWheel.Timer
    implements PeerGroup, ReadyWork.Listener, GroupApplier.Listener {
  /** How much of each kind a group takes in one turn. */
  private static final int MAX_PER_TURN = 1_024;

  private final HostContext context;
  private final HostLoop host;
  private final GroupHealth health;
  private final RawNode raw;
  private final GroupApplier<R> applier;
  private final GroupClock clock;
  private final GroupSleep sleep;
  private final GroupClients<R> clients;
  private final GroupSnapshots snapshots;
  private final Retries retries;
  private final GroupRepair repair;
  private final ReadyWork<R> work;
  private final SelfWatch self;
  private final GroupReplacement replacement;
  private final GroupEventLog events;
  private final GroupAccess access;
  private final GroupFounding founding;
  private final FoundingLevel foundingLevel;
  private final LeaderTerm leaderTerm;
  private final LeaderPlacement placement;
  private final GroupGates gates;
  private final ElectionPacer.Ticket firstElection;
  private final TaskQueue messages = new TaskQueue();
  private final CommitNotices notices = new CommitNotices();
  private final RequestInbox requests;
  private final Consumer<Request<?>> requestHandler;

  private SoftState soft = new SoftState(RoleType.FOLLOWER, 0);

  /** What this turn has brought, null if nothing. */
  private Ready ready;

  /** Its index in its loop's list of groups. */
  int position;

  private boolean isActive;
  private volatile boolean isStopped;

  /** Whether the status that people see is behind in more than what heartbeats bring. */
  private boolean isStatusOld;

  private volatile boolean isStatusAsked;
  private volatile Status status;

  public GroupLoop(
      HostContext context,
      HostLoop host,
      GroupHealth health,
      RequestGate messageGate,
      RawNode raw,
      GroupApplier<R> applier,
      SelfWatch self,
      GroupReplacement replacement) {
    this.context = context;
    this.host = host;
    this.health = health;
    this.raw = raw;
    this.applier = applier;
    this.status = raw.status();
    this.clock = new GroupClock(context, host, raw);
    this.sleep = new GroupSleep(context, this, raw, clock, host.hostLinks());
    this.snapshots = new GroupSnapshots(context, this, raw, applier, host.log());
    this.retries = new Retries(context, this);
    this.repair =
        new GroupRepair(context, this, raw, snapshots, host.log(), host.peers().reports());
    this.self = self;
    this.replacement = replacement;
    this.events = new GroupEventLog(status, () -> raw.firstCorruptIndex() != 0);
    GroupParts<R> parts = new GroupParts<>(this, raw, applier, snapshots, self, events);
    this.clients = new GroupClients<>(context, parts, host.peers().reports(), host.leaderLinks());
    this.work = new ReadyWork<>(context, parts, clients, retries, this);
    this.requestHandler = this::onRequest;
    Signal signal = new Signal(host.signals(), this::onRequests);
    this.requests = new RequestInbox(host.openFutures(), signal::raise);
    this.access = new GroupAccess(() -> status, context.options.checkQuorum());
    this.foundingLevel =
        new FoundingLevel(context, host.peers().reports(), raw, status, applier.durable() != null);
    this.founding = new GroupFounding(context, host.peers(), raw, health.id());
    this.gates = new GroupGates(context, messageGate);
    this.firstElection = host.pacer().new Ticket(this, raw, clock);
    this.placement = new LeaderPlacement(context, this, raw, clients, host.balancer());
    this.leaderTerm = new LeaderTerm(this, context.listener);
    health.onFailure(() -> host.post(Task.of(this::onFailed)));
    applier.reportTo(this, this);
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
    if (!isStatusAsked) {
      isStatusAsked = true;
    }
    return Statuses.withConflict(
        isOut() ? Statuses.stopped(status) : status, host.peers().conflicts().of(id()));
  }

  /** The current configuration as of the last turn. For any thread. */
  @Override
  public Membership membership() {
    return status.membership();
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
    return !isOut() && isLeader() && raw.status().transferee() != 0;
  }

  /** The loop has it now: its first turn names the peers. */
  void begun() {
    clock.start();
    events.onStarted();
    host.peers().onStarted(id(), status.membership());
    touch();
    firstElection.start(sleep.isEnabled());
  }

  /** All groups are there: each has its share of what they may keep in memory. */
  void onStarted(int groups) {
    shareCache(groups);
  }

  void shareCache(int groups) {
    raw.setEntryCacheBytes(HostSettings.entryCacheShare(context.options, groups));
  }

  /** Something comes in: the group takes part in this turn. To be called before the core hears. */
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
    clients.onRequest(request);
  }

  void onMessage(PeerMessage taken) {
    gates.messages.leave(taken.bytes);
    if (isOut()) {
      return;
    }
    Message message = taken.message;
    if (raw.isOfOtherFounding(message)) {
      onOtherFounding(message);
      return;
    }
    if (!founding.admits(message) || repair.onMessage(message)) {
      return;
    }
    if (!clients.isProbeAnswer(message)) {
      sleep.onMessage(message);
    }
    if (message instanceof Sleep) {
      return;
    }
    if (message instanceof ChangeMembership || message instanceof ChangeMembershipResponse) {
      clients.onChangeMessage(message);
      return;
    }
    replacement.step(this, message);
    if (message instanceof RequestVote request) {
      firstElection.onVoteRequest(request);
    }
    self.onMessage(message);
    events.onMessage(message);
    clients.onMessage(message);
    isStatusOld |= !(message instanceof Heartbeat || message instanceof HeartbeatResponse);
  }

  /** Only the core may see it: the other parts would take its terms and indexes for this log's. */
  private void onOtherFounding(Message message) {
    raw.stepNoCopy(message);
    isStatusOld = true;
    if (message.route().isFounded()) {
      host.peers().conflicts().onMessage(this, message.route());
    }
  }

  /** The directory has turned out to be out of date. */
  void onFinding() {
    sleep.onActivity();
    touch();
  }

  @Override
  public void checkSnapshot(long index, boolean readsAll) {
    post(() -> repair.checkSnapshot(index, readsAll));
  }

  @Override
  public void checkEntries() {
    post(repair::checkEntries);
  }

  @Override
  public Task verifiedFirst(SnapshotMetadata snapshot, Task restore) {
    return repair.verifiedFirst(snapshot, restore);
  }

  void onUnreachable(long peer) {
    if (isLeader()) {
      touch();
      raw.unreachable(peer);
    }
  }

  /** This peer's process has ended. */
  void onGone(long peer) {
    if (peer == soft.leader()) {
      events.onLeaderGone();
      sleep.onActivity();
      touch();
      raw.hastenElection();
    }
  }

  void onStorageFull(boolean full) {
    sleep.onActivity();
    touch();
    raw.storageFull(full);
    isStatusOld = true;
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
    long due = Math.min(Math.min(clock.dueTick(), sleep.dueTick()), hostDueTick());
    return Math.min(due, replacement.dueTick());
  }

  /** When something is due of which the core knows nothing. */
  private long hostDueTick() {
    if (clients.needsEachTick() || applier.hasParkedReads()) {
      return host.ticksBefore() + 1;
    }
    long fetchDue = Math.min(Math.min(snapshots.dueTick(), retries.dueTick()), placement.dueTick());
    fetchDue = Math.min(fetchDue, repair.dueTick());
    return Math.min(fetchDue, Math.min(clients.dueTick(), self.dueTick()));
  }

  private void onTick(long now) {
    isStatusOld |= self.dueTick() <= now;
    retries.onTick(now);
    repair.onTick(now);
    snapshots.onTick(now);
    clients.onTick(now, soft);
    placement.onTick(now);
    if (applier.hasParkedReads()) {
      Refusal refusal = Refusals.timedOut(context.options, soft.leader());
      applies().add(Task.of(() -> applier.expireReads(now, refusal)));
    }
  }

  /** Transfers leadership, if this member leads and another can. */
  void maybeHandOver() {
    touch();
    requests.drain(requestHandler, Integer.MAX_VALUE);
    if (isLeader()) {
      placement.handOver("it is shutting down");
    }
  }

  // ---------------------------------------------------------------- completions

  @Override
  public void onPersisted(long number) {
    touch();
    work.onPersisted(number);
    raw.onPersisted(number);
    snapshots.onPersisted(number);
    isStatusOld = true;
  }

  /** The state machine has applied everything up to here. */
  @Override
  public void onApplied(long index) {
    touch();
    raw.onApplied(index);
    snapshots.onApplied(index);
    isStatusOld = true;
  }

  @Override
  public void onCompactionPersisted(long number) {
    snapshots.onCompactionPersisted(number);
  }

  @Override
  public void onViewed(long index, StateMachine.Snapshot view) {
    snapshots.onTaken(index, view);
  }

  @Override
  public void onRestored(SnapshotMetadata snapshot, long bytes) {
    snapshots.onRestored(snapshot, bytes);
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
    if (!isOut()) {
      founding.update();
    }
    messages.run(MAX_PER_TURN);
    isStatusOld |= requests.drain(requestHandler, MAX_PER_TURN) > 0;
    if (!messages.isEmpty() || !requests.isEmpty()) {
      takePart();
    }
    if (isOut()) {
      return 0;
    }
    replacement.beforeTick(this);
    foundingLevel.update();
    passTime();
    clients.flush();
    int sent = raw.hasReady() ? takeReady() : send(notices.exchange(List.of(), false));
    sent += sleep.advance(ready, clients.isIdle() && repair.isIdle());
    // No later iteration may come to refresh it.
    isStatusOld |= sleep.isAsleep();
    return sent;
  }

  private int takeReady() {
    ready = raw.readyNoCopy();
    host.peers().ownRun().beforeSending(ready);
    if (ready.membership() != null) {
      host.peers().onMembership(id(), ready.membership());
    }
    // With a thread of its own, the state machine answers too late for the next iteration.
    boolean answersNow = context.options.applyOnLoop() && !ready.committed().isEmpty();
    int sent = send(notices.exchange(ready.messages(), answersNow));
    if (!notices.isEmpty()) {
      takePart();
    }
    return work.promisesNothing(ready) ? sent + send(ready.messagesAfterPersist()) : sent;
  }

  private void passTime() {
    boolean isDropped = !messages.isEmpty() && clock.maybeDropTick();
    if (!isDropped && (clock.isDue() || hostDueTick() <= host.ticks())) {
      clock.tellAll();
      onTick(host.ticks());
    }
  }

  private int send(List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      if (!(message instanceof Replacement own)) {
        context.transport.send(id(), message);
      } else if (host.peers().supportsLevel(own.to(), 1)) {
        // A replacement does not know its group's level, and a release at level 0 drops the
        // connection, which all groups share, for a message that it cannot read.
        replacement.send(this, own);
      }
    }
    return messages.size();
  }

  /** Carries out the rest: to the log, to the state machine, to whoever waits. */
  void finish() {
    Ready now = ready;
    ready = null;
    if (isOut()) {
      clients.tellEndings();
      return;
    }
    isStatusOld |= status.snapshotFailures() != snapshots.failures();
    boolean isStatusDue = now != null || isStatusOld || isStatusAsked;
    if (isStatusDue) {
      isStatusOld = false;
      if (isStatusAsked) {
        isStatusAsked = false;
      }
      // Before listeners and futures hear of this turn: they may ask for the status at once.
      status = Statuses.withSnapshotFailures(raw.status(), snapshots.failures());
      events.onStatus(status);
      sleep.onStatus(status);
    }
    if (now != null) {
      work.carryOut(now);
      leaderTerm.onCommitted(status, now.committed());
    }
    if (isStatusDue) {
      onStatus();
    }
    replacement.update(this);
    clients.tellEndings();
    host.wakeAt(this, dueTick());
  }

  private void onStatus() {
    // A replacement replays configurations that name its predecessor, which is no removal.
    if (!raw.isAbstaining() && self.maybeRemove(status, host.ticks())) {
      // Requests that wait for a leader are refused in the next turn.
      takePart();
      context.listener.onRemoved(id(), status.membership());
    }
    host.peers().onStatus(status);
    clients.onStatus(status);
    placement.onStatus(status);
    foundingLevel.onStatus(status);
  }

  @Override
  public void onSoftState(SoftState state) {
    SoftState before = soft;
    soft = state;
    firstElection.onSoftState(state);
    host.peers().onLeader(before.leader(), state.leader());
    clients.onSoftState(before, state);
    context.listener.onSoftState(id(), raw.status().hardState().term(), state);
  }

  // ---------------------------------------------------------------- the end

  /** Ends, on {@code callbacks}, what a stuck loop or apply worker never would. For any thread. */
  public void abort(Executor callbacks) {
    leaderTerm.abort(callbacks);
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
    sleep.stop();
    firstElection.stop();
    host.peers().onLeader(soft.leader(), 0);
    leaderTerm.stop();
    placement.stop();
    host.delays().stop(health);
    messages.run(Integer.MAX_VALUE);
    requests.drain(requestHandler, Integer.MAX_VALUE);
    Refusal refusal = clients.stop();
    snapshots.stop(refusal);
    applies().add(Task.of(() -> applier.stop(refusal)));
  }

  /** Stops, and gives back its shares of what the groups of the host use together. */
  public void release() {
    stop();
    health.uncount();
    gates.release();
    context.repairs.forget(id());
    snapshots.release();
  }
}
