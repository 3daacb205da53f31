// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.simulator.search.Affinities.Affinity;
import dev.balsa.raft.simulator.search.EarlierValues.Origin;
import dev.balsa.raft.simulator.search.EarlierValues.Value;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What one derived command or query knows of its run. It chooses earlier values for the components,
 * and remembers them so that shrinking can repeat the choice.
 */
@NullMarked
public final class DrawContext {
  // The shares of new values, of origins with a similar name, and of those with only the same type.
  private static final double NEW_SHARE = 3;
  private static final double SIMILAR_SHARE = 6;
  private static final double OTHER_SHARE = 1.5;

  /** A result shows what exists, whereas a command may have named anything. */
  private static final int RESULT_FACTOR = 3;

  /** So many choices ignore what the machine has accepted, because rejections need testing too. */
  private static final int UNINFORMED_ONE_IN = 6;

  /** The share of reused numbers that change in size, if the machine accepts those as often. */
  private static final double VARIED_SHARE = 0.4;

  /** The least part of that share, so that an unlucky start does not end the variation. */
  private static final double MIN_VARIED_FACTOR = 0.2;

  private static final int MAX_AGE = 255;

  /** How much more likely a type of command is once its prerequisites are met. */
  private static final int READY_FACTOR = 10;

  private final long runSeed;
  private final long nowMillis;
  private final EarlierValues earlier;
  private final Affinities affinities;

  /** The answer to each call of {@link #reuse}, traced back to where the value first appeared. */
  private final List<@Nullable Value> reused = new ArrayList<>();

  /** The answer to each call of {@link #varies}. */
  private final List<Boolean> varied = new ArrayList<>();

  private final List<Affinity> used = new ArrayList<>();

  /** For each entity that the draw has named so far, the values of a call about it. */
  private final List<List<Value>> subjects = new ArrayList<>();

  /** The answer of {@link #chooseType}; null if there was no choice. */
  @Nullable String type;

  /** Null unless this draw follows a workflow. */
  Workflows.@Nullable Guide guide;

  private boolean hasOutcome;

  /** The choices to repeat; null in an original draw. */
  private @Nullable Iterator<@Nullable Value> original;

  private Iterator<Boolean> originalVaried = Collections.emptyIterator();

  DrawContext(long runSeed, long nowMillis, EarlierValues earlier, Affinities affinities) {
    this.runSeed = runSeed;
    this.nowMillis = nowMillis;
    this.earlier = earlier;
    this.affinities = affinities;
  }

  /** The same for all draws of a run. */
  public long runSeed() {
    return runSeed;
  }

  /** The replicated time, or a fixed one if the machine has none. */
  public long nowMillis() {
    return nowMillis;
  }

  /** The type of the whole command. It prefers those that the machine can accept by now. */
  public String chooseType(List<String> types, ToIntFunction<String> weights, long seed) {
    if (type == null && guide != null) {
      type = weighted(types, guide::weight, SeededRandom.ofSeed(seed));
    } else if (type == null) {
      type =
          weighted(
              types,
              each ->
                  weights.applyAsInt(each)
                      * (affinities.prerequisites.areMet(each) ? READY_FACTOR : 1),
              SeededRandom.ofSeed(seed));
    }
    return type;
  }

  /** One of the choices, with a probability in proportion to its weight. */
  public static String weighted(
      List<String> choices, ToIntFunction<String> weights, SeededRandom random) {
    int[] shares = choices.stream().mapToInt(weights).toArray();
    int left = random.below(Arrays.stream(shares).sum());
    int chosen = -1;
    while (left >= 0) {
      chosen++;
      left -= shares[chosen];
    }
    return choices.get(chosen);
  }

  /** An earlier value of a fitting class; null if the component should get a new one. */
  public @Nullable Object reuse(Slot slot, Predicate<Class<?>> fits, long seed) {
    if (original != null) {
      Value value = original.hasNext() ? original.next() : null;
      return value == null ? null : counterpart(value).content();
    }
    SeededRandom random = SeededRandom.ofSeed(seed);
    Value value = guide == null ? null : guide.linked(slot, fits, earlier, random);
    if (value == null) {
      value = ofSubject(slot, fits, random);
    }
    if (value == null) {
      value = ofAnyCall(slot, fits, random);
      if (value != null) {
        subjects.add(callAbout(value, slot, random));
      }
    }
    used.add(affinities.of(slot, value == null ? null : value.origin()));
    reused.add(value == null ? null : firstAppearance(value));
    return value == null ? null : value.content();
  }

  /**
   * Whether a reused number should be replaced by a smaller or larger one. It seldom is if the
   * machine rejects such numbers, as it does for an id.
   */
  public boolean varies(Slot slot, SeededRandom random) {
    double draw = random.nextDouble();
    if (original != null) {
      return originalVaried.hasNext() && originalVaried.next();
    }
    double factor =
        affinities.ofVariation(slot, true).weight() / affinities.ofVariation(slot, false).weight();
    boolean isVaried = draw < VARIED_SHARE * Math.max(MIN_VARIED_FACTOR, Math.min(1, factor));
    used.add(affinities.ofVariation(slot, isVaried));
    varied.add(isVaried);
    return isVaried;
  }

  /**
   * Keeps together what belongs together, such as a job's id and attempt, or an account's funds.
   */
  private @Nullable Value ofSubject(Slot slot, Predicate<Class<?>> fits, SeededRandom random) {
    if (subjects.isEmpty()) {
      return null;
    }
    List<Value> candidates = new ArrayList<>();
    for (Value value : subjects.get(random.below(subjects.size()))) {
      if (fits.test(value.origin().type()) && !reused.contains(firstAppearance(value))) {
        boolean isSimilar = affinities.of(slot, value.origin()).similarity > 0;
        int sixths = value.origin().isResult() ? (isSimilar ? 4 : 1) : (isSimilar ? 2 : 0);
        if (random.below(6) < sixths) {
          candidates.add(value);
        }
      }
    }
    return candidates.isEmpty() ? null : candidates.get(random.below(candidates.size()));
  }

  private @Nullable Value ofAnyCall(Slot slot, Predicate<Class<?>> fits, SeededRandom random) {
    List<Origin> origins =
        earlier.byOrigin().keySet().stream().filter(origin -> fits.test(origin.type())).toList();
    double[] weights = weights(slot, origins);
    double total = NEW_SHARE;
    if (!random.oneIn(UNINFORMED_ONE_IN)) {
      total *= affinities.of(slot, null).weight();
      for (int i = 0; i < weights.length; i++) {
        weights[i] *= affinities.of(slot, origins.get(i)).weight();
      }
    }
    for (double weight : weights) {
      total += weight;
    }
    double left = random.nextDouble() * total;
    for (int i = 0; i < weights.length; i++) {
      left -= weights[i];
      if (left < 0) {
        // Recent values are more likely, so that several commands meet at one entity.
        List<Value> values = Objects.requireNonNull(earlier.byOrigin().get(origins.get(i)));
        int age =
            guide != null && !random.oneIn(4)
                ? 1
                : (int) random.logUniform(1, Math.min(MAX_AGE, values.size()));
        return values.get(values.size() - age);
      }
    }
    return null;
  }

  /**
   * Divides each share among its origins, so that many unrelated ones do not crowd out the rest.
   */
  private double[] weights(Slot slot, List<Origin> origins) {
    List<Affinity> known = origins.stream().map(origin -> affinities.of(slot, origin)).toList();
    double[] weights = new double[origins.size()];
    double similar = 0;
    double other = 0;
    for (int i = 0; i < weights.length; i++) {
      int similarity = known.get(i).similarity;
      weights[i] = (origins.get(i).isResult() ? RESULT_FACTOR : 1) * (1 << similarity);
      similar += similarity > 0 ? weights[i] : 0;
      other += similarity > 0 ? 0 : weights[i];
    }
    for (int i = 0; i < weights.length; i++) {
      weights[i] *= known.get(i).similarity > 0 ? SIMILAR_SHARE / similar : OTHER_SHARE / other;
    }
    return weights;
  }

  /** Usually the newest call that mentions the value, because it has the entity's current state. */
  private List<Value> callAbout(Value value, Slot slot, SeededRandom random) {
    // A number under an unrelated name is probably equal by coincidence.
    Predicate<Value> mentions =
        other ->
            other.content().equals(value.content())
                && (!(other.content() instanceof Number)
                    || other.origin().slot().equals(value.origin().slot())
                    || affinities.of(slot, other.origin()).similarity > 0);
    List<Value> newest = random.oneIn(4) ? List.of() : earlier.newestCall(mentions);
    return newest.isEmpty() ? earlier.of(value.source()) : newest;
  }

  /** Otherwise shrinking could not remove a command that has merely passed an id on. */
  private static Value firstAppearance(Value value) {
    for (Value source : value.source().reused) {
      if (source != null && isSame(source.content(), value.content())) {
        return source;
      }
    }
    return value;
  }

  /** An {@code int} component may have taken a {@code long}. */
  static boolean isSame(Object one, Object other) {
    return (one instanceof Number && other instanceof Number)
        ? one.toString().equals(other.toString())
        : one.equals(other);
  }

  /** The value at the same place in a shorter run; itself if that run lacks the place. */
  private Value counterpart(Value value) {
    Predicate<Value> isAlike = other -> other.origin().equals(value.origin());
    List<Value> before = value.source().earlier.of(value.source());
    int position = before.stream().filter(isAlike).toList().indexOf(value);
    List<Value> after = earlier.of(value.source()).stream().filter(isAlike).toList();
    return position >= 0 && position < after.size() ? after.get(position) : value;
  }

  boolean hasReused() {
    return reused.stream().anyMatch(Objects::nonNull);
  }

  void onOutcome(boolean hasSucceeded) {
    if (hasOutcome) {
      return; // a replay of the command is no new evidence
    }
    hasOutcome = true;
    // A command that comes too early is rejected whatever its values are.
    if (hasSucceeded || type == null || affinities.prerequisites.areMet(type)) {
      used.forEach(affinity -> affinity.onOutcome(hasSucceeded));
    }
    if (hasSucceeded && type != null) {
      affinities.prerequisites.onSuccess(type);
    }
  }

  /** A context that repeats this one's choices with the values of a shorter run. */
  DrawContext repeatIn(EarlierValues shorter) {
    DrawContext again = new DrawContext(runSeed, nowMillis, shorter, affinities);
    again.original = reused.iterator();
    again.originalVaried = varied.iterator();
    again.type = type;
    return again;
  }
}
