// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Learns which types of commands must succeed before another can. Without it, most of a run would
 * pay for orders before any is placed, and the end of a workflow would seldom be reached.
 */
@NullMarked
final class Prerequisites {
  /** The guess can be wrong, so it counts only until so many commands of a run have succeeded. */
  private static final int SETUP_COMMANDS = 30;

  /** For each type that has succeeded, the types that had done so before it in every run. */
  private final Map<String, Set<String>> needed = new TreeMap<>();

  private final Set<String> succeededInRun = new TreeSet<>();
  private int successesInRun;

  void beginRun() {
    succeededInRun.clear();
    successesInRun = 0;
  }

  void onSuccess(String type) {
    needed.computeIfAbsent(type, first -> new TreeSet<>(succeededInRun)).retainAll(succeededInRun);
    succeededInRun.add(type);
    successesInRun++;
  }

  /**
   * A few successes suggest too many prerequisites, and a type that waited for all of them would
   * hardly be sent again. So it is always enough that half of the known types have succeeded.
   */
  boolean areMet(String type) {
    return successesInRun >= SETUP_COMMANDS
        || 2 * succeededInRun.size() >= needed.size()
        || succeededInRun.containsAll(needed.getOrDefault(type, needed.keySet()));
  }
}
