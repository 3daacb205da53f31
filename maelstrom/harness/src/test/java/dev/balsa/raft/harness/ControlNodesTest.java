// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.balsa.raft.harness.workload.Workloads;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Small nodes as real processes, correct and broken, each with the verdict that it must get. */
@Tag("slow")
@Timeout(300)
class ControlNodesTest {
  private static final Path NODE = Path.of("src/test/resources/control-node.pl");
  private static final int CONCURRENT_RUNS = 10;
  private static final List<String> BY_EXIT_STATUS = List.of("VALID", "INVALID", "UNKNOWN");

  private record Control(
      String workload, String trait, String flags, String verdict, String text) {}

  private record Run(String verdict, String output, Path store) {}

  @TempDir private static Path directory;

  private static List<Control> controls() throws IOException {
    return Files.readAllLines(NODE.resolveSibling("control-nodes.txt")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> line.split(" *\\| *", -1))
        .map(row -> new Control(row[0], row[1], row[2], row[3], row[4]))
        .toList();
  }

  @TestFactory
  Stream<DynamicTest> eachNodeGetsItsVerdict() throws IOException {
    ExecutorService pool = Executors.newFixedThreadPool(CONCURRENT_RUNS);
    List<DynamicTest> tests = new ArrayList<>();
    for (Control control : controls()) {
      Future<Run> run = pool.submit(() -> runUntilConclusive(control));
      tests.add(dynamicTest(control.toString(), () -> assertExpected(control, run.get())));
    }
    pool.shutdown();
    return tests.stream();
  }

  private static void assertExpected(Control control, Run run) {
    assertThat(run.verdict).as(run.output).isEqualTo(control.verdict);
    assertThat(run.output).contains(control.text, "\n" + control.verdict + ": ");
    assertThat(run.store.resolve("latest/results.edn")).exists();
    String jepsenLine =
        switch (control.verdict) {
          case "VALID" -> "Everything looks good!";
          case "INVALID" -> "Analysis invalid!";
          default -> "Errors occurred during analysis, but no anomalies found.";
        };
    assertThat(run.output).contains("\n" + jepsenLine + "\n" + control.verdict + ": ");
  }

  /**
   * On a busy machine a short run may make too few requests to expose a bug, so it is repeated for
   * longer. A correct node that was called invalid gets no second run.
   */
  private static Run runUntilConclusive(Control control) throws IOException {
    Run run = run(control, 1, new StringWriter());
    for (int seconds = 2; seconds <= 16; seconds *= 2) {
      boolean isExpected = run.verdict.equals(control.verdict) && run.output.contains(control.text);
      if (isExpected || (run.verdict.equals("INVALID") && !control.verdict.equals("INVALID"))) {
        break;
      }
      System.out.println("repeating " + control + " for " + seconds + " s");
      run = run(control, seconds, new StringWriter());
    }
    return run;
  }

  private static Run run(Control control, int seconds, StringWriter output) throws IOException {
    Path store = Files.createTempDirectory(directory, "store");
    String flags =
        "test -w %s --nodes n0 --rate 100 --time-limit %d --seed %d --recovery-time 0.4 %s"
            .formatted(
                control.workload,
                seconds,
                seconds,
                control.flags.replace("--init-timeout 1", "--init-timeout " + seconds));
    List<String> arguments = new ArrayList<>(List.of(flags.strip().split(" ")));
    arguments.addAll(
        List.of(
            "--store",
            store.toString(),
            "--bin",
            NODE.toString(),
            "--",
            control.workload,
            control.trait));
    PrintWriter writer = new PrintWriter(output, true);
    int status =
        Main.commandLine().setOut(writer).setErr(writer).execute(arguments.toArray(String[]::new));
    return new Run(BY_EXIT_STATUS.get(status), output.toString(), store);
  }

  @Test
  void everyWorkloadHasACorrectAndTwoBrokenNodes() throws IOException {
    for (String workload : Workloads.MAELSTROM.names()) {
      List<String> verdicts =
          controls().stream()
              .filter(one -> one.workload.equals(workload))
              .map(Control::verdict)
              .toList();
      assertThat(verdicts).as(workload).containsSubsequence("VALID", "INVALID", "INVALID");
    }
  }

  @Test
  void storedResultsKeepErrorCodesAndShowTheFailure() throws IOException {
    Run run = runUntilConclusive(new Control("lin-kv", "drops-writes", "", "INVALID", ""));
    assertThat(run.store.resolve("latest/history.jsonl"))
        .content()
        .contains("\"error\":{\"code\":20,");
    assertThat(run.store.resolve("lin-kv/latest/failure.html")).exists();
  }

  @Test
  void partitionLeaderCutsOffTheNodeThatAllOthersTalkTo() throws IOException {
    String flags = "--node-count 3 --nemesis partition-leader --nemesis-interval 100";
    Run run =
        runUntilConclusive(
            new Control("echo", "star", flags, "VALID", "faults {partition-leader=1}"));
    assertThat(run.store.resolve("latest/history.jsonl"))
        .content()
        .contains("\"fault\":\"partition-leader\",\"what\":\"n1\"");
  }

  @Test
  void stderrIsPrintedWhileTheTestRuns() throws Exception {
    StringWriter output = new StringWriter();
    FutureTask<Run> test =
        new FutureTask<>(
            () -> run(new Control("echo", "plain", "--log-stderr --rate 0", "", ""), 600, output));
    Thread thread = new Thread(test);
    thread.start();
    try {
      await(() -> output.toString().contains("n0.log n0 is up") || test.isDone());
      assertThat(test).as(output.toString()).isNotDone();
    } finally {
      thread.interrupt();
      thread.join();
    }
  }

  @Test
  void childProcessesEndWithTheNode() throws Exception {
    Run run = runUntilConclusive(new Control("echo", "forks", "", "VALID", ""));
    String line = Files.readAllLines(run.store.resolve("latest/node-logs/n0.log")).get(0);
    long pid = Long.parseLong(line.replace("child ", ""));
    // A zombie that no parent has reaped yet has no command.
    await(() -> ProcessHandle.of(pid).flatMap(child -> child.info().command()).isEmpty());
    assertThat(run.verdict).as(run.output).isEqualTo("VALID");
  }

  @Test
  void faultsThatNeedCooperationAreRefused() throws IOException {
    Run run =
        run(
            new Control("echo", "plain", "--nemesis partition,full-disk", "", ""),
            1,
            new StringWriter());
    assertThat(run.verdict).isEqualTo("UNKNOWN");
    assertThat(run.store.resolve("latest/results.json")).doesNotExist();
  }
}
