// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.time.SeededRandom;

/** Harm of one kind: begun once, and ended once. */
@FunctionalInterface
public interface Fault {
  /** What ends a fault that ends by itself. */
  Runnable BY_ITSELF = () -> {};

  /**
   * Does harm.
   *
   * @param chance for every choice, such as whom it befalls; nobody else draws from it
   * @return what makes it good again; null if it could befall nobody now
   */
  Runnable begin(Cluster<?> world, SeededRandom chance);

  /** This fault, or the other where this one can befall nobody. */
  default Fault or(Fault other) {
    return (world, chance) -> {
      Runnable end = begin(world, chance);
      return end == null ? other.begin(world, chance) : end;
    };
  }
}
