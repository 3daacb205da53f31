// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Logs by key, to which is sent and which are polled: every record stands at one offset and stays
 * there.
 */
public final class KafkaCheck {
  /**
   * What is asked for.
   *
   * @param key to which log is sent; null for a poll
   * @param value what is sent; each value is sent once
   */
  public record Input(String key, Object value) {
    /** Polls. */
    public static final Input POLL = new Input(null, null);

    @Override
    public String toString() {
      return key == null ? "poll" : "send " + value + " to " + key;
    }
  }

  /**
   * A record at its place: what a send results in, and of which a poll's result consists.
   *
   * @param key the log
   * @param offset where it stands
   * @param value what it is
   */
  public record Placed(String key, long offset, Object value) {}

  private final History<Input, List<Placed>> history;
  private final Set<String> wrong = new LinkedHashSet<>();

  /** By log, what stands where. */
  private final Map<String, TreeMap<Long, Object>> logs = new HashMap<>();

  private final Map<Object, Placed> places = new HashMap<>();
  private final Set<Placed> polled = new LinkedHashSet<>();
  private final Map<String, Long> furthestPolled = new HashMap<>();

  /** Anything sent before this event may have been returned by a poll without a recorded result. */
  private long lastUnrecordedPoll = -1;

  private KafkaCheck(History<Input, List<Placed>> history) {
    this.history = history;
  }

  /**
   * What is wrong: two records at one offset, a record at two, a record that nobody sent, a poll
   * that goes back or leaves something out, or a record behind which has been polled and that
   * itself never was. A successful poll with a null result is one whose result was not recorded.
   */
  public static List<String> check(History<Input, List<Placed>> history) {
    return new KafkaCheck(history).run();
  }

  private List<String> run() {
    Map<Object, Operation<?, ?>> sent = new HashMap<>();
    for (Operation<Input, List<Placed>> one : history) {
      if (one.input().key() != null) {
        sent.put(one.input().value(), one);
      }
      if (one.output() != null) {
        one.output().forEach(this::place);
      } else if (one.outcome() == Outcome.OK) {
        lastUnrecordedPoll = Math.max(lastUnrecordedPoll, one.deadline());
      }
    }
    for (Operation<Input, List<Placed>> one : history) {
      if (one.output() != null && one.input().key() == null) {
        inspectPoll(one, sent);
      }
    }
    findLost();
    return new ArrayList<>(wrong);
  }

  private void place(Placed record) {
    Object other =
        logs.computeIfAbsent(record.key, key -> new TreeMap<>())
            .putIfAbsent(record.offset, record.value);
    if (other != null && !other.equals(record.value)) {
      wrong.add("two records at one offset: " + record + " and " + other);
    }
    Placed elsewhere = places.putIfAbsent(record.value, record);
    if (elsewhere != null && !elsewhere.equals(record)) {
      wrong.add("one record at two offsets: " + record + " and " + elsewhere);
    }
  }

  private void inspectPoll(Operation<Input, List<Placed>> poll, Map<Object, Operation<?, ?>> sent) {
    Map<String, Long> last = new HashMap<>();
    for (Placed record : poll.output()) {
      Operation<?, ?> sender = sent.get(record.value);
      if (sender == null || sender.outcome() == Outcome.FAILED) {
        wrong.add("nobody sent it: " + record + " in " + poll);
      }
      Long before = last.put(record.key, record.offset);
      if (before != null && record.offset <= before) {
        wrong.add("goes back from " + before + " to " + record + ": " + poll);
      } else if (before != null
          && !logs.get(record.key).subMap(before, false, record.offset, false).isEmpty()) {
        wrong.add("leaves out what is between " + before + " and " + record + ": " + poll);
      }
      polled.add(record);
      furthestPolled.merge(record.key, record.offset, Math::max);
    }
  }

  private void findLost() {
    for (Operation<Input, List<Placed>> one : history) {
      if (one.outcome() == Outcome.OK
          && one.input().key() != null
          && one.call().event() > lastUnrecordedPoll) {
        for (Placed record : one.output()) {
          if (record.offset < furthestPolled.getOrDefault(record.key, -1L)
              && !polled.contains(record)) {
            wrong.add("lost: " + one + " was never polled, though what is behind it was");
          }
        }
      }
    }
  }
}
