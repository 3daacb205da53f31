// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.remote.RawHttp.JSON;
import static dev.balsa.remote.RawHttp.MAY_REPEAT;
import static dev.balsa.remote.RawHttp.head;
import static dev.balsa.remote.RawHttp.post;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.remote.RawHttp.Reply;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the paths and headers of plain HTTP mean, for a service with sealed types. */
@Tag("slow")
class HttpRoutesTest extends RemoteFixture {
  sealed interface Command {}

  record Change(long cents) implements Command {}

  record Reset() implements Command {}

  sealed interface Query {}

  record Balance() implements Query {}

  record Echo(String text, boolean isLoud) implements Query {}

  private static final Protocol<Command, Long, Query, String> PROTOCOL =
      new Protocol<>(Codec.of(Command.class), Codec.LONG, Codec.of(Query.class), Codec.STRING);
  private static final String CHANGE = "/commands/Change";

  private static final class Account extends TypedStateMachine<Command, Long, Long> {
    long balance;

    Account() {
      super(PROTOCOL.commands(), Codec.LONG, Codec.LONG);
    }

    @Override
    protected Long apply(Command command, long index) {
      long next = command instanceof Change change ? balance + change.cents() : 0;
      if (next < 0) {
        throw RejectedException.of("overdrawn", "the balance is \"" + balance + "\"\r\n");
      }
      balance = next;
      return next;
    }

    String answer(Query query) {
      if (query instanceof Echo echo && echo.text().isEmpty()) {
        throw RejectedException.of("empty", "there is nothing to echo");
      }
      return query instanceof Echo echo ? echo.text() + (echo.isLoud() ? "!" : "") : "" + balance;
    }

    @Override
    protected Long state() {
      return balance;
    }

    @Override
    protected void restoreState(Long state) {
      balance = state;
    }
  }

  private volatile boolean isAllowed = true;
  private RemoteServer server;

  @BeforeEach
  void start() throws Exception {
    cluster.options = options -> options.requestTimeout(DEADLINE);
    Account account = new Account();
    var node = single(builder -> builder).host.group(2, account);
    awaitSettled(node);
    server =
        closing(
            RemoteServer.of(PROTOCOL, node, account, Account::answer)
                .authorizer((caller, action, group) -> isAllowed)
                .httpBind("127.0.0.1:0")
                .start());
  }

  private Reply call(String request) throws IOException {
    try (RawHttp http = new RawHttp(server)) {
      return http.call(request);
    }
  }

  private Reply change(long cents, String... headers) throws IOException {
    return call(post(CHANGE, "{\"cents\": " + cents + "}", headers));
  }

  private void assertBalance(long cents) throws IOException {
    assertThat(call(head("GET /queries/Balance")).ok()).isEqualTo("\"" + cents + "\"");
  }

  @Test
  void bodyMayComeFromAFileThatWindowsSaved() throws Exception {
    String body = "\uFEFF{\r\n  \"cents\": 500\r\n}\r\n";
    assertThat(call(post(CHANGE, body, "Idempotency-Key: a")).ok()).isEqualTo("\"500\"");
  }

  @Test
  void oneConnectionServesEveryRouteAndOutlivesARefusal() throws Exception {
    RawHttp http = closing(new RawHttp(server));
    Reply first = http.call(post(CHANGE, "{\"cents\": 500}", "Idempotency-Key: a"));
    assertThat(first.ok()).isEqualTo("\"500\"");
    assertThat(first.headers()).doesNotContainKey("Idempotent-Replayed");
    String index = "Balsa-Min-Index: " + first.headers().get("Balsa-Index");
    assertThat(http.call(head("GET /queries/Balance", index)).ok()).isEqualTo("\"500\"");
    assertThat(http.call(post("/queries/Balance", "")).ok()).isEqualTo("\"500\"");
    http.call(head("GET /")).assertProblem(404, "INVALID", "POST /commands/NAME");
    assertThat(http.send(head("HEAD /queries/Balance")).readHead().status()).isEqualTo(405);
    assertThat(http.call(head("GET /queries/Echo?text=é%C3%A9+;&is_loud=true")).ok())
        .isEqualTo("\"éé ;!\"");
    assertThat(http.call(post("/queries/Echo", "{\"text\": \"é\", \"isLoud\": false}")).ok())
        .isEqualTo("\"é\"");
    assertThat(http.call(head("GET /commands")).ok()).contains("Change", "cents", "Reset");
    assertThat(http.call(head("GET /queries")).ok()).contains("Balance", "Echo");
    assertThat(http.call(post("/commands/Reset", "", MAY_REPEAT)).ok()).isEqualTo("\"0\"");
    assertThat(metric(server, "served")).isEqualTo(6);
    assertThat(metric(server, "refused")).isEqualTo(2);
    assertThat(metric(server, "connections")).isOne();
  }

  @Test
  void aTargetMayBeAWholeUrlButAnEscapedSlashSeparatesNothing() throws Exception {
    call(post("/commands/%43hange", "{\"cents\": 5}", MAY_REPEAT)).ok();
    for (String path : List.of("/commands%2FReset", "/%63ommands/Reset", "/commands/Reset/")) {
      call(post(path, "{}", MAY_REPEAT)).assertProblem(404, "INVALID", "'" + path + "'");
    }
    assertThat(call(head("GET http://localhost:1/queries/Balance")).ok()).isEqualTo("\"5\"");
    call(head("GET /queries/%zz")).assertProblem(400, "INVALID", "%25");
  }

  @Test
  void aKeyNamesOneCommandInEitherFormAndOverGrpc() throws Exception {
    String index = change(5, "Idempotency-Key: a \"b\\").headers().get("Balsa-Index");
    Reply repeat = change(5, "Idempotency-Key: \"a \\\"b\\\\\"", MAY_REPEAT);
    assertThat(repeat.headers())
        .containsEntry("Idempotent-Replayed", "true")
        .containsEntry("Balsa-Index", index);
    var java = closing(RemoteClient.builder(server.address()).timeout(DEADLINE).build(PROTOCOL));
    assertThat(java.proposeOnce("a \"b\\", new Change(5)).get().index()).hasToString(index);
    java.proposeOnce("k".repeat(255), new Change(2)).get();
    assertThat(change(2, "Idempotency-Key: " + "k".repeat(255)).ok()).isEqualTo("\"7\"");
    change(3, "Idempotency-Key: " + "k".repeat(255)).assertProblem(409, "COMMAND_MISMATCH", "");
    assertBalance(7);
  }

  @Test
  void aCommandNeedsOneWellFormedKeyOrTheWaiver() throws Exception {
    change(1).assertProblem(400, "INVALID", "Balsa-May-Repeat: true");
    change(1, "Balsa-May-Repeat: false").assertProblem(400, "INVALID", "Idempotency-Key");
    for (String key : List.of("", "\"\"", "\"a", "é", "k".repeat(256), "a\r\nIdempotency-Key: b")) {
      change(1, "Idempotency-Key: " + key, MAY_REPEAT).assertProblem(400, "INVALID", "1 to 255");
    }
    assertBalance(0);
    change(1, MAY_REPEAT).ok();
    change(1, MAY_REPEAT).ok();
    assertBalance(2);
  }

  @Test
  void aRejectionHasItsOwnStatusAndKeepsItsCode() throws Exception {
    for (int attempt = 0; attempt < 2; attempt++) {
      var problem = change(-1, "Idempotency-Key: a").assertProblem(422, "DECLINED", "is \"0\"");
      assertThat(problem.get("code").getAsString()).isEqualTo("overdrawn");
    }
    var problem =
        call(head("GET /queries/Echo?text=&isLoud=true")).assertProblem(422, "QUERY_FAILED", "");
    assertThat(problem.get("code").getAsString()).isEqualTo("empty");
  }

  @Test
  void aWrongRequestNamesItsRemedyAndChangesNothing() throws Exception {
    change(9, MAY_REPEAT).ok();
    for (String body :
        List.of(
            "{\"cent\": 1}",
            "{\"cents\": 1",
            "{\"cents\": 1}}",
            "{\"cents\": 1}, \"Reset\": {}",
            "{\"Reset\": {}}")) {
      call(post(CHANGE, body, MAY_REPEAT)).assertProblem(400, "INVALID_COMMAND", "");
    }
    call(post("/commands/Chnage", "{}", MAY_REPEAT))
        .assertProblem(
            404, "INVALID", "'Chnage' is unknown; use one of these names: Change, Reset");
    call(post(CHANGE + "?cents=1", "", MAY_REPEAT)).assertProblem(400, "INVALID", "in the body");
    Reply get = call(head("GET /commands/Reset", MAY_REPEAT));
    get.assertProblem(405, "INVALID", "use POST");
    assertThat(get.headers()).containsEntry("Allow", "POST");
    call(head("POST /commands/Reset", MAY_REPEAT)).assertProblem(415, "INVALID", RawHttp.JSON);
    call(head("POST /commands/Reset", MAY_REPEAT, "Content-Type: text/plain;application/json"))
        .assertProblem(415, "INVALID", RawHttp.JSON);
    change(1, MAY_REPEAT, "Content-Encoding: gzip").assertProblem(415, "INVALID", "uncompressed");
    change(1, MAY_REPEAT, "Balsa-Timeout-Ms: 0").assertProblem(400, "INVALID", "from 1 to");
    call(head("GET /queries/Balance", "Balsa-Min-Index: -1")).assertProblem(400, "INVALID", "'-1'");
    call(head("GET /queries/Echo?text=a&text=b")).assertProblem(400, "INVALID", "with POST");
    call(head("GET /queries/Echo?text=%zz")).assertProblem(400, "INVALID", "%25");
    call(head("GET /queries/Echo?text=%FF")).assertProblem(400, "INVALID", "UTF-8");
    call(head("GET /queries/Echo")).assertProblem(400, "QUERY_FAILED", "text");
    call(head("GET /shards/7/queries/Balance")).assertProblem(404, "UNKNOWN_SHARD", "");
    assertBalance(9);
  }

  @Test
  void aBodyIsNeverReadInAnotherCharsetThanItDeclares() throws Exception {
    // In GBK, the two bytes of this letter are U+5973.
    String echo = post("/queries/Echo", "{\"text\": \"\u016e\", \"isLoud\": false}");
    for (String other : List.of("GBK", "\"gbk\"", "ISO-8859-1", "UTF-16", "UTF-7")) {
      call(echo.replace(JSON, JSON + "; Charset=" + other))
          .assertProblem(415, "INVALID", "encode the body in UTF-8");
    }
    for (String same : List.of("utf-8", "\"UTF-8\"", "utf8;")) {
      assertThat(call(echo.replace(JSON, JSON + ";charset=" + same)).ok()).contains("\u016e");
    }
    String ascii = echo.replace("\u016e", "ab").replace(JSON, JSON + "; charset=ISO-8859-1");
    assertThat(call(ascii).ok()).isEqualTo("\"ab\"");
  }

  @Test
  void aBooleanInAUrlMayHaveAnyCase() throws Exception {
    assertThat(call(head("GET /queries/Echo?text=a&isLoud=True")).ok()).isEqualTo("\"a!\"");
    assertThat(call(head("GET /queries/Echo?text=a&isLoud=FALSE")).ok()).isEqualTo("\"a\"");
  }

  @Test
  void aStoredRejectionIsMarkedAsReplayed() throws Exception {
    assertThat(change(-1, "Idempotency-Key: a").headers()).doesNotContainKey("Idempotent-Replayed");
    change(5, "Idempotency-Key: b").ok();
    Reply repeat = change(-1, "Idempotency-Key: a");
    repeat.assertProblem(422, "DECLINED", "overdrawn");
    assertThat(repeat.headers()).containsEntry("Idempotent-Replayed", "true");
  }

  @Test
  void malformedJsonIsRefusedWithItsCause() throws Exception {
    Map.of(
            "{\"text\": \"//'\\\"\", \"isLoud\": true,\n}",
            "a trailing comma",
            "{\"text\": \"a,}\" /* why */}",
            "a comment",
            "// why\n{}",
            "a comment",
            "{'text': 'a'}",
            "single or typographic quotes",
            "{\"text\": \"a\", \"isLoud\": None}",
            "the word None",
            "{\"text\": \"" + "\\n".repeat(500_000),
            "one complete value")
        .forEach(
            (json, cause) ->
                assertDoesNotThrow(() -> call(post("/queries/Echo", json)))
                    .assertProblem(400, "QUERY_FAILED", cause));
  }

  @Test
  void aDeniedCallerLearnsNoName() throws Exception {
    isAllowed = false;
    for (String path : List.of(CHANGE, "/commands/Other", "/queries/Echo", "/queries/Other")) {
      Reply denied = call(post(path, "{\"wrong\": 1}", MAY_REPEAT));
      denied.assertProblem(403, "PERMISSION_DENIED", "authorizer");
      assertThat(denied.body()).doesNotContain("Change", "cents", "Echo");
      // A refusal that came only for a name that exists would give that name away.
      RawHttp http = closing(new RawHttp(server));
      byte[] latin = post(path, "x", MAY_REPEAT).replaceFirst("x$", "é").getBytes(ISO_8859_1);
      http.socket.getOutputStream().write(latin);
      http.read().assertProblem(400, "INVALID", "UTF-8");
    }
    call(head("GET /commands")).assertProblem(403, "PERMISSION_DENIED", "authorizer");
    assertThat(metric(server, "denied")).isEqualTo(5);
  }

  @Test
  void whatOnlyAWebPageWouldSendIsRefused() throws Exception {
    for (String header :
        List.of(
            "Origin: http://localhost",
            "Origin: null",
            "Sec-Fetch-Site: same-origin",
            "Sec-Fetch-Site: cross-site",
            "Host: page.example",
            "Host: localhost.page.example:7501",
            "Host: 127.0.0.1.page.example")) {
      change(1, MAY_REPEAT, header).assertProblem(403, "PERMISSION_DENIED", "");
      call(head("GET /queries/Balance", header)).assertProblem(403, "PERMISSION_DENIED", "");
    }
    call(head("OPTIONS " + CHANGE, "Origin: null")).assertProblem(403, "PERMISSION_DENIED", "page");
    for (String header :
        List.of("Sec-Fetch-Site: none", "Host: LOCALHOST:1", "Host: [::1]:1", "Host: 127.0.0.2")) {
      assertThat(call(head("GET /queries/Balance", header)).ok()).isEqualTo("\"0\"");
    }
  }
}
