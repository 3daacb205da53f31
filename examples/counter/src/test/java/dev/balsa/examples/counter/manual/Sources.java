// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.counter.manual.Page.Block;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The tested code that pages may quote: source files, and the programs on other pages. */
final class Sources {
  private static final Pattern NAMES = Pattern.compile("<!-- sources: (.*) -->");

  private final List<Path> all;
  private final Map<Path, String> code = new HashMap<>();

  Sources(List<Path> files, List<Page> pages) {
    all = new ArrayList<>(files);
    for (Page page : pages) {
      List<String> programs =
          page.blocks().stream()
              .filter(Block::isProgram)
              .flatMap(block -> block.lines().stream())
              .toList();
      if (!programs.isEmpty()) {
        Path path = Page.ROOT.resolve(page.path());
        all.add(path);
        code.put(path, normalize(programs));
      }
    }
  }

  /** Each excerpt must be in a source that the page names, and each of those must have one. */
  void check(Page page) {
    List<Path> named = namedBy(page);
    List<Path> allowed = new ArrayList<>(named);
    all.stream().filter(Page.ROOT.resolve(page.path())::equals).forEach(allowed::add);
    List<Path> unused = new ArrayList<>(named);
    // On other pages, a Kotlin block is a Gradle script.
    boolean quotesKotlin = named.stream().anyMatch(path -> path.toString().endsWith(".kt"));
    List<String> languages = quotesKotlin ? List.of("java", "kotlin") : List.of("java");
    for (Block block : page.blocks()) {
      if (languages.contains(block.language()) && !block.isProgram()) {
        List<Path> found = containing(allowed, block.lines());
        assertThat(found).withFailMessage(() -> explain(block, allowed)).isNotEmpty();
        unused.removeAll(found);
      }
    }
    assertThat(unused).as("sources that %s names, but does not quote", page.path()).isEmpty();
  }

  private List<Path> namedBy(Page page) {
    return page.lines().stream()
        .map(NAMES::matcher)
        .filter(Matcher::matches)
        .flatMap(line -> Stream.of(line.group(1).split(" ", -1)))
        .map(name -> find(page, name))
        .toList();
  }

  private Path find(Page page, String name) {
    List<Path> found = all.stream().filter(path -> path.endsWith(name)).distinct().toList();
    assertThat(found)
        .as("%s: files named %s; add folders until it is unique", page.path(), name)
        .hasSize(1);
    return found.get(0);
  }

  private String explain(Block block, List<Path> allowed) {
    int end = 1;
    while (!containing(allowed, block.lines().subList(0, end)).isEmpty()) {
      end++;
    }
    List<Path> others = containing(all, block.lines());
    return "%s:%d: none of the page's sources continues the snippet with '%s'; %s"
        .formatted(
            block.page(),
            block.line() + end,
            block.lines().get(end - 1).strip(),
            others.isEmpty()
                ? "copy it from a test"
                : "name one of " + others + " in <!-- sources: ... -->");
  }

  private List<Path> containing(List<Path> candidates, List<String> lines) {
    String excerpt = normalize(lines);
    return candidates.stream()
        .filter(path -> code.computeIfAbsent(path, Sources::read).contains(excerpt))
        .toList();
  }

  private static String read(Path file) {
    try {
      return normalize(Files.readAllLines(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Without white space, so that a page may wrap lines differently from the formatter. */
  private static String normalize(List<String> lines) {
    return String.join("", lines).replace(" ", "");
  }
}
