// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The waits of all clients. Time advances in steps, and in each step one call of each client is
 * due. A wait counts from then, so a stall cannot hide the calls that it has delayed.
 *
 * <p><b>Threads.</b> Safe for any thread.
 */
@NullMarked
final class Timeline {
  private static final class Step {
    final Map<ClientKind, Long> waitNanos = new EnumMap<>(ClientKind.class);
    int failures;
  }

  private final int stepsPerSecond;
  private final long startNanos;
  private final List<Step> steps = new ArrayList<>();
  private int ended;

  Timeline(int stepsPerSecond, long startNanos) {
    this.stepsPerSecond = stepsPerSecond;
    this.startNanos = startNanos;
  }

  int stepsPerSecond() {
    return stepsPerSecond;
  }

  long dueNanos(int step) {
    return startNanos + TimeUnit.SECONDS.toNanos(step) / stepsPerSecond;
  }

  synchronized int beginStep() {
    steps.add(new Step());
    return steps.size() - 1;
  }

  synchronized int begun() {
    return steps.size();
  }

  /** The first step with a call that has not ended. */
  synchronized int ended() {
    while (ended < steps.size()
        && steps.get(ended).waitNanos.size() == ClientKind.values().length) {
      ended++;
    }
    return ended;
  }

  synchronized void onEnd(ClientKind client, int step, long nowNanos) {
    steps.get(step).waitNanos.put(client, nowNanos - dueNanos(step));
  }

  synchronized void onFailure(int step) {
    steps.get(step).failures++;
  }

  /** The longest wait in the steps from {@code from} to before {@code to}. */
  synchronized double longestMillis(ClientKind client, int from, int to) {
    long nanos = 0;
    for (Step step : steps.subList(from, to)) {
      nanos = Math.max(nanos, step.waitNanos.getOrDefault(client, 0L));
    }
    return nanos / 1e6;
  }

  synchronized int failures(int from, int to) {
    return steps.subList(from, to).stream().mapToInt(step -> step.failures).sum();
  }
}
