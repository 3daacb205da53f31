// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Transactions over registers. A read returns one value and no history, so the version order is
 * inferred: the initial state comes first, writes follow reads, a snapshot holds all writes of a
 * transaction or none, and it holds those of the preceding transactions.
 */
final class RegisterAnalysis extends Analysis {
  /** The transactions that read a version before writing its key; null is the initial value. */
  private final Map<Writers.Version, List<Operation<Transaction, Transaction>>> readers =
      new LinkedHashMap<>();

  /** By transaction and key, the first value read before any own write. */
  private final Map<Integer, Map<Object, Object>> snapshots = new LinkedHashMap<>();

  /** By key, the committed transactions that read or write it, in call order. */
  private final Map<Object, List<Operation<Transaction, Transaction>>> users =
      new LinkedHashMap<>();

  private final Set<List<Object>> ordered = new HashSet<>();
  private final Updates updates = new Updates();

  RegisterAnalysis(History<Transaction, Transaction> history) {
    super(history);
  }

  @Override
  void inspect(Operation<Transaction, Transaction> one) {
    Map<Object, List<Object>> own = new LinkedHashMap<>();
    Map<Object, Object> snapshot = new LinkedHashMap<>();
    for (MicroOperation step : one.output().steps()) {
      List<Object> written = own.computeIfAbsent(step.key(), key -> new ArrayList<>());
      if (step.isRead()) {
        inspectRead(one, step, written, snapshot);
      } else {
        written.add(step.value());
      }
    }
    snapshots.put(one.id(), snapshot);
    snapshot.forEach(
        (key, value) -> {
          if (!own.get(key).isEmpty()) {
            updates.add(one, key, value);
          }
        });
  }

  /** Every read counts, even an inconsistent one: read committed allows INTERNAL but not G1. */
  private void inspectRead(
      Operation<Transaction, Transaction> one,
      MicroOperation step,
      List<Object> written,
      Map<Object, Object> snapshot) {
    Object key = step.key();
    Object value = step.value();
    if (value != null) {
      inspectValue(one, key, value, written);
    }
    if (writers.isIntermediate(one, key, value)) {
      found(
          Anomaly.Kind.G1B,
          one + " read " + value + ", which " + writers.of(key, value) + " overwrote");
    }
    if (!written.isEmpty()) {
      Object last = written.get(written.size() - 1);
      if (!last.equals(value)) {
        found(Anomaly.Kind.INTERNAL, one + ": " + step + " is not its own " + last);
      }
      return;
    }
    readers.computeIfAbsent(new Writers.Version(key, value), ignored -> new ArrayList<>()).add(one);
    if (!snapshot.containsKey(key)) {
      snapshot.put(key, value);
    } else if (!Objects.equals(snapshot.get(key), value)) {
      found(Anomaly.Kind.INTERNAL, one + ": " + step + ", having read " + snapshot.get(key));
    }
  }

  @Override
  void addDependencies() {
    for (Operation<Transaction, Transaction> one : history) {
      if (isCommitted(one)) {
        for (Object key :
            one.input().steps().stream().map(MicroOperation::key).distinct().toList()) {
          users.computeIfAbsent(key, ignored -> new ArrayList<>()).add(one);
          order(key, null, writers.last(one, key));
        }
      }
    }
    readers.forEach(
        (version, all) -> {
          for (Operation<Transaction, Transaction> reader : all) {
            read(reader, version.key(), version.value());
            order(version.key(), version.value(), writers.last(reader, version.key()));
          }
        });
    updates.check();
  }

  /** Adds the dependencies of one version preceding another; nothing if {@code after} is null. */
  private void order(Object key, Object before, Object after) {
    if (after != null && !after.equals(before) && ordered.add(Arrays.asList(key, before, after))) {
      overwritten(key, before, after);
      readers
          .getOrDefault(new Writers.Version(key, before), List.of())
          .forEach(reader -> missed(reader, key, before, after));
    }
  }

  /**
   * A transaction that read from a writer reads none of that writer's keys in an older version, and
   * writes them only later. One that read a key's initial state and wrote it is its first writer.
   */
  @Override
  void inferFromSnapshots() {
    Set<Object> keysWithFirstWriter = new HashSet<>();
    for (Map.Entry<Integer, Map<Object, Object>> entry : snapshots.entrySet()) {
      Operation<Transaction, Transaction> one = history.get(entry.getKey());
      Map<Object, Object> snapshot = entry.getValue();
      snapshot.forEach(
          (key, value) -> {
            Operation<?, ?> writer = writers.of(key, value);
            if (writer != null) {
              snapshot.forEach((other, read) -> order(other, writers.last(writer, other), read));
              one.input().steps().forEach(step -> orderWrites(step.key(), writer, one));
            } else if (value == null
                && writers.last(one, key) != null
                && keysWithFirstWriter.add(key)) {
              // Only once per key, to stay linear. A second such writer is a lost update anyway.
              users.getOrDefault(key, List.of()).forEach(later -> orderWrites(key, one, later));
            }
          });
    }
  }

  private void orderWrites(Object key, Operation<?, ?> first, Operation<?, ?> then) {
    if (writers.last(first, key) != null) {
      order(key, writers.last(first, key), writers.last(then, key));
    }
  }

  @Override
  void inferFromTime(Precedence precedence) {
    users.forEach(
        (key, all) ->
            RealTime.forEach(
                all,
                precedence,
                (before, after) -> order(key, lastVersion(before, key), firstVersion(after, key))));
  }

  private Object firstVersion(Operation<?, ?> one, Object key) {
    Object read = snapshots.getOrDefault(one.id(), Map.of()).get(key);
    return read != null ? read : writers.last(one, key);
  }

  private Object lastVersion(Operation<?, ?> one, Object key) {
    Object written = writers.last(one, key);
    return written != null ? written : firstVersion(one, key);
  }

  @Override
  Map<Object, Set<Integer>> unorderedWriters() {
    Map<Object, Set<Integer>> all = new LinkedHashMap<>();
    users.forEach(
        (key, ofKey) ->
            ofKey.stream()
                .filter(one -> writers.last(one, key) != null)
                .forEach(
                    one -> all.computeIfAbsent(key, ignored -> new TreeSet<>()).add(one.id())));
    return all;
  }
}
