// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.search.LogEntry.Kind;
import dev.balsa.raft.simulator.search.Replay.Step;
import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.service.StateView;
import dev.balsa.raft.simulator.time.Payloads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Prints a run in the user's terms. */
@NullMarked
public final class StepText {
  private static final int SHOWN_STATE_LINES = 12;

  /** A table's row needs space for its column names too. */
  private static final int MAX_ROW_CHARACTERS = 2 * Payloads.MAX_CHARACTERS;

  private StepText() {}

  /** Such as {@code 1m30.5s}. */
  public static String duration(long millis) {
    return Duration.ofMillis(millis).toString().substring("PT".length()).toLowerCase(Locale.ROOT);
  }

  /** A command and its outcome, which is null if it has thrown. */
  public static String command(
      TypedMachine<?, ?> machine, LogEntry entry, @Nullable Outcome outcome) {
    return Payloads.describeEntry(machine, entry.bytes())
        + " -> "
        + (outcome == null ? "throws" : Payloads.describe(outcome.text()));
  }

  /** Leaves out Balsa's own entries, and the time that passes before anything happens. */
  static List<String> steps(Replay<?, ?> replay) {
    List<String> lines = new ArrayList<>();
    long now = 0;
    int version = 1;
    for (Step step : replay.steps) {
      String end = step.outcome() == null ? " -> throws" : "";
      if (step.kind() == Kind.COMMAND) {
        lines.add(command(replay.machine, step.entry(), step.outcome()));
      } else if (step.kind() == Kind.TIME) {
        if (!lines.isEmpty() || step.hasFiredDeadline()) {
          lines.add(waiting(now, step) + end);
        }
      } else if (step.version() != version) {
        lines.add("raise the version to " + step.version() + end);
      } else if (replay.control.migrationControl().isMigration(step.entry().bytes())) {
        lines.add(Payloads.describeEntry(replay.machine, step.entry().bytes()) + end);
      }
      now = step.nowMillis();
      version = step.version();
    }
    return lines;
  }

  private static String waiting(long fromMillis, Step step) {
    return (fromMillis == 0
            ? "start at "
            : "wait " + duration(step.nowMillis() - fromMillis) + ", until ")
        + Instant.ofEpochMilli(step.nowMillis())
        + (step.hasFiredDeadline() ? ", and call onTime" : "");
  }

  static String states(Optional<String> before, Optional<String> after) {
    return before
            .map(own -> "\nstate before the last step:" + state(own, after.orElse("")))
            .orElse("")
        + after.map(own -> "\nstate after it:" + state(own, before.orElse(""))).orElse("");
  }

  /** Of a long state, the lines that the other one lacks come first. */
  private static String state(String own, String other) {
    List<String> lines =
        new ArrayList<>(own.lines().filter(line -> !StateView.isSessionRow(line)).toList());
    int hidden = lines.size() - SHOWN_STATE_LINES;
    if (hidden > 0) {
      Set<String> common = new TreeSet<>(other.lines().toList());
      lines.sort(Comparator.comparing(common::contains));
      lines.subList(SHOWN_STATE_LINES, lines.size()).clear();
      lines.add("and " + hidden + " more lines");
    }
    return lines.isEmpty()
        ? " empty"
        : lines.stream()
            .map(line -> "\n  " + Payloads.line(line, maxCharacters(line)))
            .collect(Collectors.joining());
  }

  private static int maxCharacters(String line) {
    return line.matches("[^|]+\\|[^|=]+=.*") ? MAX_ROW_CHARACTERS : Payloads.MAX_CHARACTERS;
  }
}
