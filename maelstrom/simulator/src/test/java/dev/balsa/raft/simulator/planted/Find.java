// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.planted;

import dev.balsa.raft.planted.PlantedChange;
import java.util.Locale;

/**
 * What the simulator made of one change; as text, a row of the table in {@code
 * maelstrom/traceability/injected-bugs.md}.
 *
 * @param id the scenario whose rule was broken
 * @param story what the broken code does
 * @param broken the promise that was seen to be broken; {@link #NOTHING} if none was
 * @param profile in which profile of {@code simulate}
 * @param seeds the last seed, counted from the first seed of a search, which is 1
 * @param cpuSeconds what they took, the start of the JVM included
 */
record Find(String id, String story, String broken, String profile, long seeds, long cpuSeconds) {
  static final String NOTHING = "nothing yet";

  boolean isOf(PlantedChange change) {
    return id.equals(change.id()) && story.equals(change.story());
  }

  boolean isCaught() {
    return !broken.equals(NOTHING);
  }

  /** Reads a row. */
  static Find parse(String row) {
    String[] cells = row.split("\\|", -1);
    return new Find(
        cells[1].strip(),
        cells[2].strip(),
        cells[3].strip(),
        cells[4].strip(),
        Long.parseLong(cells[5].strip()),
        cells[6].isBlank() ? 0 : Long.parseLong(cells[6].strip()));
  }

  /** The row for the page, which leaves out the CPU time of the run. */
  String pageRow() {
    return "| " + String.join(" | ", id, story, broken, profile, Long.toString(seeds)) + " |";
  }

  /** What came of a search that went on where another had found nothing. */
  Find after(Find first) {
    return new Find(id, story, broken, profile, seeds, first.cpuSeconds + cpuSeconds);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %s | %s | %d | %d |",
        id,
        story,
        broken,
        profile,
        seeds,
        cpuSeconds);
  }
}
