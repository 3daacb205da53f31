// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.node.request.Proposal;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.service.check.Answer.Stage;
import dev.balsa.raft.service.control.CheckControl;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One check, on the member that runs it: announces it, proposes its entry, gathers the hashes, and
 * logs the findings.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class CheckRun {
  /** Each step that fails or collides with another member's check or a snapshot uses one. */
  private static final int MAX_RETRIES = 3;

  /** For how many election timeouts a check waits for a committed configuration. */
  private static final int CONFIGURATION_TIMEOUTS = 3;

  private enum Step {
    START,
    ANNOUNCE,
    PROPOSE,
    GATHER,
    RECORD
  }

  /** Why a check runs. */
  enum Kind {
    EARLY,
    /** The members' results or writes have differed. */
    DIFFERENCE,
    /** This member is named as odd, and has another state now. */
    RECHECK,
    SCHEDULED,
    REQUESTED
  }

  /** Whether it runs beside the schedule, and without a request. */
  final boolean isEarly;

  final Kind kind;
  final long began;

  private final HostContext context;
  private final MemberQueries queries;
  private final RequestInbox requests;
  private final CheckControl control;
  private final ReleaseComparison releases;
  private final EffectComparison effects;
  private final long beganMillis;
  private long stepBegan;
  private Step step = Step.START;
  private int retries;
  private long id;
  private long index;
  private @Nullable Gathering gathering;

  /** The result from which the findings are updated. */
  private @Nullable StateCheck binding;

  private @Nullable StateCheck result;

  /** The index of the entry that was proposed last. */
  private CompletableFuture<Long> proposed = new CompletableFuture<>();

  CheckRun(
      HostContext context,
      MemberQueries queries,
      RequestInbox requests,
      CheckControl control,
      ReleaseComparison releases,
      EffectComparison effects,
      Kind kind,
      long now) {
    this.kind = kind;
    this.began = now;
    this.effects = effects;
    this.isEarly = kind != Kind.SCHEDULED && kind != Kind.REQUESTED;
    this.context = context;
    this.queries = queries;
    this.requests = requests;
    this.control = control;
    this.releases = releases;
    this.beganMillis = context.clock.epochMillis();
    this.stepBegan = now;
  }

  /**
   * Returns the result once the check has ended, and null before.
   *
   * @throws CompletionException with the reason why there is no result
   */
  @Nullable StateCheck advance(Status status, long now) {
    switch (step) {
      case START -> start(status, now);
      case ANNOUNCE -> {
        if (hasGathered(status, now)) {
          propose(Step.PROPOSE, control.checkEntry(id));
        }
      }
      case PROPOSE -> {
        if (proposed.isCompletedExceptionally() && retries++ < MAX_RETRIES) {
          enter(Step.START, now);
        } else if (proposed.isDone()) {
          index = proposed.join();
          gather(Step.GATHER, index, now);
        }
      }
      case GATHER -> {
        if (hasGathered(status, now)) {
          compare(status, now);
        }
      }
      case RECORD -> {
        if (proposed.isCompletedExceptionally() && retries++ < MAX_RETRIES) {
          record();
        } else if (proposed.isDone()) {
          // Also if the findings could not be logged: the next check finds the same.
          return result;
        }
      }
    }
    return null;
  }

  private void enter(Step next, long now) {
    step = next;
    stepBegan = now;
  }

  private void start(Status status, long now) {
    if (MemberQueries.isAvailable(status)) {
      long boot = CheckSchedule.mix(status.self().id()) + status.self().incarnation();
      boot = CheckSchedule.mix(boot) + context.identity.bootEpoch();
      id = CheckSchedule.mix(boot) + context.pollsSent.incrementAndGet();
      gather(Step.ANNOUNCE, 0, now);
    } else if (now - stepBegan >= (long) CONFIGURATION_TIMEOUTS * context.options.electionTicks()) {
      String why =
          "a state check needs a committed configuration; try again when the group has a leader and no membership change is in progress";
      throw new CompletionException(
          new RefusedException(new Refusal(Refusal.Reason.INVALID_CHANGE, status.leader(), why)));
    }
  }

  private void gather(Step next, long at, long now) {
    close();
    gathering = new Gathering(queries, id, at, context.options.electionTicks(), now);
    enter(next, now);
  }

  private boolean hasGathered(Status status, long now) {
    return Objects.requireNonNull(gathering).advance(status.membership(), now);
  }

  private void compare(Status status, long now) {
    Map<Long, Answer> answers = Objects.requireNonNull(gathering).answers();
    boolean hasCollided = answers.values().stream().anyMatch(a -> a.stage() == Stage.COLLIDED);
    if (hasCollided && retries++ < MAX_RETRIES) {
      enter(Step.START, now);
    } else {
      if (isEarly || (kind == Kind.SCHEDULED && hasBindingStates(answers))) {
        Map<Long, Answer> states = new TreeMap<>(answers);
        states.replaceAll((member, answer) -> answer.withoutSessions());
        StateCheck byState = Comparison.of(index, status.membership(), states);
        result = SoftDifference.SESSIONS.mark(SoftDifference.STATE.mark(byState, answers), answers);
        binding = result;
      } else {
        binding = Comparison.of(index, status.membership(), answers);
        result = SoftDifference.STATE.mark(binding, answers);
      }
      List<Long> named = control.findings().odd();
      OddStates odd =
          new OddStates(index, status.membership(), answers, control, named, effects::hasDiffered);
      binding = odd.markIn(binding);
      result = odd.markIn(result);
      releases.compare(index, status.membership(), answers);
      retries = 0;
      record();
    }
  }

  /** Without a binding hash of the state, the sessions are the only evidence of a split. */
  private static boolean hasBindingStates(Map<Long, Answer> answers) {
    return answers.values().stream().noneMatch(a -> a.stage() == Stage.DONE && a.text().isEmpty());
  }

  private void record() {
    StateCheck found = Objects.requireNonNull(binding);
    Findings before = control.findings();
    // The regular check is scheduled from this time, also by leaders of earlier releases.
    long millis = isEarly ? before.epochMillis() : beganMillis;
    propose(Step.RECORD, control.findingsEntry(Comparison.update(before, found, millis)));
  }

  private void propose(Step next, byte[] entry) {
    step = next;
    // A gate of its own, so that a group at its limit of requests is checked as well.
    RequestGate own = new RequestGate(1, entry.length);
    var _ = own.maybeEnter(entry.length);
    CompletableFuture<Object> applied = new CompletableFuture<>();
    Proposal<Object> proposal = new Proposal<>(own, entry, applied);
    proposal.isInternal = true;
    proposed = applied.thenApply(any -> proposal.index);
    requests.add(proposal);
  }

  void close() {
    if (gathering != null) {
      gathering.close();
    }
  }
}
