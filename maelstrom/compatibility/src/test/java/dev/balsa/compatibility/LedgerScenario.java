// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Running;
import dev.balsa.examples.ledger.EmbeddedLedger;
import dev.balsa.examples.ledger.LedgerMember;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The ledger's log, catalog and RocksDB databases. */
final class LedgerScenario implements Scenario {
  private static final int LOG_ENTRIES = 8;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Path data;
  private final String peerAddress;
  private final URI server;
  private final Answers answers;
  private Runnable stop = () -> {};

  LedgerScenario(Path home, List<String> addresses) throws IOException {
    data = home.resolve("member");
    peerAddress = addresses.get(0);
    server = URI.create("http://" + addresses.get(1));
    answers = new Answers(home.resolve("answers.txt"));
  }

  /** Writes until the log is compacted, so that only the database has the first commands. */
  @Override
  public void fill(Build writer, int round) throws IOException {
    start(writer);
    if (round == 1) {
      List.of(1, 2, 3).forEach(shard -> succeed("PUT /shards/" + shard));
    }
    List<String> before = snapshotsOfShard1();
    writeAndDelete(round);
    Waits.await("a new snapshot of shard 1", () -> !before.containsAll(snapshotsOfShard1()));
    close();
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    start(reader);
    verifyAnswers(round);
  }

  @Override
  public void finishUpgrade() {
    writeAndDelete(2);
    verifyAnswers(2);
  }

  private void writeAndDelete(int round) {
    for (int i = 0; i < 2 * LOG_ENTRIES; i++) {
      String key = round + "-" + i;
      write("POST /shards/1/deposits d" + key + " {\"account\":\"alice\",\"amount\":500}");
      write(
          "POST /shards/1/transfers t"
              + key
              + " {\"from\":\"alice\",\"to\":\"bob\",\"amount\":120}");
    }
    // Once the shard has accepted a command, it has a log and a database to delete.
    String shard = "/shards/" + (round + 1);
    succeed("POST " + shard + "/deposits key {\"account\":\"carol\",\"amount\":1}");
    succeed("DELETE " + shard);
  }

  private void write(String request) {
    answers.put(request, succeed(request).replace("\"duplicate\":false", "\"duplicate\":true"));
  }

  private void verifyAnswers(int round) {
    answers.verify("a retry", this::send);
    int deposits = round * 2 * LOG_ENTRIES;
    assertThat(send("GET /shards/1/accounts/alice"))
        .isEqualTo("200 {\"balance\":" + 380 * deposits + "}");
    assertThat(send("GET /shards/1/accounts/bob"))
        .isEqualTo("200 {\"balance\":" + 120 * deposits + "}");
    assertThat(send("GET /shards/1")).startsWith("200 {\"total\":" + 500 * deposits + ",");
    assertThat(send("GET /shards")).isEqualTo("200 {\"shards\":%s}", round == 1 ? "[1,3]" : "[1]");
    for (int deleted = 2; deleted <= round + 1; deleted++) {
      assertThat(send("PUT /shards/" + deleted)).startsWith("410 ");
    }
  }

  private void start(Build build) throws IOException {
    close();
    if (build == Build.THIS_JVM) {
      stop = new EmbeddedLedger(data, server.getPort(), peerAddress)::close;
      return;
    }
    Running member =
        Running.command(
            build.command(
                "examples/ledger",
                LedgerMember.class.getName(),
                "--id=1",
                "--data=" + data,
                "--http=" + server.getPort(),
                "--log-entries=" + LOG_ENTRIES,
                "--interest-millis=200",
                "1=" + peerAddress));
    stop = member::close;
    member.await(lines -> lines.stream().anyMatch(line -> line.contains("serves HTTP")));
  }

  @Override
  public void close() {
    stop.run();
    stop = () -> {};
  }

  private List<String> snapshotsOfShard1() {
    return List.of(
        data.resolve("log/snapshots")
            .toFile()
            .list((directory, name) -> name.matches("0+1-.*\\.snap")));
  }

  private String succeed(String request) {
    String answer = send(request);
    assertThat(answer).as(request).startsWith("200 ");
    return answer;
  }

  /** The status and the body of the first definite answer to {@code METHOD PATH [KEY BODY]}. */
  private String send(String line) {
    String[] words = line.split(" ", -1);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(server.resolve(words[1])).timeout(Duration.ofSeconds(60));
    if (words[0].equals("POST")) {
      request.header("Idempotency-Key", words[2]).POST(BodyPublishers.ofString(words[3]));
    } else {
      request.method(words[0], BodyPublishers.noBody());
    }
    return Waits.awaitNonNull(
        "an answer to " + line, () -> HttpCalls.attempt(http, request.build()));
  }
}
