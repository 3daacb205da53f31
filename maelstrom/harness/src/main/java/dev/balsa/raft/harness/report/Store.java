// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.harness.history.JepsenWriter;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.nemesis.Nemesis;
import dev.balsa.raft.harness.plan.Plan;
import dev.balsa.raft.harness.plan.Subject;
import dev.balsa.raft.harness.workload.Recording;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** The directory of one test: {@code store/<workload>/<time>}. */
public final class Store {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS");

  /** Windows lets only privileged users create symbolic links. */
  private static final boolean HAS_LINKS = !System.getProperty("os.name", "").startsWith("Windows");

  private final Path directory;

  private Store(Path directory) {
    this.directory = directory;
  }

  /** Makes the directory, and points {@code latest}, beside it and in the store, at it. */
  public static Store create(Path store, String workload) throws IOException {
    Path all = Files.createDirectories(store.toAbsolutePath().resolve(workload));
    Path directory = Files.createDirectory(all.resolve(TIME.format(LocalDateTime.now())));
    if (HAS_LINKS) {
      link(all.resolve("latest"), directory);
      link(all.resolveSibling("latest"), directory);
      link(all.resolveSibling("current"), directory);
    }
    return new Store(directory);
  }

  /** The link to the last test of a workload; without links, the directory of all its tests. */
  public static Path latest(Path store, String workload) {
    return store.resolve(workload).resolve(HAS_LINKS ? "latest" : "");
  }

  /** Replaces the link atomically, because several tests can share a store. */
  private static void link(Path link, Path target) throws IOException {
    Path created = target.resolve(".link");
    Files.createSymbolicLink(created, link.getParent().relativize(target));
    Files.move(created, link, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Unlike Files.writeString, this accepts an unpaired surrogate in a node's reply. */
  private void write(String name, String text) throws IOException {
    Files.write(directory.resolve(name), text.getBytes(StandardCharsets.UTF_8));
  }

  /** Where everything is. */
  public Path directory() {
    return directory;
  }

  /** Writes the history, before a check that may not finish. Returns the file for a later check. */
  public Path writeHistory(Recording recording, Nemesis nemesis, long begin, Plan plan)
      throws IOException {
    writeLines(recording, nemesis, begin);
    write("plan.txt", plan + "\n");
    return directory.resolve("history.jsonl");
  }

  /** Writes what people look at. */
  public void write(Results results, Plan plan) throws IOException {
    if (!Files.exists(directory.resolve("history.jsonl"))) {
      writeHistory(results.recording(), results.nemesis(), results.begin(), plan);
    }
    write("results.json", results.report().toPrettyString() + "\n");
    write("results.edn", Edn.of(results.report()));
    if (results.picture() != null) {
      write("failure.html", results.picture());
    }
    if (plan.subject() == Subject.MAELSTROM) {
      try (BufferedWriter out = open("history.edn")) {
        JepsenWriter.write(results.recording(), results.begin(), out);
      }
    }
    write("latency.svg", new LatencyPlot(results).draw());
    write("rate.svg", new RatePlot(results).draw());
    write("timeline.html", Timeline.html(results, plan));
  }

  private BufferedWriter open(String name) throws IOException {
    OutputStream file = Files.newOutputStream(directory.resolve(name));
    return new BufferedWriter(new OutputStreamWriter(file, StandardCharsets.UTF_8));
  }

  /** A line for each operation and each fault. */
  private void writeLines(Recording recording, Nemesis nemesis, long begin) throws IOException {
    try (BufferedWriter out = open("history.jsonl")) {
      for (Operation<ObjectNode, ObjectNode> one : recording.history()) {
        ObjectNode line = Json.object().put("index", one.id()).put("process", one.process());
        line.put("time", one.call().nanos() - begin);
        if (one.end() != null) {
          line.put("end", one.end().nanos() - begin);
        }
        line.put("outcome", one.outcome().name().toLowerCase(Locale.ROOT));
        line.set("request", one.input());
        line.set("answer", one.output());
        if (recording.errors().containsKey(one.id())) {
          line.set("error", recording.errors().get(one.id()));
        }
        if (Recording.isFinal(one)) {
          line.put("final", true);
        }
        out.write(line + "\n");
      }
      for (Nemesis.Event event : nemesis.events()) {
        ObjectNode line = Json.object().put("process", "nemesis").put("fault", event.fault());
        line.put("what", event.what()).put("time", event.begin() - begin);
        out.write(line.put("end", event.end() - begin) + "\n");
      }
    }
  }
}
