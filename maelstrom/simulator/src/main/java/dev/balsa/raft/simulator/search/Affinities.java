// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.simulator.search.EarlierValues.Origin;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How well each origin of values suits each component of a command. Names give a first guess. The
 * machine's rejections correct it, which finds an id that comes back under an unrelated name.
 */
@NullMarked
final class Affinities {
  /** What is known of one origin for one component. */
  static final class Affinity {
    /** As {@link Slot#similarity}. */
    final int similarity;

    private int uses;
    private int successes;

    private Affinity(int similarity) {
      this.similarity = similarity;
    }

    void onOutcome(boolean hasSucceeded) {
      uses++;
      successes += hasSucceeded ? 1 : 0;
    }

    /**
     * The fourth power of the success rate, so that one good origin outweighs many poor ones with
     * better names. It stays 1 for a machine that rejects nothing.
     */
    double weight() {
      double rate = (successes + 1.0) / (uses + 1.0);
      return (rate * rate) * (rate * rate);
    }
  }

  private record Pair(Slot slot, @Nullable Origin origin) {}

  private record Variation(Slot slot, boolean isVaried) {}

  final Prerequisites prerequisites = new Prerequisites();
  private final Map<Pair, Affinity> known = new LinkedHashMap<>();
  private final Map<Variation, Affinity> variations = new LinkedHashMap<>();

  /** How well the component does with an earlier number that is changed in size, or is not. */
  Affinity ofVariation(Slot slot, boolean isVaried) {
    return variations.computeIfAbsent(new Variation(slot, isVaried), any -> new Affinity(0));
  }

  /** A null origin stands for new values. */
  Affinity of(Slot slot, @Nullable Origin origin) {
    return known.computeIfAbsent(
        new Pair(slot, origin),
        pair -> new Affinity(origin == null ? 0 : slot.similarity(origin.slot())));
  }
}
