// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.HostProcess;
import dev.balsa.raft.simulator.host.LeaderCallbacks;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.host.Program;
import dev.balsa.raft.simulator.service.Instance;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.trace.TraceEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongPredicate;

/**
 * The user's service in one process, from a start to a crash.
 *
 * @param <R> the results of the user's state machine
 */
final class MemberRun<R> extends Program {
  private final SimulatedMember<R> member;
  private final World<R> world;
  private final Observed observed;

  RaftNode<R> node;

  final ObservedStateMachine<R> machine;
  Instance<R> instance;
  private NodeListener service = NodeListener.NONE;
  final NodeView view;

  /** Whom it was told of before it was a member; null for one of the first. */
  private final Members contacts;

  /** What clients wait for, and some of what they have got by now. */
  private final List<CompletableFuture<?>> waiting = new ArrayList<>();

  /** The last tick at which the apply thread hung. */
  private long hungUntil;

  MemberRun(HostProcess process, SimulatedMember<R> member, World<R> world, boolean isFounder) {
    super(process);
    this.member = member;
    this.world = world;
    this.observed = member.observed();
    this.view = process.storage().watchService(observed, world.checkers()).view();
    this.machine = member.machines().create();
    world.useFeaturesOf(machine.delegate());
    world.trace().describeCommandsBy(Observed.GROUP, this::describe);
    this.contacts = isFounder ? null : world.contacts(member.id());
  }

  /** As the service describes it, if that differs from the default. */
  private String describe(byte[] entry) {
    String text = world.conversation().describeCommand(entry);
    return text.equals(Payloads.describe(entry))
        ? Payloads.describeEntry(machine.delegate(), entry)
        : text;
  }

  @Override
  protected void configure(RaftHost.Builder builder) {
    if (world.focus() != Focus.NONE) {
      // Shards may be durable.
      member.machines().useDirectory();
    }
    if (member.machines().directory() != null) {
      builder.machineDirectory(member.machines().directory());
    }
    builder
        .transport(world.setup().wiring().transport(member.id(), process().transport()))
        .options(drawOptions());
    // A drill needs spares that fit every voter.
    if (world.has(Feature.REPLACE_AFTER)
        && !world.hasOneKindOfFault()
        && world.chance().fork("has zones").oneIn(2)) {
      builder.options(own -> own.zone("z" + world.chance().fork("zone", member.id()).below(3)));
    }
  }

  @Override
  protected void addGroups(RaftHost host) throws IOException {
    node =
        contacts == null
            ? host.group(Observed.GROUP, machine, world.bootstrap())
            : host.join(Observed.GROUP, machine, contacts);
  }

  @Override
  protected void beforeStart() {
    instance = new Instance<>(node, machine.delegate(), world.checkers().operations());
    service = world.conversation().onStart(instance);
  }

  /**
   * Where pre-vote is off, it is being switched on and taken back start by start: all that a
   * cluster owes without it, it owes in any mixture.
   */
  private NodeOptions drawOptions() {
    boolean isSwitched =
        !world.options().preVote() && !world.setup().withoutPreVote() && member.chance().oneIn(3);
    return isSwitched
        ? Settings.drawWithPreVote(world.chance(), world.setup().features(), world.focus())
        : world.options();
  }

  @Override
  protected long lastApplied(long group) {
    return group == Observed.GROUP ? machine.lastApplied() : super.lastApplied(group);
  }

  @Override
  public void onLeaderReady(long group, long term) {
    super.onLeaderReady(group, term);
    if (group == Observed.GROUP) {
      process().leadership(group).watch(node);
      service.onLeaderReady(group, term);
    }
  }

  @Override
  public void onLeaderLost(long group, long term) {
    super.onLeaderLost(group, term);
    if (group == Observed.GROUP) {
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
  public void onGroupFailed(long group, Throwable cause) {
    if (process().onHalt(group)) {
      return;
    }
    // A host outlives a halted group, and any if they change at run time. Its operator ends it.
    if (world.shards().isEnabled() || node.haltedEntry().isPresent()) {
      member.onStopped(cause);
    }
  }

  @Override
  protected void onTrace(Watch watch, TraceEvent event) {
    if (watch.group() != Observed.GROUP) {
      world.shards().onTrace(watch.group(), member.id(), event);
      return;
    }
    if (member.applyNanos() == Machine.HANGS || member.hosted().commandNanos > 0) {
      hungUntil = view.ticks();
    }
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
        member.repair().onCampaign(view, process().storage().corruptEntries(Observed.GROUP));
      }
    }
    if (event instanceof TraceEvent.Configured now
        && view.isLeader()
        && !world.operator().hasAskedFor(view.membership(), now.membership())) {
      world
          .replacements()
          .onChange(member.id(), watch.group(), view.membership(), now.membership());
    }
    if (event instanceof TraceEvent.RoleChanged now && now.role() == RoleType.LEADER) {
      world.operator().onElected();
    }
  }

  private void mark(TraceEvent event) {
    if (world.repairs() && event instanceof TraceEvent.Dropped dropped) {
      // A lost directory's messages are dropped for reasons that are excluded otherwise.
      if (dropped.violation().kind() == PeerViolation.Kind.LOST_ENTRIES) {
        world.marks().on(Situation.LOST_ENTRIES);
      }
    } else if (!observed.isLater()) {
      world.marks().on(view, event);
    }
  }

  /** A client has asked for something, and got this. */
  <T> CompletableFuture<T> onRequest(CompletableFuture<T> answer) {
    long calledAt = view.ticks();
    answer.handle(
        (result, failure) -> {
          long waited = view.ticks() - calledAt;
          if (hungUntil > calledAt && world.checkers().replies().isLate(waited)) {
            // Futures complete on the apply thread, so the limit counts from when it continues.
            world.marks().on(Excuse.HUNG_FUTURES);
            waited = view.ticks() - hungUntil;
          }
          world.checkers().replies().onEnded(observed, waited);
          return null;
        });
    waiting.add(answer);
    if (waiting.size() > world.options().inboxCapacity()) {
      waiting.removeIf(CompletableFuture::isDone);
      world.checkers().resources().onWaiting(observed, waiting.size());
    }
    return answer;
  }

  /**
   * Proposes with {@code proposeAsLeader} if {@code mayFence} and this run has ever led. Completes
   * with null if the state machine gave no such result.
   */
  CompletableFuture<Indexed<R>> propose(byte[] command, boolean mayFence) {
    LongPredicate isCommand = index -> world.checkers().machines().isCommand(index, command);
    LeaderCallbacks leadership = process().leadership(Observed.GROUP);
    if (mayFence && leadership.hasLed()) {
      // A fenced proposal does not report its index, so its command is looked up.
      long from = machine.lastApplied() + 1;
      return leadership.propose(
          term ->
              map(
                  node.proposeAsLeader(term, command),
                  result -> machine.takeResult(from, Long.MAX_VALUE, isCommand, result)));
    }
    return map(
        node.proposeIndexed(command),
        at -> machine.takeResult(at.index(), at.index(), isCommand, at.result()));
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

  /** Whether it waits to be admitted to the cluster, and has no address of this member. */
  boolean isStrangerTo(long other) {
    return contacts != null
        && view.membership().members().isEmpty()
        && !contacts.addresses().containsKey(other);
  }

  @Override
  protected void onChanged(Watch watch) {
    if (watch.group() == Observed.GROUP) {
      world.trace().note("status", member.id(), view.digest(), view.picture());
    }
  }
}
