// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.harness.json.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rules that depend on errors, schemas and final reads. */
class RecordingTest {
  private final Recorder<ObjectNode, ObjectNode> recorder = new Recorder<>();
  private final Map<Integer, ObjectNode> errors = new HashMap<>();
  private long millis;

  private static ObjectNode json(String text) throws IOException {
    return (ObjectNode) Json.MAPPER.readTree(text.replace('\'', '"'));
  }

  /** An operation that takes a millisecond, and begins a millisecond after the last. */
  private void ask(int process, String request, String reply) throws IOException {
    var call = recorder.call(process, millis++ * 1_000_000, json(request));
    if (Recording.isError(json(reply))) {
      errors.put(recorder.history().size() - 1, json(reply));
      call.failed(millis++ * 1_000_000);
    } else {
      call.ok(millis++ * 1_000_000, json(reply));
    }
  }

  private Findings judge(String workload) {
    return new Recording(recorder.history(), errors)
        .judge(Workloads.MAELSTROM.of(workload, Settings.ofKeys(1)));
  }

  @ParameterizedTest
  @CsvSource({
    "read, 1, 0, 20, INVALID",
    "read, 2, 0, 20, VALID",
    "read, 1, 0, 11, VALID",
    "cas, 1, 3, 22, INVALID",
    "cas, 1, 4, 22, VALID",
    "cas, 1, 4, 20, INVALID",
    "cas, 2, 4, 20, VALID",
    "cas, 2, 4, 22, VALID",
    "cas, 1, 3, 30, VALID"
  })
  void missingKeysAndMismatchesAreObservations(
      String type, int key, int from, int code, Verdict expected) throws IOException {
    ask(0, "{'type':'write','key':1,'value':3}", "{'type':'write_ok'}");
    ask(
        0,
        "{'type':'%s','key':%d,'from':%d,'to':0}".formatted(type, key, from),
        "{'type':'error','code':" + code + "}");
    assertThat(judge("lin-kv").verdict()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "g-set | read | 'value':[],'more':1 | has no field",
            "g-set | read | 'value':{} | must be an array",
            "g-set | read | 'value':[],'msg_id':null | msg_id",
        "g-counter | read | 'value':0.5 | must be an integer",
            "kafka | poll | 'msgs':{'a':[1]} | pairs", "kafka | poll | 'msgs':null | an object"
      })
  void malformedRepliesAreInvalid(String workload, String type, String fields, String reason)
      throws IOException {
    ask(0, "{'type':'" + type + "'}", "{'type':'" + type + "_ok'," + fields + "}");
    assertThat(judge(workload).verdict()).isEqualTo(Verdict.INVALID);
    assertThat(judge(workload).details().at("/errors/0").asText()).contains(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[null]",
        "[[1]]",
        "[1,1]",
        "['1']",
        "[{}]",
        "{}",
        "'1'",
        "1.5",
        "18446744073709551617"
      })
  void aTransactionThatReadsNonsenseIsInvalid(String value) throws IOException {
    ask(
        0,
        "{'type':'txn','txn':[['r',1,null]]}",
        "{'type':'txn_ok','txn':[['r',1," + value + "]]}");
    assertThat(judge("txn-list-append").verdict()).isEqualTo(Verdict.INVALID);
    assertThat(judge("txn-rw-register").verdict()).isEqualTo(Verdict.INVALID);
  }

  @Test
  void staleReadsAreMeasuredAndOnlyFinalReadsMustBeComplete() throws IOException {
    ask(0, "{'type':'broadcast','message':1}", "{'type':'broadcast_ok'}");
    ask(1, "{'type':'read'}", "{'type':'read_ok','messages':[1]}");
    ask(2, "{'type':'read'}", "{'type':'read_ok','messages':null}");
    assertThat(judge("broadcast").verdict()).isEqualTo(Verdict.UNKNOWN);
    ask(-1, "{'type':'read'}", "{'type':'read_ok','messages':[1]}");
    assertThat(judge("broadcast").verdict()).isEqualTo(Verdict.VALID);
    assertThat(judge("broadcast").details().at("/stable-latencies/0.5").asInt()).isEqualTo(3);
  }

  @Test
  void committedOffsetsMayBeStaleOnSomeNodes() throws IOException {
    String list = "{'type':'list_committed_offsets','keys':['a']}";
    ask(0, "{'type':'commit_offsets','offsets':{'a':4}}", "{'type':'commit_offsets_ok'}");
    ask(-1, list, "{'type':'list_committed_offsets_ok','offsets':{'a':0}}");
    assertThat(judge("kafka").verdict()).isEqualTo(Verdict.INVALID);
    ask(-2, list, "{'type':'list_committed_offsets_ok','offsets':{'a':4}}");
    assertThat(judge("kafka").verdict()).isEqualTo(Verdict.VALID);
  }

  @Test
  void aClientsSendsGetRisingOffsets() throws IOException {
    ask(0, "{'type':'send','key':'a','msg':1}", "{'type':'send_ok','offset':5}");
    ask(1, "{'type':'send','key':'a','msg':2}", "{'type':'send_ok','offset':4}");
    ask(0, "{'type':'send','key':'b','msg':1}", "{'type':'send_ok','offset':0}");
    assertThat(judge("kafka").verdict()).isEqualTo(Verdict.VALID);
    ask(0, "{'type':'send','key':'a','msg':3}", "{'type':'send_ok','offset':3}");
    assertThat(judge("kafka").verdict()).isEqualTo(Verdict.INVALID);
  }

  @ParameterizedTest
  @CsvSource({
    "GRID, bd ace bf ae bdf ce",
    "LINE, b ac bd ce df e",
    "TOTAL, bcdef acdef abdef abcef abcdf abcde",
    "TREE2, bc ade af b b c",
    "TREE3, bcd aef a a b b",
    "TREE4, bcde af a a a b"
  })
  void topologiesHaveMaelstromsShapes(Topology topology, String expected) {
    List<String> neighbors = new ArrayList<>();
    topology
        .of(List.of("a", "b", "c", "d", "e", "f"))
        .forEach(names -> neighbors.add(names.toString().replaceAll("\\W", "")));
    assertThat(String.join(" ", neighbors)).isEqualTo(expected);
  }
}
