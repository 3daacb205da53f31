// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.context.Broadcast;
import dev.balsa.raft.node.context.GroupTask;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.leadership.LeaderBalancer;
import dev.balsa.raft.node.peers.HostLinks;
import dev.balsa.raft.node.peers.LeaderLinks;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.request.Delays;
import dev.balsa.raft.node.request.OpenFutures;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.sched.TickWheel;
import dev.balsa.raft.node.storage.LogWorker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The one thread of its groups: takes in what waits, gives each group that it concerns one turn,
 * and never blocks. A host has one or several; a group stays on one.
 *
 * <p>A turn takes completions first, then each group its messages, its requests, and at most one
 * tick; so a tick never makes an election time out while the leader's message lies waiting. Each
 * group then yields one Ready for all of it: what came in together leaves together. Messages go on
 * the wire before anything is handed to the log, so that peers work while this member's own disk
 * does, and those of all groups with one flush: a heartbeat interval of thousands of groups costs a
 * peer a few packets.
 *
 * <p>A group to which nothing happens costs nothing: it waits in the wheel for the tick at which it
 * is due.
 */
public final class HostLoop implements Agent, Broadcast.Receiver {
  private final HostContext context;
  private final String name;
  private final long tickNanos;

  /** What its groups' workers have done. Never refused, never dropped. */
  private final Mailbox completions;

  /** What peers sent. */
  private final Mailbox messages = new Mailbox();

  /** Which groups have new requests. */
  private final Mailbox signals = new Mailbox();

  private final boolean isFirstLoop;

  private final OpenFutures openFutures = new OpenFutures();
  private final Delays delays;
  private final LeaderBalancer balancer;
  private final LeaderLinks leaderLinks;
  private final HostLinks hostLinks;
  private final LogWorker log;
  private final PeerDirectory peers;
  private final LoopEnding ending;
  private final Departures departures;
  private final ElectionPacer pacer;
  private final BatchDelay batchDelay = new BatchDelay();
  private final TickWheel<GroupLoop<?>> wheel = new TickWheel<>();
  private final List<GroupLoop<?>> groups = new ArrayList<>();
  private List<GroupLoop<?>> active = new ArrayList<>();
  private List<GroupLoop<?>> inTurn = new ArrayList<>();
  private boolean isStarted;
  private boolean isFull;
  private boolean isSpaceLow;

  /** Among how many groups the entry cache is divided. */
  private int cacheShares;

  private long ticks;
  private long ticksBefore;

  /** When the latest iteration began, to within a tick. */
  private volatile long turnedAtNanos;

  private long nextTick;

  /** The first loop takes as its completions what concerns the whole host, too. */
  public HostLoop(
      HostContext context,
      String name,
      Mailbox completions,
      LogWorker log,
      PeerDirectory peers,
      LeaderBalancer balancer,
      LoopEnding.Listener shutdown) {
    this.context = context;
    this.name = name;
    this.tickNanos = context.options.tick().toNanos();
    this.turnedAtNanos = context.clock.nanoTime();
    this.completions = completions;
    this.isFirstLoop = completions.equals(context.control);

    this.log = log;
    this.peers = peers;
    this.balancer = balancer;
    this.delays = new Delays(context, () -> completions.add(Task.of(() -> {})));
    this.leaderLinks = new LeaderLinks(context);
    this.ending = new LoopEnding(context, this, shutdown);
    this.hostLinks = new HostLinks(context, context.loops.subscribe(completions, this));
    this.pacer = new ElectionPacer(context.options.electionTicks());
    this.departures = new Departures(this, context.options.electionTicks());
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void onWork(Runnable wakeUp) {
    completions.onWork(wakeUp);
    messages.onWork(wakeUp);
    signals.onWork(wakeUp);
  }

  @Override
  public long dueNanos() {
    long timers = Math.min(batchDelay.dueNanos(), Math.min(delays.dueNanos(), balancer.dueNanos()));
    return context.state.terminated ? Long.MAX_VALUE : Math.min(tickDueNanos(), timers);
  }

  private long tickDueNanos() {
    if (!isStarted || ending.isStopped()) {
      return Long.MAX_VALUE;
    }
    if (!active.isEmpty()) {
      // Their turn is due already.
      return nextTick - tickNanos;
    }
    long idle = idleTicks();
    return idle == Long.MAX_VALUE ? idle : nextTick + idle * tickNanos;
  }

  // ---------------------------------------------------------------- for any thread

  /** Hands over what has been done, or is to be done by this loop. */
  public void post(Task task) {
    completions.add(task);
  }

  /** A peer has sent this. */
  void deliver(PeerMessage message) {
    messages.add(message);
  }

  Mailbox signals() {
    return signals;
  }

  public OpenFutures openFutures() {
    return openFutures;
  }

  LeaderBalancer balancer() {
    return balancer;
  }

  public Delays delays() {
    return delays;
  }

  LogWorker log() {
    return log;
  }

  public PeerDirectory peers() {
    return peers;
  }

  ElectionPacer pacer() {
    return pacer;
  }

  BatchDelay batchDelay() {
    return batchDelay;
  }

  HostLinks hostLinks() {
    return hostLinks;
  }

  LeaderLinks leaderLinks() {
    return leaderLinks;
  }

  // ---------------------------------------------------------------- called by tasks of the loop

  List<GroupLoop<?>> groups() {
    return groups;
  }

  public LoopEnding ending() {
    return ending;
  }

  public void add(GroupLoop<?> group) {
    group.position = groups.size();
    groups.add(group);
    if (ending.isStopped()) {
      group.stop();
    }
    GroupTask.of(group, () -> begin(group)).run();
  }

  /** A group that comes after the start is told what the others know. */
  private void begin(GroupLoop<?> group) {
    group.begun();
    if (isStarted) {
      group.onStarted(cacheShares);
    }
    if (isFull) {
      group.onStorageFull(true);
    }
    if (isSpaceLow) {
      group.features().snapshots.onSpaceLow(true);
    }
  }

  public Departures departures() {
    return departures;
  }

  void remove(GroupLoop<?> group) {
    GroupLoop<?> last = groups.remove(groups.size() - 1);
    if (group.position < groups.size()) {
      last.position = group.position;
      groups.set(last.position, last);
    }
    group.release();
  }

  /** Divides the entry cache among so many groups. */
  public void shareCache(int shares) {
    cacheShares = shares;
    tellGroups(group -> group.shareCache(shares));
  }

  /** Tells all groups that go on. What one of them breaks by it is its own. */
  void tellGroups(Consumer<GroupLoop<?>> event) {
    for (int i = 0; i < groups.size(); i++) {
      GroupLoop<?> group = groups.get(i);
      GroupTask.of(group, () -> event.accept(group)).run();
    }
  }

  /** The transport delivers: time begins to count. */
  public void onStarted(int groupsOfHost) {
    isStarted = true;
    cacheShares = groupsOfHost;
    nextTick = context.clock.nanoTime() + tickNanos;
    tellGroups(group -> group.onStarted(groupsOfHost));
  }

  @Override
  public void onUnreachable(long peer) {
    tellGroups(group -> group.onUnreachable(peer));
  }

  @Override
  public void onConnectionLost(long peer) {
    tellGroups(group -> group.onConnectionLost(peer));
  }

  @Override
  public void onGone(long peer) {
    tellGroups(group -> group.onGone(peer));
  }

  @Override
  public void onHostHeartbeat(HostHeartbeat beat) {
    hostLinks.onHeartbeat(beat, ticks);
  }

  /** The disk has no room for commands, or has some again. */
  @Override
  public void onStorageFull(boolean full) {
    isFull = full;
    tellGroups(group -> group.onStorageFull(full));
  }

  @Override
  public void onSpaceLow(boolean low) {
    isSpaceLow = low;
    tellGroups(group -> group.features().snapshots.onSpaceLow(low));
  }

  @Override
  public void onBudgetExceeded() {
    tellGroups(group -> group.features().snapshots.onBudgetExceeded());
  }

  @Override
  public void onDirectoryChanged() {
    // Also without a finding: the task subscribes the parts that follow the directory's state.
    tellGroups(
        group -> {
          if (context.directory.hasFinding(group.id())) {
            group.onFinding();
          }
        });
  }

  /** The group takes part in this turn. */
  void activate(GroupLoop<?> group) {
    active.add(group);
  }

  /** The group is to be asked at this tick at the latest whether it is due. */
  void wakeAt(GroupLoop<?> group, long tick) {
    if (tick == Long.MAX_VALUE) {
      wheel.cancel(group);
    } else {
      wheel.schedule(group, tick);
    }
  }

  void wakeNever(GroupLoop<?> group) {
    wheel.cancel(group);
  }

  // ---------------------------------------------------------------- time

  boolean isStarted() {
    return isStarted;
  }

  /** Whether no iteration has begun for so many election timeouts. For any thread. */
  boolean isIdleFor(int timeouts) {
    long ticksSince = (context.clock.nanoTime() - turnedAtNanos) / tickNanos;
    return ticksSince >= (long) timeouts * context.options.electionTicks();
  }

  /** Ticks since the start, this turn's included. */
  long ticks() {
    return ticks;
  }

  /** Ticks since the start, without this turn's: those that what comes in now came after. */
  long ticksBefore() {
    return ticksBefore;
  }

  /** How many ticks may pass before the next that this loop has to be turned for. */
  private long idleTicks() {
    boolean isBusy = isFull || ending.isHandingOver() || !active.isEmpty() || !hostLinks.isEmpty();
    isBusy |= context.directory.isWaiting();
    return isBusy || !departures.isEmpty() || !pacer.isIdle() ? 0 : wheel.idleTicks();
  }

  /**
   * Makes up for the ticks through which this loop has slept because nobody was due. What comes in
   * now came after them: a follower that hears its leader begins to wait from here.
   */
  private void passIdleTicks(long now) {
    if (!isStarted || now - nextTick < 0) {
      return;
    }
    long passed = (now - nextTick) / tickNanos + 1;
    long idle = idleTicks();
    if (passed > idle) {
      // Late by more than a tick, it was held up, and nobody knows for how much of its sleep. Were
      // all of that counted, a process that was stopped for a while would campaign as soon as it
      // runs, before it can hear its leader.
      long late = passed - idle - 1;
      passed = Math.max(0, idle - late);
    }
    ticks += passed;
    nextTick += passed * tickNanos;
    wheel.skip(passed);
  }

  private int maybeTick(long now) {
    if (!isStarted || now - nextTick < 0) {
      return 0;
    }
    long missed = (now - nextTick) / tickNanos;
    // Missed ticks are dropped: a loop that was held up, and not its peers, is what was slow.
    context.metrics.ticksMissed.add(missed);
    nextTick += (missed + 1) * tickNanos;
    ticks++;
    if (isFull && ticks % context.options.electionTicks() == 0) {
      log.lookForRoom();
      tellGroups(group -> group.features().snapshots.makeRoom());
    }

    if (isFirstLoop
        && context.directory.isWaiting()
        && ticks % Math.max(1, context.options.electionTicks() / 4) == 0) {
      context.directory.retry();
    }
    peers.onTick(now);
    hostLinks.onTick(ticks);
    pacer.onTick(ticks);
    wheel.advance(GroupLoop::onTimer);
    return 1;
  }

  // ---------------------------------------------------------------- the turn

  @Override
  public int doWork() {
    if (context.state.terminated) {
      return 0;
    }
    try {
      // The end first: a core that broke is not to be asked again.
      int work = ending.advance() + departures.advance() + turn();
      context.metrics.turns.add(work > 0 ? 1 : 0);
      return work;
    } catch (Throwable e) {
      context.state.fail("the " + name + " broke", e);
      return 1;
    }
  }

  private int turn() {
    long now = context.clock.nanoTime();
    if (now - turnedAtNanos >= tickNanos) {
      turnedAtNanos = now;
    }
    passIdleTicks(now);
    ticksBefore = ticks;
    batchDelay.beforeIteration(now);
    int work = completions.runAll();
    work += takeMessages();
    work += signals.runAll();
    work += delays.fire(now) + balancer.maybeBalance(now);
    if (!ending.isStopped()) {
      work += maybeTick(now);
    }
    if (active.isEmpty()) {
      return work;
    }
    List<GroupLoop<?>> these = active;
    active = inTurn;
    inTurn = these;
    begin(these);
    batchDelay.afterSending(now);
    if (isFirstLoop) {
      finishTogether(these);
    } else {
      finish(these);
    }
    openFutures.dropFinished();
    context.metrics.groupTurns.add(these.size());
    these.clear();
    return work + 1;
  }

  /** Each message to the group that it is for. */
  private int takeMessages() {
    int count = 0;
    Task task = messages.takeAll();
    while (task != null) {
      Task following = task.next;
      PeerMessage message = (PeerMessage) task;
      message.group.enqueue(message);
      task = following;
      count++;
    }
    context.metrics.messagesReceived.add(count);
    return count;
  }

  private void begin(List<GroupLoop<?>> now) {
    int sent = 0;
    for (int i = 0; i < now.size(); i++) {
      GroupLoop<?> group = now.get(i);
      try {
        sent += group.begin();
      } catch (Throwable e) {
        group.broke(e);
      }
    }
    if (sent > 0) {
      context.transport.flush();
      context.metrics.messagesSent.add(sent);
    }
  }

  /** The work of all groups reaches the log and the apply worker as one batch each. */
  private void finishTogether(List<GroupLoop<?>> now) {
    context.writes.holdWakeUps();
    context.applies.holdWakeUps();
    try {
      finish(now);
    } finally {
      context.writes.releaseWakeUps();
      context.applies.releaseWakeUps();
    }
  }

  private static void finish(List<GroupLoop<?>> now) {
    for (int i = 0; i < now.size(); i++) {
      GroupLoop<?> group = now.get(i);
      try {
        group.finish();
      } catch (Throwable e) {
        group.broke(e);
      }
    }
  }
}
