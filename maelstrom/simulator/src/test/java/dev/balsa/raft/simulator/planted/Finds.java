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
import java.util.stream.Collectors;

/** A page's table of what the simulator made of each change: kept in a file, copied to the page. */
final class Finds {
  private static final String HEAD = "| id | injected bug | violated property |";
  private static final String FIRST_CELL = "| ";
  private static final String OTHERS = "Not found: ";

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
    List<String> lines = Files.readAllLines(page);
    int first = firstRow(lines);
    return lines.subList(first, end(lines, first)).stream().map(Find::parse).toList();
  }

  /** Whether the page lists this change as one that the simulator does not find. */
  static boolean isListedAsMissed(Path page, PlantedChange change) throws IOException {
    return Files.readAllLines(page).stream()
        .anyMatch(
            line ->
                line.startsWith(OTHERS)
                    && line.contains(" " + change.id() + " (" + change.story() + ")"));
  }

  private static int firstRow(List<String> lines) {
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).startsWith(HEAD)) {
        return i + 2;
      }
    }
    throw new IllegalStateException("there is no table that begins with " + HEAD);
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

  /** Writes the page's table anew, and the line that names the others; leaves the rest. */
  void writeTable(Path page) throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(page));
    lines.replaceAll(line -> line.startsWith(OTHERS) ? others() : line);
    int first = firstRow(lines);
    List<String> rows = lines.subList(first, end(lines, first));
    rows.clear();
    finds.stream().filter(Find::isCaught).forEach(find -> rows.add(find.pageRow()));
    Files.write(page, lines);
  }

  private String others() {
    return finds.stream()
        .filter(find -> !find.isCaught())
        .map(find -> find.id() + " (" + find.story() + ")")
        .collect(Collectors.joining("; ", OTHERS, "."));
  }
}
