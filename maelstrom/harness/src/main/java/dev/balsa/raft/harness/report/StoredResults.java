// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.harness.history.StoredHistory;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.workload.Findings;
import dev.balsa.raft.harness.workload.Recording;
import dev.balsa.raft.harness.workload.Verdict;
import dev.balsa.raft.harness.workload.Workload;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The verdict on a stored history, with the report fields of {@link Results} that it can have. */
@NullMarked
public final class StoredResults {
  private static final Pattern TRANSACTION = Pattern.compile("[T#]([0-9]{1,9})\\b");

  private final ObjectNode report = Json.object();
  private final List<String> reasons = new ArrayList<>();
  private final History<ObjectNode, ObjectNode> history;
  private final Findings findings;
  private Verdict verdict = Verdict.VALID;

  /**
   * Judges a history.
   *
   * @param run the results.json of the harness's run that wrote it; empty if there is none
   */
  public StoredResults(StoredHistory stored, Workload workload, double availability, JsonNode run) {
    Recording recording = stored.recording();
    Findings judged = recording.judge(workload);
    Recording late = stored.withoutEarlyFinalReads();
    if (judged.verdict() == Verdict.INVALID && late != null) {
      // An early stale read proves neither a loss nor convergence. Later reads can prove a loss.
      recording = late;
      judged = late.judge(workload).incomplete();
      reasons.add(
          "unmarked reads within 1 s of the last write may be stale, and were not checked as final;"
              + " read later, and mark those reads :final? true");
    }
    history = recording.history();
    findings = workload.finalReads() == null ? judged : withFinalReads(judged, stored, run);
    ObjectNode details = report.putObject("workload").put("name", stored.workload());
    details.set("valid?", findings.verdict().word());
    details.setAll(findings.details());
    JsonNode first = details.has("failure") ? details.get("failure") : details.at("/errors/0");
    // A linearizability failure names its operation on the second line.
    include(
        findings.verdict(),
        String.join(" ", first.asText().lines().limit(2).map(String::strip).toList()));
    if (details.has("anomaly-types")) {
      locate(first.asText(), stored.lines());
      if (findings.verdict() == Verdict.INVALID) {
        reasons.add(
            "checked as "
                + details.path("consistency-model").asText()
                + "; if the system promises less, name that with --consistency-models");
      }
    }
    // Other tools' histories may well have, for example, no successful compare-and-set.
    List<String> unanswered =
        stored.isJepsen() && run.isEmpty() && history.count(Outcome.OK) > 0
            ? List.of()
            : Results.unanswered(recording, workload, "the history has no reply");
    Verdict stats = unanswered.isEmpty() ? Verdict.VALID : Verdict.UNKNOWN;
    Results.stats(history, report.putObject("stats")).set("valid?", stats.word());
    unanswered.forEach(reason -> include(stats, reason));
    include(
        Results.availability(availability, history, report.putObject("availability")),
        "fewer requests succeeded than --availability requires");
    JsonNode nodes = run.at("/nodes/valid?");
    if (nodes.isTextual() || !nodes.asBoolean(true)) {
      include(
          nodes.isTextual() ? Verdict.UNKNOWN : Verdict.INVALID,
          "the run's results.json reports " + Json.excerpt(run.get("nodes")));
    }
    if (run.at("/nemesis/valid?").isTextual()) {
      include(
          Verdict.UNKNOWN,
          "the run's results.json reports that no requested fault happened; raise --time-limit");
    }
    if (run.path("workload").has("thread-failure")) {
      include(Verdict.UNKNOWN, run.at("/workload/thread-failure").asText());
    }
    if (details.has("limit")) {
      reasons.add("note: " + details.get("limit").asText());
    }
    List<String> warnings = new ArrayList<>(stored.warnings());
    if (unanswered.isEmpty()) {
      warnings.addAll(Results.unobserved(recording, workload));
    }
    warnings.addAll(Results.lostProgress(recording, workload));
    warnings.forEach(report.putArray("warnings")::add);
    warnings.forEach(warning -> reasons.add("warning: " + warning));
    report.set("valid?", verdict.word());
  }

  private Findings withFinalReads(Findings judged, StoredHistory stored, JsonNode run) {
    if (history.stream().filter(Recording::isFinal).anyMatch(Recording::isUnrecorded)) {
      reasons.add(
          (judged.verdict() == Verdict.VALID ? "the recorded results are consistent, but " : "")
              + "the file lacks results of the final polls, so lost records cannot be ruled out;"
              + " record the results of all polls");
      return judged.incomplete();
    }
    Map<Long, Outcome> last = new HashMap<>();
    history.stream()
        .filter(Recording::isFinal)
        .forEach(one -> last.put(one.process(), one.outcome()));
    int answered =
        Math.min(
            Collections.frequency(last.values(), Outcome.OK),
            run.at("/workload/final-reads").asInt(last.size()));
    int readers = run.at("/test/node-count").asInt(Math.max(1, last.size()));
    if (last.isEmpty() && stored.isJepsen() && run.isEmpty()) {
      reasons.add("the history has no final reads; if the run finished, mark them :final? true");
    } else if (answered < readers) {
      reasons.add(Results.missingFinalReads(answered, readers));
    }
    return judged.withFinalReads(answered, readers);
  }

  private void include(Verdict part, String reason) {
    verdict = verdict.and(part);
    if (part != Verdict.VALID && !reason.isEmpty()) {
      reasons.add(reason);
    }
  }

  /** Anomalies name transactions by the order of their calls, which the file may not show. */
  private void locate(String anomaly, List<Integer> lines) {
    List<String> places =
        TRANSACTION
            .matcher(anomaly)
            .results()
            .map(match -> Integer.parseInt(match.group(1)))
            .distinct()
            .filter(id -> id < lines.size())
            .map(id -> "T" + id + " begins on line " + lines.get(id))
            .toList();
    if (!places.isEmpty()) {
      reasons.add(String.join(", ", places));
    }
  }

  /** Of everything together. */
  public Verdict verdict() {
    return verdict;
  }

  /** Prints the report, the reasons and a summary line, as a test does. */
  public void print(PrintWriter out) {
    report.toPrettyString().lines().map(Json::printable).forEach(out::println);
    // The reason for an unknown verdict ends with its remedy, which must not be cut off.
    reasons.forEach(
        reason ->
            out.println(
                "maelstrom: "
                    + (verdict == Verdict.UNKNOWN
                        ? Json.printable(reason)
                        : Json.excerpt(reason))));
    out.println(verdict.jepsenLine());
    out.println(
        verdict + ": " + history.size() + " operations, " + history.count(Outcome.OK) + " ok");
    out.flush();
  }

  /** Writes results.json, results.edn and, if there is a picture, failure.html. */
  public void write(Path directory) throws IOException {
    Files.createDirectories(directory);
    write(directory.resolve("results.json"), report.toPrettyString() + "\n");
    write(directory.resolve("results.edn"), Edn.of(report));
    if (findings.picture() != null) {
      write(directory.resolve("failure.html"), findings.picture());
    } else {
      Files.deleteIfExists(directory.resolve("failure.html"));
    }
  }

  /** Unlike Files.writeString, this accepts an unpaired surrogate. */
  private static void write(Path file, String text) throws IOException {
    Files.write(file, text.getBytes(StandardCharsets.UTF_8));
  }
}
