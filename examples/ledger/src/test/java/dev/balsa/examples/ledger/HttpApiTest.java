// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.SessionLimits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The API of a single member. Each test has a new shard. */
@Tag("slow")
class HttpApiTest {
  private static TestMember member;
  private static long lastId;
  private final long id = ++lastId;
  private final String shard = "/shards/" + id;

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    member = new TestMember(1, TestMember.onFreePorts(1), root);
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  @BeforeEach
  void createShard() throws Exception {
    assertThat(member.send("PUT", shard)).isEqualTo("200 {'created':" + id + "}");
  }

  private String transfer(String key, String from, String to, long amount) throws Exception {
    return member.send(
        "POST",
        shard + "/transfers",
        key,
        "{'from':'%s','to':'%s','amount':%s}".formatted(from, to, amount));
  }

  @Test
  void aWebPageIsRefused() throws Exception {
    String get = "GET /shards HTTP/1.1\r\nHost: ";
    assertThat(statusOf(member.port(), get + "localhost")).endsWith("200");
    assertThat(statusOf(member.port(), get + "page.invalid")).endsWith("403");
    assertThat(statusOf(member.port(), get + "localhost\r\nOrigin: null")).endsWith("403");
  }

  /** The JDK's clients do not let a caller choose the Host. */
  private static String statusOf(int port, String head) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write((head + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
    }
  }

  @Test
  void aRepeatReturnsTheFirstResult() throws Exception {
    String first = member.deposit(id, "a", 500);
    member.deposit(id, "b", 1);

    assertThat(first).startsWith("200 {'balance':500,").endsWith("'duplicate':false}");
    assertThat(member.deposit(id, "a", 500)).isEqualTo(first.replace("false", "true"));
    assertThat(member.deposit(id, "a", 7)).startsWith("422").contains("use a new key");
    assertThat(member.send("GET", shard + "/accounts/alice")).isEqualTo("200 {'balance':501}");
  }

  @Test
  void keysAreOpaqueAndBelongToOneShard() throws Exception {
    String key = "a/../b %00 \"{}\\ $(x)";
    member.send("PUT", "/shards/9000");

    assertThat(member.deposit(id, key, 5)).endsWith("'duplicate':false}");
    assertThat(member.deposit(id, key, 5)).endsWith("'duplicate':true}");
    assertThat(member.deposit(9_000, key, 7)).startsWith("200 {'balance':7,");
  }

  @Test
  void transfersMoveMoneyButNeverOverdraw() throws Exception {
    member.deposit(id, "a", 100);

    assertThat(transfer("b", "alice", "bob", 30)).startsWith("200 {'balance':70,");
    assertThat(transfer("c", "alice", "alice", 70)).startsWith("200 {'balance':70,");
    assertThat(transfer("d", "bob", "alice", 31))
        .isEqualTo("409 {'error':'bob has 30 cents, less than 31'}");
    assertThat(member.send("GET", shard + "/accounts/bob")).isEqualTo("200 {'balance':30}");
    assertThat(member.send("GET", shard)).startsWith("200 {'total':100,");
  }

  @Test
  void aDepositThatWouldOverflowIsDeclined() throws Exception {
    member.deposit(id, "a", Accounts.MAX_CENTS - 2);

    assertThat(member.deposit(id, "b", 3)).startsWith("409").contains("can take 2 more cents");
    assertThat(member.deposit(id, "c", 2)).startsWith("200 {'balance':9007199254740991,");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"0", "-1", "1.5", "'5'", "null", "9007199254740992", "18446744073709551617"})
  void refusesABadAmount(String amount) throws Exception {
    assertThat(
            member.send(
                "POST", shard + "/deposits", "a", "{'account':'x','amount':" + amount + "}"))
        .startsWith("400")
        .contains("from 1 to 9007199254740991", amount.replace("'", ""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
      ""|exactly the fields
      {'account':'x'|exactly the fields
      [1,2]|exactly the fields
      {'account':'x','amount':1,'fee':1}|exactly the fields
      {'account':'x','amount':1,'amount':2}|exactly the fields
      {'account':'x','amount':1} {}|exactly the fields
      {'account':'a/b','amount':1}|1 to 64 ASCII letters
      {'account':7,'amount':1}|must be a string
      """)
  void refusesABadBodyAndLeavesItsKeyUnused(String body, String error) throws Exception {
    assertThat(member.send("POST", shard + "/deposits", "a", body))
        .startsWith("400")
        .contains(error);
    assertThat(member.deposit(id, "a", 1)).startsWith("200 {'balance':1,");
  }

  @Test
  void refusesOtherBadRequests() throws Exception {
    assertThat(member.send("POST", shard + "/deposits", "a", " ".repeat(1025))).startsWith("413");
    assertThat(member.deposit(id, null, 1)).startsWith("400").contains("Idempotency-Key");
    assertThat(member.deposit(id, "k".repeat(256), 1)).startsWith("400").contains("1 to 255");
    assertThat(member.send("PUT", "/shards/" + OldCatalog.GROUP))
        .startsWith("400")
        .contains("1 to 9999");
    assertThat(member.send("GET", shard + "?index=-1")).startsWith("400").contains("index must be");
    assertThat(member.send("GET", shard + "?idnex=1")).startsWith("400").contains("idnex");
    assertThat(member.send("GET", shard + "/deposits")).startsWith("404").contains("no route");
  }

  @Test
  void refusesBadMovesAndMembers() throws Exception {
    assertThat(member.send("POST", shard + "/move", null, "{'from':1,'to':7}"))
        .startsWith("404")
        .contains("no host 7", "PUT /members/ID");
    assertThat(member.send("POST", shard + "/move", null, "{'from':1,'to':1}")).startsWith("409");
    assertThat(member.send("POST", shard + "/move", null, "{'from':1,'to':0}")).startsWith("400");
    assertThat(member.send("PUT", "/members/2", null, "{'address':'no address'}"))
        .startsWith("400")
        .contains("loopback");
    assertThat(member.send("DELETE", shard + "/move")).startsWith("200");
    assertThat(member.send("GET", shard + "/placement")).contains("'phase':'READY','replicas':[1]");
  }

  @Test
  @Tag("slow")
  void limitsLiveShards(@TempDir Path root) throws Exception {
    try (TestMember full = new TestMember(1, TestMember.onFreePorts(1), root)) {
      LongStream.rangeClosed(1, Ledger.MAX_LIVE)
          .mapToObj(each -> full.ledger.shards.create(each, Set.of(1L)))
          .toList()
          .forEach(CompletableFuture::join);

      assertThat(full.send("PUT", "/shards/101")).startsWith("409");
      assertThat(full.send("PUT", "/shards/100")).startsWith("200");
      assertThat(full.send("DELETE", "/shards/100")).startsWith("200");
      assertThat(full.send("PUT", "/shards/101")).startsWith("200");
    }
  }

  @Test
  void aHeadRequestLogsNoWarning() throws Exception {
    Logger server = Logger.getLogger("com.sun.net.httpserver");
    List<String> logged = new CopyOnWriteArrayList<>();
    server.setFilter(record -> logged.add(record.getMessage()));
    try {
      assertThat(member.send("HEAD", shard)).isEqualTo("404 ");
    } finally {
      server.setFilter(null);
    }

    assertThat(logged).isEmpty();
  }

  @Test
  void distinguishesUnknownShardsFromDeletedOnes() throws Exception {
    assertThat(member.deposit(9_999, "a", 1)).startsWith("404").contains("PUT /shards/9999");
    assertThat(member.send("DELETE", "/shards/9999")).startsWith("404");

    assertThat(member.send("DELETE", shard)).startsWith("200");
    assertThat(member.send("DELETE", shard)).startsWith("200");
    assertThat(member.deposit(id, "a", 1)).startsWith("410");
    assertThat(member.send("GET", shard + "?index=1")).startsWith("410");
    assertThat(member.send("PUT", shard)).startsWith("410").contains("cannot be used again");
  }

  @Test
  void aFullKeyTableIsTooManyRequests() throws Exception {
    member
        .ledger
        .shard(id, false)
        .client
        .changeLimits(SessionLimits.DEFAULT.withMaxBytes(1024))
        .join();
    String reply = "200";
    for (int key = 0; key < 100 && reply.startsWith("200"); key++) {
      reply = member.deposit(id, "key-" + key, 1);
    }

    assertThat(reply).startsWith("429");
  }

  @Test
  void exportsTheMetricsOfEveryAlertExceptThoseOfTheRemotePortAndTheBackupSchedule()
      throws Exception {
    String alerts = Files.readString(Path.of("../integrations/micrometer/monitoring/alerts.yml"));
    var needed =
        Pattern.compile("balsa_(?!manual|known|remote|backup)\\w+")
            .matcher(alerts)
            .results()
            .map(name -> "\n" + name.group() + " ")
            .toList();

    assertThat(needed).contains("\nbalsa_shards_lost ");
    assertThat(member.send("GET", "/metrics")).contains(needed);
  }

  @Test
  void exportsCountersGaugesAndQuantiles() throws Exception {
    member.deposit(id, "a", 1);

    assertThat(member.send("GET", "/metrics"))
        .containsPattern("\nbalsa_entries_applied_total [1-9]")
        .containsPattern("\nbalsa_groups [1-9]")
        .contains("\nbalsa_group_term{group=", "\nbalsa_write_nanos_accumulated_total ")
        .containsPattern("\nbalsa_write_nanos\\{phi='0.99'} [1-9]");
  }
}
