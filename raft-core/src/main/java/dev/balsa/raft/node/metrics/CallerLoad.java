// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.metrics;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.TypeNames;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the callers that keep a host's state machines busy, for {@code status} and the log. It
 * counts only while calls are refused for load or wait in lines, in periods of 10 s, so a host that
 * keeps up pays nothing. It has no timer: whatever comes next ends a period.
 *
 * <p><b>Threads.</b> Any. Times are in nanoseconds.
 */
@NullMarked
public final class CallerLoad {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long PERIOD = TimeUnit.SECONDS.toNanos(10);
  private static final long LOG_INTERVAL = TimeUnit.MINUTES.toNanos(1);

  /** Pressure that ended this long before its period did was a burst. */
  private static final long RECENT = TimeUnit.SECONDS.toNanos(3);

  private static final int MIN_REFUSED = 10;
  private static final int MAX_NAMED = 3;

  /** A busy caller has many calls, and so is among the first of a period. */
  private static final int MAX_CALLERS = 1024;

  /** Of all callers together. It bounds the memory if clients keep reconnecting. */
  private static final int MAX_CONNECTIONS = 16_384;

  private static final class Usage {
    final String caller;
    final Map<Class<?>, Long> byType = new HashMap<>(2);
    final Map<String, Long> byConnection = new HashMap<>(2);
    long nanos;

    Usage(String caller) {
      this.caller = caller;
    }
  }

  private final NanoClock clock;
  private final String member;
  private final LongSupplier answered;
  private final Map<String, Usage> usages = new HashMap<>();
  private volatile boolean isWatching;
  private long startedAt;
  private long pressedAt;
  private long answeredAtStart;
  private long refused;
  private long workNanos;
  private int connections;
  private long nextInfoAt;
  private long nextWarningAt;

  /** About the last period; null if there was nothing to report. */
  private @Nullable String report;

  /** {@code answered} counts the host's calls that were not refused for load. */
  CallerLoad(NanoClock clock, String member, LongSupplier answered) {
    this.clock = clock;
    this.member = member;
    this.answered = answered;
    this.nextInfoAt = this.nextWarningAt = clock.nanoTime();
  }

  /** Whether it needs {@link #add} and {@link #onWork} now. */
  public boolean isWatching() {
    return isWatching;
  }

  synchronized void onRefused() {
    advance(true);
    refused++;
  }

  /**
   * A caller's command or query has run. The caller's name has a bounded length.
   *
   * @param from null for the host's own program
   */
  public synchronized void add(
      String caller, Calls.@Nullable Connection from, Class<?> type, long nanos) {
    if (isWatching && (usages.size() < MAX_CALLERS || usages.containsKey(caller))) {
      Usage usage = usages.computeIfAbsent(caller, Usage::new);
      usage.nanos += nanos;
      usage.byType.merge(type, nanos, Long::sum);
      if (from != null) {
        addConnection(usage, from.address(), nanos);
      }
    }
  }

  private void addConnection(Usage usage, String address, long nanos) {
    if (usage.byConnection.containsKey(address)) {
      usage.byConnection.merge(address, nanos, Long::sum);
    } else if (connections < MAX_CONNECTIONS) {
      connections++;
      usage.byConnection.put(address, nanos);
    }
  }

  /**
   * A state machine has worked, for callers of this host or of others.
   *
   * @param hasWaited whether one of these commands has waited in a line here
   */
  public synchronized void onWork(long nanos, boolean hasWaited) {
    workNanos += nanos;
    advance(hasWaited);
  }

  synchronized Optional<String> notice() {
    advance(false);
    return Optional.ofNullable(clock.nanoTime() - pressedAt < PERIOD ? report : null);
  }

  private void advance(boolean isPressed) {
    long now = clock.nanoTime();
    if (isWatching && now - startedAt >= PERIOD) {
      // After a long silence, new pressure says nothing about the period before it.
      boolean lasts = now - pressedAt < RECENT || (isPressed && now - pressedAt < PERIOD);
      report = lasts ? describe(now - startedAt) : null;
      maybeLog(now);
      begin(lasts, now);
    }
    if (isPressed) {
      pressedAt = now;
      if (!isWatching) {
        begin(true, now);
      }
    }
  }

  private void begin(boolean watches, long now) {
    isWatching = watches;
    startedAt = now;
    answeredAtStart = answered.getAsLong();
    refused = workNanos = 0;
    connections = 0;
    usages.clear();
  }

  private @Nullable String describe(long elapsed) {
    List<Usage> busiest =
        usages.values().stream()
            .sorted(
                Comparator.<Usage>comparingLong(usage -> -usage.nanos)
                    .thenComparing(usage -> usage.caller))
            .limit(MAX_NAMED)
            .toList();
    // A host whose callers only wait for those of another host has no caller to name.
    if (busiest.isEmpty() || (refused < MIN_REFUSED && busiest.get(0).nanos < elapsed / 10)) {
      return null;
    }
    long calls = refused + answered.getAsLong() - answeredAtStart;
    String state =
        refused < MIN_REFUSED
            ? "commands wait for the state machine"
            : percent(refused, calls) + " % of its calls were refused as OVERLOADED";
    return "%s; the busiest callers of the last %s s: %s (see docs/4-operate/monitoring.md#overload)"
        .formatted(
            state,
            TimeUnit.NANOSECONDS.toSeconds(elapsed),
            busiest.stream().map(this::describe).collect(Collectors.joining("; ")));
  }

  private String describe(Usage usage) {
    Class<?> type = Collections.max(usage.byType.entrySet(), Map.Entry.comparingByValue()).getKey();
    String connection =
        usage.byConnection.entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(
                most ->
                    " (%s %% from %s)"
                        .formatted(percent(most.getValue(), workNanos), most.getKey()))
            .orElse("");
    return "%s with %s %% of apply, mostly %s%s"
        .formatted(usage.caller, percent(usage.nanos, workNanos), TypeNames.of(type), connection);
  }

  private static long percent(long part, long whole) {
    return Math.min(100, Math.round(100.0 * part / Math.max(1, whole)));
  }

  /** An import keeps the state machine busy on purpose, so only refusals are a warning. */
  private void maybeLog(long now) {
    if (report != null && refused >= MIN_REFUSED && now - nextWarningAt >= 0) {
      nextWarningAt = now + LOG_INTERVAL;
      LOG.warn("member {}: {}", member, report);
    } else if (report != null && refused < MIN_REFUSED && now - nextInfoAt >= 0) {
      nextInfoAt = now + LOG_INTERVAL;
      LOG.info("member {}: {}", member, report);
    }
  }
}
