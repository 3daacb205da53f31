// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Runs consecutive seeds until the time is over, and prints each failure as it occurs. A seed also
 * fails if it throws, hangs, or reaches a state that should be impossible.
 *
 * <p><b>Threads.</b> Each job runs seeds on a thread of its own. This object's monitor guards the
 * counts and the output.
 */
@NullMarked
final class TimedSearch {
  private final PrintWriter out;
  private final LongFunction<SeedResult> simulation;
  private final LongFunction<String> profileOf;
  private final LongFunction<String> replayHint;
  private final LongConsumer onEnded;
  private final Map<String, Long> vacuous = new TreeMap<>();
  private final Map<String, Long> withheld = new TreeMap<>();
  private final Set<Long> running = new TreeSet<>();
  private final Set<String> profiles = new TreeSet<>();
  private SimulationReport report = SimulationReport.NONE;
  private long next;
  private long failures;

  TimedSearch(
      PrintWriter out,
      LongFunction<SeedResult> simulation,
      LongFunction<String> profileOf,
      LongFunction<String> replayHint,
      LongConsumer onEnded) {
    this.out = out;
    this.simulation = simulation;
    this.profileOf = profileOf;
    this.replayHint = replayHint;
    this.onEnded = onEnded;
  }

  /**
   * Returns whether all seeds passed.
   *
   * @param mayStart whether there is still time for this seed
   * @param timeout for the whole search; the seeds that still run then count as hung
   */
  boolean run(long firstSeed, int jobs, LongPredicate mayStart, Duration timeout)
      throws InterruptedException {
    next = firstSeed;
    ExecutorService threads = Executors.newFixedThreadPool(jobs, Jobs::daemon);
    for (int job = 0; job < jobs; job++) {
      threads.execute(() -> work(mayStart));
    }
    threads.shutdown();
    threads.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS);
    return finish(firstSeed);
  }

  synchronized SimulationReport report() {
    return report;
  }

  private void work(LongPredicate mayStart) {
    for (OptionalLong seed = take(mayStart); seed.isPresent(); seed = take(mayStart)) {
      try {
        onResult(simulation.apply(seed.getAsLong()));
      } catch (IOException | RuntimeException | Error e) {
        onFailure(seed.getAsLong(), "the simulator threw " + Verdict.describe(e));
      }
      onEnded.accept(seed.getAsLong());
    }
  }

  private synchronized OptionalLong take(LongPredicate mayStart) {
    if (!mayStart.test(next)) {
      return OptionalLong.empty();
    }
    running.add(next);
    profiles.add(profileOf.apply(next));
    return OptionalLong.of(next++);
  }

  private synchronized void onResult(SeedResult result) throws IOException {
    running.remove(result.seed());
    report = report.plus(result);
    result.withheld().forEach((why, count) -> withheld.merge(why, count, Long::sum));
    if (result.isVacuous()) {
      vacuous.merge(profileOf.apply(result.seed()), 1L, Long::sum);
    }
    List<String> impossible = result.marks().stream().filter(Marks::isImpossible).toList();
    if (result.violation() != null) {
      String summary = Verdict.summary(result.violation());
      onFailure(result.seed(), summary + "\nthe last events are in " + Simulation.write(result));
    } else if (!impossible.isEmpty()) {
      onFailure(result.seed(), "reached an impossible state: " + String.join(", ", impossible));
    }
  }

  private synchronized void onFailure(long seed, String problem) {
    running.remove(seed);
    failures++;
    out.println("FAILED " + profileOf.apply(seed) + ", seed " + seed + ": " + problem);
    out.println(replayHint.apply(seed));
    out.flush();
  }

  private synchronized boolean finish(long firstSeed) {
    List.copyOf(running).forEach(seed -> onFailure(seed, "it did not end"));
    Map<String, Long> seeds = report.withheld();
    withheld.forEach(
        (why, count) ->
            out.printf("withheld %s times in %s seeds: %s%n", count, seeds.get(why), why));
    StringJoiner totals = new StringJoiner(", ");
    for (Excuse.Total total : Excuse.Total.values()) {
      totals.add(total + " " + printExemptions(total));
    }
    vacuous.forEach((name, count) -> out.println("vacuous in " + count + " seeds: " + name));
    long exemptions = report.excused().values().stream().mapToLong(Long::longValue).sum();
    out.printf(
        "seeds %s, profiles %s, vacuous %s, undecided %s, failures %s, exemptions %s (%s), withheld %s%n",
        next - firstSeed,
        profiles.size(),
        report.vacuous(),
        report.undecided(),
        failures,
        exemptions,
        totals,
        withheld.values().stream().mapToLong(Long::longValue).sum());
    return failures == 0;
  }

  /** Prints a line for each reason that belongs to this total, and returns their sum. */
  private long printExemptions(Excuse.Total total) {
    long sum = 0;
    for (Excuse excuse : Excuse.values()) {
      long count = report.marks().getOrDefault(Excuse.PREFIX + excuse.reason(), 0L);
      if (excuse.total() == total && count > 0) {
        out.printf("excused in %s seeds: %s (%s)%n", count, excuse.reason(), total);
        sum += count;
      }
    }
    return sum;
  }
}
