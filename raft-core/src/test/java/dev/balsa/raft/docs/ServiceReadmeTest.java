// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The service layer's README names exactly the unexported packages that it uses of the others. */
class ServiceReadmeTest {
  private static final String PACKAGE = "dev\\.balsa\\.raft\\.([a-z.]+)";

  private final Path core = ScenarioTags.root().resolve("raft-core");

  @Test
  void namesEachUnexportedPackageThatTheLayerUses() throws IOException {
    Set<String> used = new TreeSet<>();
    Set<String> own = new TreeSet<>();
    try (Stream<Path> files = Files.walk(core.resolve("service/src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String source = Files.readString(file);
        used.addAll(matches("import (?:static )?" + PACKAGE + "\\.[A-Z]", source));
        own.addAll(matches("package " + PACKAGE + ";", source));
      }
    }
    String descriptor = Files.readString(core.resolve("src/main/java/module-info.java"));
    used.removeAll(matches("exports " + PACKAGE + ";", descriptor));
    used.removeAll(own);

    String allowed =
        Files.readAllLines(core.resolve("service/README.md")).stream()
            .filter(line -> line.startsWith("It may use"))
            .findFirst()
            .orElseThrow();
    assertThat(matches("`([a-z.]+)`", allowed)).containsExactlyElementsOf(used);
  }

  private static Set<String> matches(String regex, String text) {
    Set<String> found = new TreeSet<>();
    Pattern.compile(regex).matcher(text).results().forEach(match -> found.add(match.group(1)));
    return found;
  }
}
