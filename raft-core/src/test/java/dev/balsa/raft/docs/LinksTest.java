// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.planted.ScenarioTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LinksTest {
  @Test
  void everyLinkAnchorAndPagePathInTheRepositoryResolves() throws IOException {
    assertThat(String.join("\n", Links.broken(ScenarioTags.root()))).as("broken links").isEmpty();
  }

  @Test
  void everySectionThatAReleaseNamesInAnAlertOrMessageStillExists() throws IOException {
    Path root = ScenarioTags.root();
    List<String> links =
        Files.readAllLines(root.resolve("raft-core/src/test/resources/released-links.txt")).stream()
            .filter(line -> !line.startsWith("#"))
            .toList();
    assertThat(links)
        .isNotEmpty()
        .allSatisfy(
            link ->
                assertThat(Links.resolves(root, link))
                    .as("a release names %s, so keep that page and heading", link)
                    .isTrue());
  }

  @Test
  void reportsMissingFilesAndAnchorsButIgnoresCodeAndUrls(@TempDir Path root) throws IOException {
    // Concatenated, so that the test above does not take these paths for references.
    String docs = "docs/";
    Files.createDirectories(root.resolve(docs));
    Files.writeString(
        root.resolve(docs + "page.md"),
        """
        # The `wal` tool
        ## Limits
        ## Limits
        ```
        # comment [code](in-fence.md)
        ```
        [ok](#the-wal-tool) [ok](page.md#limits-1) [ok](../run) [ok](https://example.com/a.md)
        `[code](inline.md)` [bad](#comment) [`bad`](gone.md) ![bad](gone.svg)
        [bad]: page.md#limits-2
        """);
    Files.writeString(
        root.resolve("run"), "see %1$spage.md#limits, %1$spage.md#no, %1$sold.md".formatted(docs));

    assertThat(Links.broken(root))
        .containsExactlyInAnyOrder(
            docs + "page.md: #comment",
            docs + "page.md: gone.md",
            docs + "page.md: gone.svg",
            docs + "page.md: page.md#limits-2",
            "run: " + docs + "page.md#no",
            "run: " + docs + "old.md");
  }
}
