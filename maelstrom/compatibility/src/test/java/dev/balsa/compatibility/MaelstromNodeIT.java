// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each build of {@code maelstrom-node} opens the directory that the other has left after a kill.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MaelstromNodeIT {
  private static final ObjectMapper JSON = new ObjectMapper();

  @TempDir private Path home;
  private Process node;
  private int messages;

  @AfterEach
  void killNode() {
    if (node != null) {
      node.destroyForcibly().onExit().join();
    }
  }

  /** The node with the built-in workloads, and one with a user's typed machine. */
  static Stream<Arguments> programs() {
    return Build.live()
        .flatMap(
            release -> Stream.of("Main", "example.LinKv").map(main -> Arguments.of(release, main)));
  }

  @ParameterizedTest
  @MethodSource("programs")
  void writesSurviveAnUpgradeAndARollback(Build release, String main) throws IOException {
    int keys = 0;
    for (Build build : List.of(release, Build.CURRENT, release)) {
      start(build, main);
      for (int key = 0; key < keys; key++) {
        assertThat(call("read", Map.of("key", key)).get("value").asInt())
            .as("key %s on %s", key, build)
            .isEqualTo(100 + key);
      }
      call("write", Map.of("key", keys, "value", 100 + keys));
      keys++;
      // Otherwise the working tree could be the first to set a level, which the release may lack.
      Waits.await(
          "the feature level",
          () ->
              Files.readString(home.resolve("node.out"))
                  .contains("feature level, " + release.featureLevel()));
      killNode();
    }
  }

  private void start(Build build, String main) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(build.command("maelstrom/node", "dev.balsa.raft.maelstrom." + main));
    builder.environment().put("BALSA_DATA_DIR", home.resolve("data").toString());
    node =
        builder
            .redirectError(ProcessBuilder.Redirect.appendTo(home.resolve("node.out").toFile()))
            .start();
    call("init", Map.of("node_id", "n1", "node_ids", List.of("n1")));
  }

  /** Repeats a request until it succeeds. */
  private JsonNode call(String type, Map<String, Object> fields) {
    return Waits.awaitValue(
        () -> attempt(type, fields), reply -> reply.get("type").asText().equals(type + "_ok"));
  }

  private JsonNode attempt(String type, Map<String, Object> fields) throws IOException {
    Map<String, Object> body = new HashMap<>(fields);
    body.put("type", type);
    body.put("msg_id", ++messages);
    String request = JSON.writeValueAsString(Map.of("src", "c1", "dest", "n1", "body", body));
    node.outputWriter(UTF_8).append(request).append('\n').flush();
    String reply = node.inputReader(UTF_8).readLine();
    assertThat(reply).as(() -> Processes.tail(home.resolve("node.out"), 40)).isNotNull();
    return JSON.readTree(reply).get("body");
  }
}
