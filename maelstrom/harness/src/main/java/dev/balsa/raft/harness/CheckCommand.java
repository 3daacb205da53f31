// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import com.fasterxml.jackson.databind.JsonNode;
import dev.balsa.raft.harness.history.JepsenLog;
import dev.balsa.raft.harness.history.StoredHistory;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.report.StoredResults;
import dev.balsa.raft.harness.workload.Consistency;
import dev.balsa.raft.harness.workload.Settings;
import dev.balsa.raft.harness.workload.Verdict;
import dev.balsa.raft.harness.workload.Workload;
import dev.balsa.raft.harness.workload.Workloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code maelstrom check}: judges a stored history. */
@Command(
    name = "check",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    description =
        "Judges a stored history: the harness's history.jsonl, or Jepsen's EDN or JSON. Options default to"
            + " those of the run if its results.json or jepsen.log is beside the history. Exits with 0 if it is valid, 1 if not,"
            + " and 2 if that is unknown or the file is malformed.")
@NullMarked
final class CheckCommand implements Callable<Integer> {
  private static final List<String> NAMES = List.of("history.jsonl", "history.edn");

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "FILE", description = "The history, or the directory of a run.")
  private Path path = Path.of("");

  @Option(
      names = {"-w", "--workload"},
      paramLabel = "NAME",
      description = "A workload of test or test-kv (default: recognized from the operations).")
  private @Nullable String workload;

  @Option(
      names = "--consistency-models",
      split = ",",
      paramLabel = "MODEL",
      description = "For transactions, as in test (default strict-serializable).")
  private @Nullable List<String> models;

  @Option(
      names = "--availability",
      paramLabel = "SHARE",
      description = "The share of requests that has to succeed, as 0.9; or total, for all.")
  private @Nullable String availability;

  @Option(
      names = "--report",
      paramLabel = "DIR",
      description = "Write results.json, results.edn and failure.html to this directory.")
  private @Nullable Path report;

  @Override
  public Integer call() throws IOException {
    Path file =
        Files.isDirectory(path)
            ? NAMES.stream()
                .map(path::resolve)
                .filter(Files::exists)
                .findFirst()
                .orElse(path.resolve(NAMES.get(0)))
            : path;
    if (!Files.isReadable(file)) {
      throw new IOException(file + ": no such file, or it is not readable");
    }
    StoredResults results;
    try (CheckProgress ticker = new CheckProgress(spec.commandLine().getErr(), "reading")) {
      results = judge(file, resultsBeside(file), ticker);
    } catch (OutOfMemoryError e) {
      // Uncaught, this would exit with 1, which means invalid.
      spec.commandLine().getOut().println(Verdict.UNKNOWN.jepsenLine());
      List<String> options = new ArrayList<>();
      for (var option : spec.commandLine().getParseResult().matchedOptionsSet()) {
        option
            .originalStringValues()
            .forEach(value -> options.add(option.longestName() + "=" + value));
      }
      throw new IOException(file + ": out of memory; " + Heap.remedy(file, path, options), e);
    }
    results.print(spec.commandLine().getOut());
    if (report != null) {
      try {
        results.write(report);
      } catch (IOException e) {
        throw new IOException("--report " + report + ": cannot write to this directory: " + e, e);
      }
    }
    return switch (results.verdict()) {
      case VALID -> 0;
      case INVALID -> 1;
      case UNKNOWN -> TestCommand.UNKNOWN;
    };
  }

  private StoredResults judge(Path file, JsonNode run, CheckProgress ticker) throws IOException {
    if (report != null
        && !run.isEmpty()
        && Files.exists(report)
        && Files.isSameFile(report, file.resolveSibling("."))) {
      throw new IOException(
          "--report " + report + " would replace the run's results; name another directory");
    }
    JsonNode test = run.isEmpty() ? JepsenLog.optionsBeside(file) : run.path("test");
    String used =
        test.path("consistency-models")
            .asText(run.at("/workload/consistency-model").asText("strict-serializable"));
    Settings settings =
        Settings.ofKeys(test.path("key-count").asInt(5))
            .with(Consistency.of(models != null ? models : List.of(used.split(",", -1))));
    double least =
        availability != null
            ? TestCommand.leastAvailability(spec, availability)
            : test.path("availability").asDouble();
    String name = workload != null ? workload : test.path("workload").asText();
    if (workload != null && !name.isEmpty()) {
      // Reports a misspelled name before the file is blamed for not fitting it.
      workload(name, settings);
    }
    return check(file, read(file, name, run.isEmpty()), settings, least, run, ticker);
  }

  private static StoredHistory read(Path file, String name, boolean mayAssumeFinalReads)
      throws IOException {
    try {
      return StoredHistory.read(file, name, mayAssumeFinalReads);
    } catch (IllegalArgumentException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  private static StoredResults check(
      Path file,
      StoredHistory stored,
      Settings settings,
      double least,
      JsonNode run,
      CheckProgress ticker)
      throws IOException {
    try {
      Workload workload = workload(stored.workload(), settings);
      ticker.enter("checking", workload::progress);
      return new StoredResults(stored, workload, least, run);
    } catch (RuntimeException e) {
      throw new IOException(
          file + ": cannot be checked as the workload " + stored.workload() + " (-w): " + e, e);
    }
  }

  private static Workload workload(String name, Settings settings) {
    return (Workloads.KEY_VALUE.names().contains(name) ? Workloads.KEY_VALUE : Workloads.MAELSTROM)
        .of(name, settings);
  }

  /** The results of the run that wrote the file; empty if there are none. */
  private static JsonNode resultsBeside(Path file) throws IOException {
    Path results = file.resolveSibling("results.json");
    if (!NAMES.contains(String.valueOf(file.getFileName())) || !Files.isRegularFile(results)) {
      return Json.object();
    }
    try {
      JsonNode run = Json.MAPPER.readTree(results.toFile());
      return run.has("nodes") ? run : Json.object();
    } catch (IOException e) {
      throw new IOException(results + " is not readable JSON; move it away to check without it", e);
    }
  }
}
