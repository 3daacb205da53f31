// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.nemesis;

import dev.balsa.raft.harness.process.Cluster;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Lets faults begin and end, a step about every interval; several may be under way at once.
 *
 * <p><b>Threads.</b> {@link #run} on one, {@link #events} by any.
 */
public final class Nemesis {
  /**
   * A fault, from its beginning to its end.
   *
   * @param fault its name
   * @param what what happened
   * @param begin when it began, in nanoseconds
   * @param end when it was over, in nanoseconds
   */
  public record Event(String fault, String what, long begin, long end) {}

  private record Begun(String what, long at) {}

  private final List<Fault> faults = new ArrayList<>();
  private final Map<Fault, Begun> under = new LinkedHashMap<>();
  private final Queue<Fault> turns = new ArrayDeque<>();
  private final List<Event> events = new ArrayList<>();
  private final Map<String, Integer> effective = new TreeMap<>(); // guarded by events
  private final Map<String, Integer> ineffective = new TreeMap<>(); // guarded by events
  private final long intervalNanos;
  private final RandomGenerator random;

  /**
   * A nemesis that has not begun.
   *
   * @param names the faults it may use
   * @param intervalNanos the mean time between two steps
   * @param random what decides
   */
  public Nemesis(List<String> names, Cluster cluster, long intervalNanos, RandomGenerator random) {
    names.forEach(name -> faults.add(Faults.of(name, cluster)));
    this.intervalNanos = intervalNanos;
    this.random = random;
  }

  /**
   * Sees that all of it can happen to these nodes.
   *
   * @throws IOException saying what cannot, and why
   */
  public void prepare() throws IOException, InterruptedException {
    for (Fault fault : faults) {
      fault.prepare();
    }
  }

  /** Goes on until the deadline, and leaves everything whole. */
  public void run(long deadline) throws IOException, InterruptedException {
    while (!faults.isEmpty() && sleepUntilNextStep(deadline)) {
      for (Fault active : under.keySet()) {
        active.observe();
      }
      Fault fault = next();
      if (under.containsKey(fault)) {
        end(fault);
      } else {
        fault.aim();
        long at = System.nanoTime();
        under.put(fault, new Begun(fault.begin(random), at));
      }
    }
    for (Fault fault : List.copyOf(under.keySet())) {
      end(fault);
    }
  }

  /** Each has its turn before any has another: a run of few steps sees them all. */
  private Fault next() {
    if (turns.isEmpty()) {
      turns.addAll(PartitionShape.shuffle(faults, random));
    }
    return turns.remove();
  }

  /** Between half an interval and one and a half; false if the deadline comes first. */
  private boolean sleepUntilNextStep(long deadline) throws InterruptedException {
    long pause = (long) (intervalNanos * random.nextDouble(0.5, 1.5));
    long left = deadline - System.nanoTime();
    if (under.isEmpty() && events().isEmpty()) {
      // A test shorter than the interval must still see a fault.
      pause = Math.min(pause, Math.max(0, left / 2));
    }
    TimeUnit.NANOSECONDS.sleep(Math.max(0, Math.min(pause, left)));
    return pause < left;
  }

  private void end(Fault fault) throws IOException, InterruptedException {
    boolean hadEffect = fault.end();
    Begun begun = under.remove(fault);
    synchronized (events) {
      String what = hadEffect ? begun.what : begun.what + " (no effect)";
      events.add(new Event(fault.name(), what, begun.at, System.nanoTime()));
      effective.merge(fault.name(), hadEffect ? 1 : 0, Integer::sum);
      if (!hadEffect) {
        ineffective.merge(fault.name(), 1, Integer::sum);
      }
    }
  }

  /** What has happened and is over, in the order in which it ended. */
  public List<Event> events() {
    synchronized (events) {
      return List.copyOf(events);
    }
  }

  /** For each kind of fault that was injected, how many had an effect; possibly 0. */
  public Map<String, Integer> counts() {
    synchronized (events) {
      return new TreeMap<>(effective);
    }
  }

  /** How many faults of each kind had no effect. Kinds without such a fault are absent. */
  public Map<String, Integer> countsWithoutEffect() {
    synchronized (events) {
      return new TreeMap<>(ineffective);
    }
  }

  /** A warning for each requested kind of fault that never had an effect. */
  public List<String> warnings() {
    Map<String, Integer> counts = counts();
    List<String> warnings = new ArrayList<>();
    for (Fault fault : faults) {
      Integer count = counts.get(fault.name());
      if (count == null) {
        warnings.add(
            fault.name() + " was never injected; raise --time-limit or lower --nemesis-interval");
      } else if (count == 0) {
        warnings.add(fault.name() + " never had an effect: " + fault.missingEffect());
      }
    }
    return warnings;
  }
}
