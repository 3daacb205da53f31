// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.harness.json.Json;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Each workload with answers that can be right, and with such that come close and cannot. */
class WorkloadsTest {
  private final Recorder<ObjectNode, ObjectNode> recorder = new Recorder<>();
  private long now;

  private static ObjectNode json(String text) {
    try {
      return (ObjectNode) Json.MAPPER.readTree(text.replace('\'', '"'));
    } catch (IOException e) {
      throw new AssertionError(text, e);
    }
  }

  private void ok(String request, String answer) {
    recorder.call(1, now++, json(request)).ok(now++, json(answer));
  }

  private void unknown(String request) {
    recorder.call(1, now++, json(request)).unknown(now++);
  }

  private void finalRead(String answer) {
    recorder.call(-1, now++, json("{'type':'read'}")).ok(now++, json(answer));
  }

  private Verdict verdict(String workload) {
    return Workloads.MAELSTROM.of(workload, Settings.ofKeys(2)).check(recorder.history()).verdict();
  }

  @Test
  void anEchoIsWhatWasSaid() {
    ok("{'type':'echo','echo':'a'}", "{'type':'echo_ok','echo':'a'}");
    assertThat(verdict("echo")).isEqualTo(Verdict.VALID);
    ok("{'type':'echo','echo':'a'}", "{'type':'echo_ok','echo':'b'}");
    assertThat(verdict("echo")).isEqualTo(Verdict.INVALID);
  }

  @Test
  void idsAreUnique() {
    ok("{'type':'generate'}", "{'type':'generate_ok','id':'a'}");
    ok("{'type':'generate'}", "{'type':'generate_ok','id':'b'}");
    unknown("{'type':'generate'}");
    assertThat(verdict("unique-ids")).isEqualTo(Verdict.VALID);
    ok("{'type':'generate'}", "{'type':'generate_ok','id':'a'}");
    assertThat(verdict("unique-ids")).isEqualTo(Verdict.INVALID);
  }

  @Test
  void whatWasAddedIsThere() {
    ok("{'type':'add','element':1}", "{'type':'add_ok'}");
    unknown("{'type':'add','element':2}");
    finalRead("{'type':'read_ok','value':[1]}");
    finalRead("{'type':'read_ok','value':[1,2]}");
    assertThat(verdict("g-set")).isEqualTo(Verdict.VALID);
    finalRead("{'type':'read_ok','value':[2]}");
    assertThat(verdict("g-set")).as("1 is lost").isEqualTo(Verdict.INVALID);
  }

  @Test
  void whoSaysNothingAtTheEndLeavesItOpen() {
    ok("{'type':'add','element':1}", "{'type':'add_ok'}");
    Findings findings =
        Workloads.MAELSTROM.of("g-set", Settings.ofKeys(2)).check(recorder.history());
    assertThat(findings.withFinalReads(0, 3).verdict()).isEqualTo(Verdict.UNKNOWN);
    finalRead("{'type':'read_ok','value':[1]}");
    findings = Workloads.MAELSTROM.of("g-set", Settings.ofKeys(2)).check(recorder.history());
    assertThat(findings.withFinalReads(1, 3).verdict()).isEqualTo(Verdict.UNKNOWN);
    assertThat(findings.withFinalReads(3, 3).verdict()).isEqualTo(Verdict.VALID);
    finalRead("{'type':'read_ok','value':[]}");
    findings = Workloads.MAELSTROM.of("g-set", Settings.ofKeys(2)).check(recorder.history());
    assertThat(findings.withFinalReads(2, 3).verdict()).isEqualTo(Verdict.INVALID);
  }

  @Test
  void whatWasSentStandsAtItsPlace() {
    ok("{'type':'send','key':'a','msg':1}", "{'type':'send_ok','offset':0}");
    ok("{'type':'send','key':'a','msg':2}", "{'type':'send_ok','offset':1}");
    ok("{'type':'poll','offsets':{'a':0}}", "{'type':'poll_ok','msgs':{'a':[[0,1],[1,2]]}}");
    ok("{'type':'commit_offsets','offsets':{'a':1}}", "{'type':'commit_offsets_ok'}");
    assertThat(verdict("kafka")).isEqualTo(Verdict.VALID);
    ok("{'type':'poll','offsets':{'a':0}}", "{'type':'poll_ok','msgs':{'a':[[0,2]]}}");
    assertThat(verdict("kafka")).isEqualTo(Verdict.INVALID);
  }

  /** A node that skips what it has is found, because the next poll begins where the last ended. */
  @Test
  void pollsGoOnWhereTheyEnded() {
    Workload kafka = Workloads.MAELSTROM.of("kafka", Settings.ofKeys(1));
    ObjectNode first = nextPoll(kafka);
    assertThat(first).hasToString("{'type':'poll','offsets':{'0':0}}".replace('\'', '"'));
    kafka.onAnswer(first, json("{'type':'poll_ok','msgs':{'0':[[0,1],[1,2]]}}"));
    assertThat(nextPoll(kafka)).hasToString("{'type':'poll','offsets':{'0':2}}".replace('\'', '"'));
  }

  private static ObjectNode nextPoll(Workload kafka) {
    SplittableRandom random = new SplittableRandom(3);
    ObjectNode request = kafka.next(random);
    while (!request.get("type").asText().equals("poll")) {
      request = kafka.next(random);
    }
    return request;
  }

  @Test
  void whatWasSeenOnceIsNotLost() {
    unknown("{'type':'broadcast','message':2}");
    ok("{'type':'read'}", "{'type':'read_ok','messages':[2]}");
    finalRead("{'type':'read_ok','messages':[]}");
    assertThat(verdict("broadcast")).isEqualTo(Verdict.INVALID);
  }

  @Test
  void whatNobodyAddedIsNotThere() {
    finalRead("{'type':'read_ok','messages':[9]}");
    assertThat(verdict("broadcast")).isEqualTo(Verdict.INVALID);
  }

  @Test
  void aCounterCountsAllThatIsCertain() {
    ok("{'type':'add','delta':3}", "{'type':'add_ok'}");
    ok("{'type':'add','delta':-1}", "{'type':'add_ok'}");
    unknown("{'type':'add','delta':5}");
    finalRead("{'type':'read_ok','value':2}");
    finalRead("{'type':'read_ok','value':7}");
    assertThat(verdict("pn-counter")).isEqualTo(Verdict.VALID);
    finalRead("{'type':'read_ok','value':4}");
    assertThat(verdict("pn-counter")).as("half an addition").isEqualTo(Verdict.INVALID);
  }

  @Test
  void keysAreLinearizable() {
    ok("{'type':'write','key':1,'value':3}", "{'type':'write_ok'}");
    ok("{'type':'cas','key':1,'from':3,'to':4}", "{'type':'cas_ok'}");
    unknown("{'type':'write','key':1,'value':2}");
    ok("{'type':'read','key':1}", "{'type':'read_ok','value':4}");
    ok("{'type':'read','key':1}", "{'type':'read_ok','value':2}");
    ok("{'type':'write','key':2,'value':4}", "{'type':'write_ok'}");
    assertThat(verdict("lin-kv")).isEqualTo(Verdict.VALID);
    ok("{'type':'read','key':1}", "{'type':'read_ok','value':3}");
    Findings findings =
        Workloads.MAELSTROM.of("lin-kv", Settings.ofKeys(2)).check(recorder.history());
    assertThat(findings.verdict()).isEqualTo(Verdict.INVALID);
    assertThat(findings.picture()).contains("<svg");
  }

  @Test
  void aSwapThatShouldHaveFailedIsFound() {
    ok("{'type':'write','key':1,'value':3}", "{'type':'write_ok'}");
    ok("{'type':'cas','key':1,'from':2,'to':4}", "{'type':'cas_ok'}");
    assertThat(verdict("lin-kv")).isEqualTo(Verdict.INVALID);
  }

  @Test
  void transactionsAreSerializable() {
    ok("{'type':'txn','txn':[['append',1,1]]}", "{'type':'txn_ok','txn':[['append',1,1]]}");
    unknown("{'type':'txn','txn':[['append',1,2]]}");
    ok("{'type':'txn','txn':[['r',1,null]]}", "{'type':'txn_ok','txn':[['r',1,[1,2]]]}");
    assertThat(verdict("txn-list-append")).isEqualTo(Verdict.VALID);
    ok("{'type':'txn','txn':[['r',1,null]]}", "{'type':'txn_ok','txn':[['r',1,[1]]]}");
    assertThat(verdict("txn-list-append")).as("a stale read").isEqualTo(Verdict.INVALID);
    Settings serializable = Settings.ofKeys(2).with(Consistency.of(List.of("serializable")));
    Findings findings =
        Workloads.MAELSTROM.of("txn-list-append", serializable).check(recorder.history());
    assertThat(findings.verdict()).as("stale, but of some moment").isEqualTo(Verdict.VALID);
    assertThat(findings.details().get("anomaly-types").toString()).contains("realtime");
  }

  @Test
  void transactionsAreAsLongAsWasAskedFor() {
    Settings single =
        new Settings(2, 1, 3, Consistency.of(List.of("serializable")), false, Topology.GRID);
    Workload workload = Workloads.MAELSTROM.of("txn-list-append", single);
    SplittableRandom random = new SplittableRandom(5);
    for (int i = 0; i < 50; i++) {
      JsonNode steps = workload.next(random).get("txn");
      assertThat(steps).hasSize(1);
      assertThat(steps.get(0).get(2).asInt()).isLessThanOrEqualTo(3);
    }
  }

  @Test
  void registersAreWrittenTogether() {
    String both = "'txn':[['w',1,1],['w',2,1]]}";
    ok("{'type':'txn'," + both, "{'type':'txn_ok'," + both);
    ok("{'type':'txn','txn':[['r',1,null]]}", "{'type':'txn_ok','txn':[['r',1,1]]}");
    assertThat(verdict("txn-rw-register")).isEqualTo(Verdict.VALID);
    ok("{'type':'txn','txn':[['r',2,null]]}", "{'type':'txn_ok','txn':[['r',2,null]]}");
    assertThat(verdict("txn-rw-register")).isEqualTo(Verdict.INVALID);
  }

  @Test
  void noValueIsWrittenTwice() {
    Workload workload = Workloads.MAELSTROM.of("txn-rw-register", Settings.ofKeys(2));
    SplittableRandom random = new SplittableRandom(5);
    Set<List<JsonNode>> written = new HashSet<>();
    for (int i = 0; i < 500; i++) {
      for (JsonNode step : workload.next(random).get("txn")) {
        if (step.get(0).asText().equals("w")) {
          assertThat(written.add(List.of(step.get(1), step.get(2)))).isTrue();
        }
      }
    }
  }

  @Test
  void thereIsNoOther() {
    assertThatThrownBy(() -> Workloads.MAELSTROM.of("lin", Settings.ofKeys(1)))
        .hasMessageStartingWith("there is no workload lin; there are broadcast, echo");
  }
}
