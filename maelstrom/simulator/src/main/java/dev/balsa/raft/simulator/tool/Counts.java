// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.simulator.SimulationReport;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A campaign in figures: one line, and one more for each limit of the library that excused seeds.
 */
final class Counts {
  private final SimulationReport report;
  private final double cpuSeconds;
  private final List<String> expectedMarks;

  Counts(Campaign campaign, List<String> expectedMarks) {
    this.expectedMarks = expectedMarks;
    this.report = campaign.report();
    this.cpuSeconds = Math.max(1, campaign.cpuNanos()) / 1e9;
  }

  private long marksReached() {
    return expectedMarks.stream().filter(report.marks()::containsKey).count();
  }

  private double virtualSeconds() {
    return report.virtualNanos() / 1e9;
  }

  /** For people. A campaign that ends has no violation, and its histories are decided in full. */
  String line() {
    String faults =
        report.faults().entrySet().stream()
            .map(kind -> kind.getKey() + " " + kind.getValue())
            .collect(Collectors.joining(", "));
    return String.format(
        Locale.ROOT,
        "seeds %d, violations 0, vacuous %d, undecided %d, virtual hours %.2f, CPU hours %.2f"
            + " (%.2f seeds/s, %.0f virtual s/s); acknowledged %d, reads %d, unknown %d, refused %d, leaders %d,"
            + " crashes %d; marks reached %d of %d; faults: %s%s%s%s",
        report.seeds(),
        report.vacuous(),
        report.undecided(),
        virtualSeconds() / 3600,
        cpuSeconds / 3600,
        report.seeds() / cpuSeconds,
        virtualSeconds() / cpuSeconds,
        report.acknowledged(),
        report.reads(),
        report.unknown(),
        report.refused(),
        report.leaders(),
        report.crashes(),
        marksReached(),
        expectedMarks.size(),
        (faults.isEmpty() ? "none" : faults) + excuses(true, "; "),
        report.faultsWithoutEffect().isEmpty()
            ? ""
            : "; never took effect: " + String.join(", ", report.faultsWithoutEffect()),
        excuses(false, "\n"),
        report.uncheckedRejections() == 0
            ? ""
            : "\nrejections not checked: " + report.uncheckedRejections());
  }

  /**
   * The simulator's own help stays in the line, because scripts expect the swarm to end with it.
   */
  private String excuses(boolean isHelp, String separator) {
    return report.excused().entrySet().stream()
        .filter(reason -> reason.getKey().startsWith("the simulator ") == isHelp)
        .map(reason -> separator + "excused in " + reason.getValue() + " seeds: " + reason.getKey())
        .collect(Collectors.joining());
  }

  /** For programs; names are in ASCII and need no escapes. */
  String json() {
    return String.format(
        Locale.ROOT,
        "{\"seeds\":%d,\"violations\":0,\"vacuous\":%d,\"undecided\":%d,\"virtualSeconds\":%.3f,"
            + "\"cpuSeconds\":%.3f,\"events\":%d,\"acknowledged\":%d,\"reads\":%d,\"unknown\":%d,"
            + "\"refused\":%d,\"leaders\":%d,\"crashes\":%d,\"marksReached\":%d,\"marks\":%d,\"faultsWithoutEffect\":[%s],\"uncheckedRejections\":%d,\"withheld\":%s,\"excused\":%s,\"faults\":%s}",
        report.seeds(),
        report.vacuous(),
        report.undecided(),
        virtualSeconds(),
        cpuSeconds,
        report.events(),
        report.acknowledged(),
        report.reads(),
        report.unknown(),
        report.refused(),
        report.leaders(),
        report.crashes(),
        marksReached(),
        expectedMarks.size(),
        report.faultsWithoutEffect().stream()
            .map(kind -> "\"" + kind + "\"")
            .collect(Collectors.joining(",")),
        report.uncheckedRejections(),
        json(report.withheld()),
        json(report.excused()),
        json(report.faults()));
  }

  private static String json(Map<String, Long> counts) {
    return counts.entrySet().stream()
        .map(each -> "\"" + each.getKey() + "\":" + each.getValue())
        .collect(Collectors.joining(",", "{", "}"));
  }
}
