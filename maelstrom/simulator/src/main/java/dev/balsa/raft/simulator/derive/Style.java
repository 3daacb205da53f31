// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.derive;

import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The pools of one run. No single choice suits every bug: few names make commands collide, and many
 * fill a table to its limit.
 *
 * @param names how many different strings, UUIDs and byte arrays there are
 * @param maxNumber the largest ordinary number
 * @param maxSeconds the longest ordinary duration
 * @param awkwardOneIn one in so many values is awkward
 */
@NullMarked
record Style(long seed, int names, int maxNumber, int maxSeconds, int awkwardOneIn) {
  private static final int MAX_WEIGHT = 15;

  static Style of(long seed) {
    SeededRandom random = SeededRandom.ofSeed(seed);
    return new Style(
        seed,
        any(random, List.of(2, 3, 5, 20, 200)),
        any(random, List.of(3, 10, 100, 100_000)),
        any(random, List.of(3, 10, 100, 200_000)),
        any(random, List.of(6, 15, 50)));
  }

  /** How often the run uses a subtype, relative to its siblings; at least 1. */
  int weight(String subtype) {
    return (int) SeededRandom.ofSeed(seed).fork(subtype).logUniform(1, MAX_WEIGHT);
  }

  static <T> T any(SeededRandom random, List<T> choices) {
    return choices.get(random.below(choices.size()));
  }
}
