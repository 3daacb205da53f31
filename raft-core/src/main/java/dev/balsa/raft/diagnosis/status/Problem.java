// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.shard.Shards;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * One cause, with all the groups that it affects. Immutable.
 *
 * @param kind its {@code toString} is the stable name
 * @param groups the catalog first, then ascending
 * @param hosts ascending
 * @param detail one line about the first group; may be empty
 * @param steps what to do, in order; never empty. They lose data only if nothing else helps
 * @param alternatives what to do if the steps are impossible or do not help, as when the hosts or
 *     their directories are gone for good; may be empty. After {@link Action#CHOOSE_HISTORY}, the
 *     choices
 */
@NullMarked
public record Problem(
    ProblemKind kind,
    List<Long> groups,
    List<Long> hosts,
    String detail,
    List<Step> steps,
    List<Step> alternatives) {
  static final Comparator<Long> CATALOG_FIRST =
      Comparator.<Long, Boolean>comparing(id -> id != Shards.CATALOG_GROUP).thenComparing(id -> id);

  /** Copies the lists. */
  public Problem {
    groups = groups.stream().distinct().sorted(CATALOG_FIRST).toList();
    hosts = hosts.stream().distinct().sorted().toList();
    steps = List.copyOf(steps);
    alternatives = List.copyOf(alternatives);
  }

  /** The stable name, such as {@code no-quorum}. */
  public String name() {
    return kind.toString();
  }

  /** One sentence that says what is wrong. */
  public String summary() {
    // A detail may name the host, although that host has sent no report.
    String unlisted = detail.isEmpty() ? "unknown hosts" : "at least one host";
    return kind.sentence.formatted(
            hosts.isEmpty() ? unlisted : Step.named("host", hosts), Step.named("group", groups))
        + (detail.isEmpty() ? "" : " (" + detail + ")");
  }

  /** What is at risk while it lasts. */
  public String risk() {
    return kind.risk;
  }

  /** The first of the {@link #steps}. */
  public Step next() {
    return steps.get(0);
  }

  boolean isCritical() {
    return kind.severity() == ProblemKind.Severity.CRITICAL;
  }

  /** Joins problems of one kind. Those whose next step loses nothing come first. */
  static Problem merge(List<Problem> problems) {
    List<Problem> all =
        problems.stream()
            .sorted(Comparator.comparing(each -> !each.next().loss().isEmpty()))
            .toList();
    return new Problem(
        all.get(0).kind,
        concat(all, Problem::groups),
        concat(all, Problem::hosts),
        all.get(0).detail,
        mergeSteps(concat(all, Problem::steps)),
        mergeSteps(concat(all, Problem::alternatives)));
  }

  /** An instruction is given once for all its hosts, and one command recovers all groups. */
  private static List<Step> mergeSteps(List<Step> steps) {
    Map<Object, List<Step>> alike = new LinkedHashMap<>();
    for (Step step : steps) {
      boolean isJoint =
          step.action().compareTo(Action.FORCE) < 0 || step.action() == Action.RECOVER;
      // Joined with a harmless step, a loss would go unnamed.
      Object key = List.of(isJoint ? step.action() : step.text(), step.loss().isEmpty());
      alike.computeIfAbsent(key, any -> new ArrayList<>()).add(step);
    }
    return alike.values().stream()
        .map(
            same ->
                new Step(
                    same.get(0).action(),
                    same.get(0).isCommand() && same.get(0).action() != Action.RECOVER
                        ? same.get(0).groups()
                        : concat(same, Step::groups),
                    concat(same, Step::hosts).stream().sorted().toList(),
                    same.get(0).number(),
                    same.get(0).loss()))
        .toList();
  }

  private static <T, E> List<E> concat(List<T> all, Function<T, List<E>> part) {
    return all.stream().flatMap(each -> part.apply(each).stream()).distinct().toList();
  }

  /** One line with the name, the summary and the next step. */
  @Override
  public String toString() {
    return name() + ": " + summary() + "; next: " + next();
  }
}
