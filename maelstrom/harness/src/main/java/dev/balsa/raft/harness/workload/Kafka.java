// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.workload.CommittedOffsetsCheck;
import dev.balsa.raft.checker.workload.KafkaCheck;
import dev.balsa.raft.harness.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * Logs to which is sent and which are polled: what was sent stands at one offset for ever. Polls go
 * on where the furthest one has ended, so that nothing is left out unless a node does.
 */
final class Kafka implements Workload {
  private final int writesPerKey;

  /** The keys in use, and where the next poll of each begins. */
  private final TreeMap<String, Long> next = new TreeMap<>();

  private final Map<String, Integer> sends = new TreeMap<>();

  /** For every key so far, the highest offset that a send or a poll returned. */
  private final Map<String, Long> highest = new TreeMap<>();

  private int keyCount;
  private int lastMessage;

  Kafka(Settings settings) {
    this.writesPerKey = settings.writesPerKey();
    while (keyCount < settings.keys()) {
      addKey();
    }
  }

  private void addKey() {
    next.put(Integer.toString(keyCount++), 0L);
  }

  @Override
  public ObjectNode next(RandomGenerator random) {
    return switch (random.nextInt(8)) {
      case 0 -> {
        ObjectNode polled = polledSoFar();
        yield polled.isEmpty() ? poll(next) : Json.body("commit_offsets").set("offsets", polled);
      }
      case 1 -> list(next.keySet());
      case 2, 3, 4 -> poll(next);
      default -> {
        String key = List.copyOf(next.keySet()).get(random.nextInt(next.size()));
        if (sends.merge(key, 1, Integer::sum) == writesPerKey) {
          next.remove(key);
          addKey();
        }
        yield Json.body("send").put("key", key).put("msg", ++lastMessage);
      }
    };
  }

  private ObjectNode polledSoFar() {
    ObjectNode offsets = Json.object();
    next.forEach(
        (key, offset) -> {
          if (offset > 0) {
            offsets.put(key, offset - 1);
          }
        });
    return offsets;
  }

  private static ObjectNode poll(Map<String, Long> from) {
    ObjectNode offsets = Json.object();
    from.forEach(offsets::put);
    return Json.body("poll").set("offsets", offsets);
  }

  private static ObjectNode list(Set<String> keys) {
    ArrayNode all = Json.array();
    keys.forEach(all::add);
    return Json.body("list_committed_offsets").set("keys", all);
  }

  @Override
  public FinalReads finalReads() {
    return new Drain();
  }

  /** Lists the committed offsets, then polls each log from its beginning to its known end. */
  private final class Drain implements FinalReads {
    private final TreeMap<String, Long> remaining = new TreeMap<>(highest);
    private final ObjectNode list = list(sends.keySet());
    private boolean isListed;
    private long offset;

    /** A node that invents records must not keep the test running. */
    private int pollsLeft = lastMessage;

    @Override
    public ObjectNode next() {
      if (!isListed) {
        return list;
      }
      return remaining.isEmpty() ? null : poll(Map.of(remaining.firstKey(), offset));
    }

    @Override
    public boolean onReply(ObjectNode reply) {
      if (!isListed) {
        isListed = true;
        return true;
      }
      long before = offset;
      for (JsonNode record : reply.path("msgs").path(remaining.firstKey())) {
        offset = Math.max(offset, record.get(0).longValue() + 1);
      }
      if (offset > remaining.firstEntry().getValue()) {
        remaining.pollFirstEntry();
        offset = 0;
        return true;
      }
      return offset > before && pollsLeft-- > 0;
    }
  }

  @Override
  public void onAnswer(ObjectNode request, ObjectNode answer) {
    if (isPoll(request)) {
      for (KafkaCheck.Placed record : records(answer)) {
        next.computeIfPresent(record.key(), (key, offset) -> Math.max(offset, record.offset() + 1));
        highest.merge(record.key(), record.offset(), Math::max);
      }
    } else if (answer.has("offset")) {
      highest.merge(request.get("key").asText(), answer.get("offset").longValue(), Math::max);
    }
  }

  @Override
  public Schema schema(ObjectNode request) {
    return switch (request.get("type").asText()) {
      case "send" -> Schema.integer("offset");
      case "poll" ->
          new Schema(
              "msgs",
              "an object that maps keys to arrays of [offset, message] pairs",
              logs -> logs.isObject() && Schema.all(logs, Kafka::isLog));
      case "list_committed_offsets" ->
          new Schema(
              "offsets",
              "an object that maps keys to integers",
              offsets -> offsets.isObject() && Schema.all(offsets, Schema::isInteger));
      default -> Schema.EMPTY;
    };
  }

  private static boolean isLog(JsonNode log) {
    return Schema.isArray(log)
        && Schema.all(
            log, pair -> pair.isArray() && pair.size() == 2 && Schema.isInteger(pair.get(0)));
  }

  private static boolean isPoll(ObjectNode request) {
    return request.get("type").asText().equals("poll");
  }

  @Override
  public boolean isReadOnly(ObjectNode request) {
    return isPoll(request) || request.get("type").asText().equals("list_committed_offsets");
  }

  @Override
  public Findings check(History<ObjectNode, ObjectNode> history) {
    List<String> wrong = new ArrayList<>(KafkaCheck.check(records(history)));
    wrong.addAll(KafkaConsumers.check(history));
    wrong.addAll(CommittedOffsetsCheck.checkEventually(offsets(history), Recording::isFinal));
    return Findings.of(wrong).undecided(KafkaConsumers.unchecked(history));
  }

  /** Messages need only be unique within their log. */
  private static String identity(String key, JsonNode message) {
    return key + "/" + message;
  }

  private static History<KafkaCheck.Input, List<KafkaCheck.Placed>> records(
      History<ObjectNode, ObjectNode> history) {
    return Translation.of(
        history,
        request ->
            switch (request.get("type").asText()) {
              case "poll" -> KafkaCheck.Input.POLL;
              case "send" -> {
                String key = request.get("key").asText();
                yield new KafkaCheck.Input(key, identity(key, request.get("msg")));
              }
              default -> null;
            },
        (request, answer) -> isPoll(request) ? records(answer) : placed(request, answer));
  }

  private static History<CommittedOffsetsCheck.Input, Map<String, Long>> offsets(
      History<ObjectNode, ObjectNode> history) {
    return Translation.of(
        history,
        request ->
            switch (request.get("type").asText()) {
              case "commit_offsets" -> CommittedOffsetsCheck.Input.commit(offsetsIn(request));
              case "list_committed_offsets" -> {
                Set<String> logs = new TreeSet<>();
                request.get("keys").forEach(key -> logs.add(key.asText()));
                yield CommittedOffsetsCheck.Input.list(logs);
              }
              default -> null;
            },
        (request, answer) -> offsetsIn(answer));
  }

  private static Map<String, Long> offsetsIn(ObjectNode body) {
    Map<String, Long> offsets = new TreeMap<>();
    body.path("offsets")
        .properties()
        .forEach(one -> offsets.put(one.getKey(), one.getValue().asLong()));
    return offsets;
  }

  private static List<KafkaCheck.Placed> placed(ObjectNode request, ObjectNode answer) {
    long offset = answer.path("offset").asLong();
    String key = request.get("key").asText();
    return List.of(new KafkaCheck.Placed(key, offset, identity(key, request.get("msg"))));
  }

  private static List<KafkaCheck.Placed> records(ObjectNode answer) {
    List<KafkaCheck.Placed> records = new ArrayList<>();
    for (Map.Entry<String, JsonNode> log : answer.path("msgs").properties()) {
      for (JsonNode record : log.getValue()) {
        String message = identity(log.getKey(), record.path(1));
        records.add(new KafkaCheck.Placed(log.getKey(), record.path(0).asLong(), message));
      }
    }
    return records;
  }
}
