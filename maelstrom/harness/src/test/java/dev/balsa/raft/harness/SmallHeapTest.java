// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class SmallHeapTest {
  private static final Pattern REMEDY =
      Pattern.compile("BALSA_JAVA_OPTS=(\\S+) maelstrom ([^\"\n]*)");

  @TempDir private Path directory;

  private String run(int status, String heap, String arguments)
      throws IOException, InterruptedException {
    Path script =
        Programs.java(
            directory.resolve("maelstrom"),
            System.getProperty("java.class.path"),
            Main.class.getName());
    List<String> command = new ArrayList<>(List.of(script.toString()));
    command.addAll(List.of(arguments.split(" ", -1)));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder
        .environment()
        .put("JAVA_TOOL_OPTIONS", heap + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1");
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(status);
    return output;
  }

  @Test
  void aRunThatOutgrowsTheHeapIsUnknownAndItsRemedyWorks() throws Exception {
    String output =
        run(
            2,
            "-Xmx16m",
            "test -w txn-list-append --node-count 1 --concurrency 4 --rate 5000 --time-limit 250"
                + " --max-txn-length 40 --store "
                + directory
                + " --bin src/test/resources/control-node.pl -- txn-list-append plain");
    Matcher remedy = REMEDY.matcher(output);
    assertThat(remedy.find()).as(output).isTrue();
    assertThat(run(2, "-Xmx16m", remedy.group(2))).containsPattern(REMEDY);
    assertThat(run(0, remedy.group(1), remedy.group(2))).contains("\nVALID: ");
  }
}
