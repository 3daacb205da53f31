// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.SimulationReport;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;

/** Many seeds of one profile, and how far they are: kept in a file, so that a run can go on. */
final class Campaign {
  private static final String FAULT = "fault.";
  private static final String MARK = "mark.";
  private static final String FIRST_SEED = "firstSeed.";

  private final Path file;
  private final String profile;
  private SimulationReport report = SimulationReport.NONE;
  private long next;

  /** For each mark that was reached, the first seed that did. */
  private final SortedMap<String, Long> firstSeeds = new TreeMap<>();

  /** How much CPU time all runs took so far. */
  private long cpuNanos;

  /**
   * A campaign.
   *
   * @param file where it is kept; null for nowhere
   * @param profile the name of what is run
   * @param first the first seed, unless the file says how far it is
   * @throws IOException if the file cannot be read, or is of another profile
   */
  Campaign(Path file, String profile, long first) throws IOException {
    this.file = file;
    this.profile = profile;
    this.next = first;
    if (file != null && Files.exists(file)) {
      read();
    }
  }

  SimulationReport report() {
    return report;
  }

  /** The next seed to run. */
  long next() {
    return next;
  }

  /** The first seed that reached this mark; null if the state file did not record it. */
  Long firstSeedOf(String mark) {
    return firstSeeds.get(mark);
  }

  long cpuNanos() {
    return cpuNanos;
  }

  void add(SeedResult result, long nanos) {
    report = report.plus(result);
    result.marks().forEach(mark -> firstSeeds.putIfAbsent(mark, result.seed()));
    cpuNanos += nanos;
    next++;
  }

  private void read() throws IOException {
    Properties state = new Properties();
    try (Reader in = Files.newBufferedReader(file)) {
      state.load(in);
    }
    if (!profile.equals(state.getProperty("profile", ""))) {
      throw new IOException(
          file + " is of the profile " + state.getProperty("profile") + ", not of " + profile);
    }
    next = number(state, "next");
    cpuNanos = number(state, "cpuNanos");
    firstSeeds.putAll(numbers(state, FIRST_SEED));
    report =
        new SimulationReport(
            number(state, "seeds"),
            number(state, "vacuous"),
            number(state, "events"),
            number(state, "virtualNanos"),
            number(state, "acknowledged"),
            number(state, "reads"),
            number(state, "refused"),
            number(state, "unknown"),
            number(state, "leaders"),
            number(state, "crashes"),
            numbers(state, FAULT),
            numbers(state, MARK),
            number(state, "uncheckedRejections"),
            new TreeMap<>(),
            List.of(),
            new TreeMap<>());
  }

  private SortedMap<String, Long> numbers(Properties state, String prefix) throws IOException {
    SortedMap<String, Long> numbers = new TreeMap<>();
    for (String name : state.stringPropertyNames()) {
      if (name.startsWith(prefix)) {
        numbers.put(name.substring(prefix.length()), number(state, name));
      }
    }
    return numbers;
  }

  private long number(Properties state, String name) throws IOException {
    try {
      return Long.parseLong(state.getProperty(name, "0"));
    } catch (NumberFormatException e) {
      throw new IOException(file + ": " + name + " is not a number", e);
    }
  }

  /** Writes down how far it is; a crash leaves the old file or the new one. */
  void save() throws IOException {
    if (file == null) {
      return;
    }
    Properties state = new Properties();
    state.setProperty("profile", profile);
    state.setProperty("next", Long.toString(next));
    state.setProperty("cpuNanos", Long.toString(cpuNanos));
    state.setProperty("seeds", Long.toString(report.seeds()));
    state.setProperty("vacuous", Long.toString(report.vacuous()));
    state.setProperty("events", Long.toString(report.events()));
    state.setProperty("virtualNanos", Long.toString(report.virtualNanos()));
    state.setProperty("acknowledged", Long.toString(report.acknowledged()));
    state.setProperty("reads", Long.toString(report.reads()));
    state.setProperty("refused", Long.toString(report.refused()));
    state.setProperty("unknown", Long.toString(report.unknown()));
    state.setProperty("leaders", Long.toString(report.leaders()));
    state.setProperty("crashes", Long.toString(report.crashes()));
    state.setProperty("uncheckedRejections", Long.toString(report.uncheckedRejections()));
    Map.of(FAULT, report.faults(), MARK, report.marks(), FIRST_SEED, firstSeeds)
        .forEach((prefix, all) -> all.forEach((name, n) -> state.put(prefix + name, n.toString())));
    if (file.getParent() != null) {
      Files.createDirectories(file.getParent());
    }
    Path written = file.resolveSibling(file.getFileName() + ".new");
    try (Writer out = Files.newBufferedWriter(written)) {
      state.store(out, null);
    }
    Files.move(written, file, StandardCopyOption.REPLACE_EXISTING);
  }
}
