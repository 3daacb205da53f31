// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.spi.StateMachine;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares what the members return and answer in one run with a {@link Reference}. A machine on the
 * heap also gets a {@link Twin}.
 */
@NullMarked
public final class ReferenceCheck<R, M extends TypedMachine<?, R>> implements AutoCloseable {
  static final String NOT_DETERMINISTIC =
      "apply must depend on the state and the command alone: look for a local clock, random numbers, static fields and the order of a hash table";

  public static final String ASK_VERSION =
      "until the version is raised, the new code must behave as the old; ask version() first";

  public static final String IMPORT_ADVICE =
      "the import must store all of the old state as apply would, and both machines must change their state alike";

  /** A query's answer on a member that saw this time. */
  public record Reading<M>(
      String name, Function<M, String> query, long epochMillis, String answer) {
    /** Runs the query. Call it in a client's read. */
    public static <M> Reading<M> take(String name, Function<M, String> query, M machine) {
      long time = machine instanceof Timed timed ? timed.now().toEpochMilli() : 0;
      return new Reading<>(name, query, time, query.apply(machine));
    }

    @Override
    public String toString() {
      return answer;
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Step(byte[] entry, Outcome outcome) {}

  private final Supplier<? extends M> machines;
  private final @Nullable Supplier<? extends TypedMachine<?, ?>> olderMachines;
  private final List<Rule<M>> invariants;
  private final Warnings warnings;
  private final Verdict verdict;
  private final Reference<R, M> reference;
  private final NavigableMap<Long, Step> log = new TreeMap<>();

  /** By the index of the state that has answered. */
  private final Map<Long, List<Reading<M>>> readings = new LinkedHashMap<>();

  private @Nullable Twin twin;
  private boolean isTwinOlder;

  /** The description before the first command, with the rows that the schema inserts. */
  private List<String> initialLines = List.of();

  private boolean hasResults;
  private long firstDataIndex = Long.MAX_VALUE;
  private boolean hasImportedData;
  private boolean hasReadData;
  private boolean hasRaisedOnData;
  private boolean hasCheckedInvariants;

  /**
   * The reference comes from {@code machines}, and violations go to the verdict.
   *
   * @param olderMachines the code that the members start on, if it is not that of {@code machines}
   */
  public ReferenceCheck(
      Supplier<? extends M> machines,
      @Nullable Supplier<? extends TypedMachine<?, ?>> olderMachines,
      List<Rule<M>> invariants,
      Warnings warnings,
      Verdict verdict) {
    this.invariants = invariants;
    this.warnings = warnings;
    this.olderMachines = olderMachines;
    this.machines = machines;
    this.verdict = verdict;
    this.reference = new Reference<>(machines.get());
  }

  public M machine() {
    return reference.machine();
  }

  public boolean hasInvariants() {
    return !invariants.isEmpty();
  }

  /** False without invariants, and for as long as a kept release has run all commands. */
  public boolean hasCheckedInvariants() {
    return hasCheckedInvariants;
  }

  public boolean hasTwin() {
    return twin != null;
  }

  /** Whether the reference uses the highest application version that it supports. */
  public boolean isAtNewestVersion() {
    var control = TypedControl.find(reference.machine()).orElseThrow();
    return control.version() == control.supportedVersion();
  }

  /**
   * A member has just applied this entry. The first one to do so advances the reference, and gets
   * its outcome; the others get null.
   */
  public @Nullable Outcome onApplied(
      ObservedStateMachine<?> member, boolean isOlder, byte[] entry, Outcome got) {
    long index = member.lastApplied();
    boolean isFirst = !log.containsKey(index);
    if (isFirst) {
      log.put(index, new Step(entry, applyAndWatch(index, entry)));
      checkInvariants(entry);
    }
    Outcome expected = Objects.requireNonNull(log.get(index)).outcome();
    if (!got.agreesWith(expected)) {
      verdict.violated(
          Property.REFERENCE,
          "%s at index %s\n  gave %s on %s, which %s\n  and %s on %s without faults\n  %s"
              .formatted(
                  Payloads.describeEntry(reference.machine(), entry),
                  index,
                  Payloads.describe(got.text()),
                  member.name() + (isOlder ? " with the old code" : ""),
                  member.origin(),
                  Payloads.describe(expected.text()),
                  isOlder ? "the new code" : "the same machine",
                  advice(member, isOlder)));
    } else if (isFirst && Twin.supports(reference.machine())) {
      applyToTwin(index, entry, isOlder);
    }
    return isFirst ? expected : null;
  }

  private Outcome applyAndWatch(long index, byte[] entry) {
    TypedControl control = TypedControl.find(machine()).orElseThrow();
    int version = control.version();
    boolean migrates = control.migrationControl().isMigration(entry);
    boolean migratesData = migrates && hasData();
    if (!hasResults) {
      initialLines = Objects.requireNonNullElse(linesOf(machine()), List.of());
    }
    Outcome outcome = reference.apply(index, entry);
    hasResults |= outcome.kind() == Outcome.Kind.RESULT;
    hasRaisedOnData |= control.version() > version && (migrates ? migratesData : hasData());
    if (!hasHadData() && outcome.kind() == Outcome.Kind.RESULT && hasData()) {
      firstDataIndex = index;
    }
    return outcome;
  }

  /** Null if the machine cannot describe its state, as some cannot before their migrations. */
  private static @Nullable List<String> linesOf(StateMachine<?> machine) {
    try {
      String text = StateView.describe(machine);
      return text == null
          ? null
          : text.lines().filter(line -> !StateView.isSessionRow(line)).toList();
    } catch (RuntimeException e) {
      return null;
    }
  }

  /**
   * Whether the state now differs from the initial one. Without a description, any success counts.
   */
  public boolean hasData() {
    return hasData(machine());
  }

  private boolean hasData(StateMachine<?> machine) {
    return hasResults && !initialLines.equals(linesOf(machine));
  }

  public boolean hasHadData() {
    return firstDataIndex != Long.MAX_VALUE;
  }

  public boolean hasImportedData() {
    return hasImportedData;
  }

  public boolean hasRaisedOnData() {
    return hasRaisedOnData;
  }

  public boolean hasReadData() {
    return hasReadData;
  }

  private void checkInvariants(byte[] entry) {
    hasCheckedInvariants |= !invariants.isEmpty() && reference.areRulesDue();
    Rule.Breach breach = reference.firstBreach(invariants);
    if (breach != null) {
      verdict.violated(
          Property.INVARIANT,
          "after " + Payloads.describeEntry(machine(), entry) + ", " + breach.detail());
    }
  }

  private void onWarning(Warning warning) {
    if (warnings.isFatal(warning)) {
      verdict.violated(Property.OUTCOMES, warning.toString());
    } else {
      warnings.add(warning);
    }
  }

  /** The twin changes to the new code once a member with that code is the first at an entry. */
  private void applyToTwin(long index, byte[] entry, boolean isOlder) {
    boolean isUpgrade = twin != null && isTwinOlder && !isOlder;
    try {
      if (twin == null) {
        twin =
            new Twin(isOlder ? Objects.requireNonNull(olderMachines) : machines, this::onWarning);
        isTwinOlder = isOlder;
      } else if (isUpgrade) {
        twin.upgrade(machines);
        isTwinOlder = false;
      }
      twin.apply(index, entry);
      if (isUpgrade) {
        checkUpgradedState(twin.machine(), index);
      }
    } catch (AssertionError e) {
      verdict.violated(Property.REFERENCE, Twin.describe(e));
    }
  }

  /**
   * Members without a snapshot replay their whole log on the new code, and so agree with each
   * other. Only the twin is sure to have a state that the old code has built.
   */
  private void checkUpgradedState(TypedMachine<?, ?> upgraded, long index) {
    byte[] old = describe(upgraded);
    byte[] replayed = describe(reference.machine());
    if (!Arrays.equals(old, replayed)) {
      ColumnNames names = ColumnNames.of(machine());
      verdict.violated(
          Property.REFERENCE,
          "the old and the new code have built different states up to index %s%s%s\n  %s"
              .formatted(
                  index,
                  StateComparison.linesOnlyIn("after the upgrade", old, replayed, names),
                  StateComparison.linesOnlyIn("on the new code alone", replayed, old, names),
                  VersionAdvice.ofDifference(machine())));
    }
  }

  /**
   * Members import at different indexes, or replay the whole log. They stay equal only if each
   * import gives what the new machine builds from the commands up to that index.
   */
  public void checkImport(ObservedStateMachine<?> member, long index) {
    try (Reference<R, M> replay = new Reference<>(machines.get())) {
      log.headMap(index, true).forEach((at, step) -> replay.apply(at, step.entry()));
      hasImportedData |= firstDataIndex <= index && hasData(replay.machine());
      String difference =
          StateView.difference(
              "after the import", member.delegate(), "on the new machine alone", replay.machine());
      if (!difference.isEmpty()) {
        verdict.violated(
            Property.REFERENCE,
            "%s has imported another state than the new machine builds up to index %s:%s\n  %s"
                .formatted(member.name(), index, difference, IMPORT_ADVICE));
      }
    } catch (Exception e) {
      verdict.violated(
          Property.REFERENCE, "an imported state cannot be compared: " + Verdict.describe(e));
    }
  }

  private static byte[] describe(StateMachine<?> machine) {
    return String.valueOf(StateView.describe(machine)).getBytes(StandardCharsets.UTF_8);
  }

  /**
   * A further line for any difference in a run with an upgrade, or nothing. A state that the old
   * code has built may differ only later, when all members run the new code.
   */
  public String upgradeAdvice() {
    return olderMachines == null ? "" : "\n  " + VersionAdvice.ofEarlierDifference(machine());
  }

  private String advice(ObservedStateMachine<?> member, boolean isOlder) {
    if (isOlder) {
      return VersionAdvice.ofDifference(machine());
    }
    String lostState =
        member.hasRestored()
            ? "either a restart or restore loses a part of the state, or it is not deterministic.\n  "
            : "";
    String fields = InstanceFields.advice(machine());
    return (fields.isEmpty() ? lostState : fields) + NOT_DETERMINISTIC + upgradeAdvice();
  }

  /** A client has got this answer from the state at an index. It is checked after the run. */
  public void onAnswered(long index, Reading<M> reading) {
    readings.computeIfAbsent(index, any -> new ArrayList<>()).add(reading);
  }

  public boolean hasReadings() {
    return !readings.isEmpty();
  }

  /**
   * Replays the log in another reference, and repeats each query at its index and time. The first
   * reference cannot do that: it may be past the index when the query runs.
   */
  public void checkReadings() {
    try (Reference<R, M> replay = new Reference<>(machines.get())) {
      checkReadings(replay.machine(), 0);
      log.forEach(
          (index, step) -> {
            replay.apply(index, step.entry());
            checkReadings(replay.machine(), index);
          });
    }
  }

  private void checkReadings(M machine, long index) {
    for (Reading<M> reading : readings.getOrDefault(index, List.of())) {
      hasReadData = hasReadData || (index >= firstDataIndex && hasData(machine));
      TypedControl.find(machine)
          .orElseThrow()
          .runReads(
              reading.epochMillis(), () -> check(reading, index, reading.query().apply(machine)));
    }
  }

  private void check(Reading<M> reading, long index, String expected) {
    if (!expected.equals(reading.answer())) {
      int from = Math.max(0, mismatch(expected, reading.answer()) - Payloads.MAX_CHARACTERS / 2);
      String cut = from == 0 ? "" : "...";
      verdict.violated(
          Property.REFERENCE,
          ("%s after index %s\n  gave %s on a member\n  and %s on the same machine without faults\n"
                  + "  %sa query must depend on the replicated state alone: look for a field that a"
                  + " restart or restore loses, and for a local clock%s")
              .formatted(
                  reading.name(),
                  index,
                  cut + Payloads.describe(reading.answer().substring(from)),
                  cut + Payloads.describe(expected.substring(from)),
                  InstanceFields.advice(machine()),
                  upgradeAdvice()));
    }
  }

  private static int mismatch(String one, String other) {
    return Arrays.mismatch(one.toCharArray(), other.toCharArray());
  }

  @Override
  public void close() {
    reference.close();
  }
}
