// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.examples.locks.Locks.Renew;
import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.RemoteServer;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The lock service for other languages: through derived JSON, and through custom port codecs. */
@Tag("slow")
@Timeout(300)
class JsonLocksTest {
  private static final Command ACQUIRE = new Acquire("zoe", "printer", 60);

  @TempDir Path directory;
  private BalsaServer<Command, Long, Locks> server;

  private void start(Protocol<Command, Long, String, Long> protocol) throws IOException {
    var service = BalsaServer.of(protocol, new Locks(), Locks::holder);
    server = LoneMember.start(service, directory.resolve("data"));
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void keysSessionsAndWatchesWorkInCustomCodecs() throws Exception {
    start(JsonLocks.PROTOCOL);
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
  void grpcurlSendsBytesInCustomCodecs() throws Exception {
    start(JsonLocks.PROTOCOL);
    prepareGrpcurl();
    String acquire = "{'type': 'Acquire', 'owner': 'zoe', 'lock': 'printer', 'leaseSeconds': 60}";
    byte[] value = field(sendBytes(acquire, "first"), "value").binaryValue();
    long token = server.group().proposeOnce("first", ACQUIRE).get().value();
    assertThat(new String(value, UTF_8)).isEqualTo("\"" + token + "\"");
    assertThat(sendBytes(acquire, "first")).contains("\"duplicate\": true");

    for (String invalid : List.of("{", "null", "{'type': 'Steal'}", "{'type': 'Renew'}")) {
      assertThat(sendBytes(invalid, "second")).contains("INVALID_COMMAND");
    }
    assertThat(sendBytes("{'type': 'Renew', 'owner': 'max'}", "second"))
        .contains("FailedPrecondition", "DECLINED: expired: the lease has ended");
    assertThat(sendJson(acquire, "third")).contains("INVALID_COMMAND", "has a custom one");
  }

  @Test
  void grpcurlSendsJsonToDerivedCodecs() throws Exception {
    start(Locks.PROTOCOL);
    prepareGrpcurl();
    String acquire = "{'Acquire': {'owner': 'zoe', 'lock': 'printer', 'leaseSeconds': 60}}";
    String result = field(sendJson(acquire, "first"), "json").asText();
    long token = server.group().proposeOnce("first", ACQUIRE).get().value();
    assertThat(result).isEqualTo("\"" + token + "\"");

    String page =
        Files.readString(Path.of("../../docs/3-build/other-languages.md")).replace("\r", "");
    int start = page.indexOf("grpcurl -plaintext");
    String query = page.substring(start, page.indexOf("```", start));
    assertThat(query).contains("127.0.0.1:7201");
    query = query.replace("127.0.0.1:7201", server.remoteAddress());
    assertThat(field(shell(query), "json").asText()).isEqualTo(result);
    String watched = grpcurl(Map.of("json_watch", Map.of("query", "\"printer\"")));
    assertThat(field(watched, "json").asText()).isEqualTo(result);

    assertThat(sendJson("{'Renew': {'owner': 5}}", "second"))
        .contains("INVALID_COMMAND: $.Renew.owner: found a number, but expected String");
    assertThat(sendJson("{'Renew': {'owner': 'max'}}", "second"))
        .contains("FailedPrecondition", "DECLINED: expired: the lease has ended");
  }

  private void prepareGrpcurl() throws IOException {
    assumeTrue(!shell("command -v grpcurl").isEmpty(), "grpcurl is not installed");
    try (InputStream schema = RemoteServer.class.getResourceAsStream("/balsa_remote.proto")) {
      Files.copy(schema, directory.resolve("balsa_remote.proto"));
    }
  }

  private String sendBytes(String json, String key) throws IOException {
    return grpcurl(Map.of("command", json.replace('\'', '"').getBytes(UTF_8), "key", key));
  }

  private String sendJson(String json, String key) throws IOException {
    return grpcurl(Map.of("json_command", json.replace('\'', '"'), "key", key));
  }

  private String grpcurl(Map<String, ?> request) throws IOException {
    return shell(
        "grpcurl -plaintext -proto balsa_remote.proto -d '%s' %s balsa.remote.v1.Data/Call"
            .formatted(JsonLocks.MAPPER.writeValueAsString(request), server.remoteAddress()));
  }

  private static JsonNode field(String response, String name) throws IOException {
    return JsonLocks.MAPPER.readTree(response).get(name);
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
