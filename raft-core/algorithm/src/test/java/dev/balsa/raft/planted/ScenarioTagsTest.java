// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.planted;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScenarioTagsTest {
  @TempDir Path modules;

  @Test
  void readsTestSourcesAndStaysOutOfBuildOutput() throws IOException {
    writeTaggedClass("one/src/test/java/p/RealTest.java");
    writeTaggedClass("one/src/main/java/p/Main.java");
    writeTaggedClass("one/target/copy/src/test/java/p/CopiedTest.java");
    writeTaggedClass("one/.cache/src/test/java/p/CachedTest.java");

    assertThat(ScenarioTags.classesByTag(List.of(modules)))
        .isEqualTo(Map.of("R-01", new TreeSet<>(List.of("p.RealTest"))));
  }

  private void writeTaggedClass(String name) throws IOException {
    Path file = modules.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "@Tag(\"R-01\") class Any {}");
  }
}
