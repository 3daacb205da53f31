// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger.demo;

import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/ledger} on the packaged jars. */
@Tag("e2e")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ScriptTest {
  @TempDir Path temporary;
  private final StringBuilder output = new StringBuilder();
  private final List<ProcessHandle> children = new ArrayList<>();
  private Process script;
  private BufferedReader lines;

  /** Otherwise the script would start a second Maven. */
  @BeforeAll
  static void useThisBuild() throws Exception {
    Process take =
        new ProcessBuilder(
                "bash",
                "-ec",
                ". ../kv/bin/lib.sh; balsa_is_in_use target/run || balsa_take examples/ledger")
            .start();
    assertThat(take.waitFor()).isZero();
  }

  @AfterEach
  void stop() {
    script.destroy();
    script.onExit().join();
  }

  private void start(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("bin/ledger"));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("TMPDIR", temporary.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    script = builder.start();
    lines = script.inputReader(StandardCharsets.UTF_8);
    output.setLength(0);
  }

  /** Returns the first line with this text, or null at the end of the output. */
  private String readUntil(String text) throws IOException {
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      output.append(line).append('\n');
      script.descendants().forEach(children::add);
      if (line.contains(text)) {
        return line;
      }
    }
    return null;
  }

  private String finish(int status) throws Exception {
    readUntil("\n");
    assertThat(script.waitFor()).as(output.toString()).isEqualTo(status);
    assertThat(children).noneMatch(ProcessHandle::isAlive);
    assertThat(temporary).isEmptyDirectory();
    return output.toString();
  }

  @Test
  @Tag("extended")
  void theDemoPassesAndLeavesNothingBehind() throws Exception {
    start("demo");

    assertThat(finish(0))
        .contains("killed member 3", "caught up from checkpoints", "moved shard 2", "OK: every");
    assertThat(children).hasSizeGreaterThanOrEqualTo(6);
  }

  @Test
  @Tag("extended")
  void theDemoFailsIfATotalIsWrong() throws Exception {
    start("demo");
    String address = readUntil("member 3 serves").replaceAll(".* ", "");
    readUntil("created shards");
    HttpRequest stray =
        HttpRequest.newBuilder(URI.create(address + "/shards/1/deposits"))
            .header("Idempotency-Key", "stray")
            .POST(HttpRequest.BodyPublishers.ofString("{\"account\":\"zoe\",\"amount\":1}"))
            .build();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    awaitValue(
        () -> http.send(stray, HttpResponse.BodyHandlers.discarding()).statusCode(),
        status -> status != 503 && status != 504);

    assertThat(finish(1)).contains("FAILED", "member 1, shard 1, total: expected");
  }

  @Test
  void anInterruptedDemoLeavesNothingBehind() throws Exception {
    start("demo");
    readUntil("member 1 serves");
    script.toHandle().destroy();

    assertThat(finish(143)).doesNotContain("FAILED");
    assertThat(children).hasSizeGreaterThanOrEqualTo(3);
  }

  @Test
  void explainsBadArguments() throws Exception {
    start("--version");
    assertThat(finish(0)).matches("ledger \\d\\S+ preview \\d+ commit \\w+\n");
    start("--help");
    assertThat(finish(0)).contains("ledger demo", "ledger member");
    start("dmeo");
    assertThat(finish(2)).contains("unknown command 'dmeo'");
    start("member", "--id=4", "--data=" + temporary.resolve("data"), "--http=1", "1=127.0.0.1:1");
    assertThat(finish(2)).contains("--id 4 is not among");
  }
}
