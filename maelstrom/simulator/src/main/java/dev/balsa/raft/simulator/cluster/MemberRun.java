// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.coverage.RepairMark;
import dev.balsa.raft.simulator.disk.ObservedLogEngine;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.network.SimulatedTransport;
import dev.balsa.raft.simulator.service.Instance;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.trace.TraceEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One run of a member, from a start to a crash: the real host, whose workers turn when the world
 * lets them.
 *
 * @param <R> the results of the user's state machine
 */
final class MemberRun<R> implements Turns.Member {
  private final SimulatedMember<R> member;
  private final World<R> world;
  private final Observed observed;
  private final RaftHost host;
  private final RaftNode<R> node;
  private final SimulatedTransport transport;
  private final ObservedLogEngine storage;
  private final ObservedStateMachine<R> machine;
  private final Instance<R> instance;
  private NodeListener service = NodeListener.NONE;
  private final NodeView view = new NodeView();
  private final LeaderCallbacks leadership;

  /** Whom it was told of before it was a member; null for one of the first. */
  private final Members contacts;

  /** Turned at the pace of the disk; null if the loop writes the log. */
  private final Agent log;

  private final List<Turns> turns = new ArrayList<>();
  private final List<Runnable> onCrash = new ArrayList<>();

  /** What clients wait for, and some of what they have got by now. */
  private final List<CompletableFuture<?>> waiting = new ArrayList<>();

  /** Starts it from what the member's disk holds. */
  MemberRun(SimulatedMember<R> member, World<R> world, boolean isFounder) throws IOException {
    this.member = member;
    this.world = world;

    SimulatedDisk disk = member.disk();
    Wiring wiring = world.wiring();
    LogEngine wal =
        disk.open(
            world.bootstrap(),
            files -> wiring.fileSystem(member.id(), files),
            (task, nanos) -> later(nanos, task));
    member.repair().onOpened();
    // Not earlier: opening the log may have replaced it.
    this.observed = member.observed();
    this.leadership = new LeaderCallbacks(world.checkers(), observed);
    LogEngine engine = wiring.logEngine(member.id(), wal);
    storage = new ObservedLogEngine(engine, observed, world.checkers(), disk);
    transport = new SimulatedTransport(world.transports(), member);
    machine = member.machines().create();
    RaftHost.Builder builder = RaftHost.manualBuilder(member.clock());
    if (world.focus() != Focus.NONE) {
      // Shards may be durable.
      member.machines().useDirectory();
    }
    if (member.machines().directory() != null) {
      builder.machineDirectory(member.machines().directory());
    }
    host =
        builder
            .backgroundThreads(world.chance().fork("background threads").oneIn(2) ? 1 : 3)
            .storage(storage)
            .transport(wiring.transport(member.id(), transport))
            .options(drawOptions())
            .listener(listener())
            .trace(
                group ->
                    group == Observed.GROUP
                        ? this::onTrace
                        : world.shards().trace(group, member.id()))
            .build();
    contacts = isFounder ? null : world.contacts(member.id());
    node =
        isFounder
            ? host.group(Observed.GROUP, machine, world.bootstrap())
            : host.join(Observed.GROUP, machine, contacts);
    node.terminated().whenComplete((done, failure) -> leadership.onTerminated());
    List<Agent> agents = host.agents();
    log = find(agents, "log");

    agents.forEach(agent -> turns.add(new Turns(agent, this, () -> world.scheduler().now())));
    instance = new Instance<>(node, machine.delegate(), world.checkers().operations());
    service = world.conversation().onStart(instance);
    host.start();
  }

  /**
   * Where pre-vote is off, it is being switched on and taken back start by start: all that a
   * cluster owes without it, it owes in any mixture.
   */
  private NodeOptions drawOptions() {
    boolean isSwitched =
        !world.options().preVote() && !world.isWithoutPreVote() && member.chance().oneIn(3);
    return isSwitched
        ? Settings.drawWithPreVote(world.chance(), world.repairs(), world.focus())
        : world.options();
  }

  private static Agent find(List<Agent> agents, String name) {
    for (Agent agent : agents) {
      if (agent.name().equals(name)) {
        return agent;
      }
    }
    return null;
  }

  private NodeListener listener() {
    return new NodeListener() {
      @Override
      public void onLeaderReady(long group, long term) {
        if (group == Observed.GROUP) {
          leadership.onReady(node, term, machine.lastApplied());
          service.onLeaderReady(group, term);
        }
      }

      @Override
      public void onLeaderLost(long group, long term) {
        if (group == Observed.GROUP) {
          leadership.onLost(term);
          service.onLeaderLost(group, term);
        }
      }

      @Override
      public void onRepair(RepairStatus status) {
        member.repair().onStatus(status);
      }

      @Override
      public void onFatal(Throwable cause) {
        member.onStopped(cause);
      }

      @Override
      public void onRemoved(long group, Membership removal) {
        if (group == Observed.GROUP) {
          world.checkers().onRemoved(observed, view, removal);
        }
      }

      @Override
      public void onGroupFailed(long group, Throwable cause) {
        // A host whose groups change at run time outlives them, so its operator ends the process.
        if (world.shards().isEnabled()) {
          member.onStopped(cause);
        }
      }
    };
  }

  private void onTrace(TraceEvent event) {
    boolean isRoutine =
        event instanceof TraceEvent.Sent
            || event instanceof TraceEvent.Ticked
            || event instanceof TraceEvent.HandedOut;
    // What another directory remembers, or does not, is bound by no rule.
    if (!isRoutine && !member.disk().isForeign()) {
      mark(event);
    }
    if (world.repairs()) {
      member.repair().onTrace(view, event);
      if (event instanceof TraceEvent.RoleChanged now && now.role() != RoleType.FOLLOWER) {
        member.repair().onCampaign(view, storage.corruptEntries(Observed.GROUP));
      }
    }
    if (event instanceof TraceEvent.RoleChanged now && now.role() == RoleType.LEADER) {
      world.operator().onElected();
    }
    world.checkers().onTrace(observed, view, event);
  }

  private void mark(TraceEvent event) {
    if (world.repairs() && event instanceof TraceEvent.Dropped dropped) {
      // A lost directory's messages are dropped for reasons that are excluded otherwise.
      if (dropped.violation().kind() == PeerViolation.Kind.LOST_ENTRIES) {
        world.marks().on(RepairMark.LOST_ENTRIES);
      }
    } else if (!observed.isLater()) {
      world.marks().on(view, event);
    }
  }

  /** A client has asked for something, and got this. */
  void onRequest(CompletableFuture<?> answer) {
    long calledAt = view.ticks();
    answer.handle(
        (result, failure) -> {
          world.checkers().replies().onEnded(observed, view.ticks() - calledAt);
          return null;
        });
    waiting.add(answer);
    if (waiting.size() > world.options().inboxCapacity()) {
      waiting.removeIf(CompletableFuture::isDone);
      world.checkers().resources().onWaiting(observed, waiting.size());
    }
  }

  /**
   * Proposes with {@code proposeAsLeader} if {@code mayFence} and this run has ever led. Completes
   * with null if the state machine gave no such result.
   */
  CompletableFuture<Indexed<R>> propose(byte[] command, boolean mayFence) {
    if (mayFence && leadership.hasLed()) {
      // A fenced proposal does not report its index, so its command is looked up.
      long from = machine.lastApplied() + 1;
      return leadership.propose(
          term ->
              map(
                  node.proposeAsLeader(term, command),
                  result -> machine.takeResult(from, Long.MAX_VALUE, command, result)));
    }
    return map(
        node.proposeIndexed(command),
        at -> machine.takeResult(at.index(), at.index(), command, at.result()));
  }

  /** Not thenApply, which would wrap each refusal in another exception. */
  private static <T, U> CompletableFuture<U> map(
      CompletableFuture<T> future, Function<T, U> mapper) {
    CompletableFuture<U> mapped = new CompletableFuture<>();
    future.handle(
        (result, failure) ->
            failure == null
                ? mapped.complete(mapper.apply(result))
                : mapped.completeExceptionally(failure));
    return mapped;
  }

  RaftHost host() {
    return host;
  }

  SimulatedTransport transport() {
    return transport;
  }

  RaftNode<R> node() {
    return node;
  }

  ObservedStateMachine<R> machine() {
    return machine;
  }

  Instance<R> instance() {
    return instance;
  }

  /** How its core stands. */
  NodeView view() {
    return view;
  }

  /** Whether it waits to be admitted to the cluster, and has no address of this member. */
  boolean isStrangerTo(long other) {
    return contacts != null
        && view.membership().members().isEmpty()
        && !contacts.addresses().containsKey(other);
  }

  /** Lets this happen when it has crashed. */
  void onCrash(Runnable action) {
    onCrash.add(action);
  }

  void onCrashed() {
    onCrash.forEach(Runnable::run);
  }

  void onClockChanged() {
    turns.forEach(Turns::onClockChanged);
  }

  // ---------------------------------------------------------------- as its workers see it

  @Override
  public void later(long delayNanos, Runnable action) {
    member.later(delayNanos, action);
  }

  @Override
  public long drawDelay(Agent agent) {
    if (agent == log) {
      return member.disk().drawLatency();
    }
    boolean isSlow = agent.name().startsWith("snapshot") || agent.name().startsWith("database");
    return isSlow ? world.drawLongTurnDelay() : world.drawTurnDelay();
  }

  @Override
  public boolean writesLog(Agent agent) {
    return agent == log || world.options().logOnLoop() && agent.name().equals("loop");
  }

  @Override
  public boolean isWriting() {
    return storage.isWriting();
  }

  @Override
  public boolean isHeldUp(Agent agent) {
    // Whoever does more than to write the log waits for its disk only in the midst of a write.
    return member.disk().isStalled() && (agent == log || writesLog(agent) && storage.isWriting());
  }

  @Override
  public long nanosUntil(long clockNanos) {
    return member.clock().worldNanosUntil(clockNanos);
  }

  @Override
  public boolean afterTurn() {
    if (member.isCrashing()) {
      return false;
    }
    if (view.takeChanged()) {
      world.trace().note("status", member.id(), view.digest(), view.picture());
      world.checkers().onTurn(observed, view);
    }
    return true;
  }
}
