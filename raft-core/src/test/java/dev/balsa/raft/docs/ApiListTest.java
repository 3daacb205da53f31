// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import static dev.balsa.raft.docs.PublishedSources.matches;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The exported API grows only on purpose, and its introductions start from the same types. */
class ApiListTest {
  private static final String LIST = "docs/5-reference/api-types.txt";

  private static PublishedSources published;

  @BeforeAll
  static void readSources() throws IOException {
    published = new PublishedSources();
  }

  @Test
  void everyExportedTypeIsListed() throws IOException {
    Set<String> unlisted = published.exportedTypes();
    listed("\\w+").forEach(unlisted::remove);

    assertThat(unlisted)
        .as("Export a type only if a user calls it. If so, add it to %s", LIST)
        .isEmpty();
  }

  @Test
  void everyLineMarksAnotherExportedType() throws IOException {
    assertThat(read(LIST).lines())
        .allMatch(line -> line.matches("|#.*|(recommended|advanced|internal) [\\w.]+"));
    List<String> listed = listed("\\w+");
    assertThat(listed).doesNotHaveDuplicates();
    listed.removeAll(published.exportedTypes());
    assertThat(listed).as("types in %s that are not exported", LIST).isEmpty();
  }

  @Test
  void nothingIsHidden() {
    assertThat(published.sources().keySet())
        .as("Add no @hidden. Put what Balsa's modules share into an unexported package")
        .noneMatch(type -> published.sources().get(type).contains("@hidden"));
  }

  @Test
  void theApiStaysSmall() {
    assertThat(published.exportedTypes()).hasSizeLessThanOrEqualTo(225);
    assertThat(publicMethods(RawNode.class)).hasSizeLessThanOrEqualTo(40);
    assertThat(publicMethods(RaftNode.class)).hasSizeLessThanOrEqualTo(48);
    assertThat(publicMethods(RaftHost.class)).hasSizeLessThanOrEqualTo(35);
  }

  private static Stream<Method> publicMethods(Class<?> type) {
    return Stream.of(type.getDeclaredMethods()).filter(it -> Modifier.isPublic(it.getModifiers()));
  }

  @Test
  void theManualIntroducesTheRecommendedTypes() throws IOException {
    String page = read("docs/5-reference/embedding.md");
    String types = page.substring(page.indexOf("## The types that matter"));
    assertIntroducesRecommended(matches("(?m)^\\|`(\\w+)`\\|", types));
  }

  @Test
  void theJavadocOverviewStartsFromTheRecommendedTypes() throws IOException {
    String overview = read("raft-core/src/main/javadoc/overview.html");
    String start = overview.substring(0, overview.indexOf("<h2>The layer below"));
    assertIntroducesRecommended(matches("\\{@(?:link|code) [a-z.]*(\\w+)}", start));
  }

  private static void assertIntroducesRecommended(List<String> simpleNames) throws IOException {
    assertThat(new TreeSet<>(simpleNames))
        .hasSizeBetween(20, 30)
        .containsExactlyInAnyOrderElementsOf(
            listed("recommended").stream().map(name -> name.replaceAll(".*\\.", "")).toList());
  }

  private static List<String> listed(String mark) throws IOException {
    return matches("(?m)^" + mark + " (\\S+)$", read(LIST));
  }

  private static String read(String file) throws IOException {
    return Files.readString(ScenarioTags.root().resolve(file));
  }
}
