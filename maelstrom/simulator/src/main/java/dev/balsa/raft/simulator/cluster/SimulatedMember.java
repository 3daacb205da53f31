// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.MemberPoll;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.disk.DiskOwner;
import dev.balsa.raft.simulator.disk.LostWritesException;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.network.Frame;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.network.SimulatedTransport;
import dev.balsa.raft.simulator.network.TransportOwner;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.Instance;
import dev.balsa.raft.simulator.service.MemberMachine;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.simulator.time.MemberClock;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * One member: the real host over the real log on a simulated disk, with a clock of its own. It can
 * crash at any moment, also in the midst of a write, be started again from what its disk kept, and
 * be paused.
 *
 * @param <R> the results of the user's state machine
 */
public final class SimulatedMember<R>
    implements SimulatedNetwork.Endpoint, TransportOwner, DiskOwner, MemberMachine.Owner {
  private static final long CLOCK_BEGIN = 1_000_000_000L;

  private final long id;
  private final boolean isFounder;
  private final World<R> world;
  private final SimulatedDisk disk;
  private final MemberMachine<R> machines;
  private final MemberRepair repair;
  private Observed observed;
  private final MemberClock clock;
  private final SeededRandom chance;
  private final ArrayDeque<Runnable> whilePaused = new ArrayDeque<>();
  private final ArrayDeque<Runnable> afterwards = new ArrayDeque<>();
  private MemberRun<R> current;
  private int runs;
  private int directories;
  private boolean starting;
  private boolean crashing;
  private boolean paused;
  private boolean stopped;
  private boolean isOfNextVersion;
  private Runnable onNextCrash;
  private Predicate<Message> sendTrigger = message -> false;
  private long receiveDelayNanos;

  /**
   * A member that has not been started.
   *
   * @param isFounder whether it is one of the first, rather than one that joins them
   */
  SimulatedMember(long id, boolean isFounder, World<R> world) {
    this.id = id;
    this.isFounder = isFounder;
    this.world = world;
    this.chance = world.chance().fork("member", id);
    this.clock =
        new MemberClock(() -> world.scheduler().now(), CLOCK_BEGIN * id, this::onClockChanged);
    this.observed = new Observed(id);
    this.repair = new MemberRepair(this, world);
    this.machines = world.machines().add(this, world.chance().fork("state machine", id));
    this.disk =
        new SimulatedDisk(this, world.chance(), world.trace(), world.marks(), world.checkers());
  }

  @Override
  public long id() {
    return id;
  }

  @Override
  public Observed observed() {
    return observed;
  }

  /** For choices that concern this member alone. */
  public SeededRandom chance() {
    return chance;
  }

  public SimulatedDisk disk() {
    return disk;
  }

  public MemberRepair repair() {
    return repair;
  }

  @Override
  public boolean repairs() {
    return world.repairs();
  }

  MemberMachine<R> machines() {
    return machines;
  }

  public DatabaseFiles database() {
    return machines.database();
  }

  Instance<R> instance() {
    return current.instance();
  }

  @Override
  public boolean isRunning() {
    return (current != null || starting) && !crashing;
  }

  /** Whether it has got through its start, and can be asked. */
  public boolean isUp() {
    return isRunning() && current != null;
  }

  /** Whether it waits to be admitted to the cluster, and has no address of this member. */
  boolean isStrangerTo(long other) {
    return current.isStrangerTo(other);
  }

  /** Whether nothing that it still does counts any more. */
  boolean isCrashing() {
    return crashing;
  }

  @Override
  public boolean isPaused() {
    return paused;
  }

  /** The member's transport, null while it is down. */
  public SimulatedTransport transport() {
    return isUp() ? current.transport() : null;
  }

  public RaftNode<R> node() {
    return current.node();
  }

  public ObservedStateMachine<R> machine() {
    return current.machine();
  }

  public RaftHost host() {
    return current.host();
  }

  @Override
  public int otherGroups() {
    return world.shards().isEnabled() ? world.focus().maxShards() : 0;
  }

  @Override
  public Runnable writeCheck(long group) {
    return group == Observed.GROUP ? () -> {} : world.shards().writeCheck(group, id);
  }

  public boolean isLeader() {
    return isUp() && current.view().isLeader();
  }

  /** How its core stands. */
  public NodeView view() {
    return current.view();
  }

  @Override
  public Membership membership() {
    // During a replacement a host's groups bind different directories, and it lets either in.
    return repairs() && world.shards().isEnabled() ? Membership.NONE : view().membership();
  }

  @Override
  public boolean canBeSpared() {
    return world.canSpare(id);
  }

  @Override
  public int snapshotsBeingSent() {
    return isUp() ? transport().snapshotsBeingSent() : 0;
  }

  public Status status() {
    return current.node().status();
  }

  // ---------------------------------------------------------------- time

  public MemberClock clock() {
    return clock;
  }

  private void onClockChanged() {
    if (current != null) {
      current.onClockChanged();
    }
  }

  @Override
  public void later(long delayNanos, Runnable action) {
    int run = runs;
    world.scheduler().after(delayNanos, () -> ifRunning(run, action));
  }

  private void ifRunning(int run, Runnable action) {
    if (run != runs || !isRunning()) {
      return;
    }
    if (paused) {
      whilePaused.add(() -> ifRunning(run, action));
      return;
    }
    run(action);
  }

  @Override
  public boolean run(Runnable action) {
    if (!isRunning() || paused) {
      return false;
    }
    try {
      action.run();
    } catch (RuntimeException | Error e) {
      if (!crashing) {
        world.verdict().violated(Property.NO_FAILURE, observed + " threw " + Verdict.describe(e));
      }
    }
    // A process that ended by itself leaves to the operating system what it had written.
    finishCrash(CrashMode.KEEP_ALL);
    while (!afterwards.isEmpty()) {
      afterwards.remove().run();
    }
    return true;
  }

  /** Lets this happen once the member's pause is over; not at all if it is not paused. */
  void whenResumed(Runnable action) {
    if (paused) {
      later(0, action);
    }
  }

  /**
   * Lets this happen when what the member is doing now has been seen by the checkers; not at all if
   * it crashes meanwhile.
   */
  void afterwards(Runnable action) {
    afterwards.add(action);
  }

  // ---------------------------------------------------------------- start, pause, crash

  /** Starts the member from what its disk holds. Crashes again if its disk does so meanwhile. */
  public void start() {
    if (isRunning() || stopped) {
      return;
    }
    if (repair.mustBeEmptied()) {
      replaceDisk(new SimulatedFileSystem());
    }
    repair.onStarting();
    runs++;
    starting = true;
    world.trace().note("start", id, runs, "run " + runs);
    run(
        () -> {
          try {
            current = new MemberRun<>(this, world, isFounder);
            disk.onStarted();
          } catch (IOException e) {
            onStartFailed(e);
          } catch (UncheckedIOException e) {
            onStartFailed(e.getCause());
          } catch (PeerRefusalException e) {
            onStopped(e);
          }
        });
    starting = false;
    if (current == null) {
      machines.close();
    }
  }

  private void onStartFailed(IOException cause) {
    if (crashing) {
      return;
    }
    world.trace().note("stopped", id, cause.getMessage());
    if (disk.mayOpenLater()) {
      crashing = true;
      return;
    }
    stopped = true;
    if (repairs() && world.mustRecover() && !disk.isForgetful()) {
      world
          .verdict()
          .violated(
              Property.LIVENESS, observed + " does not repair itself: " + Verdict.describe(cause));
    }
    requireDamage("cannot start", cause);
    world.marks().onDamageFound(cause instanceof LostWritesException);
  }

  /** Only a damaged disk ends a member, and whoever runs it is told where. */
  private void requireDamage(String what, Throwable cause) {
    if (!disk.isToldBy(cause) && !isRepairedByRestart(cause)) {
      world
          .verdict()
          .violated(Property.NO_FAILURE, observed + " " + what + ": " + Verdict.describe(cause));
    }
  }

  /** An intact directory has no reason to ask for that. */
  private boolean isRepairedByRestart(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof PeerRefusalException refusal && refusal.isRepairedByRestart()) {
        repair.onFinding();
        return !repair.isIntact() || disk.isForgetful();
      }
    }
    return false;
  }

  /** From the next start on it runs the next version, or today's. */
  public void install(boolean nextVersion) {
    isOfNextVersion = nextVersion;
  }

  @Override
  public boolean isOfNextVersion() {
    return isOfNextVersion;
  }

  /** Whether the member stays down: it rightly does not trust its disk, or has been retired. */
  public boolean hasStopped() {
    return stopped;
  }

  /** The member is shut down, for good. */
  void retire() {
    stopped = true;
    onNextCrash = null;
    crash(CrashMode.KEEP_ALL);
  }

  public void pause() {
    if (isRunning() && !paused) {
      paused = true;
      world.trace().note("pause", id, 0, "");
    }
  }

  public void resume() {
    if (paused) {
      paused = false;
      world.trace().note("resume", id, 0, "");
      List<Runnable> waiting = List.copyOf(whilePaused);
      whilePaused.clear();
      waiting.forEach(Runnable::run);
    }
  }

  /** The member dies now, between two events. */
  public void crash(CrashMode mode) {
    if (isRunning()) {
      crashing = true;
      finishCrash(mode);
    }
  }

  /** Nothing will go wrong any more, and it runs; unless it finds that its disk is damaged. */
  public void heal() {
    onNextCrash = null;
    if (disk.isDoubtful()) {
      crash(CrashMode.KEEP_ALL);
    }
    resume();
    start();
  }

  /** Shows the trigger each message of the main group before it is sent, until it returns true. */
  void onSendUntil(Predicate<Message> trigger) {
    sendTrigger = trigger;
  }

  /** Frames that arrive from now on wait this long in the member's receive buffer. */
  void delayReceiving(long nanos) {
    receiveDelayNanos = nanos;
  }

  /** Lets this happen with the next crash. */
  public void onNextCrash(Runnable action) {
    onNextCrash = action;
  }

  @Override
  public void onPowerFailed() {
    crashing = true;
  }

  private void finishCrash(CrashMode mode) {
    if (!crashing) {
      return;
    }
    MemberRun<R> crashed = current;
    current = null;
    crashing = false;
    starting = false;
    paused = false;
    whilePaused.clear();
    afterwards.clear();
    machines.crash(disk.crash(mode));
    world.onCrash(this);
    Runnable next = onNextCrash;
    onNextCrash = null;
    if (next != null) {
      next.run();
    }
    if (crashed != null) {
      crashed.onCrashed();
    }
  }

  /**
   * The member dies, and finds another directory when it is started again. To the checkers it is
   * another member: it owes nothing for what the first has promised, and must not take part.
   */
  public void replaceDisk(SimulatedFileSystem content) {
    crash(CrashMode.KEEP_ALL);
    disk.replace(content);
    if (repairs()) {
      repair.onOtherDisk(content.files().isEmpty());
    }
    // With repair on, the database may be on a disk of its own.
    if (!repairs() || chance.oneIn(2)) {
      machines.wipe();
    } else {
      database().onSetAside();
    }
    nextDirectory();
  }

  @Override
  public void onReplaced() {
    repair.onReplaced();
    database().onSetAside();
    nextDirectory();
  }

  private void nextDirectory() {
    directories++;
    observed = new Observed(id, directories);
    world.trace().note("other disk", id, directories, "number " + directories);
  }

  @Override
  public void onLetIn(Observed peer, boolean knowsBetter) {
    if (!disk.isForeign()) {
      repair.onLetIn(peer, knowsBetter);
      return;
    }
    if (knowsBetter) {
      world
          .verdict()
          .violated(Property.IDENTITY, peer + " lets in " + observed + ", which is not the member");
    }
    // The peer was started since, and remembers nobody: who runs the member must not let it be.
    world.trace().note("taken away", id, "let in by " + peer);
    stopped = true;
    crashing = true;
  }

  /** A client has asked for something, and got this. */
  void onRequest(CompletableFuture<?> answer) {
    current.onRequest(answer);
  }

  CompletableFuture<Indexed<R>> propose(byte[] command, boolean mayFence) {
    return current.propose(command, mayFence);
  }

  @Override
  public void onCrash(Runnable action) {
    current.onCrash(action);
  }

  /** The host has stopped by itself. */
  void onStopped(Throwable cause) {
    if (crashing) {
      return;
    }
    world.trace().note("stopped", id, cause.getMessage());
    if (!disk.hasFailed() && !(isUp() && machine().hasFailed())) {
      requireDamage("stopped", cause);
    }
    crashing = true;
    // Once all is healed nobody tries a damaged disk again; and never one that was refused, for
    // each start counts, and in the end there would be more of them than the peers have seen.
    stopped = !world.isOpen() && disk.isDoubtful() && !repairs() || disk.isForeign();
    if (!world.isOpen()) {
      // An I/O may have failed just before the healing, and the nemesis starts nobody any more.
      world.scheduler().after(0, this::start);
    }
    if (disk.isForeign()) {
      world.marks().onRefused();
    }
  }

  @Override
  public void onStrangerLetIn(long stranger) {
    world
        .verdict()
        .violated(Property.CONFIGURATIONS, observed + " speaks with m" + stranger + ", a stranger");
  }

  // ---------------------------------------------------------------- network

  @Override
  public int boot() {
    return isRunning() ? runs : 0;
  }

  @Override
  public void deliver(Frame frame) {
    if (receiveDelayNanos > 0) {
      later(receiveDelayNanos, () -> current.transport().receive(frame));
      return;
    }
    ifRunning(runs, () -> current.transport().receive(frame));
  }

  @Override
  public void onSend(long group, Message message) {
    if (repair.intercepts(message)) {
      crashing = true;
      world.scheduler().after(0, this::start);
      return;
    }
    if (message instanceof LogCheck
        || message instanceof MemberPoll
        || message instanceof MemberQuery) {
      // The host sends it, also for a group that is stopped or deleted.
      return;
    }
    if (group > Observed.GROUP) {
      world.shards().onSend(group, message);
      return;
    }
    world.checkers().onSend(observed, message);
    world.maybeInspect(this, message);
    if (sendTrigger.test(message)) {
      sendTrigger = next -> false;
    }
  }
}
