// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the time of each database statement in one command, query or report, for the slow log. It
 * reads the host's clock, so a simulation stays deterministic.
 *
 * <p><b>Threads.</b> The one that runs the call.
 */
@NullMarked
public final class StatementTimes {
  /** Bounds the heap for a call that writes its values into ever new texts. */
  private static final int MAX_TEXTS = 1024;

  private static final int MAX_LOGGED_CHARS = 2000;
  private static final ThreadLocal<@Nullable StatementTimes> CURRENT = new ThreadLocal<>();

  /** Describes statements without any of their values. */
  public interface Explainer {
    String withoutLiterals(String text);

    /** Does not throw, and changes nothing that a command can see. */
    String planOf(String text, @Nullable Object[] values);
  }

  /** The runs of one statement, with the text and values of a slow one. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Total(
      Explainer explainer, String text, @Nullable Object[] values, long runs, long nanos) {
    Total plus(Total other) {
      Total slower = other.nanos > nanos ? other : this;
      return new Total(
          explainer, slower.text, slower.values, runs + other.runs, nanos + other.nanos);
    }
  }

  private final LongSupplier clock;

  /** Merged only when it is full or logged, so that a fast call pays for no hashing. */
  private final List<Total> totals = new ArrayList<>();

  private long nanos;

  private StatementTimes(LongSupplier clock) {
    this.clock = clock;
  }

  /** Records this thread's statements from now on. */
  public static void begin(LongSupplier clock) {
    CURRENT.set(new StatementTimes(clock));
  }

  /** Null unless this thread is recording. */
  public static @Nullable StatementTimes current() {
    return CURRENT.get();
  }

  /** Stops recording. Returns null if no statement has run. */
  public static @Nullable StatementTimes end() {
    StatementTimes times = CURRENT.get();
    CURRENT.set(null);
    return times == null || times.totals.isEmpty() ? null : times;
  }

  /** Forgets the statements so far. */
  public void clear() {
    totals.clear();
    nanos = 0;
  }

  /** The time of all statements. */
  public long nanos() {
    return nanos;
  }

  /** The clock without the recorded time, so that a row mapper's statements count only once. */
  public long mark() {
    return clock.getAsLong() - nanos;
  }

  /** Records a statement that has run since this {@link #mark}. */
  public void add(Explainer explainer, String text, @Nullable Object[] values, long mark) {
    long elapsed = mark() - mark;
    nanos += elapsed;
    totals.add(new Total(explainer, text, values, 1, elapsed));
    if (totals.size() > MAX_TEXTS) {
      mergeBy(Total::text);
      if (totals.size() > MAX_TEXTS / 2) {
        rank();
      }
    }
  }

  /** Keeps the slowest, in order. Texts that differ only in their literals count as one. */
  private void rank() {
    mergeBy(total -> total.explainer.withoutLiterals(total.text));
    totals.sort(Comparator.comparingLong(Total::nanos).reversed());
    totals.subList(Math.min(totals.size(), MAX_TEXTS / 2), totals.size()).clear();
  }

  private void mergeBy(Function<Total, String> key) {
    Map<String, Total> merged = new LinkedHashMap<>();
    totals.forEach(total -> merged.merge(key.apply(total), total, Total::plus));
    totals.clear();
    totals.addAll(merged.values());
  }

  /** The end of a log line, for what {@link #end} has returned. */
  public String describeSlowest() {
    rank();
    Total total = totals.get(0);
    return ". Its slowest statement ran %s time(s) in %s ms: %s; plan: %s"
        .formatted(
            total.runs,
            TimeUnit.NANOSECONDS.toMillis(total.nanos),
            oneLine(total.explainer.withoutLiterals(total.text)),
            oneLine(total.explainer.planOf(total.text, total.values)));
  }

  private static String oneLine(String text) {
    String line = text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Z}]+", " ").strip();
    return line.length() > MAX_LOGGED_CHARS ? line.substring(0, MAX_LOGGED_CHARS) + "..." : line;
  }
}
