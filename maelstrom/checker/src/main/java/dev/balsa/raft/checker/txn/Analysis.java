// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * What lists and registers have in common: dependencies are gathered, then cycles are looked for.
 */
abstract class Analysis {
  final History<Transaction, Transaction> history;
  final Writers writers;
  private final List<Anomaly> anomalies = new ArrayList<>();

  /** The transactions with a write that was read: they committed, even if they timed out. */
  private final Set<Integer> observed = new HashSet<>();

  /** Where new dependencies are collected. */
  private List<Dependency> collected = new ArrayList<>();

  Analysis(History<Transaction, Transaction> history) {
    this.history = history;
    this.writers = new Writers(history);
  }

  final List<Anomaly> run(Precedence precedence, Consumer<Anomaly> undecided) {
    for (Operation<Transaction, Transaction> one : history) {
      if (one.outcome() == Outcome.OK) {
        inspect(one);
      }
    }
    List<Dependency> certain = collect(this::addDependencies);
    List<Dependency> inferred = collect(this::inferFromSnapshots);
    List<Dependency> inferredFromTime = collect(() -> inferFromTime(precedence));
    List<Dependency> time = new ArrayList<>();
    RealTime.forEach(
        history.operations(),
        precedence,
        (before, after) -> time.add(Dependency.realTime(before.id(), after.id())));
    CycleSearch search = new CycleSearch(history.size(), unorderedWriters(), undecided);
    search.withoutTime(certain, inferred);
    search.withTime(certain, inferred, time, inferredFromTime);
    anomalies.addAll(search.found());
    return anomalies;
  }

  private List<Dependency> collect(Runnable source) {
    collected = new ArrayList<>();
    source.run();
    return collected;
  }

  /** Adds the version order that follows if every transaction reads from one snapshot. */
  void inferFromSnapshots() {}

  /** Adds the version order that follows if a snapshot holds all preceding transactions. */
  void inferFromTime(Precedence precedence) {}

  /** For each key, the committed writers whose order the reads may leave open. */
  abstract Map<Object, Set<Integer>> unorderedWriters();

  /** Valid once all transactions are inspected. */
  final boolean isCommitted(Operation<?, ?> one) {
    return one.outcome() == Outcome.OK
        || (one.outcome() == Outcome.UNKNOWN && observed.contains(one.id()));
  }

  /** Checks where a value came from; {@code own} is what the reader wrote to the key so far. */
  final void inspectValue(Operation<?, ?> reader, Object key, Object value, List<Object> own) {
    Operation<?, ?> writer = writers.of(key, value);
    if (writer == null) {
      found(
          Anomaly.Kind.PHANTOM, reader + " read " + value + ", which was never written to " + key);
    } else if (writer.outcome() == Outcome.FAILED) {
      found(Anomaly.Kind.G1A, reader + " read " + value + " of " + writer);
    } else if (writer.id() != reader.id()) {
      observed.add(writer.id());
    } else if (!own.contains(value)) {
      found(Anomaly.Kind.FUTURE_READ, reader + " read " + value + " before writing it to " + key);
    }
  }

  /** Looks at a transaction by itself. */
  abstract void inspect(Operation<Transaction, Transaction> one);

  /** Adds what is known of the order of versions. */
  abstract void addDependencies();

  final void found(Anomaly.Kind kind, String explanation) {
    anomalies.add(Anomaly.of(kind, explanation));
  }

  /** The write came before the other one. */
  final void overwritten(Object key, Object before, Object after) {
    add(Dependency.Kind.WW, writers.of(key, before), writers.of(key, after), key, before, after);
  }

  /** Read what another transaction wrote. */
  final void read(Operation<Transaction, Transaction> reader, Object key, Object value) {
    add(Dependency.Kind.WR, writers.of(key, value), reader, key, null, value);
  }

  /** Read what the write replaced; {@code before} is null if that was nothing. */
  final void missed(
      Operation<Transaction, Transaction> reader, Object key, Object before, Object after) {
    add(Dependency.Kind.RW, reader, writers.of(key, after), key, before, after);
  }

  private void add(
      Dependency.Kind kind,
      Operation<Transaction, Transaction> from,
      Operation<Transaction, Transaction> to,
      Object key,
      Object before,
      Object after) {
    if (isReal(from) && isReal(to)) {
      collected.add(new Dependency(from.id(), to.id(), kind, key, before, after));
    }
  }

  private static boolean isReal(Operation<Transaction, Transaction> one) {
    return one != null && one.outcome() != Outcome.FAILED;
  }

  /** Two that read the same version of a key and both wrote the next. */
  final class Updates {
    private final Map<Writers.Version, List<Operation<?, ?>>> updates = new LinkedHashMap<>();

    void add(Operation<?, ?> one, Object key, Object read) {
      Writers.Version version = new Writers.Version(key, Objects.requireNonNullElse(read, ""));
      updates.computeIfAbsent(version, ignored -> new ArrayList<>()).add(one);
    }

    void check() {
      updates.forEach(
          (version, all) -> {
            if (all.size() > 1) {
              StringBuilder text = new StringBuilder();
              all.forEach(one -> text.append(text.isEmpty() ? "T" : " and T").append(one.id()));
              text.append(" both read ").append(version.key()).append(" as [");
              text.append(version.value()).append("] and both wrote it: one does not know of the");
              found(Anomaly.Kind.LOST_UPDATE, text.append(" other").toString());
            }
          });
    }
  }
}
