// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the tables of the manual's pages, and the sources that they describe. */
public final class Manual {
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");

  private Manual() {}

  /** One table row. */
  public record Row(List<String> cells) {
    public String cell(int column) {
      return cells.get(column).strip();
    }

    /** The code spans of a cell, without their backticks. */
    public List<String> code(int column) {
      return CODE.matcher(cell(column)).results().map(span -> span.group(1)).toList();
    }
  }

  /** The rows of all tables of a page, without their headers. */
  public static List<Row> rows(String page) throws IOException {
    return parse(read(page));
  }

  /** The same for the section under a second-level heading. */
  public static List<Row> rows(String page, String heading) throws IOException {
    String[] parts = read(page).split(Pattern.quote("\n## " + heading + "\n"), 2);
    assertThat(parts).as("section '%s' of %s", heading, page).hasSize(2);
    return parse(parts[1].split("\n## ", 2)[0]);
  }

  /** The main sources of these modules, with adjacent string literals joined. */
  static String sources(String... modules) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String module : modules) {
      try (Stream<Path> files = Files.walk(root().resolve(module).resolve("src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          text.append(Files.readString(file).replaceAll("\"\\s*\\+\\s*\"", ""));
        }
      }
    }
    return text.toString();
  }

  private static List<Row> parse(String text) {
    List<Row> rows = new ArrayList<>();
    for (String line : text.lines().filter(each -> each.startsWith("|")).toList()) {
      if (line.startsWith("|---")) {
        rows.remove(rows.size() - 1);
      } else {
        rows.add(new Row(List.of(line.substring(1).split("\\|", -1))));
      }
    }
    assertThat(rows).isNotEmpty();
    return rows;
  }

  private static String read(String page) throws IOException {
    return Files.readString(root().resolve(page));
  }

  private static Path root() {
    Path directory = Path.of("").toAbsolutePath();
    while (!Files.isDirectory(directory.resolve(".mvn"))) {
      directory = directory.getParent();
    }
    return directory;
  }
}
