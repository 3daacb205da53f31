// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.coverage.Check;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.search.OutcomeCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Prints a {@link SimulationReport}: first what was tested, then what was not. */
@NullMarked
final class ReportText {
  private static final int NAMED_FAULTS = 4;
  private static final int FEW_SUCCESSES = 10;
  private static final int RARE_ONE_IN = 10;

  private final SimulationReport report;
  private final List<String> lines = new ArrayList<>();

  private ReportText(SimulationReport report) {
    this.report = report;
  }

  static String of(SimulationReport report) {
    ReportText text = new ReportText(report);
    if (report.seeds() == 0 && !report.outcomes().isEmpty()) {
      text.add("Searched the machine alone, without a cluster or faults");
    } else {
      text.addFigures();
    }
    text.addOutcomes();
    text.addOnTimeCalls();
    text.addChecks();
    text.addExcuses();
    text.addMissingFaults();
    report.warnings().forEach(warning -> text.add("Warning: %s", warning));
    return String.join("\n", text.lines);
  }

  private void addFigures() {
    add(
        "%s, %,d vacuous%s: %,d commands and %,d reads answered in %,.0f simulated seconds",
        seeds(report.seeds()),
        report.vacuous(),
        report.undecided() == 0
            ? ""
            : " (" + report.undecided() + " undecided: history not fully checked)",
        report.acknowledged(),
        report.reads(),
        report.virtualNanos() / 1e9);
    // A sharded run also counts its operator's calls among the faults.
    List<Long> injected =
        FaultKind.all().stream()
            .map(kind -> report.faults().getOrDefault(kind.toString(), 0L))
            .filter(count -> count > 0)
            .toList();
    add(
        "Injected: %,d faults of %d kinds, with %,d crashes and %,d leaders",
        injected.stream().mapToLong(Long::longValue).sum(),
        injected.size(),
        report.crashes(),
        report.leaders());
    if (report.vacuous() > report.undecided() && 2 * report.vacuous() > report.seeds()) {
      add(
          "Too little happened: a seed needs %d answers and a change of leader; run longer seeds",
          SeedResult.MIN_OPERATIONS);
    }
  }

  private void addOutcomes() {
    List<String> unsent = new ArrayList<>();
    for (var type : report.outcomes().entrySet()) {
      if (type.getValue().isEmpty()) {
        unsent.add(type.getKey());
      } else {
        add("%s: %s", type.getKey(), OutcomeCounts.text(type.getValue()));
      }
    }
    addList("Commands that never ran: ", unsent);
    addList(
        "Note: these hardly ever succeeded, so choose their values: ",
        report.outcomes().entrySet().stream()
            .filter(type -> OutcomeCounts.isRare(type.getValue(), FEW_SUCCESSES, RARE_ONE_IN))
            .map(Map.Entry::getKey)
            .toList());
  }

  private void addOnTimeCalls() {
    addList(
        "Calls of onTime: ",
        report.onTimeCalls().entrySet().stream()
            .map(
                each ->
                    String.format(Locale.ROOT, "%,d at version %d", each.getValue(), each.getKey()))
            .toList());
  }

  private void addChecks() {
    List<String> made = new ArrayList<>();
    List<String> missed = new ArrayList<>();
    for (Check check : Check.values()) {
      long count = report.marks().getOrDefault(check.made(), 0L);
      if (count > 0) {
        made.add(check + (count < report.seeds() ? " (in " + seeds(count) + ")" : ""));
      } else if (report.marks().containsKey(check.missed())) {
        missed.add(check + " (" + check.remedy() + ")");
      }
    }
    addList("Checked: ", made);
    addList("Not checked: ", missed);
    if (report.uncheckedRejections() > 0) {
      add("%d rejections not checked: use a RejectingModel", report.uncheckedRejections());
    }
  }

  private void addExcuses() {
    if (!report.excused().isEmpty()) {
      add("Known limits, with the number of excused seeds:");
      report.excused().forEach((reason, count) -> add("  %,d: %s", count, reason));
    }
  }

  private void addMissingFaults() {
    if (!report.withheld().isEmpty()) {
      add("Faults were withheld; withheld() lists the reasons (%d)", report.withheld().size());
    }
    int pairs = report.pairsThatNeverMet().values().stream().mapToInt(List::size).sum();
    if (pairs > 0) {
      add("%d pairs of a feature and a fault never met", pairs);
    }
    List<String> kinds = report.faultsWithoutEffect();
    if (kinds.size() > NAMED_FAULTS) {
      add(
          "%d kinds of faults never took effect; run more seeds, or see faultsWithoutEffect()",
          kinds.size());
    } else {
      addList("Faults that never took effect: ", kinds);
    }
  }

  private void addList(String title, List<String> items) {
    if (!items.isEmpty()) {
      lines.add(title + String.join(", ", items));
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // the module has no such annotation
  private void add(String format, Object... arguments) {
    lines.add(String.format(Locale.ROOT, format, arguments));
  }

  private static String seeds(long count) {
    return count == 1 ? "1 seed" : String.format(Locale.ROOT, "%,d seeds", count);
  }
}
