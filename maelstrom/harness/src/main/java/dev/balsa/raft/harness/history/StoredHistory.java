// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.history;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.Moment;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.harness.workload.Recording;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A history read from a file.
 *
 * @param workload the given or recognized workload
 * @param recording the clients' operations
 * @param lines by operation id, the line on which it begins
 * @param isJepsen whether the file has Jepsen's format
 * @param withoutEarlyFinalReads the same operations, but an unmarked read is not final if its node
 *     had no time to converge; null if no such read was assumed final
 * @param warnings what the reader had to assume
 */
@NullMarked
public record StoredHistory(
    String workload,
    Recording recording,
    List<Integer> lines,
    boolean isJepsen,
    @Nullable Recording withoutEarlyFinalReads,
    List<String> warnings) {
  private static final long CONVERGENCE_NANOS = 1_000_000_000;
  private static final Set<String> CONVERGENT =
      Set.of("g-set", "broadcast", "g-counter", "pn-counter");

  /**
   * Reads a file.
   *
   * @param workload empty to recognize it from the operations
   * @param mayAssumeFinalReads whether a Jepsen history may have final reads that are not marked
   * @throws IllegalArgumentException with the line, if the file is not a history of the workload
   */
  public static StoredHistory read(Path file, String workload, boolean mayAssumeFinalReads)
      throws IOException {
    List<Entry> entries = new ArrayList<>();
    for (Entry entry : HistoryFile.read(file)) {
      entry.require(entry.value().has("process"), "expected an operation: a map with a process");
      if (!entry.value().get("process").asText().contains("nemesis")) {
        entries.add(entry);
      }
    }
    boolean isJepsen = !entries.isEmpty() && !entries.get(0).value().has("request");
    List<Call> calls =
        new ArrayList<>(
            isJepsen
                ? new JepsenReader(entries, workload).calls()
                : entries.stream().map(Call::ofHarness).toList());
    if (calls.isEmpty() && workload.isEmpty()) {
      throw new IllegalArgumentException("the file has no client operations");
    }
    String name = workload.isEmpty() ? Requests.workload(calls) : workload;
    Requests.validate(name, calls, isJepsen);
    List<String> warnings = new ArrayList<>();
    long unrecorded =
        calls.stream().filter(one -> one.outcome() == Outcome.OK && one.reply() == null).count();
    if (unrecorded > 0) {
      warnings.add("polls not checked because the file lacks their results: " + unrecorded);
    }
    calls.sort(Comparator.comparingLong(one -> one.start().event()));
    Recording withoutEarlyFinalReads = null;
    if (isJepsen
        && mayAssumeFinalReads
        && CONVERGENT.contains(name)
        && calls.stream().allMatch(one -> one.process() >= 0)) {
      warnings.add("no read has :final? true; each process's last read after all writes is final");
      List<Call> late = assumeFinalReads(calls, hadTimeToConverge(calls));
      calls = assumeFinalReads(calls, read -> true);
      withoutEarlyFinalReads = late.equals(calls) ? null : record(late);
    }
    List<Integer> lines = calls.stream().map(one -> one.entry().line()).toList();
    return new StoredHistory(
        name, record(calls), lines, isJepsen, withoutEarlyFinalReads, warnings);
  }

  private static Predicate<Call> hadTimeToConverge(List<Call> calls) {
    long lastWrite =
        calls.stream()
            .filter(one -> !one.type().equals("read"))
            .mapToLong(one -> one.start().nanos())
            .max()
            .orElse(0);
    return read ->
        !read.entry().value().has("time") || read.start().nanos() - lastWrite >= CONVERGENCE_NANOS;
  }

  /** A copy in which each process's last read after all writes is final, if it is eligible. */
  private static List<Call> assumeFinalReads(List<Call> calls, Predicate<Call> isEligible) {
    long lastWrite = -1;
    for (Call call : calls) {
      if (!call.type().equals("read")) {
        Moment end = call.end();
        lastWrite = Math.max(lastWrite, (end == null ? call.start() : end).event());
      }
    }
    List<Call> marked = new ArrayList<>(calls);
    Set<Long> readers = new HashSet<>();
    for (int i = calls.size() - 1; i >= 0 && calls.get(i).start().event() > lastWrite; i--) {
      Call call = calls.get(i);
      if (readers.add(call.process()) && isEligible.test(call)) {
        marked.set(i, call.asFinal(call.process()));
      }
    }
    return marked;
  }

  private static Recording record(List<Call> calls) {
    Recorder<ObjectNode, ObjectNode> recorder = new Recorder<>();
    Map<Integer, ObjectNode> errors = new HashMap<>();
    TreeMap<Long, List<Runnable>> ends = new TreeMap<>();
    for (int id = 0; id < calls.size(); id++) {
      Call call = calls.get(id);
      // An end at the same instant comes later: a tie says nothing about the order.
      Map<Long, List<Runnable>> earlier = ends.headMap(call.start().event());
      earlier.values().forEach(all -> all.forEach(Runnable::run));
      earlier.clear();
      var recorded = recorder.call(call.process(), call.start().nanos(), call.request());
      if (call.outcome() != Outcome.OK && call.reply() != null) {
        errors.put(id, call.reply());
      }
      Moment end = call.end();
      if (end != null) {
        ends.computeIfAbsent(end.event(), ignored -> new ArrayList<>())
            .add(
                switch (call.outcome()) {
                  case OK -> () -> recorded.ok(end.nanos(), call.reply());
                  case FAILED -> () -> recorded.failed(end.nanos());
                  case UNKNOWN -> () -> recorded.unknown(end.nanos());
                });
      }
    }
    ends.values().forEach(all -> all.forEach(Runnable::run));
    return new Recording(recorder.history(), errors);
  }
}
