// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.checker.workload.WatchCheck;
import dev.balsa.raft.checker.workload.WatchCheck.Event;
import dev.balsa.raft.checker.workload.WatchCheck.Message;
import dev.balsa.raft.checker.workload.WatchCheck.Version;
import dev.balsa.raft.checker.workload.WatchCheck.Watch;
import dev.balsa.raft.harness.json.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * Each member's watch is told everything that is written, in order, and nothing else; one that lags
 * behind a compaction is told of that instead.
 */
final class Watching implements Workload {
  private static final long FIRST_REVISION = 2;
  private static final int COMPACT_ONE_IN = 40;

  private final int keys;
  private long lastValue;
  private long lastRevision;

  /** The highest revision up to which a watch has reported everything. */
  private long lastTold;

  private long lastCompaction = FIRST_REVISION;

  Watching(int keys) {
    this.keys = keys;
  }

  @Override
  public ObjectNode next(RandomGenerator random) {
    if (lastTold > lastCompaction && random.nextInt(COMPACT_ONE_IN) == 0) {
      // No further, or a write of unknown outcome could be gone before any watch has reported it.
      lastCompaction = lastTold;
      return Json.body("compact").put("revision", lastCompaction);
    }
    int kind = random.nextInt(8);
    if (kind == 0) {
      return Json.body("watch");
    }
    int key = random.nextInt(keys);
    return kind == 1
        ? Json.body("delete").put("key", key)
        : Json.body("put").put("key", key).put("value", ++lastValue);
  }

  @Override
  public void onAnswer(ObjectNode request, ObjectNode answer) {
    lastRevision = Math.max(lastRevision, answer.path("revision").asLong());
    lastTold = Math.max(lastTold, answer.path("told").asLong());
  }

  @Override
  public boolean isReadOnly(ObjectNode request) {
    return request.get("type").asText().equals("watch");
  }

  /** Waits until the member's watch was told of all that succeeded. */
  @Override
  public ObjectNode finalRead() {
    return Json.body("watch").put("until", lastRevision);
  }

  /** What was heard of a watch, by its place: two clients may have taken turns in asking. */
  private record Heard(long start, SortedMap<Integer, Message> messages) {
    Watch watch() {
      return new Watch(version -> true, start, List.copyOf(messages.values()));
    }
  }

  @Override
  public Findings check(History<ObjectNode, ObjectNode> history) {
    List<String> wrong = new ArrayList<>();
    List<Version> written = new ArrayList<>();
    Map<Integer, Heard> watches = new TreeMap<>();
    long last = FIRST_REVISION - 1;
    NavigableSet<Long> compactions = compactions(history);
    Set<Integer> compacted = new HashSet<>();
    for (Operation<ObjectNode, ObjectNode> one : history) {
      if (one.outcome() != Outcome.OK) {
        continue;
      }
      ObjectNode answer = one.output();
      last = Math.max(last, answer.path("revision").asLong());
      if (answer.path("deleted").asBoolean(answer.has("revision"))) {
        written.add(version(one.input(), answer.get("revision").asLong()));
      }
      for (JsonNode heard : answer.path("watches")) {
        hear(watches, heard);
        long at = heard.path("compacted").asLong();
        if (at != 0
            && compacted.add(heard.get("watch").asInt())
            && (!compactions.contains(at) || at <= heard.get("told").asLong() + 1)) {
          wrong.add("a watch was ended by a compaction that removed nothing it needed: " + one);
        }
      }
      if (answer.path("told").asLong() < one.input().path("until").asLong()) {
        wrong.add("never told of what was written: " + one);
      }
    }
    List<Watch> all = watches.values().stream().map(Heard::watch).toList();
    if (!Recording.hasFinalRead(history)) {
      // No watch was given the time to catch up, so the latest revisions may be unreported.
      last = Math.min(last, all.stream().mapToLong(Watch::told).max().orElse(0));
    }
    wrong.addAll(WatchCheck.check(written, all, FIRST_REVISION, last, compactions.last()));
    Findings findings = Findings.of(wrong);
    findings.details().put("compacted-watches", compacted.size());
    return findings;
  }

  /** The revisions that may have been compacted, and 0. */
  private static NavigableSet<Long> compactions(History<ObjectNode, ObjectNode> history) {
    NavigableSet<Long> revisions = new TreeSet<>(Set.of(0L));
    for (Operation<ObjectNode, ObjectNode> one : history) {
      if (one.outcome() != Outcome.FAILED && one.input().get("type").asText().equals("compact")) {
        revisions.add(one.input().get("revision").asLong());
      }
    }
    return revisions;
  }

  private static void hear(Map<Integer, Heard> watches, JsonNode heard) {
    SortedMap<Integer, Message> messages =
        watches
            .computeIfAbsent(
                heard.get("watch").asInt(),
                id -> new Heard(heard.get("start").asLong(), new TreeMap<>()))
            .messages();
    int place = heard.get("place").asInt();
    for (JsonNode message : heard.get("messages")) {
      List<Event> events = new ArrayList<>();
      message.get("events").forEach(event -> events.add(event(event)));
      messages.put(place++, new Message(message.get("revision").asLong(), events));
    }
  }

  private static Event event(JsonNode event) {
    JsonNode previous = event.path("previous");
    return new Event(
        version(event, event.get("revision").asLong()),
        event.get("is-new").asBoolean(),
        previous.isMissingNode() ? null : version(previous, previous.get("revision").asLong()));
  }

  /** What became of a key; without a value, it was deleted. */
  private static Version version(JsonNode said, long revision) {
    JsonNode value = said.path("value");
    boolean isDeleted = value.isNull() || value.isMissingNode();
    return new Version(revision, said.get("key").asText(), isDeleted ? null : value.asText());
  }
}
