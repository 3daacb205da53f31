// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** Prints the diagnosis of a service. */
@NullMarked
@Command(
    name = "status",
    description = "Show whether the service is healthy, or each problem and what to do next.",
    footer =
        "%nExit status: 0 healthy, 1 no host has reported, 2 usage error, 5 problems that end by themselves, 6 warning, 7 critical.")
final class StatusCommand extends ReplicaCommands.Subcommand {
  private static final int MAX_STEPS_SHOWN = 4;
  private static final int MAX_NOTICES_SHOWN = 10;

  @Override
  public Integer call() throws InterruptedException {
    Calls calls = tool.survey(0, /* isTolerant= */ true);
    Survey survey = calls.survey();
    if (survey.answered.isEmpty()) {
      tool.terminal.warn(survey.failures());
      show(
          "unknown: no host has reported",
          List.of(
              Problems.problem(
                  ProblemKind.HOST_UNREACHABLE,
                  List.of(),
                  List.of(),
                  "check that they run, and that the authorizer allows you to inspect them",
                  Step.Action.CONNECT_HOSTS)));
      return 1;
    }
    Problems.Result result = Problems.of(calls);
    List<Problem> problems = result.problems();
    int status = problems.stream().mapToInt(StatusCommand::exitStatus).max().orElse(0);
    int hosts = survey.newest().getHostsCount();
    show(
        "%s: %s of %s hosts answer, and run %s %s; the service tolerates %s %s%s"
            .formatted(
                problems.isEmpty() ? "healthy" : "not healthy",
                hosts - survey.silent().size(),
                hosts,
                survey.replicas.size(),
                survey.replicas.size() == 1 ? "group" : "groups",
                result.toleratedFailures(),
                result.toleratedFailures() == 1 ? "failure" : "failures",
                result.criticalZones().map(zones -> zoneClause(zones, problems)).orElse("")),
        problems);
    showNotices(result.notices());
    return status;
  }

  /** Only a healthy service is promised to survive: another may have lost a zone already. */
  private static String zoneClause(List<String> critical, List<Problem> problems) {
    if (!critical.isEmpty()) {
      return "; it does not survive the loss of zone " + String.join(" or ", critical);
    }
    return problems.isEmpty()
        ? "; it survives the loss of any one zone"
        : "; when healthy, it survives the loss of any one zone";
  }

  private void showNotices(List<String> notices) {
    // Scripts take each JSON row for a problem.
    Consumer<String> print = tool.terminal.isJson() ? tool.terminal::warn : this::line;
    notices.stream().limit(MAX_NOTICES_SHOWN).forEach(tool.terminal::notice);
    if (notices.size() > MAX_NOTICES_SHOWN) {
      print.accept("and " + (notices.size() - MAX_NOTICES_SHOWN) + " more notices");
    }
  }

  private static int exitStatus(Problem problem) {
    return switch (problem.kind().severity()) {
      case NOTICE -> 5;
      case WARNING -> 6;
      case CRITICAL -> 7;
    };
  }

  private void show(String headline, List<Problem> problems) {
    if (tool.terminal.isJson()) {
      tool.terminal.print(table(problems));
      return;
    }
    line(headline);
    for (Problem problem : problems) {
      line("");
      line("%s (%s): %s".formatted(problem.name(), severity(problem), problem.summary()));
      line("  At risk: " + problem.risk());
      steps("Next:", problem.steps());
      problem.hosts().forEach(host -> maybeAdviseBulkDiscard(problem, host));
      boolean isChoice = problem.next().action() == Step.Action.CHOOSE_HISTORY;
      steps(isChoice ? "Then choose:" : "Only if that is impossible:", problem.alternatives());
    }
  }

  /** It does not replace the steps, because the reports omit why each replica is kept. */
  private void maybeAdviseBulkDiscard(Problem problem, long host) {
    Stream<Step> own = problem.steps().stream().filter(step -> step.hosts().contains(host));
    if (own.filter(step -> step.action() == Step.Action.DISCARD).count() > 1) {
      line("    # or list all that are kept only because a log is compacted, and confirm once");
      line("    balsa-admin discard --host " + host + " " + tool.endpoints.options());
    }
  }

  /** A command has a line to itself, so that it can be pasted. */
  private void steps(String heading, List<Step> steps) {
    if (!steps.isEmpty()) {
      line("  " + heading);
    }
    for (Step step : steps.subList(0, Math.min(steps.size(), MAX_STEPS_SHOWN))) {
      if (!step.loss().isEmpty()) {
        line("    # " + step.loss());
      }
      line("    " + text(step));
    }
    if (steps.size() > MAX_STEPS_SHOWN) {
      line("    # and " + (steps.size() - MAX_STEPS_SHOWN) + " more; --json lists all");
    }
  }

  private void line(String text) {
    tool.terminal.out.println(Table.escape(text));
  }

  private String text(Step step) {
    return step.isCommand() ? step.text() + " " + tool.endpoints.options() : step.text();
  }

  private static String severity(Problem problem) {
    return problem.kind().severity().name().toLowerCase(Locale.ROOT);
  }

  private Table table(List<Problem> problems) {
    Table table =
        new Table(
            "name", "severity", "summary", "risk", "groups", "hosts", "steps", "alternatives");
    for (Problem problem : problems) {
      table.add(
          problem.name(),
          severity(problem),
          problem.summary(),
          problem.risk(),
          problem.groups(),
          problem.hosts(),
          problem.steps().stream().map(this::fields).toList(),
          problem.alternatives().stream().map(this::fields).toList());
    }
    return table;
  }

  private Map<String, Object> fields(Step step) {
    return new TreeMap<>(
        Map.<String, Object>of(
            "text", text(step), "command", step.isCommand(), "loss", step.loss()));
  }
}
