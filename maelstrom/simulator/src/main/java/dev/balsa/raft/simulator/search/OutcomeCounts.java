// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.time.Payloads;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** How often each type of command has succeeded or been rejected, and {@code onTime} has run. */
@NullMarked
public final class OutcomeCounts {
  private static final String SUCCEEDED = "succeeded";

  /** A machine may put ids into its codes. */
  private static final int MAX_CODES = 10;

  private final SortedMap<String, SortedMap<String, Long>> counts = new TreeMap<>();

  /** Classes and enum constants, each with the name under which it is counted. */
  private final Map<Object, String> names = new LinkedHashMap<>();

  private final SortedMap<Integer, Long> onTimeCalls = new TreeMap<>();

  /** Counts an entry of a machine with time. A version with commands is listed even with 0. */
  public void addTimedEntry(int version, LogEntry.Kind kind, boolean wasDeadlineDue) {
    if (kind == LogEntry.Kind.COMMAND || (kind == LogEntry.Kind.TIME && wasDeadlineDue)) {
      onTimeCalls.merge(version, wasDeadlineDue ? 1L : 0L, Long::sum);
    }
  }

  /** Adds the calls of {@code onTime} in other runs. */
  public void addOnTimeCalls(OutcomeCounts others) {
    others.onTimeCalls.forEach((version, calls) -> onTimeCalls.merge(version, calls, Long::sum));
  }

  /** By application version. */
  public SortedMap<Integer, Long> onTimeCalls() {
    return onTimeCalls;
  }

  /** {@code code} is null for a command that has returned a result. */
  public void add(Object command, @Nullable String code) {
    Object type = command instanceof Enum<?> ? command : command.getClass();
    if (!names.containsKey(type)) {
      declareFamily(
          command instanceof Enum<?> constant ? constant.getDeclaringClass() : command.getClass());
    }
    SortedMap<String, Long> outcomes = declare(type);
    String outcome = code == null ? SUCCEEDED : "rejected as " + Payloads.describe(code);
    boolean fits = code == null || outcomes.size() < MAX_CODES || outcomes.containsKey(outcome);
    outcomes.merge(fits ? outcome : "rejected with other codes", 1L, Long::sum);
  }

  /** Lists the siblings in a sealed interface too, so that the report shows those never sent. */
  private void declareFamily(Class<?> type) {
    declareLeaves(type);
    for (Class<?> parent : type.getInterfaces()) {
      if (parent.isSealed() && !parent.getName().startsWith("java.")) {
        declareFamily(parent);
      }
    }
  }

  private void declareLeaves(Class<?> type) {
    if (type.isEnum()) {
      Arrays.stream(type.getEnumConstants()).forEach(this::declare);
    } else if (type.isSealed()) {
      Arrays.stream(type.getPermittedSubclasses()).forEach(this::declareLeaves);
    } else if (type.isRecord()) {
      declare(type);
    }
  }

  private SortedMap<String, Long> declare(Object type) {
    return counts.computeIfAbsent(
        names.computeIfAbsent(type, this::newName), name -> new TreeMap<>());
  }

  private String newName(Object type) {
    if (type instanceof Enum<?> constant) {
      return constant.getDeclaringClass().getSimpleName() + "." + constant.name();
    }
    Class<?> named = (Class<?>) type;
    return counts.containsKey(named.getSimpleName()) ? named.getName() : named.getSimpleName();
  }

  /** By type, and then by outcome. */
  public SortedMap<String, SortedMap<String, Long>> byType() {
    return counts;
  }

  /** Whether some type was sent, and has never succeeded. */
  boolean hasRejectedType() {
    return counts.values().stream()
        .anyMatch(outcomes -> !outcomes.isEmpty() && !outcomes.containsKey(SUCCEEDED));
  }

  /** Whether some type is mostly rejected, and has fewer successes than this. */
  boolean hasTypeBelow(int successes) {
    return counts.values().stream().anyMatch(outcomes -> isRare(outcomes, successes, 2));
  }

  /**
   * Whether fewer commands than {@code successes}, and fewer than one in {@code oneIn}, have
   * succeeded.
   */
  public static boolean isRare(SortedMap<String, Long> outcomes, int successes, int oneIn) {
    long succeeded = outcomes.getOrDefault(SUCCEEDED, 0L);
    return succeeded < successes
        && succeeded * oneIn < outcomes.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Warns of each type that was sent, and has succeeded neither here nor in the other runs. */
  public void warnOfRejectedTypes(OutcomeCounts others, Warnings warnings, boolean isDerived) {
    String remedy =
        isDerived
            ? "Supply components that the machine accepts, with values(record, name, chance -> ...)."
            : "Draw its names from a small range, and take ids that the machine assigns from chance.earlierResult.";
    names.forEach(
        (type, name) -> {
          SortedMap<String, Long> outcomes = Objects.requireNonNull(counts.get(name));
          if (!outcomes.isEmpty()
              && !outcomes.containsKey(SUCCEEDED)
              && !others.declare(type).containsKey(SUCCEEDED)) {
            warnings.add(
                new Warning(
                    name + " is always rejected",
                    text(outcomes) + ".\nSo its effect is never tested. " + remedy));
          }
        });
  }

  /** Such as "40 succeeded, 2 rejected as full". */
  public static String text(SortedMap<String, Long> outcomes) {
    return outcomes.entrySet().stream()
        .sorted(Comparator.comparing(outcome -> !outcome.getKey().equals(SUCCEEDED)))
        .map(outcome -> String.format(Locale.ROOT, "%,d %s", outcome.getValue(), outcome.getKey()))
        .collect(Collectors.joining(", "));
  }
}
