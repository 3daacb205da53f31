// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.remote.RawHttp.JSON;
import static dev.balsa.remote.RawHttp.MAY_REPEAT;
import static dev.balsa.remote.RawHttp.head;
import static dev.balsa.remote.RawHttp.post;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.remote.proto.DataGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** HTTP requests that are too large, too slow, cut off or malformed, and too many connections. */
@Tag("slow")
class HttpLimitsTest extends RemoteFixture {
  private static final String ADD = "/commands/Long";
  private static final String CHUNKED = "Transfer-Encoding: chunked";
  private static final String EXPECT = "Expect: 100-continue";
  private static final int MAX_BYTES = 4 << 20;

  private TestCluster.Host host;

  private void start(UnaryOperator<RemoteServer.Builder> settings) throws Exception {
    host = single(server -> settings.apply(server.httpBind("127.0.0.1:0")));
  }

  private RawHttp connect() throws IOException {
    return closing(new RawHttp(host.server));
  }

  private static String command(String... headers) {
    return head("POST " + ADD, JSON, MAY_REPEAT, String.join("\r\n", headers));
  }

  private long memory() {
    return metric(host.server, "memory_bytes");
  }

  private void assertTotalAndNoMemory(long total) throws Exception {
    assertThat(connect().call(post(ADD, "0", MAY_REPEAT)).ok()).isEqualTo("\"" + total + "\"");
    await(() -> memory() == 0);
  }

  @Test
  void aLargeRequestIsRefusedWithoutWaitingForItsBody() throws Exception {
    start(server -> server);
    RawHttp announced = connect();
    announced
        .call(command("Content-Length: 10000000000"))
        .assertProblem(413, "TOO_LARGE", "10000000000 bytes, over the server's maxMessageBytes");
    announced.assertEnded();
    connect().call(command("Content-Length: 5000000", EXPECT)).assertProblem(413, "TOO_LARGE", "");
    // Many clients read nothing before they have sent all.
    String large = " ".repeat(MAX_BYTES) + "1";
    connect().call(post(ADD, large.repeat(4), MAY_REPEAT)).assertProblem(413, "TOO_LARGE", "");
    connect().call(command(CHUNKED) + "500000\r\n" + large).assertProblem(413, "TOO_LARGE", "");
    assertTotalAndNoMemory(0);
    connect().call(post(ADD, large.substring(1), MAY_REPEAT)).ok();
    assertTotalAndNoMemory(1);
  }

  @Test
  void aMalformedRequestEndsItsConnection() throws Exception {
    start(server -> server);
    String hidden = post(ADD, "1", MAY_REPEAT);
    for (String request :
        List.of(
            "hello\r\n\r\n",
            head("GET /" + "a".repeat(5000)),
            head("GET /queries", "A: " + "a".repeat(17_000)),
            head("GET /queries", "A: b\r\n".repeat(100).strip()),
            command("Content-Length: -1"),
            command("Content-Length: 1", "Content-Length: 2") + "11",
            command("Content-Length: 1", CHUNKED) + "1\r\n1\r\n0\r\n\r\n",
            command("Transfer-Encoding: gzip"),
            command("Transfer-Encoding: gzip, chunked") + "1\r\n1\r\n0\r\n\r\n",
            command(CHUNKED) + "1\r\n1\r\nzz\r\n\r\n")) {
      RawHttp http = connect();
      RawHttp.Reply reply = http.call(request + hidden);
      assertThat(reply.status()).as(request).isEqualTo(400);
      reply.assertProblem(400, "INVALID", "send ");
      http.assertEnded();
    }
    assertTotalAndNoMemory(0);
  }

  @Test
  void aRequestThatIsCutOffNeverRuns() throws Exception {
    start(server -> server);
    for (String part :
        List.of(command("Content-Length: 2") + "1", command(CHUNKED) + "1\r\n1\r\n")) {
      RawHttp http = connect().send(part);
      await(() -> memory() > 0);
      http.close();
      await(() -> memory() == 0 && metric(host.server, "connections") == 0);
    }
    assertThat(metric(host.server, "commands")).isZero();
    assertTotalAndNoMemory(0);
  }

  @Test
  void chunksAndExpectAndOldClientsWork() throws Exception {
    start(server -> server);
    RawHttp http = connect();
    assertThat(http.call(command(CHUNKED) + "1\r\n1\r\n1\r\n0\r\n0\r\n\r\n").ok()).contains("10");
    assertThat(http.call(command("Content-Length: 1", EXPECT)).status()).isEqualTo(100);
    assertThat(http.call("5").ok()).contains("15");
    http.call(post(ADD, "1", MAY_REPEAT).replace("HTTP/1.1", "HTTP/1.0")).ok();
    http.assertEnded();
    assertTotalAndNoMemory(16);
  }

  @Test
  void aPipelinedRequestNeverRuns() throws Exception {
    start(server -> server);
    CompletableFuture<Void> release = new CompletableFuture<>();
    host.machine.onApply = release::join;
    RawHttp http = connect().send(post(ADD, "1", MAY_REPEAT) + post(ADD, "20", MAY_REPEAT));
    await(() -> metric(host.server, "requests_in_flight") > 0);
    release.complete(null);
    assertThat(http.read().headers()).containsEntry("Connection", "close");
    http.assertEnded();

    RawHttp refused = connect().send(post(ADD, "1") + post(ADD, "300", MAY_REPEAT));
    refused.read().assertProblem(400, "INVALID", "Idempotency-Key");
    refused.assertEnded();
    assertTotalAndNoMemory(1);
  }

  /** It takes the 30 s that a body may. */
  @Test
  void tricklingBytesExtendNoTime() throws Exception {
    start(server -> server);
    RawHttp silent = connect();
    RawHttp slowHead = connect().send("GET /");
    RawHttp slowBody = connect().send(command("Content-Length: 100000") + "1");
    while (metric(host.server, "refused") < 2) {
      if (metric(host.server, "refused") == 0) {
        slowHead.send("a");
      }
      slowBody.send(" ");
      Thread.sleep(200);
    }
    silent.assertEnded();
    slowHead.read().assertProblem(503, "TIMED_OUT", "headers did not arrive within 10 s");
    slowBody.read().assertProblem(503, "TIMED_OUT", "body did not arrive within 30 s");
    // The server has closed the first two, although their clients have not.
    await(() -> metric(host.server, "connections") <= 1);
    assertTotalAndNoMemory(0);
  }

  @Test
  void unfinishedBodiesShareTheBudgetAndGiveWayToOthers() throws Exception {
    start(server -> server.memoryBytes(40 << 20));
    String whole = post(ADD, " ".repeat(MAX_BYTES - 1) + "1", MAY_REPEAT);
    List<RawHttp> stalled = new ArrayList<>();
    while (metric(host.server, "overloaded") == 0) {
      stalled.add(connect().send(whole.substring(0, whole.length() - 1)));
      assertThat(stalled).hasSizeLessThan(40);
    }
    assertThat(memory()).isBetween((long) MAX_BYTES, 40L << 20);
    assertThat(DataGrpc.newBlockingStub(channel(host.server)).call(add(0).build()).getIndex())
        .isPositive();
    await(
        () -> {
          try (RawHttp http = new RawHttp(host.server)) {
            RawHttp.Reply reply = http.call(whole);
            if (reply.status() != 200) {
              reply.assertProblem(429, "OVERLOADED", "memoryBytes");
              Thread.sleep(300);
            }
            return reply.status() == 200;
          }
        });
    for (RawHttp http : stalled) {
      http.close();
    }
    assertThat(metric(host.server, "evictions")).isPositive();
    assertTotalAndNoMemory(1);
  }

  @Test
  void aBodyInChunksTooSmallToEverFitIsTooLarge() throws Exception {
    start(server -> server.memoryBytes(40 << 20));
    connect()
        .call(command(CHUNKED) + "1\r\n \r\n".repeat(400_000))
        .assertProblem(413, "TOO_LARGE", "send it in larger pieces");
    assertTotalAndNoMemory(0);
  }

  @Test
  void theLongestIdleConnectionGivesItsPlaceToANewCaller() throws Exception {
    start(server -> server.maxConnections(3));
    RawHttp busy = connect();
    assertThat(busy.call(command("Content-Length: 1", EXPECT)).status()).isEqualTo(100);
    RawHttp recent = connect();
    RawHttp longest = connect();
    for (RawHttp http : List.of(recent, longest, recent)) {
      http.call(post(ADD, "0", MAY_REPEAT)).ok();
      await(() -> memory() == 0);
    }
    connect().call(post(ADD, "1", MAY_REPEAT)).ok();
    longest.assertEnded();
    recent.call(post(ADD, "1", MAY_REPEAT)).ok();
    assertThat(busy.call("1").ok()).isEqualTo("\"3\"");
    assertThat(metric(host.server, "connections_refused")).isZero();
  }

  @Test
  void retryAfterSaysWhenANewKeyFindsSpace() throws Exception {
    start(server -> server);
    SessionLimits small =
        SessionLimits.DEFAULT.withMaxBytes(2000).withTimeToLive(Duration.ofSeconds(4));
    TypedClient.of(Codec.LONG, host.node).changeLimits(small).get();
    RawHttp http = connect();
    RawHttp.Reply reply;
    int key = 0;
    do {
      reply = http.call(post(ADD, "1", "Idempotency-Key: " + ++key));
    } while (reply.status() == 200);
    reply.assertProblem(429, "LIMIT_REACHED", "maxBytes");
    long seconds = Long.parseLong(reply.headers().get("Retry-After"));
    assertThat(seconds).isBetween(2L, 6L);
    Thread.sleep(1000 * seconds);
    // RetryAfterTest checks the exact time, on a clock that no load can delay.
    String retry = post(ADD, "1", "Idempotency-Key: " + key);
    await(() -> http.call(retry).status() == 200);
  }

  @Test
  void httpCallersTakeNoConnectionOfTheGrpcPort() throws Exception {
    start(server -> server.maxConnections(2));
    String unfinished = command("Content-Length: 1", EXPECT);
    assertThat(connect().call(unfinished).status()).isEqualTo(100);
    RawHttp second = connect();
    assertThat(second.call(unfinished).status()).isEqualTo(100);
    connect().assertEnded();
    assertThat(metric(host.server, "connections_refused")).isOne();
    assertThat(client(host.address).execute(1L).get().value()).isOne();
    second.close();
    await(() -> metric(host.server, "connections") == 2);
    connect().call(head("GET /queries")).ok();
  }
}
