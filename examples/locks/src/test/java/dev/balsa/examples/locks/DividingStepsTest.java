// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.examples.locks.DeployedLocks.blocks;
import static dev.balsa.examples.locks.DeployedLocks.page;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the last steps of docs/4-operate/dividing.md with an operator's mistakes, in a shell that
 * goes on after errors. A function stands in for the tool; {@link DividingPageTest} has the real
 * one.
 */
@Tag("slow")
@EnabledOnOs({OS.LINUX, OS.MAC})
class DividingStepsTest {
  private static final String TOOL =
      """
      admin() {
        case "$*" in
          backup*) echo backup >>calls; $backs_up ;;
          *Keep*) part=${5#*number?: }; echo ${part%%,*} >part$3; echo keep$3 >>calls ;;
          *Kept*) [ -e part$3 ] && echo "\"$(cat part$3)\"" ;;
          *Purge*) echo purge$3 >>calls; if [ -e purged$3 ]; then echo '"0"'; else echo '"7"' | tee purged$3; fi ;;
        esac
      }
      """;

  @TempDir Path directory;

  /** Returns the calls of the steps from the first {@code Keep} on. */
  private String run(String from, String to, boolean backsUp) throws Exception {
    String all = blocks(page("dividing.md"), "sh");
    String steps = all.substring(all.indexOf("keep() {"));
    assertThat(steps).contains(from);
    String script = "backs_up=" + backsUp + "\n" + TOOL + steps.replace(from, to);
    return new DeployedLocks(directory).run("bash", "-c", script + "xargs <calls");
  }

  @Test
  void theSourceKeepsLastAndEachShardIsPurgedToTheEnd() throws Exception {
    assertThat(run("", "", true))
        .isEqualToIgnoringWhitespace(
            "keep2 keep3 keep4 backup keep1 keep1 backup"
                + " purge1 purge1 purge2 purge2 purge3 purge3 purge4 purge4");
  }

  @ParameterizedTest
  @CsvSource({
    "keep 3 2, keep 3 1",
    "keep 3 2, keep 3 0",
    "keep 3 2, true",
    "keep 2 1 && keep 3 2, keep 2 2 && keep 3 1",
    "keep_source 0, keep_source 1"
  })
  void theSourceKeepsNothingUnlessThePartsFit(String right, String mistake) throws Exception {
    assertThat(run(right, mistake, true)).contains("wrong parts").doesNotContain("keep1");
  }

  @Test
  void withoutABackupOnlyTheSqlVersionGoesOnAndDeletesNothing() throws Exception {
    assertThat(run("", "", false))
        .isEqualToIgnoringWhitespace("keep2 keep3 keep4 backup keep1 backup");
  }
}
