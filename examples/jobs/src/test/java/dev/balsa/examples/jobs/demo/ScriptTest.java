// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/jobs} on the packaged jars. */
@Tag("e2e")
@Timeout(900)
class ScriptTest {
  @TempDir Path temporary;
  @TempDir Path logs;

  /** Returns the output, after checking that no process or file is left. */
  private String run(int status, String... command) throws Exception {
    Path log = logs.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    builder.environment().put("TMPDIR", temporary.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process script = builder.start();
    Set<ProcessHandle> children = new HashSet<>();
    try {
      while (!script.waitFor(500, TimeUnit.MILLISECONDS)) {
        script.descendants().forEach(children::add);
      }
    } finally {
      script.destroy();
    }
    String output = Files.readString(log);
    assertThat(script.exitValue()).as(output).isEqualTo(status);
    assertThat(children).noneMatch(ProcessHandle::isAlive);
    assertThat(temporary).isEmptyDirectory();
    return output;
  }

  @Test
  @Tag("extended")
  void theDemoPassesAndLeavesNothingBehind() throws Exception {
    // Otherwise the script would start a second Maven.
    run(
        0,
        "bash",
        "-ec",
        ". ../kv/bin/lib.sh; balsa_is_in_use target/run || balsa_take examples/jobs");

    assertThat(run(0, "bin/jobs", "demo"))
        .contains("killed host 1", "balsa-admin move", "killed host 2", "completed exactly once")
        .contains("balsa-admin backup", "deleted their directories", "each restored host has all");
  }

  @Test
  void explainsBadArguments() throws Exception {
    assertThat(run(0, "bin/jobs", "--version")).matches("jobs \\d.*\n");
    assertThat(run(0, "bin/jobs", "demo", "--help")).contains("jobs demo", "jobs host");
    assertThat(run(2, "bin/jobs", "dmeo")).contains("unknown command 'dmeo'");
  }
}
