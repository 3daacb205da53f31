// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.architecture;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.INTEGER;

import dev.balsa.raft.model.GatedFeature;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@link GatedFeature} is the one place that gives a feature its level. */
class GatedFeatureTest {
  private static final String SOURCES = "/src/main/java/";
  private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");

  /** A comparison with 0 is allowed: it asks whether a level is known or decided. */
  private static final Pattern BARE_LEVEL =
      Pattern.compile(
          String.join(
              "|",
              "[lL]evel(s\\.own)?(\\([\\w.()]*\\))?\\s+([<>]=?|[!=]=) [1-9]",
              "Level(To)?\\(([\\w.()]+, )?[1-9]\\d*\\)",
              "int [A-Z_]*LEVEL = [1-9]"));

  /** Their public constants must be compile-time constants. The tests below check the values. */
  private static final Set<String> WITH_PUBLIC_CONSTANT =
      Set.of("HostSettings.java", "LeaseReads.java", "Marker.java");

  @Test
  void aFeatureIsOnFromItsLevel() {
    assertThat(Stream.of(-1, 0, 4, 5, 6).filter(GatedFeature.MIGRATION_HASHES::isOn))
        .containsExactly(5, 6);
  }

  @Test
  void theTableIsSortedAndEndsAtTheLastReleasedLevelOrTheNext() {
    int unreleased = RaftHost.supportedFeatureLevel();
    assertThat(Stream.of(GatedFeature.values()).map(GatedFeature::level).toList())
        .isSorted()
        .startsWith(1)
        .last(INTEGER)
        .isBetween(unreleased - 1, unreleased);
  }

  @Test
  void theMarkersConstantAgreesWithTheTable() {
    assertThat(GatedFeature.CHECKPOINTS.level()).isEqualTo(Marker.FEATURE_LEVEL);
  }

  @Test
  void theSearchFindsBareLevels() {
    assertThat(
            List.of(
                "members.featureLevel() >= 4",
                "level == 2",
                "levels.own()\n    < 3",
                "node.raiseFeatureLevelTo(9)",
                "int HASH_LEVEL = 5;"))
        .allMatch(BARE_LEVEL.asPredicate());
  }

  @Test
  void noCheckedSourceWritesALevelAsANumber() throws IOException {
    List<Path> sources = checkedSources();
    List<String> found = new ArrayList<>();
    for (Path file : sources) {
      String text = Files.readString(file);
      if (WITH_PUBLIC_CONSTANT.contains(file.getFileName().toString())) {
        text = text.replace("FEATURE_LEVEL =", "");
      }
      if (text.contains("evel") || text.contains("LEVEL")) {
        BARE_LEVEL.matcher(text).results().forEach(use -> found.add(file + ": " + use.group()));
      }
    }
    assertThat(sources).anyMatch(file -> file.endsWith("GatedFeature.java"));
    assertThat(found).as("name the feature in GatedFeature, and call its isOn(level)").isEmpty();
  }

  /** All main sources but those of the first release, which may have moved within their module. */
  private static List<Path> checkedSources() throws IOException {
    Path root = ScenarioTags.root();
    List<String> unchecked = Files.readAllLines(root.resolve(".mvn/unchecked-sources.txt"));
    List<Path> checked = new ArrayList<>();
    for (MatchResult module :
        MODULE.matcher(Files.readString(root.resolve("pom.xml"))).results().toList()) {
      String directory = module.group(1) + SOURCES;
      if (!Files.isDirectory(root.resolve(directory))) {
        continue;
      }
      Set<Path> exempt =
          unchecked.stream()
              .filter(line -> line.startsWith(directory))
              .map(line -> Path.of(line).getFileName())
              .collect(toSet());
      try (Stream<Path> files = Files.walk(root.resolve(directory))) {
        files
            .filter(
                file -> file.toString().endsWith(".java") && !exempt.contains(file.getFileName()))
            .forEach(checked::add);
      }
    }
    return checked;
  }
}
