// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Runs scenarios for a given time, which they share equally, and prints their faults. */
final class Campaign {
  /** Longer than the waits inside a run, so that those report their own failure first. */
  private static final Duration RUN_LIMIT = Duration.ofMinutes(4);

  private static final int REPORTS_PER_FAULT = 3;
  private static final Duration PROGRESS_INTERVAL = Duration.ofMinutes(5);

  private final List<Totals> totals;
  private final Map<String, Integer> faults = new TreeMap<>();

  private static final class Totals {
    final Scenario scenario;
    final Map<CallLog.Outcome, Integer> calls = new EnumMap<>(CallLog.Outcome.class);
    long nanos;
    int runs;
    int failedRuns;

    Totals(Scenario scenario) {
      this.scenario = scenario;
    }
  }

  private Campaign(List<String> scenarios) {
    totals = scenarios.stream().map(Scenario::valueOf).map(Totals::new).toList();
  }

  /** Returns the faults. It ends early after a wanted fault, and after a run that hangs. */
  static Set<String> search(
      List<String> scenarios, Duration time, long firstSeed, Predicate<String> isWanted)
      throws InterruptedException {
    Campaign campaign = new Campaign(scenarios);
    long startNanos = System.nanoTime();
    long printedNanos = startNanos;
    long seed = firstSeed;
    while (campaign.runNext(seed++)
        && campaign.faults.keySet().stream().noneMatch(isWanted)
        && System.nanoTime() - startNanos < time.toNanos()) {
      if (System.nanoTime() - printedNanos > PROGRESS_INTERVAL.toNanos()) {
        printedNanos = System.nanoTime();
        campaign.printTotals("so far");
      }
    }
    campaign.printTotals("in total");
    return campaign.faults.keySet();
  }

  /** Returns whether the run has ended. */
  private boolean runNext(long seed) throws InterruptedException {
    Totals next = Collections.min(totals, Comparator.comparingLong(each -> each.nanos));
    Run run = new Run(seed);
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> run.fail("uncaught", failure));
    Pauses.draw();
    long startNanos = System.nanoTime();
    Thread director = run.start("director", random -> next.scenario.play(run));
    director.join(RUN_LIMIT.toMillis());
    boolean hasEnded = !director.isAlive();
    run.check(hasEnded, "the run hangs");
    next.nanos += System.nanoTime() - startNanos;
    next.runs++;
    run.calls.outcomes().forEach(outcome -> next.calls.merge(outcome, 1, Integer::sum));
    if (run.hasFailed()) {
      next.failedRuns++;
      report(next.scenario, seed, run);
    }
    if (!hasEnded) {
      printThreads();
    }
    return hasEnded;
  }

  private void report(Scenario scenario, long seed, Run run) {
    String name = RaceSearch.nameOf(scenario);
    boolean isNew = false;
    for (String fault : run.faults()) {
      isNew |= faults.merge(name + ": " + fault, 1, Integer::sum) <= REPORTS_PER_FAULT;
    }
    if (isNew) {
      System.out.printf("FAULT in %s, seed %d %s: %s%n", name, seed, run.settings(), run.faults());
      run.causes().forEach(cause -> cause.printStackTrace(System.out));
      Pauses.taken().forEach(pause -> System.out.println("  paused " + pause));
    }
  }

  private static void printThreads() {
    Thread.getAllStackTraces()
        .forEach(
            (thread, frames) -> {
              System.out.println(thread.getName() + " " + thread.getState());
              Stream.of(frames).forEach(frame -> System.out.println("    at " + frame));
            });
  }

  private void printTotals(String when) {
    for (Totals each : totals) {
      System.out.printf(
          "%-10s %6d runs, %d failed; calls: %s%n",
          RaceSearch.nameOf(each.scenario), each.runs, each.failedRuns, each.calls);
    }
    faults.forEach((fault, count) -> System.out.println(count + " times in " + fault));
    System.out.printf(
        "%s: %d runs, %d failed%n",
        when,
        totals.stream().mapToInt(each -> each.runs).sum(),
        totals.stream().mapToInt(each -> each.failedRuns).sum());
  }
}
