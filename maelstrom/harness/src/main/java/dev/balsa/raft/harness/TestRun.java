// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.nemesis.Nemesis;
import dev.balsa.raft.harness.plan.Plan;
import dev.balsa.raft.harness.process.Client;
import dev.balsa.raft.harness.process.Cluster;
import dev.balsa.raft.harness.process.Diagnostics;
import dev.balsa.raft.harness.report.Results;
import dev.balsa.raft.harness.report.Store;
import dev.balsa.raft.harness.workload.FinalReads;
import dev.balsa.raft.harness.workload.Findings;
import dev.balsa.raft.harness.workload.Recording;
import dev.balsa.raft.harness.workload.Verdict;
import dev.balsa.raft.harness.workload.Workload;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** One test: nodes, clients and faults for a while, then the verdict. */
public final class TestRun {
  private static final long PROGRESS_SECONDS = 5;

  private final Plan plan;
  private final PrintWriter progress;
  private final Workload workload;
  private final Recorder<ObjectNode, ObjectNode> recorder = new Recorder<>();
  private final Map<ObjectNode, ObjectNode> errors =
      Collections.synchronizedMap(new IdentityHashMap<>());
  private final SplittableRandom random;
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private final List<String> threadFailures = new CopyOnWriteArrayList<>();
  private Cluster cluster;
  private Nemesis nemesis;
  private volatile int finalReads;
  private volatile boolean isComplete;
  private volatile boolean isHeapFull;

  /** A test; {@code progress} is told how far it is. */
  public TestRun(Plan plan, PrintWriter progress) {
    this.plan = plan;
    this.progress = progress;
    this.workload = plan.subject().workloads().of(plan.workload(), plan.settings());
    this.random = new SplittableRandom(plan.seed());
  }

  /**
   * Runs it.
   *
   * @throws IOException if the nodes could not be started, or the results not be written
   */
  public Results run() throws IOException, InterruptedException {
    Store store = Store.create(plan.store(), plan.workload());
    cluster = plan.subject().cluster(plan, plan.names(), store.directory(), random.split());
    if (plan.logSends()) {
      cluster
          .network()
          .onSend(message -> progress.println("sent " + Json.printable(message.strip())));
    }
    if (plan.logReceives()) {
      cluster
          .network()
          .onReceive(message -> progress.println("received " + Json.printable(message.strip())));
    }
    Thread killer = new Thread(this::stopQuietly);
    Runtime.getRuntime().addShutdownHook(killer);
    LogPrinter logs = new LogPrinter(store.directory().resolve("node-logs"), progress);
    try {
      if (plan.logStderr()) {
        logs.start();
      }
      Diagnostics diagnostics = cluster.diagnostics();
      cluster.start();
      ObjectNode setup = workload.setup(plan.names());
      if (setup != null && !diagnostics.hasEnded()) {
        cluster.askAll(setup);
      }
      nemesis = new Nemesis(plan.faults(), cluster, plan.interval().toNanos(), random.split());
      if (!diagnostics.hasEnded()) {
        nemesis.prepare();
      }
      long begin = System.nanoTime();
      if (!diagnostics.hasEnded()) {
        driveUntilEnd(begin);
      }
      cluster.finish();
      progress.println("checking " + recorder.history().size() + " operations");
      return storeAndJudge(store, begin);
    } finally {
      stopQuietly();
      Runtime.getRuntime().removeShutdownHook(killer);
      threads.forEach(Thread::interrupt);
      logs.stop();
    }
  }

  private Thread start(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    // A client that dies makes no more requests, and may not have recorded its last reply.
    thread.setUncaughtExceptionHandler(
        (ignored, failure) -> {
          threadFailures.add(
              "the harness's thread '%s' failed with %s; repeat the run".formatted(name, failure));
          failure.printStackTrace(progress);
        });
    thread.start();
    threads.add(thread);
    return thread;
  }

  /** Runs the test on another thread, so that a node's problem can end it at any point. */
  private void driveUntilEnd(long begin) throws IOException, InterruptedException {
    FutureTask<Void> test =
        new FutureTask<>(
            () -> {
              try {
                drive(begin);
                isComplete = true;
                return null;
              } finally {
                cluster.diagnostics().endTest();
              }
            });
    Thread driver = start("test", test);
    cluster.diagnostics().awaitEnd();
    driver.interrupt();
    driver.join();
    threads.forEach(Thread::interrupt);
    for (Thread thread : threads) {
      thread.join();
    }
    try {
      test.get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof InterruptedException)) {
        throw new IOException(e.getCause().getMessage(), e.getCause());
      }
    }
  }

  private void drive(long begin) throws IOException, InterruptedException, ExecutionException {
    long deadline = begin + plan.timeLimit().toNanos();
    Worker.Shared shared =
        new Worker.Shared(
            plan, workload, recorder, errors, cluster.diagnostics(), random.split(), deadline);
    List<Thread> workers = new ArrayList<>();
    for (int i = 0; i < plan.clients(); i++) {
      Client client = cluster.newClient("c" + (i + 1));
      Worker worker = new Worker(shared, client, plan.names().get(i % plan.nodes()), i);
      workers.add(start("client " + i, worker));
    }
    start("heap", this::endWhenHeapIsFull);
    start("progress", () -> tellProgress(begin));
    nemesis.run(deadline);
    TimeUnit.NANOSECONDS.sleep(deadline - System.nanoTime());
    for (Thread worker : workers) {
      worker.join();
    }
    if (workload.finalReads() != null) {
      readAll(shared);
    }
  }

  /** After everything was whole for a while, what does each node say? */
  private void readAll(Worker.Shared shared) throws InterruptedException, ExecutionException {
    TimeUnit.NANOSECONDS.sleep(plan.recovery().toNanos());
    List<FutureTask<Boolean>> readers = new ArrayList<>();
    for (int i = 0; i < plan.nodes(); i++) {
      Client client = cluster.newClient("c" + (plan.clients() + 1 + i));
      Worker reader = new Worker(shared, client, plan.names().get(i), -1 - i);
      FinalReads reads = workload.finalReads();
      readers.add(new FutureTask<>(() -> reader.read(reads)));
    }
    readers.forEach(reader -> start("final reads", reader));
    int answered = 0;
    for (FutureTask<Boolean> reader : readers) {
      answered += reader.get() ? 1 : 0;
    }
    finalReads = answered;
  }

  /** Ends the run while there is still memory to store its history. */
  private void endWhenHeapIsFull() {
    try {
      Heap.awaitFull();
      isHeapFull = true;
      cluster.diagnostics().endTest();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Results storeAndJudge(Store store, long begin) throws IOException {
    try (CheckProgress ticker = new CheckProgress(progress, "storing the history")) {
      Recording recording = recording();
      Path file = store.writeHistory(recording, nemesis, begin, plan);
      String remedy = Heap.remedy(file, store.directory(), List.of());
      ticker.enter("checking", workload::progress);
      long judged = System.nanoTime();
      Findings findings = judge(recording, remedy);
      long analysis = System.nanoTime() - judged;
      ticker.enter("writing the report", () -> "");
      Results results;
      try {
        results = Results.of(plan, recording, findings, cluster, nemesis, begin, analysis);
      } catch (OutOfMemoryError e) {
        // Without results.json, the check would assume the strictest model and blame a correct
        // node.
        String models = "--consistency-models=" + plan.settings().consistency().name();
        List<String> options = List.of("--workload=" + plan.workload(), models);
        throw new IOException("out of memory; " + Heap.remedy(file, store.directory(), options), e);
      }
      try {
        store.write(results, plan);
      } catch (OutOfMemoryError e) {
        progress.println(
            "maelstrom: warning: no memory for all report files; raise -Xmx in BALSA_JAVA_OPTS");
      }
      return results;
    }
  }

  private Recording recording() {
    History<ObjectNode, ObjectNode> history = recorder.history();
    Map<Integer, ObjectNode> replies = new HashMap<>();
    history.stream()
        .filter(one -> errors.containsKey(one.input()))
        .forEach(one -> replies.put(one.id(), errors.get(one.input())));
    return new Recording(history, replies);
  }

  private static Findings unknown(String reason) {
    return new Findings(Verdict.UNKNOWN, Json.object().put("failure", reason), null);
  }

  private Findings judge(Recording recording, String remedy) {
    if (isHeapFull && !isComplete) {
      return unknown(
          "the run ended early because its history filled the heap; repeat it with a higher -Xmx"
              + " or a lower --time-limit, or "
              + remedy);
    }
    Findings findings;
    try {
      findings = recording.judge(workload);
    } catch (OutOfMemoryError e) {
      findings = unknown("the checker ran out of memory; " + remedy);
    }
    if (workload.finalReads() != null) {
      findings = findings.withFinalReads(finalReads, plan.nodes());
    }
    if (!threadFailures.isEmpty()) {
      // The history does not show this, so `maelstrom check` reads it from the results.
      findings.details().put("thread-failure", threadFailures.get(0));
    }
    findings = findings.undecided(threadFailures);
    return isComplete ? findings : findings.incomplete();
  }

  private void tellProgress(long begin) {
    try {
      while (true) {
        TimeUnit.SECONDS.sleep(PROGRESS_SECONDS);
        History<ObjectNode, ObjectNode> history = recorder.history();
        progress.printf(
            "%4d s: %d operations, %d ok, %d failed; faults so far: %s%n",
            TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin),
            history.size(),
            history.count(Outcome.OK),
            history.count(Outcome.FAILED),
            nemesis.counts());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void stopQuietly() {
    try {
      cluster.stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
