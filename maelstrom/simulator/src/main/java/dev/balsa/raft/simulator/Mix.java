// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * In how many of 100 seeds each feature is on. Each is drawn independently of the others.
 *
 * @param percent a feature that is not in it is off
 */
@NullMarked
record Mix(Map<Feature, Integer> percent) {
  static final Mix NONE = new Mix(Map.of());

  Mix with(int share, Feature... features) {
    Map<Feature, Integer> more = new EnumMap<>(Feature.class);
    more.putAll(percent);
    for (Feature feature : features) {
      more.put(feature, share);
    }
    return new Mix(more);
  }

  /** The features of the seed that draws its faults from this generator. */
  Set<Feature> draw(SeededRandom seed) {
    Set<Feature> on = EnumSet.noneOf(Feature.class);
    percent.forEach(
        (feature, share) -> {
          if (seed.fork("has feature " + feature).below(100) < share) {
            on.add(feature);
          }
        });
    if (on.contains(Feature.PRESET)) {
      on.add(Feature.REPAIR);
    }
    return on;
  }
}
