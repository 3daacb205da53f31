// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.client.Rejection;
import dev.balsa.raft.simulator.cluster.Rollout;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Check;
import dev.balsa.raft.simulator.search.Draw;
import dev.balsa.raft.simulator.search.EarlierResults;
import dev.balsa.raft.simulator.search.LogEntry;
import dev.balsa.raft.simulator.search.MachineSpec;
import dev.balsa.raft.simulator.search.OutcomeCounts;
import dev.balsa.raft.simulator.search.QueryDraw;
import dev.balsa.raft.simulator.search.Workflows;
import dev.balsa.raft.simulator.service.CallLedger;
import dev.balsa.raft.simulator.service.Conversation;
import dev.balsa.raft.simulator.service.Instance;
import dev.balsa.raft.simulator.service.Judgement;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.service.ReferenceCheck;
import dev.balsa.raft.simulator.service.ReferenceCheck.Reading;
import dev.balsa.raft.simulator.service.StateView;
import dev.balsa.raft.simulator.service.Values;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The clients' calls in one run of a {@link TypedSimulation}, and their checks. */
@NullMarked
final class ReferenceConversation<C, R, M extends TypedMachine<C, R>>
    implements Conversation<Applied<R>>, AutoCloseable {
  private static final int READ_ONE_IN = 3;

  /** How often a client draws in search of a command that the group's version allows. */
  private static final int MAX_DRAWS = 200;

  /** So many of the other commands are sent all the same, and must be refused. */
  private static final int TOO_EARLY_ONE_IN = 20;

  private final Codec<C> codec;
  private final Draw.Generator<C> generator;
  private final List<Draw.Generator<QueryDraw<M>>> queries;
  private final EarlierResults earlier;
  private final Map<CallLedger.Command, Draw<C>> sent = new LinkedHashMap<>();
  private final Rollout<Applied<R>> rollout;
  private final Verdict verdict = new Verdict(this::onViolation);
  private final ReferenceCheck<R, M> reference;
  private final CallLedger ledger;
  private final OutcomeCounts outcomes;
  private final Timeline timeline;
  private @Nullable World<Applied<R>> world;
  private boolean hasComparedStates;

  ReferenceConversation(
      MachineSpec<R, M> spec,
      Workflows learned,
      Codec<C> codec,
      Draw.Generator<C> generator,
      Rollout<Applied<R>> rollout,
      OutcomeCounts outcomes,
      long seed) {
    this.codec = codec;
    this.generator = generator;
    this.queries = spec.queries();
    this.rollout = rollout;
    this.reference =
        new ReferenceCheck<>(
            spec.machines(),
            spec.older() == null ? null : spec.older().machines(),
            spec.rules(),
            spec.warnings(),
            verdict);
    this.earlier = new EarlierResults(control()::nowMillis);
    earlier.begin(seed);
    earlier.guideBy(learned.newGuide());
    this.outcomes = outcomes;
    this.timeline = new Timeline(reference.machine());
    this.ledger = new CallLedger(verdict);
  }

  /** Call it before the first event. */
  void begin(World<Applied<R>> started) {
    world = started;
    rollout.begin(started, reference::hasData);
  }

  Timeline timeline() {
    return timeline;
  }

  private TypedControl control() {
    return TypedControl.find(reference.machine()).orElseThrow();
  }

  private long nowNanos() {
    return world == null ? 0 : world.scheduler().now();
  }

  @Override
  public void onFailed(long index, byte[] entry) {
    timeline.onApplied(
        new LogEntry(index, entry, sent.get(ledger.commandIn(entry))), nowNanos(), null);
  }

  private void onViolation(Property property, String detail) {
    Objects.requireNonNull(world).violated(property, detail);
  }

  @Override
  public Question<Applied<R>> next(SeededRandom chance, long client, long sequence) {
    // An old release may found the group below runsFrom, where the new one cannot replay a command.
    if (rollout.hasOlderCode() && rollout.version() < control().oldestRunnableVersion()) {
      return new Read(null);
    }
    if (chance.oneIn(READ_ONE_IN)) {
      return new Read(
          queries.isEmpty()
              ? null
              : queries
                  .get(chance.below(queries.size()))
                  .next(chance, earlier::pick, earlier.newContext()));
    }
    for (int draws = 1; ; draws++) {
      Draw<C> draw = new Draw<>(generator, codec, chance, earlier);
      if (!isUnreadableOnOldMembers(draw.command())
          && (codec.requiredVersion(draw.command()) <= rollout.version()
              || chance.oneIn(TOO_EARLY_ONE_IN)
              || draws >= MAX_DRAWS)) {
        return new Write(draw);
      } else if (draws >= MAX_DRAWS) {
        return new Read(null);
      }
    }
  }

  /** Such as a value that only the new record's constructor accepts, which needs no @Since. */
  private boolean isUnreadableOnOldMembers(C command) {
    return rollout.hasOlderCode()
        && codec.requiredVersion(command) <= control().version()
        && LogEntry.isRefusedForCopy(control(), codec.encode(command));
  }

  @Override
  public boolean needsAllMembers() {
    return rollout.blocksCommands();
  }

  @Override
  public boolean restartsMembers() {
    return rollout.hasOlderCode();
  }

  @Override
  public void onResult(ObservedStateMachine<Applied<R>> member, byte[] entry, Applied<R> result) {
    try {
      Outcome outcome = Outcome.of(member.delegate(), result);
      Draw<C> draw = sent.get(ledger.commandIn(entry));
      LogEntry applied = new LogEntry(member.lastApplied(), entry, draw);
      timeline.onApplied(applied, nowNanos(), outcome);
      TypedControl control = control();
      long deadline = control.deadlineMillis();
      boolean isOlder = rollout.isOlder(member.delegate());
      Outcome first = reference.onApplied(member, isOlder, entry, outcome);
      if (first != null && control.usesTime()) {
        outcomes.addTimedEntry(
            control.version(), applied.kind(control), deadline <= control.nowMillis());
      }
      if (first != null && draw != null) {
        // From the reference, because a member with the old code returns that code's classes.
        earlier.add(draw, draw.command(), first);
      }
      ledger.onApplied(entry, outcome, !isOlder && reference.isAtNewestVersion());
    } catch (RuntimeException e) {
      // Thrown on, it would look like a failure of the member, which has applied the entry.
      verdict.violated(
          Property.REFERENCE,
          "%s has applied %s, but without faults it fails: %s"
              .formatted(member.name(), member.lastCommand(), Verdict.describe(e)));
    }
  }

  @Override
  public void onImported(ObservedStateMachine<Applied<R>> member, long lastCommand) {
    reference.checkImport(member, lastCommand);
  }

  @Override
  public @Nullable String describeState(StateMachine<Applied<R>> machine) {
    String text = StateView.describe(machine);
    if (text == null && machine instanceof DurableStateMachine) {
      return ""; // it has no snapshot to fall back on; the report says that states were not
      // compared
    }
    hasComparedStates = reference.hasHadData();
    return text;
  }

  @Override
  public String stateFormat(StateMachine<Applied<R>> machine) {
    return rollout.isOlder(machine) ? "older" : "";
  }

  @Override
  public String stateAdvice() {
    return reference.upgradeAdvice();
  }

  @Override
  public Judgement judge(SortedMap<Long, byte[]> commands) {
    ledger.check();
    if (reference.hasReadings()) {
      try {
        reference.checkReadings();
      } catch (RuntimeException e) {
        verdict.violated(Property.REFERENCE, "a replay of the log fails: " + Verdict.describe(e));
      }
    }
    return Judgement.NONE;
  }

  @Override
  public List<String> checks() {
    List<String> marks = new ArrayList<>();
    marks.add(Check.REFERENCE.madeIf(reference.hasHadData()));
    marks.add(
        reference.hasInvariants()
            ? Check.INVARIANTS.madeIf(reference.hasCheckedInvariants())
            : Check.MODEL.missed());
    marks.add(Check.QUERIES.madeIf(reference.hasReadData()));
    marks.add(Check.STATES.madeIf(hasComparedStates));
    if (reference.hasTwin()) {
      marks.add(Check.TWIN.made());
    }
    if (rollout.isMove()) {
      marks.add(Check.MOVE.madeIf(reference.hasImportedData() && rollout.isComplete()));
    } else if (rollout.hasOlderCode() || rollout.hasVersions()) {
      marks.add(Check.UPGRADE.madeIf(rollout.hasUpgradedOnData()));
    }
    if (rollout.hasVersions()) {
      marks.add(Check.RAISE.madeIf(reference.hasRaisedOnData()));
    }
    if (!reference.hasHadData()) {
      marks.removeAll(
          List.of(
              Check.INVARIANTS.made(),
              Check.INVARIANTS.missed(),
              Check.TWIN.made(),
              Check.STATES.missed()));
    }
    return marks;
  }

  @Override
  public void close() {
    reference.close();
  }

  /** A command with an idempotency key. */
  private final class Write implements Question<Applied<R>> {
    private final Draw<C> draw;
    private final C command;
    private CallLedger.@Nullable Command call;

    Write(Draw<C> draw) {
      this.draw = draw;
      this.command = draw.command();
    }

    @Override
    public byte @Nullable [] command() {
      return null;
    }

    @Override
    public boolean isRequest() {
      return true;
    }

    @Override
    public boolean isRetried() {
      return true;
    }

    @Override
    public String describe() {
      return Payloads.describe(Values.text(command));
    }

    @Override
    public void called(long nanos) {
      call = call == null ? ledger.begin(describe()) : call;
      sent.put(call, draw);
    }

    @Override
    public CompletableFuture<Object> request(Instance<Applied<R>> instance) {
      return TypedClient.of(codec, instance.node())
          .withRetryTime(Duration.ZERO)
          .proposeOnce(Objects.requireNonNull(call).key(), command)
          .thenApply(applied -> applied);
    }

    @Override
    public void ended(long nanos, @Nullable Answer answer, boolean mayHaveEffect) {
      if (call == null) {
        return;
      }
      if (answer != null) {
        outcomes.add(
            command, answer.output() instanceof Rejection rejected ? rejected.code() : null);
        call.onAcknowledged(
            () ->
                answer.output() instanceof Rejection rejection
                    ? rejection.toString()
                    : Values.text(((Applied<?>) answer.output()).value()));
      } else if (!mayHaveEffect) {
        call.onRefused();
      }
    }
  }

  /** A linearizable read, with or without a query. */
  private final class Read implements Question<Applied<R>> {
    private final @Nullable QueryDraw<M> query;
    private long seenAtCall;

    Read(@Nullable QueryDraw<M> query) {
      this.query = query;
    }

    @Override
    public byte @Nullable [] command() {
      return null;
    }

    @Override
    public String describe() {
      return query == null ? "read" : query.describe();
    }

    @Override
    public void called(long nanos) {
      seenAtCall = ledger.seenIndex();
    }

    @Override
    @SuppressWarnings("unchecked") // all machines but the older code's come from the supplier of M
    public @Nullable Object query(StateMachine<Applied<R>> machine) {
      return query == null || rollout.isOlder(machine)
          ? null
          : Reading.take(describe(), this::ask, (M) machine);
    }

    private String ask(M machine) {
      try {
        return Values.text(Objects.requireNonNull(query).ask(machine));
      } catch (RejectedException e) {
        return new Rejection(e.code()).toString();
      } catch (Exception e) {
        // Wrapped, so that a RaftException does not pass for a refusal of the read.
        throw new IllegalStateException("the query threw " + e, e);
      }
    }

    @Override
    @SuppressWarnings("unchecked") // it comes from query
    public void ended(long nanos, @Nullable Answer answer, boolean mayHaveEffect) {
      if (answer != null) {
        ledger.onRead(describe(), seenAtCall, answer.index());
        if (answer.output() != null) {
          reference.onAnswered(answer.index(), (Reading<M>) answer.output());
        }
      }
    }
  }
}
