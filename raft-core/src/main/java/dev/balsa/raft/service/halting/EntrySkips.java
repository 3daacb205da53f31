// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.halting;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.apply.GroupApplier;
import dev.balsa.raft.node.apply.RecoveryDriver;
import dev.balsa.raft.node.apply.SkipAnswer;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Suspension;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.request.SnapshotAsk;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import dev.balsa.raft.service.control.SkipControl;
import dev.balsa.raft.spi.SkipId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Skips entries of one typed group. It answers the members' questions and runs the operator's
 * {@link SkipCall}. While the replica is halted it searches the committed log for a decision, which
 * lies behind the entry, where apply does not get.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #skip}. Times are in ticks.
 */
@NullMarked
public final class EntrySkips implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** Further questions are dropped while so many wait for the apply worker; they are repeated. */
  private static final int MAX_WAITING = 64;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupApplier<?> applier;
  private final GroupSnapshots snapshots;
  private final SkipControl skipper;
  private final MemberQueries queries;
  private final RecoveryDriver driver;
  private final Runnable wake;
  private final Suspension suspension;
  private final AutomaticSkips automatic;
  private final HaltSurvey survey;
  private final AtomicInteger waiting = new AtomicInteger();

  /** The halt that is being watched; null if there is none. */
  private @Nullable SkipId halted;

  private @Nullable Poll<byte[]> poll;
  private long announceAt;
  private boolean isAnnounced;
  private boolean wasAnnounced;

  /** Whether a peer is known to be past the entry. */
  private boolean isPassedByPeer;

  private long scanned;
  private boolean isScanning;

  /** The last decision that this member appended, and in which term. */
  private @Nullable SkipId appended;

  private long appendedTerm;

  /** The index of the last decision that was found, until a snapshot is asked for; else 0. */
  private long snapshotDue;

  private @Nullable SkipCall call;
  private CompletableFuture<@Nullable Void> result = new CompletableFuture<>();

  public EntrySkips(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupApplier<?> applier,
      GroupSnapshots snapshots,
      SkipControl skipper,
      MemberQueries queries,
      RecoveryDriver driver,
      Runnable wake) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.applier = applier;
    this.snapshots = snapshots;
    this.skipper = skipper;
    this.queries = queries;
    this.driver = driver;
    this.wake = wake;
    this.suspension = group.health().suspension();
    this.automatic =
        new AutomaticSkips(
            queries, context.options, id -> onApplyWorker(() -> applier.onSkipDelayed(id)));
    this.survey = new HaltSurvey(context, suspension);
    queries.answer(Topics.SKIP, this::onQuestion);
  }

  // ---------------------------------------------------------------- the members' questions

  private void onQuestion(long from, byte[] bytes, Consumer<byte[]> reply) {
    SkipQuestion question = SkipQuestion.decode(bytes);
    Status status = core.status();
    if (question == null || question.entry().founding() != status.membership().founding().id()) {
      return;
    }
    // A removed member's promises were collected from a configuration that no longer holds.
    if (question.kind() != SkipQuestion.Kind.ASK && !status.membership().contains(from)) {
      return;
    }
    if (question.kind() == SkipQuestion.Kind.DECIDE) {
      maybeAppend(question.entry(), status);
    } else if (waiting.get() < MAX_WAITING) {
      answer(question, reply);
    }
  }

  private void answer(SkipQuestion question, Consumer<byte[]> reply) {
    Consumer<SkipAnswer> send =
        answer ->
            group.post(
                () -> {
                  reply.accept(SkipQuestion.encodeAnswer(answer));
                  group.touch();
                });
    boolean promises = question.kind() == SkipQuestion.Kind.PROMISE;
    if (promises) {
      survey.restart(group.ticks());
    }
    waiting.incrementAndGet();
    onApplyWorker(
        () -> {
          waiting.decrementAndGet();
          applier.answerSkip(question.entry(), promises, question.isAutomatic(), send);
        });
  }

  private void maybeAppend(SkipId entry, Status status) {
    long term = status.hardState().term();
    if (status.role() == RoleType.LEADER
        && MemberQueries.isAvailable(status)
        && !(entry.equals(appended) && term == appendedTerm)) {
      wake.run();
      if (core.proposeUnchecked(List.of(skipper.decisionEntry(entry))).isAccepted()) {
        appended = entry;
        appendedTerm = term;
      }
    }
  }

  // ---------------------------------------------------------------- while halted

  @Override
  public boolean hasWork() {
    return halted != null || call != null || wasAnnounced || snapshotDue != 0;
  }

  @Override
  public long dueTick() {
    return halted != null || call != null ? EACH_TICK : NEVER;
  }

  @Override
  public void beforeTick() {
    Suspension.Halt halt = suspension.anyHalt();
    if (halt == null && !hasWork()) {
      return;
    }
    Status status = core.status();
    watch(halt == null ? null : idOf(halt.entry(), status));
    automatic.advance(halt != null && halt.isAutomatic() ? halted : null, status, group.ticks());
    if (halted != null) {
      scan(status);
      pollMembers(halted, status);
    } else if (!suspension.isSuspended()) {
      onResumed(status);
    }
    if (call != null) {
      advance(call, status);
    }
  }

  private static SkipId idOf(HaltedEntry entry, Status status) {
    return new SkipId(status.membership().founding().id(), entry.term(), entry.index());
  }

  private void watch(@Nullable SkipId entry) {
    if (entry == null ? halted == null : entry.equals(halted)) {
      return;
    }
    closePoll();
    halted = entry;
    survey.restart(group.ticks());
    isAnnounced = false;
    isPassedByPeer = false;
    announceAt = group.ticks() + context.options.electionTicks();
    scanned = entry == null ? 0 : entry.index();
  }

  private void scan(Status status) {
    long first = Math.max(scanned + 1, status.firstIndex());
    // An uncommitted decision may be lost, and the group may then apply the entry.
    long last = Math.min(status.hardState().commit(), status.durableIndex());
    if (!isScanning && first <= last) {
      isScanning = true;
      driver.readLog(first, last, entries -> onScanned(first, entries));
    }
  }

  private void onScanned(long first, List<Entry> entries) {
    isScanning = false;
    for (Entry entry : entries) {
      SkipId decided =
          entry.type() == EntryType.NORMAL && entry.intact()
              ? skipper.decisionIn(entry.data())
              : null;
      if (decided != null) {
        if (call != null && call.entry.equals(decided)) {
          call.isDecided = true;
        }
        snapshotDue = Math.max(snapshotDue, entry.index());
        onApplyWorker(() -> applier.onSkipDecided(decided));
      }
    }
    if (!entries.isEmpty()) {
      // The halt may have moved to an earlier entry during the read.
      if (first <= Math.max(scanned + 1, core.status().firstIndex())) {
        scanned = Math.max(scanned, entries.get(entries.size() - 1).index());
      }
      group.touch();
    }
  }

  /**
   * A member that joins late fails at an entry that the group has skipped before it receives the
   * decision. Programs end on a failure, so that one is not announced.
   */
  private void pollMembers(SkipId entry, Status status) {
    long now = group.ticks();
    Poll<byte[]> current = poll;
    if (current != null) {
      List<@Nullable SkipAnswer> answers =
          current.answers.values().stream()
              .<@Nullable SkipAnswer>map(SkipQuestion::decodeAnswer)
              .toList();
      boolean isDecided = answers.contains(SkipAnswer.DECIDED);
      isPassedByPeer |= answers.contains(SkipAnswer.APPLIED);
      survey.update(entry.index(), current, answers, status, now);
      if (isDecided) {
        announceAt = now + 2L * context.options.electionTicks();
      } else if (!isScanning
          && suspension.halt() != null
          && (now >= announceAt || answers.size() >= status.membership().members().size())) {
        announce(entry);
      }
    }
    if (current == null || current.isOverdue(now)) {
      closePoll();
      poll =
          queries.open(
              Topics.SKIP,
              new SkipQuestion(SkipQuestion.Kind.ASK, entry, /* isAutomatic= */ false).encode());
      poll.schedule(now, 1, context.options.electionTicks()).ask(status.membership(), now);
    } else if (!isAnnounced) {
      current.ask(status.membership(), now);
    }
  }

  private void announce(SkipId entry) {
    if (isAnnounced) {
      return;
    }
    isAnnounced = true;
    // Through the apply worker, which may be about to act on a decision that the scan has found.
    onApplyWorker(
        () -> {
          Suspension.Halt halt = suspension.halt();
          boolean isFinal = isHaltedAt(entry);
          group.post(
              () -> {
                if (isFinal && halt != null) {
                  wasAnnounced = true;
                  group.health().announce(halt);
                } else {
                  isAnnounced = false;
                }
              });
        });
  }

  private void onResumed(Status status) {
    if (wasAnnounced) {
      wasAnnounced = false;
      context.listener.onGroupResumed(group.id());
    }
    if (snapshotDue != 0 && status.appliedIndex() >= snapshotDue) {
      // A restart or a backup then begins behind the entry.
      snapshotDue = 0;
      RequestGate own = new RequestGate(1, 0);
      if (own.maybeEnter(0)) {
        snapshots.onAsk(new SnapshotAsk(own, new CompletableFuture<>()));
      }
    }
  }

  /** Whether a member that leads gains nothing by a transfer, because all are halted. */
  public boolean isHaltedWithPeers() {
    return halted != null && !isPassedByPeer && !awaitsRestart();
  }

  private boolean awaitsRestart() {
    Suspension.Halt halt = suspension.halt();
    return halt != null && halt.isSkipped();
  }

  private void closePoll() {
    if (poll != null) {
      poll.close();
      poll = null;
    }
  }

  // ---------------------------------------------------------------- the operator's call

  /** See {@code RaftNode.skipEntry}. For any thread. */
  public void skip(long index, Set<Long> without, CompletableFuture<@Nullable Void> future) {
    // Not a group task, which would be dropped if the group stops.
    group.post(Task.of(() -> begin(index, without, future)));
    var _ =
        group
            .health()
            .terminated()
            .whenComplete((none, cause) -> future.completeExceptionally(stopped()));
  }

  private void begin(long index, Set<Long> without, CompletableFuture<@Nullable Void> future) {
    if (group.isOut()) {
      end(future, new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0)));
      return;
    }
    Status status = core.status();
    Suspension.Halt halt = suspension.halt();
    String problem = problemOf(index, without, halt, status);
    if (problem != null || halt == null) {
      end(future, refusal(index, String.valueOf(problem)));
      return;
    }
    LOG.warn(
        "group {}: asked to skip index {}, without the members {}", group.id(), index, without);
    call =
        new SkipCall(
            idOf(halt.entry(), status),
            without,
            /* isAutomatic= */ false,
            queries,
            context.options,
            group.ticks());
    result = future;
    group.touch();
  }

  private @Nullable String problemOf(
      long index, Set<Long> without, Suspension.@Nullable Halt halt, Status status) {
    if (halt == null) {
      return "this replica is not halted; call it on a member that is";
    }
    if (halt.entry().index() != index) {
      return "this replica is halted at index " + halt.entry().index();
    }
    if (call != null) {
      return "another call is skipping it";
    }
    for (long member : without) {
      if (member == status.self().id() || !status.membership().contains(member)) {
        return "member %s is not another member of this group".formatted(MemberId.text(member));
      }
    }
    return null;
  }

  private void advance(SkipCall current, Status status) {
    if (!current.isDecided && !current.isDeciding() && !current.entry.equals(halted)) {
      // Applying a failed batch one by one has blamed another entry, or a snapshot has arrived.
      finish(current, refusal(current.entry.index(), "this replica is no longer halted there"));
      return;
    }
    if (!current.isDecided
        && core.isRefounding()
        && status.hardState().commit() == status.last().index()) {
      decideAlone(current);
    }
    current.advance(status, group.ticks());
    String problem = current.problem();
    boolean isPast = !current.entry.equals(halted) && (halted != null || !suspension.isSuspended());
    if (current.isDecided && (isPast || awaitsRestart() || problem != null)) {
      finish(current, null);
    } else if (problem != null) {
      finish(
          current,
          current.isDeciding()
              ? new OutcomeUnknownException(problem)
              : refusal(current.entry.index(), problem));
    }
  }

  /**
   * The source of a recovery cannot lead before it has applied its log. Once it has durably left
   * its founding it needs no promise and no entry: every other member will copy its state.
   */
  private void decideAlone(SkipCall current) {
    onApplyWorker(
        () -> {
          if (isHaltedAt(current.entry)) {
            group.post(
                () -> {
                  if (current.equals(call)) {
                    current.isDecided = true;
                    onApplyWorker(() -> applier.onSkipDecided(current.entry));
                  }
                });
          }
        });
  }

  /** Whether this entry is finally to blame. For the apply worker. */
  private boolean isHaltedAt(SkipId entry) {
    Suspension.Halt halt = suspension.halt();
    return applier.isHalted() && halt != null && halt.entry().index() == entry.index();
  }

  private RefusedException refusal(long index, String problem) {
    return new RefusedException(
        new Refusal(
            Refusal.Reason.INVALID_CHANGE,
            driver.status().leader(),
            "cannot skip index " + index + ": " + problem));
  }

  private static OutcomeUnknownException stopped() {
    return new OutcomeUnknownException("the node stopped during the skip; restart it");
  }

  private void finish(SkipCall current, @Nullable Throwable failure) {
    current.close();
    call = null;
    end(result, failure);
  }

  private void end(CompletableFuture<@Nullable Void> future, @Nullable Throwable failure) {
    onApplyWorker(
        () -> {
          if (failure == null) {
            future.complete(null);
          } else {
            future.completeExceptionally(failure);
          }
        });
  }

  private void onApplyWorker(Runnable action) {
    group.applies().add(Task.of(action));
  }

  @Override
  public void stop() {
    automatic.close();
    closePoll();
    if (call != null) {
      finish(call, call.isDecided ? null : stopped());
    }
  }
}
