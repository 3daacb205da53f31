// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The architecture pages name the packages that exist, and no class that does not. */
class ArchitecturePageTest {
  private static final String SOURCES = "/src/main/java/";

  private final Set<String> packages = new TreeSet<>();
  private final Set<String> classes = new TreeSet<>();
  private final Set<String> qualifiedClasses = new TreeSet<>();
  private String page;

  @BeforeEach
  void read() throws IOException {
    Path root = ScenarioTags.root();
    page =
        Files.readString(root.resolve("docs/6-internals/ARCHITECTURE.md"))
            + Files.readString(root.resolve("maelstrom/PACKAGES.md"))
            + Files.readString(root.resolve("examples/PACKAGES.md"));
    for (String module :
        matches("<module>(.*)</module>", Files.readString(root.resolve("pom.xml")))) {
      Path sources = root.resolve(module + SOURCES);
      if (!Files.isDirectory(sources)) {
        continue;
      }
      try (Stream<Path> files = Files.walk(sources)) {
        files
            .map(sources::relativize)
            .filter(file -> file.toString().endsWith(".java") && file.getParent() != null)
            .forEach(
                file -> {
                  packages.add(file.getParent().toString().replace(File.separatorChar, '.'));
                  classes.add(file.getFileName().toString().replace(".java", ""));
                  qualifiedClasses.add(
                      file.toString().replace(".java", "").replace(File.separatorChar, '.'));
                });
      }
    }
  }

  @Test
  void everyPackageHasARow() {
    Set<String> listed = new TreeSet<>();
    String base = null;
    for (String line : page.lines().toList()) {
      if (line.matches("#+ `.*`")) {
        base = line.substring(line.indexOf('`') + 1, line.length() - 1);
      } else if (base != null && line.startsWith("|")) {
        String cell = line.substring(1, line.indexOf('|', 1));
        if (cell.contains("(root)")) {
          listed.add(base);
        }
        for (String name : matches("`([a-z0-9.]+)`", cell)) {
          listed.add(base + "." + name);
        }
      }
    }
    assertThat(listed).containsExactlyInAnyOrderElementsOf(packages);
  }

  @Test
  void everyClassThatItNamesExists() {
    assertThat(matches("`([A-Z]\\w+)[.`]", page)).isNotEmpty().isSubsetOf(classes);
  }

  @Test
  void eachFeaturesFirstClassIsInItsPackage() {
    String section = page.substring(page.indexOf("## Features"), page.indexOf("## Where to"));
    List<String> rows = section.lines().filter(line -> line.startsWith("|")).skip(2).toList();
    assertThat(rows).isNotEmpty();
    for (String row : rows) {
      String[] cells = row.replace("`", "").split("\\|", -1);
      String name = cells[2] + "." + cells[3];
      assertThat(List.of("dev.balsa.raft." + name, "dev.balsa." + name))
          .as(row)
          .anyMatch(qualifiedClasses::contains);
    }
  }

  private static Set<String> matches(String regex, String text) {
    Set<String> found = new TreeSet<>();
    Pattern.compile(regex).matcher(text).results().forEach(match -> found.add(match.group(1)));
    return found;
  }
}
