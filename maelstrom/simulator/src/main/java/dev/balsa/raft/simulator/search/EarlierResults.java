// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The successful commands of one run and their results, for a generator to choose from. */
@NullMarked
public final class EarlierResults {
  private static final int MAX_CANDIDATES = 255;

  /** A command and its result. {@code source} identifies the step in every replay of the run. */
  public record Result(Draw<?> source, Object command, Object value) {}

  /** What a generator calls. */
  public interface Picker {
    /** One of the matching results, chosen by {@code seed}; null if there is none. */
    @Nullable Result pick(Predicate<Result> matches, long seed);
  }

  private final List<Result> results = new ArrayList<>();
  private final LongSupplier nowMillis;
  final EarlierValues values = new EarlierValues();
  private Affinities affinities = new Affinities();
  private long runSeed;
  private Workflows.@Nullable Guide guide;
  private int commands;

  /** {@code nowMillis} gives the replicated time, or 0 if there is none. */
  public EarlierResults(LongSupplier nowMillis) {
    this.nowMillis = nowMillis;
  }

  /** Sets the seed from which a derived generator chooses the run's pools. */
  public void begin(long seed) {
    runSeed = seed;
  }

  /** As {@link #begin(long)}, and continues to learn from where earlier runs have stopped. */
  void begin(long seed, Affinities learned) {
    begin(seed);
    affinities = learned;
    learned.prerequisites.beginRun();
  }

  /** The context for the next command or query. */
  public DrawContext newContext() {
    long now = nowMillis.getAsLong();
    return new DrawContext(runSeed, now > 0 ? now : Search.START_MILLIS, values, affinities);
  }

  /** Lets derived commands follow the workflows that the search learns. */
  public void guideBy(Workflows.@Nullable Guide chosen) {
    guide = chosen;
  }

  /** In a cluster every second command stays unguided, so that clients work on several entities. */
  DrawContext newCommandContext() {
    DrawContext context = newContext();
    context.guide = guide != null && (guide.learns || commands++ % 2 == 0) ? guide : null;
    return context;
  }

  /** The group's version does not allow this command yet. */
  void onRefused(Draw<?> draw) {
    if (guide != null && draw.context.type != null) {
      guide.onRejected(draw.context.type);
    }
  }

  /** Only a derived generator uses a rejection or a null result. A retry is ignored. */
  public void add(Draw<?> source, Object command, Outcome outcome) {
    runSeed = source.context.runSeed(); // a replay must derive the queries of the original run
    source.context.onOutcome(outcome.kind() != Outcome.Kind.REJECTION);
    if (outcome.kind() == Outcome.Kind.RESULT) {
      values.add(source.context, command, outcome.value());
    }
    if (guide != null && source.context.type != null && outcome.kind() != Outcome.Kind.DUPLICATE) {
      guide.onOutcome(
          source.context.type,
          outcome.kind() == Outcome.Kind.RESULT ? values.of(source.context) : null,
          values);
    }
    if (outcome.kind() == Outcome.Kind.RESULT && outcome.value() != null) {
      results.add(new Result(source, command, outcome.value()));
    }
  }

  /** Prefers recent results, so that several commands often meet at one id. */
  public @Nullable Result pick(Predicate<Result> matches, long seed) {
    List<Result> candidates = newest(matches, MAX_CANDIDATES);
    return candidates.isEmpty()
        ? null
        : candidates.get((int) SeededRandom.ofSeed(seed).logUniform(1, candidates.size()) - 1);
  }

  /** The result of this step, or the newest matching one if shrinking has removed the step. */
  @Nullable Result pickAgain(Predicate<Result> matches, Draw<?> source) {
    List<Result> same = newest(matches.and(result -> result.source.equals(source)), 1);
    List<Result> found = same.isEmpty() ? newest(matches, 1) : same;
    return found.isEmpty() ? null : found.get(0);
  }

  private List<Result> newest(Predicate<Result> matches, int limit) {
    List<Result> found = new ArrayList<>();
    for (int i = results.size() - 1; i >= 0 && found.size() < limit; i--) {
      if (matches.test(results.get(i))) {
        found.add(results.get(i));
      }
    }
    return found;
  }
}
