// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.examples.locks.Locks.Renew;
import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A remote port whose codecs differ from the state machine's. */
@Tag("slow")
@Timeout(300)
class JsonLocksTest {
  private static final Command ACQUIRE = new Acquire("zoe", "printer", 60);

  @TempDir Path directory;
  private BalsaServer<Command, Long, Locks> server;

  @BeforeEach
  void start() throws IOException {
    var service = BalsaServer.of(JsonLocks.PROTOCOL, new Locks(), Locks::holder);
    server = LoneMember.start(service, directory.resolve("data"));
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void keysSessionsAndWatchesWorkInJson() throws Exception {
    long token = server.group().proposeOnce("key", ACQUIRE).get().value();
    try (var client =
            RemoteClient.builder(server.remoteAddress())
                .timeout(DEADLINE)
                .build(JsonLocks.PROTOCOL);
        var watch = client.watch("printer")) {
      assertThat(client.proposeOnce("key", ACQUIRE).get().value()).isEqualTo(token);
      assertThat(watch.next().get()).isEqualTo(token);
      assertThat(client.propose(new Renew("zoe")).get().value()).isEqualTo(token);
      var ordered = client.openOrderedSession().get();
      assertThat(ordered.propose(new Release("zoe")).get().value()).isEqualTo(token);
      assertThatThrownBy(() -> ordered.propose(new Renew("zoe")).get())
          .satisfies(e -> assertThat(RaftException.from(e).code()).isEqualTo("expired"));
    }
  }

  @Test
  void grpcurlRunsTheManualsCall() throws Exception {
    assumeTrue(!shell("command -v grpcurl").isEmpty(), "grpcurl is not installed");
    try (InputStream schema = RemoteServer.class.getResourceAsStream("/balsa_remote.proto")) {
      Files.copy(schema, directory.resolve("balsa_remote.proto"));
    }
    String page = Files.readString(Path.of("../../docs/3-build/remote.md")).replace("\r", "");
    int start = page.indexOf("json='");
    String script = page.substring(start, page.indexOf("```", start));
    assertThat(script).contains("127.0.0.1:7201");
    script = script.replace("127.0.0.1:7201", server.remoteAddress());

    byte[] value = JsonLocks.MAPPER.readTree(shell(script)).get("value").binaryValue();
    long token = server.group().proposeOnce("zoe/request-1", ACQUIRE).get().value();
    assertThat(new String(value, UTF_8)).isEqualTo("\"" + token + "\"");
    assertThat(shell(script)).contains("\"duplicate\": true");

    String call = script.substring(script.indexOf('\n')).replace("request-1", "request-2");
    for (String invalid : List.of("{", "null", "{\"type\": \"Steal\"}", "{\"type\": \"Renew\"}")) {
      assertThat(shell("json='" + invalid + "'" + call)).contains("INVALID_COMMAND");
    }
    assertThat(shell("json='{\"type\": \"Renew\", \"owner\": \"max\"}'" + call))
        .contains("FailedPrecondition", "DECLINED: expired: the lease has ended");
  }

  private String shell(String script) throws IOException {
    Process process =
        new ProcessBuilder("sh", "-c", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    try (InputStream output = process.getInputStream()) {
      return new String(output.readAllBytes(), UTF_8);
    }
  }
}
