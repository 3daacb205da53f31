// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.MemberPoll;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.disk.LostWritesException;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.host.HostProcess;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.host.Program;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.simulator.service.MemberMachine;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.util.function.Predicate;

/**
 * A machine that runs the user's service, and the reasons for which it may rightly stop.
 *
 * @param <R> the results of the user's state machine
 */
public final class SimulatedMember<R> extends Machine {
  private final boolean isFounder;
  private final World<R> world;
  private final MemberMachine<R> machines;
  private final MemberRepair repair;
  private Observed observed;

  /** The latest run. */
  private MemberRun<R> current;

  private int directories;
  private boolean deletesDatabase;
  private Predicate<Message> sendTrigger = message -> false;

  /**
   * A member that has not been started.
   *
   * @param isFounder whether it is one of the first, rather than one that joins them
   */
  SimulatedMember(long id, boolean isFounder, World<R> world) {
    super(id, world);
    this.isFounder = isFounder;
    this.world = world;
    this.observed = new Observed(id);
    this.repair = new MemberRepair(this, world);
    this.machines = world.machines().add(this, world.chance().fork("state machine", id));
  }

  @Override
  public Observed observed() {
    return observed;
  }

  public MemberRepair repair() {
    return repair;
  }

  MemberMachine<R> machines() {
    return machines;
  }

  public DatabaseFiles database() {
    return machines.database();
  }

  MemberRun<R> current() {
    return current;
  }

  public RaftNode<R> node() {
    return current.node;
  }

  public ObservedStateMachine<R> machine() {
    return current.machine;
  }

  @Override
  public int otherGroups() {
    return world.shards().isEnabled() ? world.focus().maxShards() : 0;
  }

  @Override
  public Runnable writeCheck(long group) {
    return group == Observed.GROUP ? () -> {} : world.shards().writeCheck(group, id());
  }

  public boolean isLeader() {
    return isUp() && current.view.isLeader();
  }

  /** How its core stands. */
  public NodeView view() {
    return current.view;
  }

  @Override
  public Membership membership() {
    return view().membership();
  }

  public Status status() {
    return current.node.status();
  }

  // ---------------------------------------------------------------- start and stop

  @Override
  protected void beforeStart() {
    if (repair.mustBeEmptied()) {
      replaceDisk(new SimulatedFileSystem());
    }
    repair.onStarting();
  }

  @Override
  protected Program newProgram(HostProcess opened) {
    repair.onOpened();
    current = new MemberRun<>(opened, this, world, isFounder);
    return current;
  }

  /** Once the faults have ended, {@code Ending} decides who runs. */
  @Override
  protected boolean isSupervised() {
    return world.isOpen();
  }

  @Override
  protected FileSystem wrap(FileSystem files) {
    return world.setup().wiring().fileSystem(id(), files);
  }

  @Override
  protected LogEngine wrap(LogEngine engine) {
    return world.setup().wiring().logEngine(id(), engine);
  }

  @Override
  protected void onStartFailed(Exception cause) {
    if (cause instanceof PeerRefusalException
        || database().needsOperator()
        || hosted().hasFailed(Observed.GROUP)) {
      onStopped(cause);
    } else if (cause instanceof RuntimeException bug) {
      throw bug;
    } else {
      onOpenFailed(cause);
    }
    if (!isCrashing()) {
      machines.close();
    }
  }

  private void onOpenFailed(Exception cause) {
    if (isCrashing()) {
      return;
    }
    world.trace().note("stopped", id(), cause.getMessage());
    if (disk().mayOpenLater()) {
      exit();
      return;
    }
    if (repairs()
        && world.mustRecover()
        && world.oracle().hasLostProofOfReplaceability(this, cause)) {
      requireDamage("cannot start", cause);
      followAdviceToEmpty();
      return;
    }
    setStopped(true);
    if (repairs() && world.mustRecover() && !disk().isForgetful()) {
      world.violated(
          Property.LIVENESS, observed + " does not repair itself: " + Verdict.describe(cause));
    }
    requireDamage("cannot start", cause);
    if (cause instanceof LostWritesException) {
      world.marks().on(Excuse.LYING_DISK_STOPPED);
    }
    world
        .marks()
        .on(cause instanceof LostWritesException ? Situation.END_LOST : Situation.DAMAGE_FOUND);
  }

  /** It stays down if nothing would restart it. */
  private void followAdviceToEmpty() {
    world.marks().on(Excuse.CONFIGURATION_LOST);
    if (isSupervised()) {
      repair.emptyBeforeNextStart();
      exit();
    } else {
      setStopped(true);
    }
  }

  /** Only a damaged disk ends a member, and whoever runs it is told where. */
  private void requireDamage(String what, Throwable cause) {
    if (!disk().isToldBy(cause) && !isRepairedByRestart(cause)) {
      world.violated(Property.NO_FAILURE, observed + " " + what + ": " + Verdict.describe(cause));
    }
  }

  /** An intact directory has no reason to ask for that. */
  private boolean isRepairedByRestart(Throwable failure) {
    if (!SimulatedDisk.asksForRepair(failure)) {
      return false;
    }
    repair.onFinding();
    return !repair.isIntact() || disk().isForgetful();
  }

  /** Shows the trigger each message of the main group before it is sent, until it returns true. */
  void onSendUntil(Predicate<Message> trigger) {
    sendTrigger = trigger;
  }

  @Override
  protected void onCrashed(CrashMode mode) {
    machines.crash(mode);
    if (deletesDatabase) {
      deletesDatabase = false;
      database().replace(FileImage.EMPTY);
    }
  }

  /**
   * The member dies, and finds another directory when it is started again. To the checkers it is
   * another member: it owes nothing for what the first has promised, and must not take part.
   */
  public void replaceDisk(SimulatedFileSystem content) {
    crash(CrashMode.KEEP_ALL);
    disk().replace(content);
    if (repairs()) {
      repair.onOtherDisk(content.files().isEmpty());
    }
    // With repair on, the database may be on a disk of its own.
    if (!repairs() || chance().oneIn(2)) {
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
    observed = new Observed(id(), directories);
    world.trace().note("other disk", id(), directories, "number " + directories);
  }

  @Override
  public void onLetIn(Observed peer, boolean knowsBetter) {
    if (!disk().isForeign()) {
      repair.onLetIn(peer, knowsBetter);
      return;
    }
    if (knowsBetter) {
      world.violated(
          Property.IDENTITY, peer + " lets in " + observed + ", which is not the member");
    }
    // The peer was started since, and remembers nobody: who runs the member must not let it be.
    world.marks().on(Excuse.FOREIGN_STOPPED);
    world.trace().note("taken away", id(), "let in by " + peer);
    setStopped(true);
    exit();
  }

  /** The host has stopped by itself. */
  void onStopped(Throwable cause) {
    if (isCrashing()) {
      return;
    }
    world.trace().note("stopped", id(), cause.getMessage());
    if (database().needsOperator()) {
      world.marks().on(Excuse.CORRUPTION_NOT_REPORTED);
      deletesDatabase = true;
    } else if (!disk().hasFailed() && !excusesStop(Observed.GROUP)) {
      requireDamage("stopped", cause);
    }
    exit();
    // Once all is healed nobody tries a damaged disk again; and never one that was refused, for
    // each start counts, and in the end there would be more of them than the peers have seen.
    setStopped(!world.isOpen() && disk().isDoubtful() && !repairs() || disk().isForeign());
    if (!world.isOpen()) {
      // An I/O may have failed just before the healing, and the nemesis starts nobody any more.
      world.schedule(0, this::start);
    }
    if (disk().isForeign()) {
      world.marks().on(Situation.DIRECTORY_REFUSED);
    }
  }

  @Override
  public void onStrangerLetIn(long stranger) {
    world.violated(
        Property.CONFIGURATIONS, observed + " speaks with m" + stranger + ", a stranger");
  }

  // ---------------------------------------------------------------- network

  @Override
  public void onSend(long group, Message message) {
    if (repair.intercepts(message)) {
      exit();
      world.schedule(0, this::start);
      return;
    }
    if (message instanceof LogCheck
        || message instanceof MemberPoll
        || message instanceof MemberQuery) {
      // The host sends it, also for a group that is stopped or deleted.
      return;
    }
    super.onSend(group, message);
    if (group > Observed.GROUP) {
      world.shards().onSend(group, message);
      return;
    }

    world.maybeInspect(this, message);
    if (sendTrigger.test(message)) {
      sendTrigger = next -> false;
    }
  }
}
