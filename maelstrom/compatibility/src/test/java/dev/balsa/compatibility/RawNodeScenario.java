// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Running;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The example {@code raw-node}, whose host writes the log itself: a founder, and a member that has
 * joined through a snapshot. Each has a snapshot and entries after it.
 */
final class RawNodeScenario implements Scenario {
  private static final int SNAPSHOT_EVERY = 20;
  private static final int KEYS_PER_ROUND = 45;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Path home;
  private final List<String> peerAddresses;
  private final List<String> httpAddresses;
  private final List<Running> running = new ArrayList<>();
  private final Answers answers;

  RawNodeScenario(Path home, List<String> addresses) throws IOException {
    this.home = home;
    peerAddresses = addresses.subList(0, 2);
    httpAddresses = addresses.subList(2, 4);
    answers = new Answers(home.resolve("answers.txt"));
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    close();
    start(1, writer);
    if (round == 1) {
      write("before-the-join");
    }
    start(2, writer);
    if (round == 1) {
      assertThat(send(1, "POST", "/members?add=2@" + peerAddresses.get(1), "")).isEqualTo("200 ok");
      assertThat(send(1, "POST", "/members?promote=2", "")).isEqualTo("200 ok");
    }
    write("round-" + round);
    verifyAnswers();
    close();
  }

  private void write(String prefix) {
    for (int i = 0; i < KEYS_PER_ROUND; i++) {
      String path = "/kv/" + prefix + "-" + i;
      assertThat(send(1, "PUT", path, "grün-" + i)).isEqualTo("200 ok");
      answers.put(path, "200 grün-" + i);
    }
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    close();
    start(1, reader);
    start(2, reader);
    verifyAnswers();
  }

  private void verifyAnswers() {
    for (int id : List.of(1, 2)) {
      answers.verify("member " + id, path -> send(id, "GET", path, ""));
      assertThat(send(id, "GET", "/status", ""))
          .containsPattern("snapshot=[1-9]")
          .contains("voters=[1, 2]");
    }
  }

  /** Also the working tree runs as a process, because the example ends only with its JVM. */
  private void start(int id, Build build) throws IOException {
    String founder = peerAddresses.getFirst();
    String[] command =
        build.command(
            "examples/raw-node",
            "dev.balsa.examples.rawnode.Main",
            home.resolve("member-" + id).toString(),
            httpAddresses.get(id - 1).replaceFirst(".*:", ""),
            id + "=" + peerAddresses.get(id - 1),
            id == 1 ? "found" : "join",
            id == 1 ? "1=" + founder : founder);
    List<String> words = new ArrayList<>(List.of(command));
    words.add(1, "-DsnapshotEvery=" + SNAPSHOT_EVERY);
    running.add(Running.command(words.toArray(String[]::new)));
  }

  /** The status and the body of the first definite answer. */
  private String send(int id, String method, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + httpAddresses.get(id - 1) + path))
            .method(method, BodyPublishers.ofString(body))
            .timeout(Waits.DEADLINE)
            .build();
    return Waits.awaitNonNull("an answer to " + request, () -> HttpCalls.attempt(http, request));
  }

  @Override
  public void close() {
    running.forEach(Running::close);
    running.clear();
  }
}
