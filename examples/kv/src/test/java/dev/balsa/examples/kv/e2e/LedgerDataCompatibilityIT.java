// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each build of the ledger opens the other's log, catalog and RocksDB databases. */
@Tag("e2e")
@Timeout(300)
class LedgerDataCompatibilityIT {
  private static final int LOG_ENTRIES = 8;

  private record Write(String path, String key, String body, String receipt) {}

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Write> writes = new ArrayList<>();
  @TempDir private Path data;
  private int port;
  private String peerAddress;
  private Running member;

  @BeforeEach
  void choosePorts() throws IOException {
    port = FreePorts.port();
    peerAddress = FreePorts.address();
  }

  @AfterEach
  void killMember() {
    if (member != null) {
      member.close();
    }
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_1)
  void eachBuildOpensWhatTheOtherStored(Build release) {
    start(release);
    for (int shard = 1; shard <= 3; shard++) {
      assertThat(send("PUT", "/shards/" + shard)).startsWith("200 ");
    }
    fillAndDelete(2);

    start(Build.CURRENT);
    verify(1, "[1,3]");
    fillAndDelete(3);

    if (release.isCheckedInFull()) {
      start(release);
      verify(2, "[1]");
      assertThat(send("PUT", "/shards/3")).startsWith("410 ");
    }
  }

  /** Kills the member if it runs. */
  private void start(Build build) {
    killMember();
    member =
        Running.command(
            build.ledger(
                "--id=1",
                "--data=" + data,
                "--http=" + port,
                "--log-entries=" + LOG_ENTRIES,
                "--interest-millis=200",
                "1=" + peerAddress));
    member.await(lines -> lines.stream().anyMatch(line -> line.contains("serves HTTP")));
  }

  /** Writes until the log is compacted, so that only the database has the first commands. */
  private void fillAndDelete(int shard) {
    List<String> before = snapshotsOfShard1();
    for (int i = 0; i < 2 * LOG_ENTRIES; i++) {
      write("/shards/1/deposits", "{\"account\":\"alice\",\"amount\":500}");
      write("/shards/1/transfers", "{\"from\":\"alice\",\"to\":\"bob\",\"amount\":120}");
    }
    await("a new snapshot of shard 1", () -> !before.containsAll(snapshotsOfShard1()));
    // Once the shard has accepted a command, it has a log and a database to delete.
    String deposit = "{\"account\":\"carol\",\"amount\":1}";
    assertThat(post("/shards/" + shard + "/deposits", "key", deposit)).startsWith("200 ");
    assertThat(send("DELETE", "/shards/" + shard)).startsWith("200 ");
  }

  private List<String> snapshotsOfShard1() {
    return List.of(
        data.resolve("log/snapshots")
            .toFile()
            .list((directory, name) -> name.matches("0+1-.*\\.snap")));
  }

  private void write(String path, String body) {
    String key = "key-" + writes.size();
    String receipt = post(path, key, body);
    assertThat(receipt).startsWith("200 ");
    writes.add(new Write(path, key, body, receipt));
  }

  private void verify(int fills, String shards) {
    for (Write write : writes) {
      assertThat(post(write.path(), write.key(), write.body()))
          .as("retry of %s", write)
          .isEqualTo(write.receipt().replace("\"duplicate\":false", "\"duplicate\":true"));
    }
    int rounds = fills * 2 * LOG_ENTRIES;
    assertThat(send("GET", "/shards/1/accounts/alice"))
        .isEqualTo("200 {\"balance\":" + 380 * rounds + "}");
    assertThat(send("GET", "/shards/1/accounts/bob"))
        .isEqualTo("200 {\"balance\":" + 120 * rounds + "}");
    assertThat(send("GET", "/shards/1")).startsWith("200 {\"total\":" + 500 * rounds + ",");
    assertThat(send("GET", "/shards")).isEqualTo("200 {\"shards\":" + shards + "}");
    assertThat(send("PUT", "/shards/2")).startsWith("410 ");
  }

  private String send(String method, String path) {
    return send(path, HttpRequest.newBuilder().method(method, BodyPublishers.noBody()));
  }

  private String post(String path, String key, String body) {
    return send(
        path,
        HttpRequest.newBuilder()
            .header("Idempotency-Key", key)
            .POST(BodyPublishers.ofString(body)));
  }

  /** The status and the body of the first definite answer. */
  private String send(String path, HttpRequest.Builder request) {
    request.uri(URI.create("http://127.0.0.1:" + port + path)).timeout(Duration.ofSeconds(60));
    try {
      return awaitNonNull("an answer to " + path, () -> attempt(request.build()));
    } catch (AssertionError e) {
      throw new AssertionError("the member's output: " + member.lines(), e);
    }
  }

  private String attempt(HttpRequest request) {
    try {
      HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
      int status = response.statusCode();
      return status == 503 || status == 504 ? null : status + " " + response.body().strip();
    } catch (IOException e) {
      return null; // such as a pooled connection to the previous process
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
