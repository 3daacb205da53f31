// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import static java.util.stream.Collectors.joining;

import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.search.LogEntry.Kind;
import dev.balsa.raft.simulator.service.ColumnNames;
import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.service.ReadCheck;
import dev.balsa.raft.simulator.service.Reference;
import dev.balsa.raft.simulator.service.RejectionCheck;
import dev.balsa.raft.simulator.service.ResultTypes;
import dev.balsa.raft.simulator.service.Rule;
import dev.balsa.raft.simulator.service.SharingCheck;
import dev.balsa.raft.simulator.service.StateView;
import dev.balsa.raft.simulator.service.Twin;
import dev.balsa.raft.simulator.service.Values;
import dev.balsa.raft.simulator.service.VersionAdvice;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies entries to a new machine, without a host or faults, until one fails a check. */
@NullMarked
final class Replay<R, M extends TypedMachine<?, R>> implements AutoCloseable {
  private static final String OLD_ANSWER = "old answer";

  /**
   * Why an entry has failed.
   *
   * @param key equal for failures of one cause, so that shrinking does not drift to another
   */
  record Failure(Property property, String key, String detail) {
    boolean needsTwin() {
      return property == Property.REFERENCE || key.equals(Twin.SPLIT_WARNING);
    }

    boolean isInRead() {
      return property == Property.INVARIANT || key.equals(OLD_ANSWER);
    }

    boolean isWarning() {
      return property == Property.OUTCOMES;
    }
  }

  /** An applied entry, and the time and application version after it. No outcome if it threw. */
  record Step(
      LogEntry entry,
      Kind kind,
      @Nullable Outcome outcome,
      long nowMillis,
      int version,
      boolean hasFiredDeadline) {}

  final M machine;
  final TypedControl control;
  final List<Step> steps = new ArrayList<>();
  final EarlierResults earlier;
  @Nullable Failure failure;

  /** The index from which all members run the new code; 0 if they do from the start. */
  long upgradeIndex;

  @Nullable UpgradeCheck<R, M> upgrade;

  private final MachineSpec<R, M> spec;
  private final Reference<R, M> reference;
  private final boolean usesTwin;
  private final boolean checksReads;
  private final ReadCheck reads;
  private final SharingCheck sharing;
  private final Set<Draw<?>> repeated = new LinkedHashSet<>();
  private List<QueryDraw<M>> lastQueries = List.of();
  private @Nullable Twin twin;

  /** {@code checksReads} compares the state around the queries of every step, which is slow. */
  Replay(MachineSpec<R, M> spec, boolean wantsTwin, boolean checksReads) {
    this.checksReads = checksReads;
    this.spec = spec;
    this.machine = spec.machines().get();
    this.control = TypedControl.find(machine).orElseThrow();
    this.earlier = new EarlierResults(control::nowMillis);
    this.reference = new Reference<>(machine);
    this.usesTwin = wantsTwin && isOnHeap();
    this.reads = new ReadCheck(this::onWarning, spec.warnings()::note);
    this.sharing = new SharingCheck(control, this::onWarning, spec.warnings()::note);
  }

  /**
   * Has the previous release, if any, apply the entries below this index too. Before the first
   * entry.
   */
  void upgradeAt(long index) {
    upgradeIndex = index;
    if (index > 0 && spec.older() != null) {
      upgrade = new UpgradeCheck<>(spec, spec.older(), machine);
    }
  }

  void maybeUpgrade() {
    if (upgrade != null && failure == null) {
      onDifference("old state", upgrade.upgrade());
    }
  }

  private void checkOldRelease(LogEntry entry, Outcome outcome) {
    UpgradeCheck<R, M> old = upgrade;
    if (old != null) {
      onDifference("old result", old.apply(entry, outcome));
      if (reference.hasRunUserCode()) {
        lastQueries.forEach(query -> onDifference(OLD_ANSWER, old.ask(query)));
      }
    }
  }

  private void onDifference(String key, @Nullable String detail) {
    if (detail != null) {
      fail(Property.REFERENCE, key, detail);
    }
  }

  /** A group refuses a command for as long as any code that may run it cannot decode it. */
  boolean admits(byte[] command) {
    return (upgrade == null || upgrade.allows(command))
        && !LogEntry.isRefusedForCopy(control, command);
  }

  boolean isOnHeap() {
    return Twin.supports(machine);
  }

  /** Applies an entry at the next index. */
  @Nullable Outcome append(byte[] bytes) {
    return append(bytes, null);
  }

  @Nullable Outcome append(byte[] bytes, @Nullable Draw<?> draw) {
    return apply(new LogEntry(steps.size() + 1L, bytes, draw));
  }

  /** Applies an entry of a longer run. A command that used its results gets those of this run. */
  void repeat(LogEntry entry) {
    Draw<?> draw = entry.draw();
    Draw.Repeated changed = draw == null ? null : draw.repeat(earlier, control.version());
    if (draw == null || changed == null) {
      apply(entry);
    } else if (repeated.add(draw)) { // without its key, a retry would run twice
      apply(new LogEntry(entry.index(), LogEntry.plain(changed.bytes()), draw), changed.command());
    }
  }

  /** Returns null if the entry has thrown. After a failure it does nothing. */
  @Nullable Outcome apply(LogEntry entry) {
    return apply(entry, entry.draw() == null ? null : entry.draw().command());
  }

  private @Nullable Outcome apply(LogEntry entry, @Nullable Object command) {
    if (entry.index() >= upgradeIndex) {
      maybeUpgrade();
    }
    if (failure != null) {
      return null;
    }
    Kind kind = entry.kind(control);
    long deadline = control.deadlineMillis();
    Outcome outcome = null;
    try {
      RejectionCheck before = kind == Kind.COMMAND ? new RejectionCheck(machine) : null;
      outcome = reference.apply(entry.index(), entry.bytes());
      if (before != null && outcome.kind() == Outcome.Kind.REJECTION) {
        onWarning(before.onRejected(entry.bytes(), outcome.code()));
      }
      if (entry.draw() != null && command != null) {
        earlier.add(entry.draw(), command, outcome);
        checkResult(entry, command, outcome);
      }
      checkMigration();
      checkRules();
      checkQueries(entry.index());
      checkTwin(entry);
      checkOldRelease(entry, outcome);
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      Throwable cause = Verdict.causes(e).reduce(e, (outer, inner) -> inner);
      fail(Property.NO_FAILURE, cause.getClass().getName(), Verdict.describe(e));
    }
    long now = machine instanceof Timed timed ? timed.now().toEpochMilli() : 0;
    // With an absolute time, an entry means the same after earlier ones are removed.
    LogEntry kept = kind == Kind.TIME ? new LogEntry(entry.index(), timeEntryAt(now), null) : entry;
    steps.add(new Step(kept, kind, outcome, now, control.version(), deadline <= now));
    return outcome;
  }

  /** As a leader's entry, it is not exact at a version whose copy has been deleted. */
  byte[] timeEntryAt(long millis) {
    return control.version() < control.oldestRunnableVersion()
        ? control.timeEntry(0, millis)
        : control.exactTimeEntry(0, millis);
  }

  /** Makes the checks that are due after the last entry. No entry may follow. */
  void finish() {
    maybeUpgrade();
    if (failure == null) {
      sharing.check();
      lastQueries.forEach(query -> reads.runLater(machine, query.name(), () -> query.ask(machine)));
    }
  }

  private void checkResult(LogEntry entry, Object command, Outcome outcome) {
    String mismatch = ResultTypes.mismatch(machine, entry.bytes(), outcome::value);
    if (mismatch != null) {
      fail(Property.OUTCOMES, mismatch, mismatch);
    }
    sharing.keepResult(command, outcome.value());
  }

  /** Without a cluster a query has no answer to compare with, but it must not throw. */
  private void checkQueries(long index) {
    if (!reference.hasRunUserCode()) {
      return;
    }
    // By the index, so that a step keeps its queries when others are removed.
    SeededRandom random = SeededRandom.ofSeed(index);
    lastQueries =
        spec.queries().stream()
            .map(each -> each.next(random, earlier::pick, earlier.newContext()))
            .toList();
    for (QueryDraw<M> query : lastQueries) {
      Rule<M> rule = new Rule<>(query.describe(), any -> answers(query));
      Supplier<Rule.@Nullable Breach> read = () -> Rule.firstBreach(List.of(rule), machine);
      Rule.Breach breach = checksReads ? reads.run(machine, query.name(), read) : read.get();
      if (breach != null) {
        fail(Property.INVARIANT, query.name(), breach.detail());
      }
    }
  }

  private boolean answers(QueryDraw<M> query) throws Exception {
    try {
      Object answer = query.ask(machine);
      // A test's own function may look at the live state, but a service's answer goes to a client.
      if (checksReads && query.request() != null) {
        sharing.keepAnswer(query.request(), answer);
      }
    } catch (RejectedException expected) {
      // an answer too
    }
    return true;
  }

  private void onWarning(@Nullable Warning warning) {
    if (warning == null) {
      return;
    }
    if (spec.warnings().isFatal(warning)) {
      fail(Property.OUTCOMES, warning.name(), warning.toString());
    } else {
      spec.warnings().add(warning);
    }
  }

  private void checkMigration() {
    String refusal = control.migrationControl().refusal();
    if (refusal == null) {
      return;
    }
    boolean hasCommands = steps.stream().anyMatch(step -> step.kind() == Kind.COMMAND);
    if (!hasCommands || !spec.warnings().allowsRefusal(control.supportedVersion())) {
      String advice = hasCommands ? Warnings.refusalAdvice(control.supportedVersion()) : "";
      fail(Property.NO_FAILURE, "migration", "the migration is refused: " + refusal + advice);
    }
  }

  /** For a failure before the raise; otherwise empty. */
  String versionAdvice() {
    int version = control.version();
    boolean mayLackGuard = !steps.isEmpty() && steps.get(steps.size() - 1).kind() != Kind.OTHER;
    return !mayLackGuard || spec.oldestVersion() == 0 || version >= control.supportedVersion()
        ? ""
        : "\n" + VersionAdvice.ofFailure(machine, failure != null && failure.isInRead());
  }

  private void checkRules() {
    Rule.Breach breach = reference.firstBreach(spec.rules());
    if (breach != null) {
      fail(Property.INVARIANT, breach.name(), breach.detail());
    }
  }

  /** Its warnings of rejections would repeat those of {@link #apply}. */
  private void onTwinWarning(Warning warning) {
    if (warning.name().equals(Twin.SPLIT_WARNING)) {
      onWarning(warning);
    }
  }

  private void checkTwin(LogEntry entry) {
    if (!usesTwin) {
      return;
    }
    try {
      if (twin == null) {
        twin = new Twin(spec.machines(), this::onTwinWarning);
      }
      twin.apply(entry.index(), entry.bytes());
      if (spec.comparesAnswers() && failure == null && reference.hasRunUserCode()) {
        for (QueryDraw<M> query : lastQueries) {
          twin.requireSameAnswer(
              other -> answerText(query, other), control.nowMillis(), answerText(query, machine));
        }
      }
    } catch (AssertionError e) {
      fail(Property.REFERENCE, "twin", Twin.describe(e));
    }
  }

  /** As a seed compares it, which ignores the order of sets and maps. */
  @SuppressWarnings("unchecked") // the twin's machines come from the same supplier
  private String answerText(QueryDraw<M> query, Object asked) {
    try {
      return Values.text(query.ask((M) asked));
    } catch (RejectedException e) {
      return "rejection " + e.code();
    } catch (Exception e) {
      return e.getClass().getName();
    }
  }

  private void fail(Property property, String key, String detail) {
    if (failure == null) {
      failure = new Failure(property, key, detail);
    }
  }

  /** Empty if the machine cannot describe it, which may be so after a failure. */
  Optional<String> describeState() {
    try {
      return Optional.ofNullable(StateView.describe(machine));
    } catch (RuntimeException e) {
      return Optional.empty();
    }
  }

  /** As {@link #describeState}, with the names of a table's columns. */
  Optional<String> showState() {
    return describeState()
        .map(text -> text.lines().map(ColumnNames.of(machine)::label).collect(joining("\n")));
  }

  @Override
  public void close() {
    try (reference) {
      if (upgrade != null) {
        upgrade.close();
      }
    }
  }
}
