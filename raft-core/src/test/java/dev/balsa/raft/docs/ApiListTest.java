// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import static dev.balsa.raft.docs.PublishedSources.matches;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The exported API grows only on purpose, and its introductions start from the same types. */
class ApiListTest {
  private static final String LIST = "docs/5-reference/api-types.txt";

  /** Released with {@code @hidden}, so they must stay public. Add nothing here. */
  private static final List<String> RELEASED_HIDDEN =
      List.of(
          "dev.balsa.raft.service.rewind.OfflineReplay",
          "dev.balsa.raft.node.RaftNode#afterForRetry",
          "dev.balsa.raft.node.RaftNode#afterInternal",
          "dev.balsa.raft.node.RaftNode#problems",
          "dev.balsa.raft.node.RaftNode#proposeChecked",
          "dev.balsa.raft.node.RepairStatus#withProblem",
          "dev.balsa.raft.service.Migration#Source",
          "dev.balsa.raft.service.Migration#source",
          "dev.balsa.raft.service.Migration#withSource",
          "dev.balsa.raft.service.TypedClient#forPort",
          "dev.balsa.raft.service.control.CheckControl",
          "dev.balsa.raft.spi.DataFiles",
          "dev.balsa.raft.node.machine.EntrySkipper",
          "dev.balsa.raft.spi.ExponentialBackoff",
          "dev.balsa.raft.spi.MachineControl",
          "dev.balsa.raft.service.control.MigrationControl",
          "dev.balsa.raft.spi.Quantities",
          "dev.balsa.raft.spi.TemporaryDirectory",
          "dev.balsa.raft.spi.dns.HostNames",
          "dev.balsa.raft.tls.CertificateExpiry",
          "dev.balsa.raft.tls.CertificateSource",
          "dev.balsa.raft.wal.fs.RehearsalFileSystem");

  private static final Pattern HIDDEN_TAG = Pattern.compile("\\*[ \\t]*@hidden\\b");

  /** A declaration's indentation and name, after the end of its comment and its annotations. */
  private static final Pattern DECLARATION =
      Pattern.compile("(?m)\\*/\\R(?: *@.*\\R)*( *)[^(=;{]*?(\\w+)\\s*[(=;{]");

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
  void nothingNewIsHidden() {
    List<String> hidden = new ArrayList<>();
    published.sources().forEach((type, text) -> hidden.addAll(hiddenIn(type, text)));

    assertThat(hidden)
        .as("Add no @hidden. Put what Balsa's modules share into an unexported package")
        .containsExactlyInAnyOrderElementsOf(RELEASED_HIDDEN);
  }

  @Test
  void hiddenTypesAreMarkedInternal() throws IOException {
    assertThat(RELEASED_HIDDEN)
        .filteredOn(name -> !name.contains("#"))
        .isSubsetOf(listed("internal"));
  }

  @Test
  void theManualIntroducesTheRecommendedTypes() throws IOException {
    assertIntroducesRecommended(matches("(?m)^\\|`(\\w+)`\\|", read("docs/5-reference/api.md")));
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

  private static List<String> hiddenIn(String type, String text) {
    List<String> names = new ArrayList<>();
    Matcher tag = HIDDEN_TAG.matcher(text);
    Matcher declaration = DECLARATION.matcher(text);
    while (tag.find()) {
      boolean isMember = declaration.find(tag.end()) && !declaration.group(1).isEmpty();
      names.add(isMember ? type + "#" + declaration.group(2) : type);
    }
    return names;
  }

  private static List<String> listed(String mark) throws IOException {
    return matches("(?m)^" + mark + " (\\S+)$", read(LIST));
  }

  private static String read(String file) throws IOException {
    return Files.readString(ScenarioTags.root().resolve(file));
  }
}
