// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The rules of the kafka workload that depend on what a client asked for: a poll begins at the
 * requested offset, a client's sends get rising offsets, and every node returns every record in the
 * end.
 */
@NullMarked
final class KafkaConsumers {
  /** By key, the offsets known to hold a record before the final reads. */
  private final Map<String, NavigableSet<Long>> known = new TreeMap<>();

  private final List<String> wrong = new ArrayList<>();

  private KafkaConsumers() {}

  static List<String> check(History<ObjectNode, ObjectNode> history) {
    KafkaConsumers check = new KafkaConsumers();
    check.inspectSends(ofType("send", history));
    List<Operation<ObjectNode, ObjectNode>> polls = ofType("poll", history);
    polls.stream().filter(one -> !Recording.isFinal(one)).forEach(one -> collect(one, check.known));
    polls.forEach(check::inspectStart);
    history.stream()
        .filter(one -> Recording.isFinal(one) && isType("poll", one))
        .collect(Collectors.groupingBy(Operation::process))
        .values()
        .forEach(check::inspectFinalPolls);
    return check.wrong;
  }

  /** What the final reads left out although they ended well, as in a history from another tool. */
  static List<String> unchecked(History<ObjectNode, ObjectNode> history) {
    var finals = history.stream().filter(Recording::isFinal).toList();
    Map<Long, Outcome> last = new HashMap<>();
    finals.forEach(one -> last.put(one.process(), one.outcome()));
    if (!Set.of(Outcome.OK).equals(new HashSet<>(last.values()))
        || finals.stream().anyMatch(Recording::isUnrecorded)) {
      // The count of final reads already makes such a history unknown, with its own reason.
      return List.of();
    }
    Map<String, NavigableSet<Long>> seen = new HashMap<>();
    ofType("poll", history).stream().filter(Recording::isFinal).forEach(one -> collect(one, seen));
    // A record that was polled must stay, even if its send was never acknowledged.
    KafkaConsumers all = new KafkaConsumers();
    all.inspectSends(ofType("send", history));
    ofType("poll", history).forEach(one -> collect(one, all.known));
    List<String> reasons = new ArrayList<>();
    all.known.forEach(
        (key, offsets) -> {
          offsets.removeAll(log(seen, key));
          if (!offsets.isEmpty()) {
            reasons.add(
                "no final poll asked for offset %d of %s, so its loss cannot be ruled out; poll every key from its beginning"
                    .formatted(offsets.first(), key));
          }
        });
    finals.stream()
        .filter(one -> isType("list_committed_offsets", one))
        .forEach(one -> last.put(one.process(), one.outcome()));
    if (last.values().stream().anyMatch(outcome -> outcome != Outcome.OK)) {
      reasons.add(
          "a final list_committed_offsets failed, so a lost commit cannot be ruled out; repeat it until it succeeds");
    }
    return List.copyOf(reasons);
  }

  private static boolean isType(String type, Operation<ObjectNode, ObjectNode> one) {
    return one.input().path("type").asText().equals(type);
  }

  private static List<Operation<ObjectNode, ObjectNode>> ofType(
      String type, History<ObjectNode, ObjectNode> history) {
    return history.stream().filter(one -> one.output() != null && isType(type, one)).toList();
  }

  private static NavigableSet<Long> log(Map<String, NavigableSet<Long>> logs, String key) {
    return logs.computeIfAbsent(key, any -> new TreeSet<>());
  }

  private static void collect(
      Operation<ObjectNode, ObjectNode> poll, Map<String, NavigableSet<Long>> into) {
    for (Map.Entry<String, JsonNode> records : poll.output().path("msgs").properties()) {
      records.getValue().forEach(pair -> log(into, records.getKey()).add(pair.path(0).asLong()));
    }
  }

  private void inspectSends(List<Operation<ObjectNode, ObjectNode>> sends) {
    Map<String, Long> last = new HashMap<>();
    for (Operation<ObjectNode, ObjectNode> send : sends) {
      String key = send.input().path("key").asText();
      long offset = send.output().path("offset").asLong();
      log(known, key).add(offset);
      Long before = last.put(send.process() + " " + key, offset);
      if (before != null && offset < before) {
        wrong.add("nonmonotonic send: the client's last offset was " + before + ": " + send);
      }
      if (offset < 0) {
        wrong.add("negative offset, but consumers begin at 0: " + send);
      }
    }
  }

  private void inspectStart(Operation<ObjectNode, ObjectNode> poll) {
    for (Map.Entry<String, JsonNode> asked : poll.input().path("offsets").properties()) {
      JsonNode first = poll.output().path("msgs").path(asked.getKey()).path(0).path(0);
      if (first.isMissingNode()) {
        continue;
      }
      long from = asked.getValue().asLong();
      Long expected = log(known, asked.getKey()).ceiling(from);
      if (first.asLong() < from) {
        wrong.add("poll of " + asked.getKey() + " begins before offset " + from + ": " + poll);
      } else if (expected != null && expected < first.asLong()) {
        wrong.add("poll of " + asked.getKey() + " skips offset " + expected + ": " + poll);
      }
    }
  }

  /**
   * The final polls of one node. If it stopped answering or a result is missing, the rest of its
   * logs is unknown.
   */
  private void inspectFinalPolls(List<Operation<ObjectNode, ObjectNode>> polls) {
    Operation<ObjectNode, ObjectNode> last = polls.get(polls.size() - 1);
    if (last.outcome() != Outcome.OK || polls.stream().anyMatch(Recording::isUnrecorded)) {
      return;
    }
    Map<String, NavigableSet<Long>> seen = new HashMap<>();
    Set<String> asked = new TreeSet<>();
    for (Operation<ObjectNode, ObjectNode> poll : polls) {
      poll.input().path("offsets").fieldNames().forEachRemaining(asked::add);
      if (poll.outcome() == Outcome.OK) {
        collect(poll, seen);
      }
    }
    for (String key : asked) {
      NavigableSet<Long> missing = new TreeSet<>(log(known, key));
      missing.removeAll(log(seen, key));
      if (!missing.isEmpty()) {
        wrong.add(
            "lost: the final polls of process %d never returned these offsets of %s: %s"
                .formatted(last.process(), key, missing));
      }
    }
  }
}
