// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/raw-node} as the README does: real processes, disks, TCP and HTTP. */
@Tag("e2e")
@EnabledOnOs({OS.LINUX, OS.MAC})
class ScriptTest {
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Process> scripts = new ArrayList<>();
  private final List<DatagramSocket> reservations = new ArrayList<>();
  @TempDir Path directory;
  private int basePort;

  /** Otherwise the script would start a second Maven. */
  @BeforeAll
  static void useThisBuild() throws Exception {
    String take = ". ../kv/bin/lib.sh; balsa_is_in_use target/run || balsa_take examples/raw-node";
    assertThat(new ProcessBuilder("bash", "-c", take).start().waitFor()).isZero();
  }

  @AfterEach
  void stopAll() throws Exception {
    for (Process script : scripts) {
      script.descendants().forEach(ProcessHandle::destroyForcibly);
      script.destroyForcibly().waitFor();
    }
    reservations.forEach(DatagramSocket::close);
    System.out.println(output());
  }

  @Test
  void clusterServesRestartsAndReplacesAMember() throws Exception {
    basePort = freeBasePort();
    Process cluster = start("cluster", directory.toString(), "" + basePort);
    servesOnEveryMember();
    refusesBadInput();
    commitsTheLargestCommandAndRefusesLargerOnes();
    for (int i = 0; i < 30; i++) {
      awaitAnswer("200 ok", 1, "PUT", "/kv/count", "" + i);
    }

    List<ProcessHandle> members = cluster.descendants().toList();
    cluster.destroy();
    assertThat(cluster.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(members).hasSize(3).noneMatch(ProcessHandle::isAlive);
    refusesTheDirectoryOfAnotherMember();
    start("cluster", directory.toString(), "" + basePort);
    awaitAnswer("200 green", 3, "GET", "/kv/sky", "");
    awaitAnswer("200 29", 2, "GET", "/kv/count", "");

    joinsFromASnapshotAndReplacesMemberOne();
  }

  @Test
  void badArgumentsNameTheRemedy() throws Exception {
    String data = directory.resolve("data").toString();
    assertThat(start("cluster", data, "70000").waitFor()).isEqualTo(2);
    String self = "4=" + FreePorts.address();
    String founder = "1=" + FreePorts.address();
    assertThat(start("member", data, "0", self, "found", founder).waitFor()).isEqualTo(1);

    assertThat(output())
        .contains("PORT must be 1 to 65522, but is 70000")
        .contains(self + " is not a founder; list it, or use join");
    assertThat(Path.of(data)).doesNotExist();
  }

  private void servesOnEveryMember() throws Exception {
    for (int id = 1; id <= 3; id++) {
      awaitAnswer("200 ok", id, "PUT", "/kv/sky", "blue " + id);
      awaitAnswer("200 blue " + id, id % 3 + 1, "GET", "/kv/sky", "");
    }
    awaitAnswer("404 no such key", 1, "GET", "/kv/sea", "");
    awaitAnswer("409 .*", 2, "PUT", "/kv/sky?expect=red", "black");
    // A retry after an unknown outcome may find its own value.
    awaitAnswer("200 ok|409 .*", 2, "PUT", "/kv/sky?expect=blue%203", "green");
    awaitAnswer("200 green", 1, "GET", "/kv/sky", "");
  }

  private void refusesBadInput() throws Exception {
    assertThat(call(1, "GET", "/keys", "")).startsWith("400 cannot serve GET /keys; use GET /kv/");
    assertThat(call(1, "PUT", "/kv/k?if=a", "")).contains("400 unknown parameter if=a; use expect");
    assertThat(call(1, "PUT", "/kv/k", "\377")).startsWith("400 the value is not UTF-8");
    assertThat(call(1, "PUT", "/kv/%ff", "")).startsWith("400 the URL is not UTF-8");
    assertThat(call(1, "PUT", "/kv/k?expect=%ff", "")).startsWith("400 the URL is not UTF-8");
    assertThat(call(1, "POST", "/members?remove=x", "")).startsWith("400 cannot parse remove=x");
    assertThat(call(1, "POST", "/members?add=5@127.0.0.1", "")).startsWith("400 ").contains("port");
  }

  private void commitsTheLargestCommandAndRefusesLargerOnes() throws Exception {
    long perMessage;
    try (NettyTransport defaults = NettyTransport.builder().bind(peerAddress(4)).build()) {
      perMessage = defaults.maxEntryBytesPerMessage();
    }
    int limit = (int) perMessage - Entry.OVERHEAD_BYTES;
    String largest = "x".repeat(limit - Store.put("big", "", null).length);
    for (int id = 1; id <= 3; id++) {
      assertThat(call(id, "PUT", "/kv/big", "x".repeat(9 << 20)))
          .isEqualTo(
              "400 the value has 9437184 bytes, and a message carries %s; split the value",
              perMessage);
      assertThat(call(id, "PUT", "/kv/big", largest + "x"))
          .startsWith("400 TOO_LARGE")
          .contains("a command of " + (limit + 1) + " bytes exceeds")
          .endsWith("maxCommandBytes=" + limit + "; split the value");
    }
    // At least one of the two forwards it.
    awaitAnswer("200 ok", 1, "PUT", "/kv/big", largest);
    awaitAnswer("200 ok", 2, "PUT", "/kv/big", largest);
    awaitAnswer("200 ok", 3, "PUT", "/kv/big", "small");
  }

  private void refusesTheDirectoryOfAnotherMember() throws Exception {
    String data = directory.resolve("1").toString();
    Process member = start("member", data, "0", "4=" + peerAddress(4), "join", peerAddress(2));
    assertThat(member.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(output()).contains(data + " belongs to member 1; use another");
  }

  private void joinsFromASnapshotAndReplacesMemberOne() throws Exception {
    String data = directory.resolve("4").toString();
    start("member", data, "" + (basePort + 4), "4=" + peerAddress(4), "join", peerAddress(2));
    changeMembers("add=4@" + peerAddress(4), ".*learners=\\[4]");
    awaitAnswer("200 green", 4, "GET", "/kv/sky", "");
    assertThat(call(4, "GET", "/status", "")).doesNotContain("snapshot=0");

    changeMembers("promote=4&remove=1", ".*voters=\\[2, 3, 4] outgoing=\\[] .*");
    awaitAnswer("200 ok", 4, "PUT", "/kv/sky", "gray");
    awaitAnswer("200 gray", 3, "GET", "/kv/sky", "");
  }

  /** Asks each founder, as only the leader accepts, until member 2 reports this status. */
  private void changeMembers(String query, String status) throws Exception {
    awaitAnswer(
        status,
        () -> {
          for (int id = 1; id <= 3; id++) {
            call(id, "POST", "/members?" + query, "");
          }
          return call(2, "GET", "/status", "");
        });
  }

  private void awaitAnswer(String pattern, int id, String method, String path, String body)
      throws Exception {
    awaitAnswer(
        pattern,
        () -> {
          String answer = call(id, method, path, body);
          if (!answer.matches("50[34] .*|unreachable")) {
            assertThat(answer).as("%s %s on member %s", method, path, id).matches(pattern);
          }
          return answer;
        });
  }

  private static void awaitAnswer(String pattern, Callable<String> attempt) throws Exception {
    awaitValue(attempt, answer -> answer.matches(pattern));
  }

  /** Returns the status code and the body. */
  private String call(int id, String method, String path, String body) throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + (basePort + id) + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body, ISO_8859_1))
            .timeout(Duration.ofMinutes(1))
            .build();
    try {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body().strip();
    } catch (IOException e) {
      return "unreachable";
    }
  }

  private Process start(String... arguments) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("bin/raw-node").redirectErrorStream(true);
    builder.command().addAll(List.of(arguments));
    builder.environment().put("BALSA_JAVA_OPTS", "-DsnapshotEvery=10 -Xmx384m");
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("output").toFile()));
    Process script = builder.start();
    scripts.add(script);
    return script;
  }

  private String output() throws IOException {
    return Files.readString(directory.resolve("output"));
  }

  private String peerAddress(int id) {
    return "127.0.0.1:" + (basePort + 10 + id);
  }

  /** The script derives its ports from one. Reserves them in the manner of {@link FreePorts}. */
  private int freeBasePort() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    while (true) {
      int base = FreePorts.port();
      try {
        for (int port = base + 1; port <= base + 14; port++) {
          reservations.add(new DatagramSocket(port, loopback));
          new ServerSocket(port, 1, loopback).close();
        }
        return base;
      } catch (BindException taken) {
        System.out.println("a port after " + base + " is taken");
      }
    }
  }
}
