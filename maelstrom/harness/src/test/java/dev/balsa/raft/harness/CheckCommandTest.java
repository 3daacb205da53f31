// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.harness.history.JepsenWriter;
import dev.balsa.raft.harness.history.StoredHistory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class CheckCommandTest {
  private static final String SEEK = "assign [0] :seek-to-beginning? true";
  private static final String STALE_REGISTER =
      """
      {:process 0, :type :invoke, :f :txn, :value [[:w :x 1]]}
      {:process 0, :type :ok, :f :txn, :value [[:w :x 1]]}
      {:process 0, :type :invoke, :f :txn, :value [[:w :x 2]]}
      {:process 0, :type :ok, :f :txn, :value [[:w :x 2]]}
      {:process 1, :type :invoke, :f :txn, :value [[:r :x nil]]}
      {:process 1, :type :ok, :f :txn, :value [[:r :x 1]]}
      """;

  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();

  private int check(String history, String... options) throws IOException {
    Path file = Files.writeString(directory.resolve("history.edn"), history);
    out.getBuffer().setLength(0);
    return Main.commandLine()
        .setOut(new PrintWriter(out))
        .execute(
            Stream.concat(Stream.of("check", file.toString()), Stream.of(options))
                .toArray(String[]::new));
  }

  /** Sequential operations of one process in EDN, each "f argument | result". */
  private static String events(String... operations) {
    StringBuilder text = new StringBuilder();
    for (String operation : operations) {
      String[] parts = operation.split(" \\| | ", 2);
      String[] values = parts[1].split(" \\| ", -1);
      String event = "{:process 0 :type :%s :f :%s :value %s}%n";
      text.append(event.formatted("invoke", parts[0], values[0]));
      text.append(event.formatted("ok", parts[0], values[values.length - 1]));
    }
    return text.toString();
  }

  @Test
  void modelDecidesTheVerdictAndAnomaliesNameTheirLines() throws IOException {
    assertThat(check(STALE_REGISTER)).isEqualTo(1);
    assertThat(out.toString())
        .contains(
            "stale read", "T2 begins on line 5", "Analysis invalid!", "INVALID: 3 operations");
    String flag = "--consistency-models";
    assertThat(check(STALE_REGISTER, flag, "repeatable-read")).isZero();
    assertThat(check(STALE_REGISTER, flag, "strong-read-committed")).isZero();
    assertThat(check(STALE_REGISTER, flag, "strong-snapshot-isolation")).isEqualTo(1);
    assertThat(check(STALE_REGISTER, flag, "strong-session-serializable")).isZero();
    assertThat(
            check(
                STALE_REGISTER.replace(":process 1", ":process 0"),
                flag,
                "strong-session-serializable"))
        .isEqualTo(1);
  }

  /**
   * Satisfies snapshot isolation only if each pigeon can have a hole of its own. The order of the
   * two writers of key "p-h" says whether pigeon p sits in hole h.
   */
  private static String pigeons(int pigeons, int holes) {
    StringBuilder calls = new StringBuilder();
    String call = "{:process %d :type :invoke :f :txn :value [[:w :k%s %d] [:w :%s%2$s 1] %s]}%n";
    int process = 0;
    for (int pigeon = 0; pigeon < pigeons; pigeon++) {
      for (int hole = 0; hole < holes; hole++) {
        String key = pigeon + "-" + hole;
        String nextHole = "[:r :b" + pigeon + "-" + (hole + 1) % holes + " nil]";
        StringBuilder rivals = new StringBuilder();
        for (int other = 1; other < pigeons; other++) {
          rivals.append("[:r :a" + (pigeon + other) % pigeons + "-" + hole + " nil]");
        }
        calls.append(call.formatted(process++, key, 1, "a", nextHole));
        calls.append(call.formatted(process++, key, 2, "b", rivals));
      }
    }
    return calls + calls.toString().replace(":invoke", ":ok");
  }

  @Test
  void aSearchThatGivesUpIsUnknownIfTheModelNeedsIt() throws IOException {
    String flag = "--consistency-models";
    assertThat(check(pigeons(5, 5), flag, "snapshot-isolation")).isZero();
    assertThat(check(pigeons(5, 4), flag, "snapshot-isolation")).isEqualTo(1);
    assertThat(check(pigeons(13, 12), flag, "snapshot-isolation")).isEqualTo(2);
    assertThat(out.toString()).contains("5000000 steps did not suffice", "lower --concurrency");
    assertThat(check(pigeons(13, 12), flag, "monotonic-atomic-view")).isEqualTo(2);
    assertThat(check(pigeons(13, 12), flag, "read-committed")).isZero();
    String plain =
        events("txn [[:r :x nil] [:w :y 1] [:w :z 1]]", "txn [[:r :y nil] [:w :x 1] [:w :z 2]]");
    assertThat(check(pigeons(13, 12) + plain, flag, "snapshot-isolation")).isEqualTo(1);
  }

  @Test
  void readsOneVectorWithRecordsCommentsAndFaults() throws IOException {
    String history =
        """
        ; a single register
        [#jepsen.history.Op{:process 0 :type :invoke :f :write :value 1}
         {:process :nemesis :type :info :f :start :value [:isolated {"n1" #{"n2"}} 1/2 \\] ##NaN]}
         {:process 0 :type :info :f :write :error #object[Exception 0x1f "a \\"b\\" }"]} #_ [1]
         {:process 1 :type :invoke :f :cas :value [1 2]} {:process 1 :type :ok :f :cas}
         {:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :value %s}]
        """;
    assertThat(check(history.formatted("2N"))).isZero();
    assertThat(check(history.formatted("1"))).isEqualTo(1);
  }

  @Test
  void errorsAreObservationsAndThePictureLabelsOperations() throws IOException {
    String history =
        events("write [7 \"<b>\"]")
            + """
        {:process 1 :type :invoke :f :read :value [7 nil]}
        {:process 1 :type :fail :f :read :value [7 nil] :error [:%s "text"]}
        """;
    Path report = directory.resolve("report");
    assertThat(check(history.formatted("key-does-not-exist"), "--report", report.toString()))
        .isEqualTo(1);
    assertThat(report.resolve("failure.html"))
        .content(StandardCharsets.UTF_8)
        .contains(">read: no such key</text>")
        .doesNotContain("<b>");
    assertThat(check(history.formatted("temporarily-unavailable"), "--report", report.toString()))
        .isZero();
    assertThat(report.resolve("failure.html")).doesNotExist();
    assertThat(check(history.formatted("timeout"), "--availability", "total")).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "lin-kv; write [1 2]; read [1 nil] | [1 %s]; 2; 3",
        "lin-kv; write [1 2]; cas [1 [%s 4]]; 2; 3",
        "g-set; add 1; read nil | #{%s}; 1; 2",
        "broadcast; broadcast 1; read nil | (%s); 1; 2",
        "pn-counter; add -2; read nil | %s; -2; 0",
        "g-counter; add 2; read nil | %s; 2; 0",
        "unique-ids; generate nil | 1; generate nil | %s; 2; 1",
        "echo; echo 1 | {:echo 1}; echo 2 | {:echo %s}; 2; 3",
        "txn-list-append; txn [[:append 1 2]]; txn [[:r 1 nil]] | [[:r 1 %s]]; [2]; nil"
      })
  void recognizesWorkloadsAndWritesWhatItReads(
      String workload, String first, String second, String right, String wrong) throws IOException {
    for (String value : List.of(right, wrong)) {
      int expected = value.equals(right) ? 0 : 1;
      assertThat(check(events(first, second.formatted(value)))).isEqualTo(expected);
      StoredHistory stored = StoredHistory.read(directory.resolve("history.edn"), "", true);
      assertThat(stored.workload()).isEqualTo(workload);
      StringWriter written = new StringWriter();
      JepsenWriter.write(stored.recording(), 0, written);
      assertThat(check(written.toString())).as("%s", written).isEqualTo(expected);
    }
  }

  @Test
  void kafkaRecordMustBePolledAfterTheSeekToTheBeginning() throws IOException {
    String history =
        events(
            "send [[:send \"a\" 5]] | [[:send \"a\" [0 5]]]",
            "assign [\"a\"] :seek-to-beginning? true",
            "poll [[:poll]] | [[:poll {@}]]");
    assertThat(check(history.replace("@", "\"a\" [[0 5]]"))).isZero();
    assertThat(check(history.replace("@", ""))).isEqualTo(1);
  }

  private static String send(int offset) {
    return "send [[:send \"0\" %1$d]] | [[:send \"0\" [%1$d %1$d]]]".formatted(offset);
  }

  private static String poll(String records) {
    return "poll [[:poll]] | [[:poll {\"0\" [" + records + "]}]]";
  }

  @Test
  void finalPollWithoutAResultProvesNothingAndHidesNoViolation() throws IOException {
    String sends = events(send(0), send(1), send(2));
    String end = events(SEEK, "poll [[:poll]]");
    assertThat(check(sends + end, "--availability", "total")).isEqualTo(2);
    assertThat(out.toString())
        .contains("lacks results of the final polls", "UNKNOWN: 4 operations, 4 ok");
    assertThat(check(sends + end + events(poll("")))).isEqualTo(2);
    assertThat(check(sends + events(poll("[2 2]")) + end)).isEqualTo(2);
    assertThat(check(events("poll [[:poll]]") + sends + events(poll("[2 2]")))).isEqualTo(1);
    assertThat(check(sends + events(poll("[0 0]"), poll("[2 2]")) + end)).isEqualTo(1);
    assertThat(check(sends + events(poll("[0 1]")) + end)).isEqualTo(1);
  }

  @Test
  void consumerMayAdvanceInAnUnrecordedPollOrARebalance() throws IOException {
    String sends = events(send(0), send(1), send(2));
    String end =
        events(poll("[2 2]"), "debug-topic-partitions [0]", SEEK, poll("[0 0] [1 1] [2 2]"));
    assertThat(check(sends + events(poll("[0 0]"), "poll [[:poll]]") + end)).isZero();
    assertThat(check(sends + events("subscribe [0]", poll("[0 0]")) + end)).isZero();
    assertThat(check(sends + events(poll("[0 0]"), poll("")) + end)).isEqualTo(1);
  }

  private static String event(String type, String function, String argument) {
    return events(function + " " + argument).replace(":ok", type);
  }

  private static String asFinal(String events) {
    return events.replace("{:process", "{:final? true :process");
  }

  @Test
  void finalReadsThatLeaveOutAKeyOrTheCommitsAreUnknown() throws IOException {
    String other = events("send [[:send \"1\" 7]] | [[:send \"1\" [0 7]]]");
    assertThat(check(other + events(send(0), SEEK, poll("[0 0]")))).isEqualTo(2);
    assertThat(out.toString()).contains("no final poll asked for offset 0 of 1");
    String polled =
        event(":info", "send", "[[:send \"2\" 7]]")
            + events("poll [[:poll]] | [[:poll {\"2\" [[0 7]]}]]");
    assertThat(check(polled + events(send(0), SEEK, poll("[0 0]")))).isEqualTo(2);
    assertThat(out.toString()).contains("no final poll asked for offset 0 of 2");
    String list = event(":fail", "list_committed_offsets", "[\"0\"]");
    assertThat(check(events(send(0)) + asFinal(list + events(poll("[0 0]"))))).isEqualTo(2);
    assertThat(out.toString()).contains("a lost commit cannot be ruled out");
  }

  @Test
  void aCounterWithTooManyPossibleSumsIsUnknownUnlessAReadIsWrong() throws IOException {
    StringBuilder adds = new StringBuilder();
    new Random(1)
        .longs(80, 1, 1L << 40)
        .forEach(half -> adds.append(event(":info", "add", "" + 2 * half)));
    String odd = asFinal(events("read nil | " + ((80L << 39) + 1)));
    assertThat(check(adds + odd)).isEqualTo(2);
    assertThat(out.toString()).contains("cannot decide", "use smaller amounts");
    assertThat(check(adds + odd + asFinal(events("read nil | -1")))).isEqualTo(1);
  }

  @Test
  void aForeignHistoryInWhichEveryReadFailedGetsAWarning() throws IOException {
    assertThat(check(events("write 1") + event(":fail", "read", "nil"))).isZero();
    assertThat(out.toString()).contains("warning: no request that reads succeeded");
    assertThat(check(event(":fail", "txn", "[[:w 1 1]]") + events("txn [[:r 1 nil]]"))).isZero();
    assertThat(out.toString()).contains("warning: no transaction that writes succeeded");
  }

  @Test
  void aHistoryWhoseSuccessesEndEarlyGetsAWarning() throws IOException {
    assertThat(check(readsThatSucceedUntil(4))).isZero();
    assertThat(out.toString()).contains("warning: nothing succeeded after second 4 of 30");
    assertThat(check(readsThatSucceedUntil(26))).isZero();
    assertThat(out.toString()).doesNotContain("warning:");
  }

  private static String readsThatSucceedUntil(int last) {
    String event = "{:process 0 :type :%s :f :read :value nil :time %s000000000}%n";
    StringBuilder text = new StringBuilder(events("write 1").replace("}", " :time 1000000000}"));
    for (int second = 0; second <= 30; second++) {
      text.append(event.formatted("invoke", second + 1));
      text.append(event.formatted(second <= last ? "ok" : "fail", second + 1).replace("nil", "1"));
    }
    return text.toString();
  }

  @Test
  void aRunInWhichEveryReadingOrWritingTransactionFailedIsUnknown() throws IOException {
    Files.writeString(directory.resolve("results.json"), "{\"nodes\":{}}");
    assertThat(check(events("txn [[:w 1 1]]") + event(":fail", "txn", "[[:r 1 nil]]")))
        .isEqualTo(2);
    assertThat(out.toString()).contains("no request that reads succeeded");
    assertThat(check(event(":fail", "txn", "[[:w 1 1]]") + events("txn [[:r 1 nil]]")))
        .isEqualTo(2);
    assertThat(out.toString()).contains("no transaction that writes succeeded");
  }

  @Test
  void aValidHistoryOfRegistersStatesTheLimit() throws IOException {
    assertThat(check(STALE_REGISTER, "--consistency-models", "serializable")).isZero();
    assertThat(out.toString()).contains("maelstrom: note: reads of registers do not show");
  }

  @Test
  void withoutFinalReadsABankIsUnknownButItsViolationStands() throws IOException {
    String transfer = "{'type':'transfer','from':'0','to':'1','amount':1}";
    String read = "{'type':'balances_ok','balances':{'0':%d,'1':20,'2':20,'3':20,'4':20}}";
    String last = line(3, transfer, "{'type':'transfer_ok'}");
    assertThat(check(line(1, "{'type':'balances'}", read.formatted(20)) + last, "-w", "bank"))
        .isEqualTo(2);
    assertThat(check(line(1, "{'type':'balances'}", read.formatted(19)) + last, "-w", "bank"))
        .isEqualTo(1);
  }

  @Test
  void moneyDoesNotPassBetweenUnrelatedTransfersOfUnknownOutcome() throws IOException {
    String transfer = "{'type':'transfer','from':'%d','to':'%d','amount':3}";
    String done = line(0, transfer.formatted(2, 4), "{'type':'transfer_ok'}");
    String lost =
        (line(1, transfer.formatted(0, 1), "null") + line(3, transfer.formatted(2, 3), "null"))
            .replace("\"ok\"", "\"unknown\"")
            .replace(",\"answer\":null", "");
    String read =
        line(
                5,
                "{'type':'balances'}",
                "{'type':'balances_ok','balances':{'0':17,'1':%d,'2':17,'3':%d,'4':23}}")
            .replace("\"process\":0", "\"process\":-1");
    assertThat(check(done + lost + read.formatted(23, 20), "-w", "bank")).isZero();
    assertThat(check(done + lost + read.formatted(20, 23), "-w", "bank")).isEqualTo(1);
    assertThat(out.toString()).contains("the total of accounts [0, 1] is 40");
  }

  @Test
  void withoutFinalReadsAWatchMayLag() throws IOException {
    String put = line(1, "{'type':'put','key':0,'value':1}", "{'type':'put_ok','revision':5}");
    assertThat(check(put, "-w", "watch")).isEqualTo(2);
  }

  /** A successful operation in the format of history.jsonl. */
  private static String line(int time, String request, String answer) {
    return "{'process':0,'outcome':'ok','time':%d,'end':%d,'request':%s,'answer':%s}%n"
        .formatted(time, time + 1, request, answer)
        .replace('\'', '"');
  }

  @Test
  void nilLogIsEmpty() throws IOException {
    String empty = "poll [[:poll]] | [[:poll {\"0\" nil}]]";
    assertThat(check(events(empty, send(0), SEEK, poll("[0 0]"), empty))).isZero();
    assertThat(check(events(send(0), SEEK, empty))).isEqualTo(1);
    assertThat(out.toString()).contains("never returned these offsets of 0: [0]");
  }

  @Test
  void seekBeforeTheLastSendDoesNotStartTheFinalPolls() throws IOException {
    assertThat(check(events(send(0), SEEK, poll("[0 0]"), send(1)))).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "read nil | []; broadcast; 0",
        "read nil | 0; g-counter; 0",
        "read nil | 0; lin-kv; 1",
        "add 1; g-counter; 2",
        "add 1, read nil; g-set; 1",
        "add 1, read nil | 1, read nil | [1]; g-set; 2",
        "write 1, read nil | [1]; lin-kv; 1",
        "txn [[:r 1 nil]]; txn-rw-register; 0",
        "write [1 2], write [3 4], read nil | [1 2]; lin-kv; 0",
        "write [1 2], write [3 4], read nil | [1 2]; register; 1"
      })
  void ambiguousHistoryAsksForItsWorkload(String operations, String workload, int status)
      throws IOException {
    String history = events(operations.split(", ", -1));
    assertThat(check(history)).isEqualTo(2);
    assertThatThrownBy(() -> StoredHistory.read(directory.resolve("history.edn"), "", true))
        .hasMessageContainingAll("ambiguous", "-w");
    assertThat(check(history, "-w", workload)).isEqualTo(status);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "add 1, read nil | [1]; g-counter; must be an integer",
        "add 1, read nil | 1; g-set; must be a collection",
        "add 1, read nil | 1, read nil; ''; must be an integer",
        "add [7 1], read [7 nil] | [7 #{1}]; ''; a read has a key only",
        "send [[:send 0 1]]; ''; [offset message]",
        "txn [[:w 1 1]] | nil; ''; the completed transaction",
        "txn [[:r 1 nil]] | [[:r 1 2]]; txn-list-append; must return a list",
        "read nil | {0 5}; bank; not supported"
      })
  void historyOfAnotherWorkloadIsNotInvalid(String operations, String workload, String error)
      throws IOException {
    assertThat(check(events(operations.split(", ", -1)), "-w", workload)).isEqualTo(2);
    assertThatThrownBy(() -> StoredHistory.read(directory.resolve("history.edn"), workload, true))
        .hasMessageContainingAll(error, "-w");
  }

  @Test
  void staleReadAtTheEndOfAnInterruptedRunIsNotALoss() throws IOException {
    String history = events("broadcast 1 :time 5", "read nil :time %s | %s");
    assertThat(check(history.formatted("9", "[]"))).isEqualTo(2);
    assertThat(out.toString()).contains("no final reads");
    assertThat(check(history.formatted("9", "[1]"))).isZero();
    assertThat(check(history.formatted("9", "[1 2]"))).isEqualTo(1);
    assertThat(check(history.formatted("9 :final? true", "[]"))).isEqualTo(1);
    assertThat(check(history.formatted("10000000000", "[]"))).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "broadcast, broadcast, [], [1]",
    "g-set, add, [], [1]",
    "g-counter, add, 0, 1",
    "pn-counter, add, 0, 1"
  })
  void onlyEarlyReadsMayBeStale(String workload, String write, String stale, String complete)
      throws IOException {
    String early = events(write + " 1 :time 0", "read nil :time 999999999 | %s");
    assertThat(check(early.formatted(stale), "-w", workload)).isEqualTo(2);
    assertThat(out.toString()).contains("no final reads", "UNKNOWN");
    String both =
        early + events("read nil :time 1000000000 | %s").replace(":process 0", ":process 1");
    assertThat(check(both.formatted(complete, stale), "-w", workload)).isEqualTo(1);
    assertThat(check(both.formatted(stale, stale), "-w", workload)).isEqualTo(1);
    assertThat(check(both.formatted(complete, complete), "-w", workload)).isZero();
    assertThat(check(both.formatted(stale, complete), "-w", workload)).isEqualTo(2);
    assertThat(out.toString()).contains("within 1 s of the last write", "UNKNOWN");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nil",
        "[]",
        "[[:send]]",
        "[[:poll \"x\"]]",
        "[[:poll nil]]",
        "[[:poll []]]",
        "[[:poll {} 1]]",
        "[[:poll] [:poll {}]]",
        "[[:poll {\"0\" 1}]]",
        "[[:poll {\"0\" [[0]]}]]",
        "[[:poll {\"0\" [[\"x\" 0]]}]]"
      })
  void malformedPollResultIsRejected(String result) throws IOException {
    assertThat(check(events(send(0), "poll [[:poll]] | " + result, SEEK, poll("[0 0]"))))
        .isEqualTo(2);
    assertThatThrownBy(() -> StoredHistory.read(directory.resolve("history.edn"), "", true))
        .hasMessageContainingAll("line 4", "must be [[:poll {key");
  }

  @Test
  void recordPolledBeforeAnUnrecordedFinalPollIsNotReportedLost() throws IOException {
    assertThat(check(events(send(0), poll("[0 0]"), SEEK, "poll [[:poll]]"))).isEqualTo(2);
    assertThat(out.toString()).contains("the recorded results are consistent", "UNKNOWN");
  }

  @Test
  void logOfMaelstromSuppliesWorkloadAndModels() throws IOException {
    String log =
        """
        {:db #object[maelstrom.db]
         :workload :txn-rw-register
         :consistency-models
         (:read-uncommitted :read-committed)}
        """;
    Files.writeString(directory.resolve("jepsen.log"), log);
    assertThat(check(STALE_REGISTER)).isZero();
    assertThat(check(events("txn [[:r 1 nil]]"))).isZero();
    assertThat(check(STALE_REGISTER, "--consistency-models", "strict-serializable")).isEqualTo(1);
    Files.writeString(directory.resolve("jepsen.log"), log.replace("maelstrom", "other"));
    assertThat(check(STALE_REGISTER)).isEqualTo(1);
    assertThat(out.toString()).contains("checked as strict-serializable");
  }

  @Test
  void failurePageIsShrunk() throws IOException {
    String history = events("write 1") + events("read nil | 1").repeat(50) + events("read nil");
    assertThat(check(history, "--report", directory.toString())).isEqualTo(1);
    assertThat(directory.resolve("failure.html"))
        .content(StandardCharsets.UTF_8)
        .contains(". 2 operations show this", "Left out: 50")
        .doesNotContain("data-op=\"1\"", "smallest");
  }

  @Test
  void ownHistoryIsJudgedWithTheOptionsAndNodeFailuresOfItsRun() throws IOException {
    String history =
        """
        {"process":0,"time":1,"end":2,"outcome":"ok","request":{"type":"txn","txn":[["append",1,1]]},
         "answer":{"type":"txn_ok","txn":[["append",1,1]]}}
        {"process":1,"time":3,"end":4,"outcome":"ok","request":{"type":"txn","txn":[["r",1,null]]},
         "answer":{"type":"txn_ok","txn":[["r",1,null]]}}
        {"process":"nemesis","fault":"kill","what":"n0","time":1,"end":2}
        """;
    assertThat(check(history)).isEqualTo(1);
    assertThat(check(history.replace("\"time\":3", "\"time\":2")))
        .as("a tie is concurrent")
        .isZero();
    String run = "{\"test\":{\"consistency-models\":\"serializable\"},\"nodes\":{\"valid?\":%s}}";
    Files.writeString(directory.resolve("results.json"), run.formatted(true));
    assertThat(check(history)).isZero();
    assertThat(check(history, "--report", directory.toString())).isEqualTo(2);
    assertThat(directory.resolve("results.json")).hasContent(run.formatted(true));
    Files.writeString(directory.resolve("results.json"), run.formatted(false));
    assertThat(check(history)).isEqualTo(1);
    Files.writeString(directory.resolve("results.json"), run.formatted("\"unknown\""));
    assertThat(check(history)).isEqualTo(2);
  }

  @Test
  void invocationOfAReadNeedsNoValue() throws IOException {
    String history = events("txn [[:append x 1]]", "txn [[:r x]] | [[:r x %s]]");
    assertThat(check(history.formatted("[1]"))).isZero();
    assertThat(check(history.formatted("[]"))).isEqualTo(1);
  }

  @Test
  void readConcurrentWithTheLastWriteIsNotAssumedFinal() throws IOException {
    String history =
        """
        {:process 0 :type :invoke :f :add :value 1}
        {:process 1 :type :invoke :f :read}
        {:process 1 :type :ok :f :read :value 0}
        {:process 0 :type :ok :f :add :value 1}
        """;
    assertThat(check(history + events("read nil | 1"))).isZero();
    assertThat(check(history + events("read nil | 0"))).isEqualTo(1);
  }

  @Test
  void malformedFilesAreRejectedWithTheirLine() throws IOException {
    String start = events("write 1");
    Map<String, String> errors =
        Map.of(
            start + "{:process 0",
            "line 3: { is never closed",
            start + "{:process}",
            "line 3: a map has a key without a value",
            start + "{:process 0 :type :ok :f :read}",
            "line 3: a completion has no invocation",
            start + "{:process 0 :type :done}",
            "line 3: :type must be",
            start + events("cas 1"),
            "line 3: a cas needs [from to]",
            start + events("acquire nil"),
            "line 3: :f must be",
            start + "[".repeat(100_000),
            "line 3: values are nested more than 200 deep",
            events("txn [[:w 1 1]]", "txn [[:w 1 1]]"),
            "line 3: line 1 writes the same value",
            "{\"process\":0}\n{\"process\":",
            "line 2: invalid JSON",
            "",
            "the file has no client operations");
    for (Map.Entry<String, String> error : errors.entrySet()) {
      assertThat(check(error.getKey())).isEqualTo(2);
      assertThatThrownBy(() -> StoredHistory.read(directory.resolve("history.edn"), "", true))
          .hasMessageStartingWith(error.getValue());
    }
  }
}
