// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Makes a schedule that fails shorter until no part of it can be left out (Zeller and Hildebrandt,
 * "Simplifying and isolating failure-inducing input", 2002): parts of ever smaller size are left
 * out, as long as what remains still fails.
 *
 * @param fails whether a schedule still fails; asked many times
 */
public record Minimizer<T>(Predicate<List<T>> fails) {
  /** A part of {@code failing} that fails, and no longer does with any one strike left out. */
  public List<T> minimize(List<T> failing) {
    List<T> kept = failing;
    int parts = 2;
    while (!kept.isEmpty()) {
      List<T> shorter = leaveOneOut(kept, parts);
      if (shorter != null) {
        kept = shorter;
        parts = Math.max(2, parts - 1);
      } else if (parts < kept.size()) {
        parts = Math.min(kept.size(), 2 * parts);
      } else {
        return kept.size() == 1 && fails.test(List.of()) ? List.of() : kept;
      }
    }
    return kept;
  }

  /** The schedule without the first of so many parts that it fails without; null if none is. */
  private List<T> leaveOneOut(List<T> schedule, int parts) {
    if (schedule.size() < 2) {
      return null;
    }
    for (int part = 0; part < parts; part++) {
      int from = (int) ((long) schedule.size() * part / parts);
      int to = (int) ((long) schedule.size() * (part + 1) / parts);
      List<T> rest = new ArrayList<>(schedule.subList(0, from));
      rest.addAll(schedule.subList(to, schedule.size()));
      if (from < to && fails.test(rest)) {
        return rest;
      }
    }
    return null;
  }
}
