// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * How far consumers say they have come in each log, and what they are told of it later: no less
 * than the last of them has said, no more than any has.
 *
 * <p>Both kinds of services pass: those that keep what was said last, and those that never go back.
 */
public final class CommittedOffsetsCheck {
  /**
   * What is asked for.
   *
   * @param committed the offsets by log that a consumer has come to; null if it asks for them
   * @param asked the logs that it asks for; null if it commits
   */
  public record Input(Map<String, Long> committed, Set<String> asked) {
    /** Says how far a consumer has come. */
    public static Input commit(Map<String, Long> offsets) {
      return new Input(new TreeMap<>(offsets), null);
    }

    /** Asks how far that is. */
    public static Input list(Set<String> logs) {
      return new Input(null, Set.copyOf(logs));
    }

    @Override
    public String toString() {
      return asked == null ? "commit " + committed : "list " + asked;
    }
  }

  private final Map<String, List<Operation<Input, Map<String, Long>>>> commits = new HashMap<>();

  /** By log and by the call of each commit, the highest offset that was requested until then. */
  private final Map<String, TreeMap<Long, Long>> highestSoFar = new HashMap<>();

  private final List<String> wrong = new ArrayList<>();

  private CommittedOffsetsCheck(History<Input, Map<String, Long>> history) {
    history.stream()
        .filter(one -> one.input().asked == null && one.outcome() != Outcome.FAILED)
        .forEach(one -> one.input().committed.forEach((log, offset) -> index(one, log, offset)));
  }

  private void index(Operation<Input, Map<String, Long>> commit, String log, long offset) {
    commits.computeIfAbsent(log, ignored -> new ArrayList<>()).add(commit);
    TreeMap<Long, Long> highest = highestSoFar(log);
    highest.put(commit.call().event(), Math.max(offset, highest.lastEntry().getValue()));
  }

  private TreeMap<Long, Long> highestSoFar(String log) {
    return highestSoFar.computeIfAbsent(log, ignored -> new TreeMap<>(Map.of(-1L, -1L)));
  }

  /** What is wrong: an offset that was committed and is not told, or told and never committed. */
  public static List<String> check(History<Input, Map<String, Long>> history) {
    CommittedOffsetsCheck check = new CommittedOffsetsCheck(history);
    history.stream()
        .filter(one -> one.input().asked != null && one.outcome() == Outcome.OK)
        .forEach(list -> list.input().asked.forEach(log -> check.inspect(list, log)));
    return check.wrong;
  }

  /**
   * Checks a service whose lists may be stale, which only makes a consumer read records again. No
   * list may make a consumer skip a record: it returns at most the highest committed offset plus
   * one, or 0 without a commit. If each process's last list among those that {@code isFinal}
   * selects succeeds, at least one of them must include the last commit.
   */
  public static List<String> checkEventually(
      History<Input, Map<String, Long>> history, Predicate<Operation<?, ?>> isFinal) {
    CommittedOffsetsCheck check = new CommittedOffsetsCheck(history);
    Map<Long, Operation<Input, Map<String, Long>>> finals = new TreeMap<>();
    for (Operation<Input, Map<String, Long>> list : history) {
      if (list.input().asked != null && isFinal.test(list)) {
        finals.put(list.process(), list);
      }
      if (list.input().asked != null && list.outcome() == Outcome.OK) {
        list.output().forEach((log, offset) -> check.findSkip(list, log, offset));
      }
    }
    if (!finals.isEmpty()
        && finals.values().stream().allMatch(one -> one.outcome() == Outcome.OK)) {
      check.findLost(List.copyOf(finals.values()));
    }
    return check.wrong;
  }

  private void findSkip(Operation<Input, Map<String, Long>> list, String log, long offset) {
    long highest = highestSoFar(log).floorEntry(list.deadline()).getValue();
    if (offset > 0 && offset - 1 > highest) {
      wrong.add("offset " + offset + " of " + log + " was never committed: " + list);
    }
  }

  private void findLost(List<Operation<Input, Map<String, Long>>> finals) {
    Map<String, Range> ranges = new TreeMap<>();
    for (Operation<Input, Map<String, Long>> list : finals) {
      list.input().asked.forEach(log -> ranges.computeIfAbsent(log, ignored -> range(list, log)));
    }
    for (String log : ranges.keySet()) {
      Range range = ranges.get(log);
      if (range.isCommitted
          && finals.stream().allMatch(one -> one.output().getOrDefault(log, -1L) < range.least)) {
        wrong.add("lost commit: no final list has offset " + range.least + " or more for " + log);
      }
    }
  }

  /** The offsets that an up-to-date list may return, and whether it must return one. */
  private record Range(boolean isCommitted, long least, long most) {}

  private Range range(Operation<Input, Map<String, Long>> list, String log) {
    List<Operation<Input, Map<String, Long>>> before =
        commits.getOrDefault(log, List.of()).stream().filter(one -> !list.precedes(one)).toList();
    boolean isCommitted = before.stream().anyMatch(one -> one.precedes(list));
    // What began last among those that were over: whatever ended before that cannot be the last.
    long lastCall =
        before.stream()
            .filter(one -> one.precedes(list))
            .mapToLong(one -> one.call().event())
            .max()
            .orElse(0);
    long least =
        before.stream()
            .filter(one -> one.deadline() >= lastCall)
            .mapToLong(one -> one.input().committed.get(log))
            .min()
            .orElse(Long.MAX_VALUE);
    long most = before.stream().mapToLong(one -> one.input().committed.get(log)).max().orElse(-1);
    return new Range(isCommitted, least, most);
  }

  private void inspect(Operation<Input, Map<String, Long>> list, String log) {
    Range range = range(list, log);
    Long told = list.output().get(log);
    if (told == null ? range.isCommitted : told < range.least || told > range.most) {
      wrong.add(
          range.least == Long.MAX_VALUE
              ? "nobody has come to " + told + " in " + log + ": " + list
              : "between %d and %d was committed in %s: %s"
                  .formatted(range.least, range.most, log, list));
    }
  }
}
