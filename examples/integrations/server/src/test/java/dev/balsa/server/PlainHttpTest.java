// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.testkit.FreePorts;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The setting {@code remote.http-bind}, with the JDK's client. */
@Tag("slow")
class PlainHttpTest extends Servers {
  private static String add(String url, long amount, String key) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + url + "/commands/Long"))
            .headers("Content-Type", "application/json", "Idempotency-Key", key)
            .POST(HttpRequest.BodyPublishers.ofString(Long.toString(amount)))
            .build();
    HttpClient client = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
    return awaitValue(
            () -> client.send(request, HttpResponse.BodyHandlers.ofString()),
            response -> response.statusCode() < 500)
        .body()
        .strip();
  }

  @Test
  void aKeyOutlivesARestartOnTheSamePort() throws Exception {
    String address = FreePorts.address();
    String members = "--members=1=" + FreePorts.address();
    for (int start = 0; start < 2; start++) {
      var server = startReady(members, "--remote.http-bind=" + address);
      assertThat(add(address, 5, "a")).isEqualTo("\"5\"");
      server.close();
    }
  }

  @Test
  void aShardedServerWithDevHasADefaultShard() throws Exception {
    String address = FreePorts.address();
    try (var host =
        BalsaServer.<Long, Long, Long, Long, Total>sharded(
                Total.PROTOCOL, id -> new Total(), (machine, query) -> machine.total)
            .defaults(Map.of("wal.segment-bytes", "256KB"))
            .start(soleMember("--dev", "--remote.http-bind=" + address))) {
      await(host::isReady);
      assertThat(add(address, 2, "a")).isEqualTo("\"2\"");
      assertThat(add(address + "/shards/1", 3, "b")).isEqualTo("\"5\"");
    }
  }

  @Test
  void aPortThatWasAskedForMustBeFreeBeforeALogExists() throws Exception {
    String address = FreePorts.address();
    assertThatThrownBy(() -> start("--remote.bind=" + address, "--remote.http-bind=" + address))
        .hasMessageContaining("balsa.remote.http-bind: cannot listen on " + address);
    assertThat(data().resolve("wal")).doesNotExist();
  }
}
