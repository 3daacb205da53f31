// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.search.OutcomeCounts;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Many runs in figures.
 *
 * @param seeds how many seeds were run
 * @param vacuous in how many of them too little happened, see {@link SeedResult#isVacuous}
 * @param events how many events there were
 * @param virtualNanos how long the worlds existed, in all
 * @param acknowledged proposals that got their result, which may be a rejection
 * @param reads linearizable reads that were answered
 * @param refused operations that were refused for certain
 * @param unknown operations of unknown outcome
 * @param leaders in how many terms somebody led
 * @param crashes how often a member crashed
 * @param faults how many faults of each kind there were, apart from what befell single messages
 * @param marks in how many seeds each rare situation came about
 * @param uncheckedRejections rejections that were not compared with a prediction, because the model
 *     is not a {@link RejectingModel}
 * @param outcomes for a {@link TypedSimulation}: by type of command, how many of the clients' calls
 *     ended as {@code succeeded} or {@code rejected as CODE}. A type that was never sent has none
 * @param warnings for a {@link TypedSimulation}: the likely mistakes that were not allowed
 * @param onTimeCalls for a {@link TypedSimulation} of a machine with time: by application version,
 *     how often {@code onTime} ran in the search and in the seeds, counted once per log entry
 */
public record SimulationReport(
    long seeds,
    long vacuous,
    long events,
    long virtualNanos,
    long acknowledged,
    long reads,
    long refused,
    long unknown,
    long leaders,
    long crashes,
    SortedMap<String, Long> faults,
    SortedMap<String, Long> marks,
    long uncheckedRejections,
    SortedMap<String, SortedMap<String, Long>> outcomes,
    List<String> warnings,
    SortedMap<Integer, Long> onTimeCalls) {
  /** No run yet. */
  public static final SimulationReport NONE =
      new SimulationReport(
          0,
          0,
          0,
          0,
          0,
          0,
          0,
          0,
          0,
          0,
          new TreeMap<>(),
          new TreeMap<>(),
          0,
          new TreeMap<>(),
          List.of(),
          new TreeMap<>());

  public SimulationReport {
    faults = Collections.unmodifiableSortedMap(new TreeMap<>(faults));
    marks = Collections.unmodifiableSortedMap(new TreeMap<>(marks));
    outcomes = new TreeMap<>(outcomes);
    outcomes.replaceAll((type, counts) -> Collections.unmodifiableSortedMap(new TreeMap<>(counts)));
    outcomes = Collections.unmodifiableSortedMap(outcomes);
    warnings = List.copyOf(warnings);
    onTimeCalls = Collections.unmodifiableSortedMap(new TreeMap<>(onTimeCalls));
  }

  /** The names of all rare situations that are looked for: those that the rules allow. */
  public static List<String> allMarks() {
    return Marks.all();
  }

  /**
   * The seeds whose history was not fully checked against the model, because the search for a
   * linearization ran out of budget. They also count as vacuous. Only retried or typed calls can
   * cause this: any other history is checked against the committed log.
   */
  public long undecided() {
    return marks.getOrDefault(Marks.UNDECIDED, 0L);
  }

  /**
   * In how many seeds a promise was not checked, by reason. Each reason is a limit of the library
   * that the manual names. A seed can have several.
   */
  public SortedMap<String, Long> excused() {
    return reasons(Excuse.PREFIX);
  }

  /**
   * In how many seeds a fault was not injected, or replaced by a milder one, by reason. The manual
   * explains each reason, and {@link SeedResult#withheld} has the number of faults.
   */
  public SortedMap<String, Long> withheld() {
    return reasons(Withheld.PREFIX);
  }

  private SortedMap<String, Long> reasons(String prefix) {
    SortedMap<String, Long> reasons = new TreeMap<>();
    marks.forEach(
        (mark, count) -> {
          if (mark.startsWith(prefix)) {
            reasons.put(mark.substring(prefix.length()), count);
          }
        });
    return Collections.unmodifiableSortedMap(reasons);
  }

  /**
   * The enabled fault kinds that took effect in no seed, sorted by name: the service was not tested
   * against them. {@code torn-database-write} means that no crash left part of a durable state
   * machine's writes.
   */
  public List<String> faultsWithoutEffect() {
    return marks.entrySet().stream()
        .filter(mark -> mark.getKey().startsWith(Marks.NO_EFFECT) && mark.getValue() == seeds)
        .map(mark -> mark.getKey().substring(Marks.NO_EFFECT.length()))
        .toList();
  }

  /**
   * By feature, such as {@code leases} or {@code shards}: the injected fault kinds that took effect
   * in no seed that had it on. A feature that no seed had on is left out, and so is one that met
   * all.
   */
  public SortedMap<String, List<String>> pairsThatNeverMet() {
    List<String> kinds =
        FaultKind.all().stream()
            .map(Object::toString)
            .filter(kind -> faults.getOrDefault(kind, 0L) > 0)
            .sorted()
            .toList();
    SortedMap<String, List<String>> pairs = new TreeMap<>();
    for (Feature feature : Feature.values()) {
      List<String> unmet =
          kinds.stream()
              .filter(kind -> !marks.containsKey(Marks.met(kind, feature.toString())))
              .toList();
      if (!unmet.isEmpty() && unmet.size() < kinds.size()) {
        pairs.put(feature.toString(), unmet);
      }
    }
    return Collections.unmodifiableSortedMap(pairs);
  }

  /** The features that met no fault at all, because no seed with faults had them on. */
  public List<String> featuresThatMetNoFault() {
    return Arrays.stream(Feature.values())
        .map(Feature::toString)
        .filter(
            feature ->
                faults.keySet().stream()
                    .noneMatch(kind -> marks.containsKey(Marks.met(kind, feature))))
        .toList();
  }

  /** These runs and one more. */
  public SimulationReport plus(SeedResult result) {
    SortedMap<String, Long> all = new TreeMap<>(faults);
    result.faults().forEach((kind, count) -> all.merge(kind, count, Long::sum));
    SortedMap<String, Long> reached = new TreeMap<>(marks);
    result.marks().forEach(mark -> reached.merge(mark, 1L, Long::sum));
    return new SimulationReport(
        seeds + 1,
        vacuous + (result.isVacuous() ? 1 : 0),
        events + result.events(),
        virtualNanos + result.virtualNanos(),
        acknowledged + result.acknowledged(),
        reads + result.reads(),
        refused + result.refused(),
        unknown + result.unknown(),
        leaders + result.leaders(),
        crashes + result.crashes(),
        all,
        reached,
        uncheckedRejections + result.uncheckedRejections(),
        outcomes,
        warnings,
        onTimeCalls);
  }

  /** With what a typed simulation adds. The excuses apply to all of its seeds. */
  SimulationReport with(OutcomeCounts counts, List<String> newWarnings, List<Excuse> excuses) {
    SortedMap<String, Long> reached = new TreeMap<>(marks);
    excuses.forEach(excuse -> reached.put(excuse.toString(), seeds));
    return new SimulationReport(
        seeds,
        vacuous,
        events,
        virtualNanos,
        acknowledged,
        reads,
        refused,
        unknown,
        leaders,
        crashes,
        faults,
        reached,
        uncheckedRejections,
        counts.byType(),
        newWarnings,
        counts.onTimeCalls());
  }

  /** A few lines on what was tested, and what was not. The accessors have the details. */
  @Override
  public String toString() {
    return ReportText.of(this);
  }
}
