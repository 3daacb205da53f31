// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.impl;

import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.health.ApplyProgress;
import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.ReplicaNotes;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.load.Origin;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.apply.Waiter;
import dev.balsa.raft.node.context.Addresses;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Suspension;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.machine.MachineView;
import dev.balsa.raft.node.metrics.CallMeters;
import dev.balsa.raft.node.request.Delays;
import dev.balsa.raft.node.request.FoundingOrder;
import dev.balsa.raft.node.request.MembershipRequest;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.request.ReplaceAsk;
import dev.balsa.raft.node.request.Request;
import dev.balsa.raft.node.request.RestoreAsk;
import dev.balsa.raft.node.request.SnapshotAsk;
import dev.balsa.raft.node.request.Transfer;
import dev.balsa.raft.node.sched.HostFuture;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.snapshot.GroupCaptures;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.spi.Report;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link RaftNode}. It checks and admits each request, and passes it to the
 * group's loop. Its further public methods are for Balsa's own modules.
 *
 * <p><b>Threads.</b> As for {@link RaftNode}.
 *
 * @param <R> what applying a command results in
 */
@NullMarked
public final class RunningNode<R> extends RaftNode<R> {
  /** Every group has level 0, so nothing raises to it. */
  private static final int LOWEST_RAISE = 1;

  private final HostContext context;

  private final RunningHost host;

  private final GroupLoop<R> loop;

  /** Whether the caller is needed for a request that involves no peer, and for any other. */
  private final BooleanSupplier localThreads;

  private final BooleanSupplier neededThreads;

  /** Null for a node of a {@link RaftHost}, whose owner runs the agents. */
  private final @Nullable HostThreads threads;

  /** Done a little after the group has ended: when those who wait for it are told. */
  private final CompletableFuture<Void> toldEnd;

  RunningNode(HostContext context, RunningHost host, GroupLoop<R> loop) {
    this(context, host, loop, null, loop.health().terminated());
  }

  private RunningNode(
      HostContext context,
      RunningHost host,
      GroupLoop<R> loop,
      @Nullable HostThreads threads,
      CompletableFuture<Void> toldEnd) {
    this.context = context;
    this.host = host;
    this.loop = loop;
    BooleanSupplier runsAgent = context.threads.neededForRequests(loop.host());
    this.localThreads = runsAgent;
    this.neededThreads =
        () ->
            runsAgent.getAsBoolean()
                || (context.transport.isOnlyThread() && loop.membership().voters().size() > 1);
    this.threads = threads;
    this.toldEnd = toldEnd;
  }

  /** The implementation behind a node. */
  public static <R> RunningNode<R> of(RaftNode<R> node) {
    return (RunningNode<R>) node;
  }

  /** The group's loop, with its features and its health. */
  public GroupLoop<R> loop() {
    return loop;
  }

  /** What the groups of this node's host share. */
  public HostContext context() {
    return context;
  }

  /** The same node, on threads of its own. */
  public RaftNode<R> on(HostThreads threads) {
    CompletableFuture<Void> ended = loop.health().terminated();
    return new RunningNode<>(context, host, loop, threads, threads.relay(ended));
  }

  @Override
  public MemberId self() {
    return context.identity.member();
  }

  @Override
  public long group() {
    return loop.id();
  }

  @Override
  public RunningHost host() {
    return host;
  }

  @Override
  public CompletableFuture<R> propose(byte[] command) {
    return propose(command, true);
  }

  @Override
  public CompletableFuture<R> proposeNoCopy(byte[] command) {
    return propose(command, false);
  }

  /** As {@link #proposeNoCopy}, for the entries of Balsa's typed layer. */
  public CompletableFuture<R> proposeChecked(CheckedEntry entry) {
    return proposeChecked(entry, Origin.BYTES);
  }

  /** The same for a command, which waits in the line of its origin. */
  public CompletableFuture<R> proposeChecked(CheckedEntry entry, Origin origin) {
    entry.term().ifPresent(RunningNode::requireTerm);
    HostedMachine control = loop.features().control;
    CompletableFuture<R> attempt =
        admit(
            entry.bytes(),
            false,
            control != null && control.isInternal(entry.bytes()),
            origin,
            proposal -> {
              proposal.isRepeatable = entry.isRepeatable();
              proposal.term = entry.term().orElse(proposal.term);
            });
    CallTrace trace = origin.trace();
    if (trace != null) {
      trace.set("balsa.bytes", (long) entry.bytes().length);
      trace.onAttempt("member " + MemberId.text(self().id()), attempt);
    }
    return attempt;
  }

  @Override
  public CompletableFuture<R> proposeAsLeader(long term, byte[] command) {
    requireTerm(term);
    return propose(command, true, proposal -> proposal.term = term);
  }

  private static void requireTerm(long term) {
    if (term < 0) {
      throw new IllegalArgumentException(
          "term must be at least 0, but is " + term + "; pass the term of onLeaderReady");
    }
  }

  @Override
  public long readyTerm() {
    return loop.features().leaderTerm.readyTerm();
  }

  /**
   * As {@link #readyTerm}, but also while this member still leads after {@link
   * NodeListener#onLeaderReady} has thrown. It is for leader-only work that does not depend on the
   * listener, such as moving shards. Safe for any thread.
   */
  public long servingTerm() {
    return loop.features().leaderTerm.servingTerm();
  }

  @Override
  public CompletableFuture<Void> after(Duration delay) {
    return delay(Delays.Kind.APPLICATION, delay);
  }

  /** As {@link #after}, with a separate limit, for the retries of Balsa's typed calls. */
  public CompletableFuture<Void> afterForRetry(Duration delay) {
    return delay(Delays.Kind.RETRY, delay);
  }

  /** As {@link #after}, but never {@code OVERLOADED}, for Balsa's own timers. */
  public CompletableFuture<Void> afterInternal(Duration delay) {
    return delay(Delays.Kind.INTERNAL, delay);
  }

  private CompletableFuture<Void> delay(Delays.Kind kind, Duration delay) {
    HostFuture<Void> future = new HostFuture<>(localThreads);
    Refusal refusal = loop.host().delays().add(kind, loop.health(), loop::isOut, delay, future);
    return refusal == null ? future : refuse(future, refusal);
  }

  /** The host's monotonic clock, on which {@link #after} waits. */
  public NanoClock clock() {
    return context.clock;
  }

  @Override
  public CompletableFuture<Indexed<R>> proposeIndexed(byte[] command) {
    HostFuture<Indexed<R>> indexed = newFuture();
    AtomicReference<Proposal<R>> proposal = new AtomicReference<>();
    // Not thenApply, which would wrap a refusal in a CompletionException.
    var _ =
        propose(command, true, proposal::set)
            .whenComplete(
                (result, failure) -> {
                  if (failure == null) {
                    indexed.complete(new Indexed<>(proposal.get().index, result));
                  } else {
                    indexed.completeExceptionally(failure);
                  }
                });
    return indexed;
  }

  private CompletableFuture<R> propose(byte[] command, boolean copy) {
    return propose(command, copy, proposal -> {});
  }

  private CompletableFuture<R> propose(
      byte[] command, boolean copy, Consumer<Proposal<R>> beforeSubmit) {
    HostedMachine control = loop.features().control;
    // Bytes that a typed machine cannot decode would halt every member.
    if (control != null && command.length <= context.options.maxCommandBytes()) {
      Optional<RuntimeException> rejection =
          control.rejectionOf(command, loop.features().acceptsRawCommands);
      if (rejection.isPresent()) {
        context.metrics.requestsRefused.incrementAndGet();
        HostFuture<R> rejected = newFuture();
        rejected.completeExceptionally(rejection.get());
        return rejected;
      }
    }
    return admit(command, copy, false, Origin.BYTES, beforeSubmit);
  }

  private CompletableFuture<R> admit(
      byte[] command,
      boolean copy,
      boolean isInternal,
      Origin origin,
      Consumer<Proposal<R>> beforeSubmit) {
    HostFuture<R> future = newFuture();
    if (command.length > context.options.maxCommandBytes()) {
      return refuse(future, Refusals.tooLarge(context.options, command.length, leader()));
    }
    CommandAdmission lines = loop.gates().commands;
    if (!isInternal && maybeShed(lines.refusal(origin, this::leader), Use.PROPOSE, future)) {
      context.metrics.proposalsShed.add(1);
      return future;
    }
    boolean isCrowding = !isInternal && lines.isCrowding(origin, loop.gates().requests);
    RequestGate gate = isCrowding ? null : loop.gates().enter(command.length, isInternal);
    if (gate == null) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    byte[] owned;
    try {
      owned = copy ? command.clone() : command;
    } catch (OutOfMemoryError e) {
      gate.leave(command.length);
      throw e;
    }
    Proposal<R> proposal = new Proposal<>(gate, owned, future);
    beforeSubmit.accept(proposal);
    proposal.isInternal = isInternal;
    proposal.ticket().origin = origin;
    return submit(proposal, future);
  }

  /** Refuses a request that would wait too long for the state machine; returns whether it has. */
  private boolean maybeShed(@Nullable RefusedException refused, Use use, HostFuture<?> future) {
    // Any other refusal comes first, because it may send the caller to a member that can serve it.
    return refused != null && loop.refusalOf(use) == null && future.completeExceptionally(refused);
  }

  @Override
  public CompletableFuture<Long> readIndex() {
    return readAt(Use.READ, loop.gates().requests, 0, index -> index, false, newFuture());
  }

  @Override
  public <T> CompletableFuture<T> read(Supplier<T> query) {
    return counted(Calls.Kind.QUERY, query, query(Use.READ, loop.gates().requests, 0, query));
  }

  @Override
  public <T> CompletableFuture<T> readLocally(Supplier<T> query) {
    return counted(
        Calls.Kind.QUERY, query, query(Use.LOCAL_READ, loop.gates().localReads, 0, query));
  }

  @Override
  public <T> CompletableFuture<T> readAtLeast(long index, Supplier<T> query) {
    if (index < 0) {
      throw new IllegalArgumentException("index must be at least 0 (index=" + index + ")");
    }
    return counted(
        Calls.Kind.WAITING_QUERY,
        query,
        query(Use.LOCAL_READ, loop.gates().indexReads, index, query));
  }

  @Override
  public <T> CompletableFuture<T> readWhen(
      Supplier<T> query, Predicate<? super T> condition, Duration timeout) {
    return readWhen(new Object(), query, condition, timeout);
  }

  @Override
  public <T> CompletableFuture<T> readWhen(
      Object key, Supplier<T> query, Predicate<? super T> condition, Duration timeout) {
    HostFuture<T> future = newFuture();
    Waiter<T> waiter = new Waiter<>(key, query, condition, timeout, clock().nanoTime(), future);
    var _ = counted(Calls.Kind.WAITING_QUERY, query, future);
    Read<Long> barrier = loop.features().waiters.admit(waiter);
    if (barrier == null) {
      return refuse(future, Refusals.tooManyWaiters(context.options, context.waiters, leader()));
    }
    CompletableFuture<T> answer =
        loop.features().leases.maybeTake(barrier) ? future : submit(barrier, future);
    return query instanceof Calls.Uncounted ? answer : context.calls.carryContext(answer);
  }

  @Override
  public <T> CompletableFuture<T> report(Supplier<Report<T>> query) {
    return startReport(
        Calls.Kind.QUERY,
        query,
        query instanceof Calls.ForOperator
            ? begin -> query(Use.SUPPLY_STATE, loop.gates().requests, 0, begin)
            : this::read);
  }

  /** As {@link #report}, on the state that {@link #readAtLeast} would see. */
  public <T> CompletableFuture<T> reportAtLeast(long index, Supplier<Report<T>> query) {
    return startReport(Calls.Kind.WAITING_QUERY, query, begin -> readAtLeast(index, begin));
  }

  private <T> CompletableFuture<T> startReport(
      Calls.Kind kind,
      Supplier<Report<T>> query,
      Function<Supplier<Runnable>, CompletableFuture<Runnable>> read) {
    HostFuture<T> result = newFuture();
    context.reports.start(group(), Objects.requireNonNull(query, "query"), result, read);
    return counted(kind, query, CallTrace.endWith(maybeTrace(kind, query), result));
  }

  private @Nullable CallTrace maybeTrace(Calls.Kind kind, Supplier<?> query) {
    Class<?> type = query instanceof Calls.Uncounted ? null : CallMeters.typeOf(query);
    return type == null ? null : context.calls.maybeTrace(group(), kind, type, null);
  }

  private <T> CompletableFuture<T> query(
      Use use, RequestGate gate, long minIndex, Supplier<T> query) {
    Calls.Kind kind = gate == loop.gates().indexReads ? Calls.Kind.WAITING_QUERY : Calls.Kind.QUERY;
    CallTrace trace = maybeTrace(kind, query);
    HostFuture<T> future =
        gate == loop.gates().localReads ? new HostFuture<>(localThreads) : newFuture();
    LongFunction<T> run = _ -> timed(use, query, trace, future);
    boolean runsUserCode = !(query instanceof Calls.Internal);
    return CallTrace.endWith(trace, readAt(use, gate, minIndex, run, runsUserCode, future));
  }

  private <T> T timed(
      Use use, Supplier<T> query, @Nullable CallTrace trace, CompletableFuture<T> future) {
    // The finding may have been applied since the read was accepted, as in a replay.
    if (use != Use.SUPPLY_STATE && loop.features().typed.refusesCalls()) {
      throw new RefusedException(loop.health().refusal(Limit.ODD, leader()));
    }
    if (query instanceof Calls.Internal) {
      return query.get();
    }
    long start = context.clock.nanoTime();
    loop.gates().queries.beforeQuery(start);
    try {
      return context.queries.run(group(), query, future::isDone);
    } finally {
      long end = context.clock.nanoTime();
      loop.gates().queries.onRan(start, end);
      context.calls.onQueryRan(group(), query, end - start);
      if (trace != null) {
        trace.onQueryRan(end - start);
      }
    }
  }

  private <T> CompletableFuture<T> readAt(
      Use use,
      RequestGate gate,
      long minIndex,
      LongFunction<T> query,
      boolean runsUserCode,
      HostFuture<T> future) {
    boolean isLocal = use == Use.LOCAL_READ;
    if (runsUserCode && maybeShed(loop.gates().queries.refusal(this::leader), use, future)) {
      context.metrics.requestsRefused.incrementAndGet();
      return future;
    }
    if (!gate.maybeEnter(0)) {
      return refuseAsOverloaded(future, gate);
    }
    Read<T> read = new Read<>(gate, isLocal, minIndex, query, future);
    read.isForBackup = use == Use.SUPPLY_STATE;
    if (runsUserCode) {
      read.countIn(loop.gates().queries);
    }
    return !isLocal && loop.features().leases.maybeTake(read) ? future : submit(read, future);
  }

  @Override
  public void setLeaseReads(LeaseReads settings) {
    loop.features().leases.set(Objects.requireNonNull(settings, "settings"));
  }

  @Override
  public CompletableFuture<Void> transferLeadership(long target) {
    HostFuture<Void> future = newFuture();
    if (!loop.gates().requests.maybeEnter(0)) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    return submit(new Transfer(loop.gates().requests, target, future), future);
  }

  @Override
  public CompletableFuture<Membership> changeMembership(MembershipChange change) {
    return changeMembership(change, MembershipRequest.Kind.CHANGE);
  }

  @Override
  public CompletableFuture<Membership> forceMembershipChange(MembershipChange change) {
    return changeMembership(change, MembershipRequest.Kind.FORCE);
  }

  @Override
  public CompletableFuture<Membership> requestMembershipChange(MembershipChange change) {
    return changeMembership(change, MembershipRequest.Kind.FORWARD);
  }

  private CompletableFuture<Membership> changeMembership(
      MembershipChange given, MembershipRequest.Kind kind) {
    String problem = Addresses.problemOf(given, context.transport);
    if (problem != null) {
      return refuse(newFuture(), new Refusal(Refusal.Reason.INVALID_CHANGE, leader(), problem));
    }
    MembershipChange change = Addresses.normalized(given, context.transport);
    return reconfigure(kind, change);
  }

  @Override
  public CompletableFuture<Boolean> found(Duration timeout) {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("the timeout must be more than 0, but is " + timeout);
    }
    HostFuture<Boolean> future = newFuture();
    if (!loop.gates().requests.maybeEnter(0)) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    long nanos = TimeUnit.NANOSECONDS.convert(timeout);
    return submit(new FoundingOrder(loop.gates().requests, future, nanos), future);
  }

  @Override
  public CompletableFuture<Membership> raiseFeatureLevel() {
    return raiseFeatureLevelTo(RaftHost.supportedFeatureLevel());
  }

  @Override
  public CompletableFuture<Membership> raiseFeatureLevelTo(int level) {
    if (level < LOWEST_RAISE || level > RaftHost.supportedFeatureLevel()) {
      throw new IllegalArgumentException(
          "the feature level must be 1 to %s in this release, but is %s"
              .formatted(RaftHost.supportedFeatureLevel(), level));
    }
    HostFuture<Membership> future = newFuture();
    CompletableFuture<?> checked =
        typedCalls().map(typed -> typed.checkLevelRaise(this, level)).orElse(null);
    if (checked == null) {
      return submitRaise(level, future);
    }
    var _ =
        checked.whenComplete(
            (done, failure) -> {
              if (failure == null) {
                var _ = submitRaise(level, future);
              } else {
                future.completeExceptionally(RaftException.from(failure));
              }
            });
    return future;
  }

  private CompletableFuture<Membership> submitRaise(int level, HostFuture<Membership> future) {
    if (!loop.gates().requests.maybeEnter(0)) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    return submit(MembershipRequest.raise(loop.gates().requests, level, future), future);
  }

  @Override
  public int applicationVersion() {
    HostedMachine control = loop.features().control;
    return control == null ? 1 : control.version();
  }

  @Override
  public CompletableFuture<@Nullable Void> raiseApplicationVersion(int version) {
    HostFuture<@Nullable Void> future = newFuture();
    TypedCalls typed = typedCalls().orElse(null);
    if (typed == null || version < applicationVersion()) {
      String why =
          typed == null
              ? "application versions need a typed state machine"
              : "the application version is "
                  + applicationVersion()
                  + " and cannot be lowered to "
                  + version;
      return refuse(future, new Refusal(Refusal.Reason.INVALID_CHANGE, leader(), why));
    }
    typed.raiseVersion(this, version, future);
    return future;
  }

  @Override
  public CompletableFuture<StateCheck> checkState() {
    HostFuture<StateCheck> future = newFuture();
    TypedCalls typed = typedCalls().orElse(null);
    if (typed == null) {
      String why = "a state check needs a typed state machine";
      return refuse(future, new Refusal(Refusal.Reason.INVALID_CHANGE, leader(), why));
    }
    RequestGate gate = loop.gates().enter(0, true);
    if (gate == null) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    var _ =
        typed
            .checkState()
            .whenComplete(
                (result, failure) -> {
                  gate.leave(0);
                  if (failure == null) {
                    future.complete(result);
                  } else {
                    future.completeExceptionally(failure);
                  }
                });
    return future;
  }

  @Override
  public List<Long> oddMembers() {
    return loop.features().typed.findings().odd();
  }

  @Override
  public void chooseState() {
    typedCalls().ifPresent(TypedCalls::chooseState);
  }

  @Override
  public CompletableFuture<Map<Long, String>> unhealthyMembers() {
    return host.unhealthyReplicas(
        group(), loop.membership().members().stream().map(Member::id).collect(Collectors.toSet()));
  }

  /** As {@link #oddMembers}, for replicas that differed while no majority could decide. */
  public List<Long> undecidedMembers() {
    return loop.features().typed.findings().undecided();
  }

  @Override
  public CompletableFuture<Membership> leaveJoint(@Nullable EntryId expected) {
    return reconfigure(
        MembershipRequest.Kind.LEAVE_JOINT, MembershipChange.none().expecting(expected));
  }

  private CompletableFuture<Membership> reconfigure(
      MembershipRequest.Kind kind, MembershipChange change) {
    HostFuture<Membership> future = newFuture();
    RequestGate gate = loop.gates().enter(0, true);
    if (gate == null) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    return submit(new MembershipRequest(gate, kind, change, future), future);
  }

  @Override
  public CompletableFuture<Long> takeSnapshot() {
    HostFuture<Long> future = new HostFuture<>(context.threads.neededForSnapshots(loop.host()));
    if (!loop.gates().requests.maybeEnter(0)) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    return submit(new SnapshotAsk(loop.gates().requests, future), future);
  }

  @Override
  public BackupInfo backup(BackupWriter writer) throws IOException {
    try (writer;
        GroupImage image = GroupImage.await(capture())) {
      writer.add(image);
      return writer.finish();
    }
  }

  /**
   * Freezes a state with every command that was acknowledged before the call, for a backup. A state
   * in memory is stored as by {@link #takeSnapshot}; a database makes and verifies a checkpoint.
   * That has no time limit. Close the image.
   *
   * <p>Fails as {@link #readIndex} does, and with what the state machine or the disk has thrown.
   * Refused with {@code OVERLOADED} while two images of this replica are open, and with {@code
   * RESTORING} on one of the {@link #oddMembers}.
   */
  public CompletableFuture<GroupImage> capture() {
    HostFuture<GroupImage> future = new HostFuture<>(context.threads::isNeededToStop);
    CompletableFuture<Long> caughtUp =
        readAt(Use.SUPPLY_STATE, loop.gates().requests, 0, index -> index, false, newFuture());
    var _ =
        caughtUp
            .thenCompose(
                index -> {
                  if (loop.features().typed.isOdd(self().id())) {
                    String why = "a state check has found this replica wrong; back up another";
                    throw new RefusedException(
                        new Refusal(Refusal.Reason.RESTORING, leader(), why));
                  }
                  return loop.features().captures.capture(this::takeSnapshot);
                })
            .whenComplete((image, failure) -> GroupCaptures.pass(image, failure, future));
    return future;
  }

  @Override
  public CompletableFuture<Void> restoreFromLeader() {
    HostFuture<Void> future = newFuture();
    if (!loop.gates().requests.maybeEnter(0)) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    return submit(new RestoreAsk(loop.gates().requests, future), future);
  }

  @Override
  @SuppressWarnings("NullAway") // the request completes the future with null
  public CompletableFuture<@Nullable Void> replaceState() {
    if (loop.health().hasFailed()) {
      return host.discardState(loop);
    }
    HostFuture<@Nullable Void> future = newFuture();
    if (!loop.gates().requests.maybeEnter(0)) {
      return refuseAsOverloaded(future, loop.gates().requests);
    }
    return submit(new ReplaceAsk(loop.gates().requests, future), future);
  }

  private <T extends @Nullable Object> CompletableFuture<T> submit(
      Request<?> request, CompletableFuture<T> future) {
    if (loop.health().isClosing()) {
      request.refuse(new Refusal(Refusal.Reason.STOPPED, leader()));
      return future;
    }
    Suspension suspension = loop.health().suspension();
    Suspension.Halt halt = suspension.halt();
    if (halt != null
        && (request instanceof Proposal || request instanceof Read)
        && suspension.scopeOf(halt) == HaltedEntry.Scope.GROUP) {
      request.fail(
          new RefusedException(
              Refusals.halted(group(), halt.entry().index()), RefusedException.HALTED));
      return future;
    }
    if (loop.features().applyBehind.holds()
        && (request instanceof Proposal || request instanceof Read)) {
      // The loop's refusal would wait for the apply worker, which is what is stalled.
      request.refuse(loop.health().refusal(Limit.APPLY_BEHIND, leader()));
      return future;
    }
    loop.requests().add(request);
    return future;
  }

  private <F extends CompletableFuture<?>> F counted(Calls.Kind kind, Supplier<?> query, F read) {
    if (!(query instanceof Calls.Uncounted)) {
      var _ = context.calls.track(group(), kind, (CompletableFuture<?>) read);
    }
    return read;
  }

  private <T extends @Nullable Object> HostFuture<T> newFuture() {
    return new HostFuture<>(neededThreads);
  }

  private <T extends @Nullable Object> CompletableFuture<T> refuseAsOverloaded(
      HostFuture<T> future, RequestGate gate) {
    return refuse(future, Refusals.overloaded(context.options, gate, leader()));
  }

  private <T extends @Nullable Object> CompletableFuture<T> refuse(
      HostFuture<T> future, Refusal refusal) {
    context.metrics.requestsRefused.incrementAndGet();
    future.completeExceptionally(new RefusedException(refusal));
    return future;
  }

  private Optional<TypedCalls> typedCalls() {
    return loop.features().typed instanceof TypedCalls typed
        ? Optional.of(typed)
        : Optional.empty();
  }

  private long leader() {
    return loop.status().leader();
  }

  @Override
  public Status status() {
    return loop.status();
  }

  @Override
  public List<RepairStatus> repairs() {
    return context.repairs.of(loop.id());
  }

  @Override
  public ReplicaCondition condition() {
    ReplicaCondition now = loop.condition();
    // A closing node finishes the requests that it has accepted, and takes no others.
    return loop.health().isClosing() ? now.with(Limit.STOPPED, true) : now;
  }

  /**
   * The runbook's names for the founding conflict in {@link #status} and for the cause of a
   * failure, as far as there are any.
   */
  public List<String> problems() {
    return loop.problems();
  }

  @Override
  public Optional<String> snapshotProgress() {
    return loop.isOut() ? Optional.empty() : loop.health().snapshotProgress();
  }

  /** Whether this member has found its database corrupt, and has not replaced it yet. */
  public boolean isCorrupt() {
    return loop.health().stateFence().isCorrupt();
  }

  /** Whether the gauge {@code groups_apply_stalled} counts this replica. */
  public boolean isApplyStalled() {
    return loop.features().isApplyStalled();
  }

  /**
   * Whether this replica has been without a working leader for so long that clients should try
   * another member. That holds one election timeout after it lost its leader, and at once after it
   * stepped down itself, as a leader does after an election timeout without a quorum. A replica
   * that has just started gets five election timeouts, which count from its first request if its
   * election was queued behind those of other groups. A shard's replica gets as long for its
   * placement to be {@linkplain Limit#UNCONFIRMED confirmed}. For any thread; does not block.
   */
  public boolean isLeaderless() {
    return loop.features().isLeaderless();
  }

  /** Whether this group's event loop is stalled. The host's other loops may run. */
  public boolean isLoopStalled() {
    return host.isLoopStalled() && host.stalls().stalledLoops.contains(loop.host().name());
  }

  /** Whether this replica has known no leader for five election timeouts. Does not block. */
  public boolean isElectionOverdue() {
    return loop.features().isElectionOverdue();
  }

  /**
   * Whether this replica's group was recovered without it, and has contacted it since it started.
   * False again once it has the recovered state. Does not block.
   */
  public boolean hasMetSuccessor() {
    return loop.features().recovery.hasMetSuccessorOf(loop.membership().founding());
  }

  @Override
  public Optional<HaltedEntry> haltedEntry() {
    Suspension.Halt halt = loop.isOut() ? null : loop.health().suspension().halt();
    return Optional.ofNullable(halt).map(Suspension.Halt::entry);
  }

  /**
   * Whether the {@linkplain #haltedEntry halt} concerns this replica or its whole group; empty if
   * the replica is not halted. It asks its peers once per election timeout. Does not block.
   */
  public Optional<HaltedEntry.Scope> haltScope() {
    Suspension suspension = loop.health().suspension();
    return Optional.ofNullable(loop.isOut() ? null : suspension.halt()).map(suspension::scopeOf);
  }

  @Override
  public CompletableFuture<@Nullable Void> skipEntry(long index, Set<Long> withoutMembers) {
    Set<Long> without = Set.copyOf(withoutMembers);
    HostFuture<@Nullable Void> future = newFuture();
    if (loop.isOut() || loop.health().isClosing()) {
      return refuse(future, new Refusal(Refusal.Reason.STOPPED, leader()));
    }
    TypedCalls typed = typedCalls().orElse(null);
    if (typed == null) {
      String why = "only a typed state machine can skip an entry";
      return refuse(future, new Refusal(Refusal.Reason.INVALID_CHANGE, leader(), why));
    }
    typed.skipEntry(index, without, future);
    return future;
  }

  @Override
  public NodeState state() {
    return loop.state();
  }

  @Override
  public HostMetrics metrics() {
    return host.metrics();
  }

  @Override
  public CompletableFuture<Void> terminated() {
    CompletableFuture<Void> ended = loop.health().terminated();
    return (ended.isDone() ? ended : toldEnd).copy();
  }

  @Override
  public CompletableFuture<@Nullable Void> stopGroup() {
    return host.stop(loop);
  }

  @Override
  public void close() {
    if (threads == null) {
      host.shutdown();
    } else {
      threads.close();
    }
  }

  @Override
  public boolean close(Duration timeout) {
    if (threads == null) {
      host.shutdown();
      return false;
    }
    return threads.close(timeout);
  }

  /** The counters and traces of the calls on this node's host. */
  public Calls calls() {
    return context.calls;
  }

  /** How far the state machine is with its current batch. */
  public ApplyProgress applyProgress() {
    return loop.health().activity().progress();
  }

  /** What this replica has noticed, for the diagnosis. */
  public ReplicaNotes notes() {
    return loop.features().notes();
  }

  /** The state machine that this node runs. */
  public MachineView machine() {
    return loop.features().machineView;
  }

  /** A counter that grows while this member gets further with a snapshot's installation. */
  public long snapshotAdvances() {
    return loop.health().snapshotAdvances();
  }
}
