// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.nemesis.Nemesis;
import dev.balsa.raft.harness.network.Journal;
import dev.balsa.raft.harness.plan.Plan;
import dev.balsa.raft.harness.process.Cluster;
import dev.balsa.raft.harness.workload.Findings;
import dev.balsa.raft.harness.workload.Recording;
import dev.balsa.raft.harness.workload.Verdict;
import dev.balsa.raft.harness.workload.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * What came of a test.
 *
 * @param verdict of everything together
 * @param report all of it, under Maelstrom's names where it has one
 * @param recording what clients asked and were told
 * @param reasons why the verdict is not valid, and warnings
 * @param nemesis what went wrong
 * @param messages what was said by whom to whom
 * @param begin when clients began, in nanoseconds
 * @param picture a page that shows what is wrong; null if there is none
 */
public record Results(
    Verdict verdict,
    ObjectNode report,
    Recording recording,
    List<String> reasons,
    Nemesis nemesis,
    List<Journal.Entry> messages,
    long begin,
    String picture) {
  private static final String LONGER_RUN = "; see the nodes' logs, or raise --time-limit";

  /** Counts, and puts everything together. */
  public static Results of(
      Plan plan,
      Recording recording,
      Findings findings,
      Cluster cluster,
      Nemesis nemesis,
      long begin,
      long analysisNanos) {
    ObjectNode report = Json.object();
    History<ObjectNode, ObjectNode> history = recording.history();
    // What `maelstrom check` needs to judge the history as this run did.
    ObjectNode test = report.putObject("test").put("workload", plan.workload());
    test.put("node-count", plan.nodes()).put("key-count", plan.settings().keys());
    test.put("consistency-models", plan.settings().consistency().name());
    test.put("availability", plan.availability()).put("seed", plan.seed());
    Workload subject = plan.subject().workloads().of(plan.workload(), plan.settings());
    List<String> unanswered =
        unanswered(recording, subject, "no reply came within " + plan.timeoutMillis() + " ms");
    Verdict stats = unanswered.isEmpty() ? Verdict.VALID : Verdict.UNKNOWN;
    stats(history, report.putObject("stats")).set("valid?", stats.word());
    Verdict available =
        availability(plan.availability(), history, report.putObject("availability"));
    Verdict faults = faults(plan, nemesis, report.putObject("nemesis"));
    Map<String, Integer> withoutEffect = nemesis.countsWithoutEffect();
    withoutEffect.forEach(report.putObject("faults-without-effect")::put);
    cluster.network().report(report.putObject("net"), history.size());
    cluster.report(report);
    ObjectNode workload = report.putObject("workload");
    workload.set("valid?", findings.verdict().word());
    workload.setAll(findings.details());
    workload.put("analysis-ms", analysisNanos / 1_000_000);
    Map<String, String> problems = cluster.diagnostics().problems();
    Verdict nodes = cluster.diagnostics().verdict();
    ObjectNode sick = report.putObject("nodes");
    sick.set("valid?", nodes.word());
    problems.forEach(sick::put);
    List<String> warnings = new ArrayList<>(cluster.diagnostics().warnings());
    // A node's problem ends the run early, which explains the missing faults.
    if (problems.isEmpty()) {
      warnings.addAll(nemesis.warnings());
      warnings.addAll(lostProgress(recording, subject));
    }
    warnings.forEach(report.putArray("warnings")::add);
    Verdict all = findings.verdict().and(stats).and(available).and(faults).and(nodes);
    report.set("valid?", all.word());
    List<Journal.Entry> messages = cluster.network().journal().entries();
    List<String> reasons = new ArrayList<>();
    problems.forEach((node, problem) -> reasons.add(node + " " + problem));
    JsonNode first = workload.has("failure") ? workload.get("failure") : workload.at("/errors/0");
    if (first.isTextual()) {
      String reason = String.join(" ", first.asText().lines().limit(2).map(String::strip).toList());
      // The reason for an unknown verdict ends with its remedy, which must not be cut off.
      reasons.add(
          findings.verdict() == Verdict.UNKNOWN ? Json.printable(reason) : Json.excerpt(reason));
    }
    if (reasons.isEmpty()) {
      reasons.addAll(unanswered);
      if (faults != Verdict.VALID) {
        reasons.add("no requested fault happened; raise --time-limit");
      }
      int finalReads = workload.path("final-reads").asInt(plan.nodes());
      if (finalReads < plan.nodes()) {
        reasons.add(missingFinalReads(finalReads, plan.nodes()));
      }
    }
    if (available != Verdict.VALID) {
      reasons.add(
          "%d of %d requests succeeded, fewer than --availability requires"
              .formatted(history.count(Outcome.OK), history.size()));
    }
    if (!withoutEffect.isEmpty()) {
      reasons.add("faults without effect, not counted: " + withoutEffect);
    }
    if (workload.has("limit")) {
      reasons.add("note: " + workload.get("limit").asText());
    }
    warnings.forEach(warning -> reasons.add("warning: " + warning));
    return new Results(
        all, report, recording, reasons, nemesis, messages, begin, findings.picture());
  }

  /** What clients asked and were told. */
  public History<ObjectNode, ObjectNode> history() {
    return recording.history();
  }

  /** The verdict and what it rests on, in a line. */
  public String summary() {
    return "%s: %d operations, %d ok; faults %s; analysed in %d ms"
        .formatted(
            verdict,
            history().size(),
            history().count(Outcome.OK),
            nemesis.counts(),
            report.at("/workload/analysis-ms").asLong());
  }

  /** When the last operation or fault was over, in nanoseconds. */
  long end() {
    long end = begin;
    for (Operation<?, ?> one : history()) {
      end = Math.max(end, one.end() == null ? one.call().nanos() : one.end().nanos());
    }
    for (Nemesis.Event event : nemesis.events()) {
      end = Math.max(end, event.end());
    }
    return end;
  }

  static String missingFinalReads(int answered, int nodes) {
    return answered
        + " of "
        + nodes
        + " nodes answered the final reads; see the nodes' logs, or raise --recovery-time";
  }

  /** A run in which some kind of request never succeeded shows nothing. */
  static List<String> unanswered(Recording recording, Workload workload, String silence) {
    History<ObjectNode, ObjectNode> history = recording.history();
    if (history.stream().allMatch(Recording::isFinal)) {
      return List.of("clients made no requests; raise --rate or --time-limit");
    }
    List<String> reasons = new ArrayList<>();
    for (String kind : kinds(history)) {
      var ofKind =
          history.stream().filter(one -> one.input().get("type").asText().equals(kind)).toList();
      // Compactions are rare housekeeping: a short run under faults may well have only failed ones.
      if (!kind.equals("compact")
          && ofKind.stream().noneMatch(one -> recording.isAnswered(one, workload))) {
        String cause =
            ofKind.stream()
                .map(one -> recording.errors().get(one.id()))
                .filter(Objects::nonNull)
                .findFirst()
                .map(error -> "the first reply was " + Json.excerpt(error))
                .orElse(silence);
        reasons.add("no " + kind + " request succeeded; " + cause + LONGER_RUN);
      }
    }
    if (reasons.isEmpty() && history.count(Outcome.OK) == 0) {
      reasons.add("no request succeeded" + LONGER_RUN);
    }
    return reasons.isEmpty() ? unobserved(recording, workload) : reasons;
  }

  /**
   * Writes alone fit any order, so a history in which every look at the state failed shows nothing.
   * Nor does one in which every transaction that writes was aborted.
   */
  static List<String> unobserved(Recording recording, Workload workload) {
    if (neverAnswered(
        recording, workload, request -> request.has("txn") && !workload.isReadOnly(request))) {
      return List.of("no transaction that writes succeeded" + LONGER_RUN);
    }
    return neverAnswered(recording, workload, workload::revealsState)
        ? List.of("no request that reads succeeded" + LONGER_RUN)
        : List.of();
  }

  /**
   * Nodes that stop answering cannot give a wrong answer, so the verdict stays valid. This notes it
   * if that has lasted for the last quarter of the run; at least 3 s, and 30 s always suffice.
   */
  static List<String> lostProgress(Recording recording, Workload workload) {
    History<ObjectNode, ObjectNode> history = recording.history();
    LongSummaryStatistics calls =
        history.stream().mapToLong(one -> one.call().nanos()).summaryStatistics();
    OptionalLong lastSuccess =
        history.stream()
            .filter(one -> one.end() != null && recording.isAnswered(one, workload))
            .mapToLong(one -> one.end().nanos())
            .max();
    if (lastSuccess.isEmpty()) {
      return List.of();
    }
    double total = (double) (calls.getMax() - calls.getMin()) / 1e9;
    double served = (double) (lastSuccess.getAsLong() - calls.getMin()) / 1e9;
    return total - served < Math.max(3, Math.min(30, total / 4))
        ? List.of()
        : List.of(
            "nothing succeeded after second %s of %s, so the rest of the run shows nothing; see the nodes' logs"
                .formatted((long) Math.ceil(served), Math.round(total)));
  }

  private static boolean neverAnswered(
      Recording recording, Workload workload, Predicate<ObjectNode> kind) {
    var ofKind = recording.history().stream().filter(one -> kind.test(one.input())).toList();
    return !ofKind.isEmpty()
        && ofKind.stream().noneMatch(one -> recording.isAnswered(one, workload));
  }

  static ObjectNode stats(History<ObjectNode, ObjectNode> history, ObjectNode stats) {
    count(history, stats);
    ObjectNode byKind = stats.putObject("by-f");
    kinds(history).forEach(kind -> count(kind, history, byKind.putObject(kind)));
    return stats;
  }

  static Verdict availability(
      double least, History<ObjectNode, ObjectNode> history, ObjectNode availability) {
    double ok = history.size() == 0 ? 1 : (double) history.count(Outcome.OK) / history.size();
    Verdict verdict = ok >= least ? Verdict.VALID : Verdict.INVALID;
    availability.put("ok-fraction", ok).set("valid?", verdict.word());
    return verdict;
  }

  private static TreeSet<String> kinds(History<ObjectNode, ObjectNode> history) {
    TreeSet<String> kinds = new TreeSet<>();
    history.forEach(one -> kinds.add(one.input().get("type").asText()));
    return kinds;
  }

  private static void count(History<ObjectNode, ObjectNode> history, ObjectNode counts) {
    counts.put("count", history.size()).put("ok-count", history.count(Outcome.OK));
    counts.put("fail-count", history.count(Outcome.FAILED));
    counts.put("info-count", history.count(Outcome.UNKNOWN));
  }

  private static void count(
      String kind, History<ObjectNode, ObjectNode> history, ObjectNode counts) {
    Map<Outcome, Long> outcomes = new TreeMap<>();
    for (Operation<ObjectNode, ObjectNode> one : history) {
      if (one.input().get("type").asText().equals(kind)) {
        outcomes.merge(one.outcome(), 1L, Long::sum);
      }
    }
    long ok = outcomes.getOrDefault(Outcome.OK, 0L);
    long failed = outcomes.getOrDefault(Outcome.FAILED, 0L);
    long unknown = outcomes.getOrDefault(Outcome.UNKNOWN, 0L);
    counts.put("count", ok + failed + unknown).put("ok-count", ok);
    counts.put("fail-count", failed).put("info-count", unknown);
  }

  /** Faults that were asked for and never happened show nothing. */
  private static Verdict faults(Plan plan, Nemesis nemesis, ObjectNode faults) {
    Map<String, Integer> counts = nemesis.counts();
    boolean happened = plan.faults().isEmpty() || !counts.isEmpty();
    Verdict verdict = happened ? Verdict.VALID : Verdict.UNKNOWN;
    faults.set("valid?", verdict.word());
    counts.forEach(faults::put);
    return verdict;
  }
}
