// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.history;

import static dev.balsa.raft.harness.history.JepsenOperation.isPair;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.balsa.raft.checker.Moment;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.harness.json.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Pairs Jepsen's invocations with their completions, and turns them into Maelstrom's messages. */
@NullMarked
final class JepsenReader {
  private final List<JepsenOperation> pairs = new ArrayList<>();
  private final DataType dataType;

  /** By kafka consumer, the offsets of its next poll, as far as the history shows them. */
  private final Map<Long, ObjectNode> offsets = new HashMap<>();

  private final Set<Long> rewound = new HashSet<>();

  /** The consumers whose offsets a rebalance may move at any time. */
  private final Set<Long> subscribed = new HashSet<>();

  /** The last event of any send. Only a seek after it starts the final polls. */
  private final long lastSend;

  /** {@code workload} settles what the operations leave ambiguous; empty if it is not known. */
  JepsenReader(List<Entry> entries, String workload) {
    pair(entries);
    dataType = DataType.of(pairs, workload);
    lastSend =
        pairs.stream()
            .filter(one -> one.is("send"))
            .mapToLong(one -> (one.end == null ? one.start : one.end).event())
            .max()
            .orElse(-1);
  }

  private void pair(List<Entry> entries) {
    Map<Long, JepsenOperation> open = new HashMap<>();
    long event = 0;
    for (Entry entry : entries) {
      String type = entry.value().path("type").asText();
      entry.require(
          Set.of("invoke", "ok", "fail", "info").contains(type),
          ":type must be :invoke, :ok, :fail or :info");
      long process = entry.integer("process");
      Moment moment = new Moment(event++, entry.value().path("time").asLong());
      JepsenOperation pair = open.remove(process);
      if (type.equals("invoke")) {
        if (pair != null) {
          throw entry.error(
              "the process has not completed its operation of line " + pair.invocation.line());
        }
        pairs.add(new JepsenOperation(entry, moment));
        open.put(process, pairs.get(pairs.size() - 1));
      } else if (pair != null) {
        entry.require(
            entry.value().path("f").asText(pair.function()).equals(pair.function()),
            ":f differs from the invocation on line " + pair.invocation.line());
        pair.completion = entry;
        pair.end = moment;
      } else {
        entry.require(type.equals("info"), "a completion has no invocation by its process");
      }
    }
  }

  List<Call> calls() {
    List<Call> calls = new ArrayList<>();
    for (JepsenOperation one : pairs) {
      long process = one.invocation.integer("process");
      if (Set.of("assign", "subscribe", "crash").contains(one.function())) {
        assign(one, process);
        continue;
      }
      if (one.is("debug-topic-partitions")) {
        continue;
      }
      ObjectNode request = Json.body(one.function());
      ObjectNode reply = Json.body(one.function() + "_ok");
      translate(one, process, request, reply);
      // Maelstrom stores its final polls as [[:poll]]. An empty result is [[:poll {}]].
      ObjectNode recorded = one.is("poll") && !reply.has("msgs") ? null : reply;
      Call call =
          new Call(
              one.invocation,
              process,
              request,
              one.start,
              one.end,
              one.outcome(),
              one.outcome() == Outcome.OK ? recorded : error(one));
      if (process >= 0 && one.invocation.value().path("final?").asBoolean()) {
        call = call.asFinal(process);
      } else if (rewound.contains(process) && one.function().equals("poll")) {
        // Jepsen requires that some consumer, not each, sees every record in the end.
        call = call.asFinal(0);
      }
      calls.add(call);
    }
    return calls;
  }

  private void assign(JepsenOperation one, long process) {
    ObjectNode next = Json.object();
    if (one.outcome() == Outcome.OK
        && one.invocation.value().path("seek-to-beginning?").asBoolean()) {
      one.argument().forEach(key -> next.put(key.asText(), 0));
      if (one.start.event() > lastSend) {
        rewound.add(process);
      }
    }
    if (one.is("subscribe")) {
      subscribed.add(process);
    } else if (one.outcome() == Outcome.OK) {
      subscribed.remove(process);
    }
    offsets.put(process, next);
  }

  /** Maelstrom writes an error as [name text]. Only these two say something about the state. */
  private static @Nullable ObjectNode error(JepsenOperation one) {
    // The harness adds the whole reply, which may be a malformed one.
    if (one.completion != null && one.completion.value().get("reply") instanceof ObjectNode reply) {
      return reply;
    }
    JsonNode error =
        one.completion == null ? NullNode.instance : one.completion.value().path("error");
    return switch ((error.isArray() ? error.path(0) : error).asText()) {
      case "key-does-not-exist" -> Json.body("error").put("code", 20);
      case "precondition-failed" -> Json.body("error").put("code", 22);
      default -> null;
    };
  }

  private void translate(JepsenOperation one, long process, ObjectNode request, ObjectNode reply) {
    JsonNode argument = one.argument();
    JsonNode result = one.result();
    switch (one.function()) {
      case "read", "write", "cas" -> {
        if (dataType == DataType.REGISTER || dataType == DataType.KEYED_REGISTERS) {
          register(one, request, reply);
        } else if (one.is("read")) {
          read(one, reply);
        }
      }
      case "add" -> request.set(dataType == DataType.COUNTER ? "delta" : "element", argument);
      case "broadcast" -> request.set("message", argument);
      case "generate" -> {
        one.requireResult(true, "the id");
        reply.set("id", result);
      }
      case "echo" -> {
        one.requireResult(true, "the reply");
        request.set("echo", argument);
        reply.set("echo", result.has("echo") ? result.get("echo") : result);
      }
      case "txn" -> {
        one.requireResult(result.isArray(), "the completed transaction");
        request.set("txn", argument);
        reply.set("txn", result);
      }
      case "send" -> {
        one.invocation.require(
            argument.size() == 1 && argument.path(0).size() == 3,
            ":value must be [[:send key message]]");
        request.put("key", argument.path(0).path(1).asText()).set("msg", argument.path(0).path(2));
        one.requireResult(result.at("/0/2/0").isIntegralNumber(), "[[:send key [offset message]]]");
        reply.set("offset", result.path(0).path(2).get(0));
      }
      case "poll" -> poll(one, process, request, reply);
      case "commit_offsets" -> request.set("offsets", argument);
      case "list_committed_offsets" -> {
        request.set("keys", argument);
        one.requireResult(result.isObject(), "a map of offsets");
        reply.set("offsets", result);
      }
      default ->
          throw one.invocation.error(":f must be an operation of one of Maelstrom's workloads");
    }
  }

  private void read(JepsenOperation one, ObjectNode reply) {
    one.invocation.require(
        !one.looksKeyed() || !one.argument().get(1).isNull(),
        "a read has a key only in the workload lin-kv (-w)");
    JsonNode result = one.result();
    if (dataType == DataType.COUNTER) {
      one.requireResult(result.isIntegralNumber(), "an integer");
    } else {
      one.requireResult(result.isArray() || result.isNull(), "a collection");
    }
    reply.set(dataType == DataType.BROADCAST ? "messages" : "value", result);
  }

  private void register(JepsenOperation one, ObjectNode request, ObjectNode reply) {
    boolean isKeyed = dataType == DataType.KEYED_REGISTERS;
    // A read may name its key only when it completes.
    boolean isBareRead = one.is("read") && one.argument().isNull();
    one.invocation.require(
        !isKeyed || isBareRead || one.looksKeyed(),
        ":value must be [key value], as on other lines");
    JsonNode tuple = isBareRead ? one.result() : one.argument();
    JsonNode argument = isKeyed ? tuple.path(1) : one.argument();
    request.set("key", isKeyed ? tuple.get(0) : new TextNode("register"));
    if (one.function().equals("write")) {
      request.set("value", argument);
    } else if (one.function().equals("cas")) {
      one.invocation.require(isPair(argument), "a cas needs [from to]");
      request.set("from", argument.get(0));
      request.set("to", argument.get(1));
    } else if (one.completion != null && one.outcome() == Outcome.OK) {
      one.completion.require(
          !isKeyed || (isPair(one.result()) && one.result().get(0).equals(request.get("key"))),
          ":value must be [key value], with the key of the invocation");
      reply.set("value", isKeyed ? one.result().get(1) : one.result());
    }
  }

  private static boolean isPollResult(JsonNode result) {
    JsonNode poll = result.path(0);
    if (result.size() != 1 || !poll.path(0).asText().equals("poll")) {
      return false;
    }
    return poll.size() == 1
        || (isPair(poll)
            && poll.get(1).isObject()
            && poll.get(1).valueStream().allMatch(JepsenReader::isLog));
  }

  /** Maelstrom accepts nil as an empty log, which is how a node in Go encodes one. */
  private static boolean isLog(JsonNode log) {
    return (log.isArray() || log.isNull())
        && log.valueStream().allMatch(pair -> isPair(pair) && pair.get(0).isIntegralNumber());
  }

  private void poll(JepsenOperation one, long process, ObjectNode request, ObjectNode reply) {
    one.invocation.require(one.argument().size() <= 1, ":value must be [[:poll]]");
    // Treating a malformed result as unrecorded would excuse skipped and lost records.
    one.requireResult(
        isPollResult(one.result()), "[[:poll {key [[offset message] ...]}]] or [[:poll]]");
    ObjectNode next = offsets.computeIfAbsent(process, ignored -> Json.object());
    JsonNode stated = one.invocation.value().path("offsets");
    request.set("offsets", stated.isObject() ? stated : next.deepCopy());
    JsonNode logs = one.result().path(0).path(1);
    if (logs.isObject()) {
      reply.set("msgs", logs);
    }
    if (one.outcome() != Outcome.OK || !logs.isObject() || subscribed.contains(process)) {
      // The consumer may have advanced by records that the history does not show.
      next.removeAll();
      return;
    }
    for (Map.Entry<String, JsonNode> log : logs.properties()) {
      log.getValue().forEach(pair -> next.put(log.getKey(), pair.path(0).asLong() + 1));
    }
  }
}
