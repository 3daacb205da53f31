// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Check;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.Figures;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Nemesis;
import dev.balsa.raft.simulator.nemesis.Strike;
import dev.balsa.raft.simulator.service.Judgement;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What happened in the run of one seed.
 *
 * @param seed the seed
 * @param violation the promise that was broken, and how; null if all were kept
 * @param traceHash 16 hex digits over every event: equal for equal runs
 * @param events how many events there were
 * @param virtualNanos how long the world existed
 * @param acknowledged proposals that got their result, which may be a rejection
 * @param reads linearizable reads that were answered
 * @param refused operations that were refused for certain
 * @param unknown operations of unknown outcome
 * @param leaders in how many terms somebody led
 * @param crashes how often a member crashed
 * @param faults how many faults of each kind there were, apart from what befell single messages
 * @param marks which rare situations came about, by their names
 * @param strikes the harm that was planned, a line each, as {@link Faults#exactly} takes it
 * @param picture a page that shows what in the clients' history is wrong; null if there is none
 * @param lastEvents the last events, a line each
 * @param uncheckedRejections see {@link SimulationReport#uncheckedRejections}
 * @param withheld how many faults were not injected, by reason; see {@link
 *     SimulationReport#withheld}
 */
public record SeedResult(
    long seed,
    String violation,
    String traceHash,
    long events,
    long virtualNanos,
    long acknowledged,
    long reads,
    long refused,
    long unknown,
    long leaders,
    long crashes,
    SortedMap<String, Long> faults,
    SortedSet<String> marks,
    List<String> strikes,
    String picture,
    String lastEvents,
    long uncheckedRejections,
    SortedMap<String, Long> withheld) {

  public SeedResult {
    faults = Collections.unmodifiableSortedMap(new TreeMap<>(faults));
    marks = Collections.unmodifiableSortedSet(new TreeSet<>(marks));
    strikes = List.copyOf(strikes);
    withheld = Collections.unmodifiableSortedMap(new TreeMap<>(withheld));
  }

  /** What a run must bring about to count. */
  static final int MIN_OPERATIONS = Figures.MIN_OPERATIONS;

  private static final int KEPT_LINES = 2_000;

  static SeedResult of(
      long seed, Cluster<?> world, Faults faults, Nemesis nemesis, Judgement judgement) {
    Figures figures = world.figures();
    var violation = world.verdict().violation();
    ProfileBudgets.count(world, faults, nemesis);
    SortedSet<String> marks = world.marks().reached();
    nemesis.withoutEffect(faults.enabled()).forEach(kind -> marks.add(Marks.NO_EFFECT + kind));
    for (FaultKind kind : nemesis.begun().keySet()) {
      for (Feature feature : Feature.values()) {
        if (world.has(feature) && !marks.contains(Marks.NO_EFFECT + kind)) {
          marks.add(Marks.met(kind.toString(), feature.toString()));
        }
      }
    }
    if (!faults.needsLeaderChange() && (faults.enabled().isEmpty() || !nemesis.begun().isEmpty())) {
      marks.add(Marks.ON_TARGET);
    }
    // Without a command, all states were empty.
    if (world instanceof World<?> service && service.figures().acknowledged() > 0) {
      marks.addAll(service.conversation().checks());
    }
    if (judgement.isUndecided()) {
      marks.add(Marks.UNDECIDED);
      marks.remove(Check.MODEL.made());
    }
    SortedMap<String, Long> counts = new TreeMap<>(faults(nemesis));
    counts.putAll(world.levels().events());
    counts.putAll(world.replacements().counts());
    return new SeedResult(
        seed,
        violation == null ? null : violation.toString(),
        world.trace().hash(),
        world.trace().count(),
        world.scheduler().now(),
        figures.acknowledged(),
        figures.reads(),
        figures.refused(),
        figures.unknown(),
        world.leaders(),
        world.crashes(),
        counts,
        marks,
        nemesis.strikes().stream().map(Strike::toString).toList(),
        judgement.picture(),
        world.trace().last(violation == null ? 0 : KEPT_LINES),
        judgement.uncheckedRejections(),
        world.marks().withheld());
  }

  /** Programs look the faults of a sharded run up by these names too. */
  private static final Map<String, List<FaultKind>> SHARDED_NAMES =
      Map.of(
          "kill", List.of(FaultKind.CRASH, FaultKind.LEADER_CRASH),
          "power-loss", List.of(FaultKind.CRASH_AT_IO),
          "cluster-power-loss", List.of(FaultKind.POWER_CUT, FaultKind.TORN_POWER_CUT),
          "partition", List.of(FaultKind.ISOLATION, FaultKind.HALVES),
          "message-loss", List.of(FaultKind.LOSS),
          "message-delay", List.of(FaultKind.DELAY),
          "pause", List.of(FaultKind.PAUSE),
          "empty-disk", List.of(FaultKind.EMPTY_DISK),
          "database-crash", List.of(FaultKind.CRASH_IN_APPLY, FaultKind.CRASH_IN_MAINTENANCE));

  /** With the events that a sharded run counts, and its timeline before the last events. */
  SeedResult with(SortedMap<String, Long> counts, String timeline) {
    SortedMap<String, Long> all = new TreeMap<>(faults);
    all.putAll(counts);
    SortedSet<String> reached = new TreeSet<>(marks);
    if (acknowledged > 0) {
      reached.addAll(List.of(Check.MODEL.made(), Check.STATES.made()));
    }
    if (marks.contains(Marks.UNDECIDED)) {
      reached.remove(Check.MODEL.made());
    }
    counts.forEach((kind, count) -> reached.add(count == 0 ? Marks.NO_EFFECT + kind : kind));
    SHARDED_NAMES.forEach(
        (name, kinds) -> {
          long count =
              kinds.stream()
                  .filter(kind -> !marks.contains(Marks.NO_EFFECT + kind))
                  .mapToLong(kind -> faults.getOrDefault(kind.toString(), 0L))
                  .sum();
          all.put(name, count);
          if (count > 0) {
            reached.add(name);
          }
        });
    return new SeedResult(
        seed,
        violation,
        traceHash,
        events,
        virtualNanos,
        acknowledged,
        reads,
        refused,
        unknown,
        leaders,
        crashes,
        all,
        reached,
        strikes,
        picture,
        violation == null ? lastEvents : timeline + "\n\n" + lastEvents,
        uncheckedRejections,
        withheld);
  }

  private static SortedMap<String, Long> faults(Nemesis nemesis) {
    SortedMap<String, Long> faults = new TreeMap<>();
    nemesis.begun().forEach((kind, count) -> faults.put(kind.toString(), count));
    return faults;
  }

  /**
   * Whether the run missed what its faults are for, so that it proves little: fewer than {@value
   * #MIN_OPERATIONS} proposals and reads succeeded, its history was too hard for the search that
   * must check it, or its leader never changed. The last does not count if nothing was to fail, or
   * if the faults are a scenario without leadership transfers, such as a deaf follower, which did
   * take place.
   */
  public boolean isVacuous() {
    return acknowledged + reads < MIN_OPERATIONS
        || (leaders < 2 && !marks.contains(Marks.ON_TARGET))
        || marks.contains(Marks.UNDECIDED);
  }
}
