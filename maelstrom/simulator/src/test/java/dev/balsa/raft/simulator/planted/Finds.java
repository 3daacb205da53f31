// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.planted;

import dev.balsa.raft.planted.PlantedChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** A page's table of what the simulator made of each change: kept in a file, copied to the page. */
final class Finds {
  private static final String HEAD = "| id | injected bug | violated property |";
  private static final String FIRST_CELL = "| ";
  private static final String MISSED_HEAD = "| id | injected bug that was not found |";

  private final Path file;
  private final List<Find> finds = new ArrayList<>();

  /** The rows of a file; none if it is not there. */
  Finds(Path file) throws IOException {
    this.file = file;
    if (Files.exists(file)) {
      Files.readAllLines(file).forEach(row -> finds.add(Find.parse(row)));
    }
  }

  /** The rows of a page's table. */
  static List<Find> readTable(Path page) throws IOException {
    return rows(Files.readAllLines(page), HEAD).stream().map(Find::parse).toList();
  }

  /** Whether the page lists this change as one that the simulator does not find. */
  static boolean isListedAsMissed(Path page, PlantedChange change) throws IOException {
    return rows(Files.readAllLines(page), MISSED_HEAD)
        .contains(missedRow(change.id(), change.story()));
  }

  private static String missedRow(String id, String bug) {
    return FIRST_CELL + id + " | " + bug + " |";
  }

  /** A view of the rows of the table that begins with {@code head}. */
  private static List<String> rows(List<String> lines, String head) {
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).startsWith(head)) {
        return lines.subList(i + 2, end(lines, i + 2));
      }
    }
    throw new IllegalStateException("there is no table that begins with " + head);
  }

  private static int end(List<String> lines, int first) {
    int end = first;
    while (end < lines.size() && lines.get(end).startsWith(FIRST_CELL)) {
      end++;
    }
    return end;
  }

  Optional<Find> of(PlantedChange change) {
    return finds.stream().filter(find -> find.isOf(change)).findFirst();
  }

  /** Takes the place of what was known of the same change; written down at once. */
  void put(Find find) throws IOException {
    finds.removeIf(known -> known.id().equals(find.id()) && known.story().equals(find.story()));
    finds.add(find);
    finds.sort(Comparator.comparing(Find::id).thenComparing(Find::story));
    Files.createDirectories(file.getParent());
    Files.write(file, finds.stream().map(Find::toString).toList());
  }

  /** Rewrites the page's tables of found and missed bugs, and leaves the rest. */
  void writeTable(Path page) throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(page));
    rows(lines, HEAD).clear();
    for (Find find : finds) {
      // The other rows stay, because --findable does not search for them.
      rows(lines, MISSED_HEAD).remove(missedRow(find.id(), find.story()));
      if (find.isCaught()) {
        rows(lines, HEAD).add(find.pageRow());
      } else {
        rows(lines, MISSED_HEAD).add(missedRow(find.id(), find.story()));
      }
    }
    Files.write(page, lines);
  }
}
