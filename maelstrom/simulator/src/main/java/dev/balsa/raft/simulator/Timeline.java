// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.nemesis.Strike;
import dev.balsa.raft.simulator.search.LogEntry;
import dev.balsa.raft.simulator.search.StepText;
import dev.balsa.raft.simulator.service.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The log of one run of a {@link TypedSimulation}, to replay it or to print it with the faults. */
@NullMarked
final class Timeline {
  private record Applied(LogEntry entry, long nanos, @Nullable Outcome outcome) {}

  private record Line(long nanos, String text) {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, "%9.3fs  %s", nanos / 1e9, text);
    }
  }

  private final SortedMap<Long, Applied> log = new TreeMap<>();

  /** Only decodes the commands. */
  private final TypedMachine<?, ?> machine;

  Timeline(TypedMachine<?, ?> machine) {
    this.machine = machine;
  }

  /** Keeps the first outcome of each entry. It is null if the member has thrown. */
  void onApplied(LogEntry entry, long nanos, @Nullable Outcome outcome) {
    Applied earlier = log.get(entry.index());
    if (earlier == null || earlier.outcome == null) {
      log.put(entry.index(), new Applied(entry, nanos, outcome));
    }
  }

  List<LogEntry> entries() {
    return log.values().stream().map(Applied::entry).toList();
  }

  /** The planned faults that can have begun before the run ended. */
  static List<String> faultsOf(SeedResult result) {
    return result.strikes().stream()
        .map(Strike::parse)
        .filter(strike -> strike.atNanos() <= result.virtualNanos())
        .filter(strike -> result.faults().containsKey(strike.kind().toString()))
        .map(Strike::toString)
        .toList();
  }

  /** The last {@code limit} commands and as many faults, in the order of time. */
  String text(SeedResult result, int limit) {
    TypedControl control = TypedControl.find(machine).orElseThrow();
    List<Applied> commands =
        log.values().stream()
            .filter(
                each -> each.outcome == null || each.entry.kind(control) == LogEntry.Kind.COMMAND)
            .toList();
    List<String> faults = faultsOf(result);
    List<Line> lines = new ArrayList<>();
    for (Applied each : last(commands, limit)) {
      boolean isRetry = each.outcome != null && each.outcome.index() != each.entry.index();
      lines.add(
          new Line(
              each.nanos,
              StepText.command(machine, each.entry, each.outcome) + (isRetry ? " (a retry)" : "")));
    }
    for (String fault : last(faults, limit)) {
      Strike strike = Strike.parse(fault);
      lines.add(new Line(strike.atNanos(), "fault: " + strike.kind()));
    }
    lines.sort(Comparator.comparingLong(Line::nanos));
    return "the cluster fails after %s and %s:%s"
        .formatted(
            count(commands.size(), "command", limit),
            count(faults.size(), "fault", limit),
            lines.stream().map(line -> "\n" + line).collect(Collectors.joining()));
  }

  private static <T> List<T> last(List<T> all, int limit) {
    return all.subList(Math.max(0, all.size() - limit), all.size());
  }

  private static String count(int count, String noun, int limit) {
    return count
        + " "
        + noun
        + (count == 1 ? "" : "s")
        + (count > limit ? " (the last " + limit + " are shown)" : "");
  }
}
