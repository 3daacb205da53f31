// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * {@link ApiCompatibilityIT} checks that the list has exactly the breaks; this checks its steps.
 */
@NullMarked
class AcceptedBreaksIT {
  private static final String CHANGELOG = "# Notes\n### Replace `stop()`\n```sh\n# a comment\n```";
  private static final String MANUAL = "Call `node.stop()` on a `Node`.";

  @Test
  void eachAcceptedBreakHasItsUpgradeStep() throws IOException {
    String changelog = Files.readString(Project.root().resolve("CHANGELOG.md"));
    String manual = Build.newestRelease().manual();
    assertThat(manual).contains("RaftNode");
    assertThat(AcceptedBreaks.read().violations(changelog, manual)).isEmpty();
  }

  @Test
  void aBreakWithAStepOrOfAnUndocumentedNameIsAccepted() {
    List<String> lines =
        List.of(
            "# a comment",
            "dev.balsa.raft.Node.stop(): METHOD_REMOVED -> CHANGELOG.md#replace-stop",
            "dev.balsa.raft.Node.top(a.Node): METHOD_REMOVED -> undocumented");
    assertThat(new AcceptedBreaks(lines).violations(CHANGELOG, MANUAL)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          dev.balsa.raft.Node.stop(): METHOD_REMOVED                                   | add ' ->
          dev.balsa.raft.Node.stop(): METHOD_REMOVED -> CHANGELOG.md#stop              | no heading
          dev.balsa.raft.Node.stop(): METHOD_REMOVED -> CHANGELOG.md#a-comment         | no heading
          dev.balsa.raft.Node.stop(): METHOD_REMOVED -> undocumented                   | shows stop
          dev.balsa.raft.Host$Node: CLASS_REMOVED -> undocumented                      | shows Node
          dev.balsa.raft.Node.x(): METHOD_ADDED_TO_INTERFACE -> undocumented           | shows Node
          dev.balsa.raft.spi.Report.x(): METHOD_REMOVED -> undocumented                | kept jar
          dev.balsa.jdbc.JdbcMachine.x(): METHOD_REMOVED -> CHANGELOG.md#replace-stop  | kept jar
          dev.balsa.remote.QueryHandler.x(): METHOD_REMOVED -> undocumented            | kept jar
          """)
  void anyOtherBreakIsRefused(String line, String reason) {
    assertThat(new AcceptedBreaks(List.of(line)).violations(CHANGELOG, MANUAL))
        .singleElement()
        .asString()
        .contains(reason);
  }
}
