// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.shard.Shards;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A service's problems, as a pure function of its hosts' reports. Solve the first one, and diagnose
 * again: a cause hides its consequences. Immutable.
 *
 * @param problems at most one of each kind: by severity, and then those of the catalog first
 */
@NullMarked
public record Diagnosis(List<Problem> problems) {
  /** One host cannot know which side is wrong. */
  private static final List<ProblemKind> ABOUT_OTHERS =
      List.of(
          ProblemKind.TWO_FOUNDINGS, ProblemKind.SUPERSEDED_REPLICA, ProblemKind.STALE_DIRECTORY);

  /** Copies the list. */
  public Diagnosis {
    problems = List.copyOf(problems);
  }

  /**
   * Diagnoses a service.
   *
   * @param reports of all hosts that have answered, made at about the same time
   * @param silentHosts the ids of those that were asked in vain, as far as they are known. A member
   *     without a report counts as silent anyway
   */
  public static Diagnosis of(Collection<HostReport> reports, Collection<Long> silentHosts) {
    return merged(new ServiceRules(reports).problems(silentHosts));
  }

  /**
   * How many more hosts can fail, whichever they are, before some group loses its quorum.
   *
   * @param reports as for {@link #of}
   */
  public static int toleratedFailures(Collection<HostReport> reports) {
    return new ServiceRules(reports).toleratedFailures();
  }

  /**
   * The zones whose loss would stop some group, in alphabetical order. An empty list means that the
   * service is zone-safe, whether or not its hosts run. There is no answer if a voter has no zone,
   * unless another group is known to be unsafe.
   *
   * @param reports as for {@link #of}
   */
  public static Optional<List<String>> criticalZones(Collection<HostReport> reports) {
    return new ZoneRules(reports).criticalZones();
  }

  /**
   * The zones that the hosts have published, by host id; also those of silent hosts.
   *
   * @param reports as for {@link #of}
   */
  public static Map<Long, String> zones(Collection<HostReport> reports) {
    return Map.copyOf(ZoneRules.zonesOf(reports).byHost());
  }

  /**
   * One line for each host whose queries keep throwing, for each expiring certificate of a client,
   * for each disk that is low on space, for a reader that makes a WAL grow, for each leader that
   * has given up a restore, for replicated time that is ahead of the clocks, for each {@linkplain
   * #criticalZones critical zone}, for a version that can be raised, for a SQL engine whose version
   * differs between hosts, and for each group whose last state check found a difference that may be
   * harmless. These are not problems, and the service counts as healthy.
   *
   * @param reports as for {@link #of}
   */
  public static List<String> notices(Collection<HostReport> reports) {
    List<String> notices = new ArrayList<>(reports.stream().flatMap(CallNotices::of).toList());
    ReleaseReport.notices(reports).forEach(notices::add);
    ReleaseReport.engineNotices(reports).forEach(notices::add);
    notices.addAll(ReplicaNotices.of(reports));
    notices.addAll(new ZoneRules(reports).notices());
    reports.stream()
        .flatMap(report -> report.checks.values().stream())
        .flatMap(check -> check.notice(reports))
        .forEach(notices::add);
    return List.copyOf(notices);
  }

  /**
   * What one host can know by itself, as for its health details. It makes no claim about other
   * hosts, and where the remedy depends on them, the step is {@link Action#STATUS}.
   */
  public static Diagnosis ofHost(HostReport report) {
    List<Problem> found = new ArrayList<>();
    for (ReplicaReport replica : report.replicas) {
      for (ProblemKind kind : ProblemKind.values()) {
        if (replica.has(kind)) {
          List<Long> group = List.of(replica.group());
          List<Long> self = List.of(report.host());
          Action action =
              switch (kind) {
                case DISK_FULL -> Action.FREE_SPACE;
                case DISK_FAILING -> Action.CHECK_DISK;
                case REPAIRING -> Action.WAIT;
                default -> Action.STATUS;
              };

          boolean isOwn = !ABOUT_OTHERS.contains(kind);
          List<Step> steps = List.of(new Step(action, group, self, 0, ""));
          found.add(
              new Problem(
                  kind, group, isOwn ? self : List.of(), replica.detail(kind), steps, List.of()));
        }
      }
    }
    return merged(found);
  }

  private static Diagnosis merged(List<Problem> found) {
    Map<ProblemKind, List<Problem>> byKind = new EnumMap<>(ProblemKind.class);
    found.forEach(each -> byKind.computeIfAbsent(each.kind(), kind -> new ArrayList<>()).add(each));
    return new Diagnosis(
        byKind.values().stream()
            .map(Problem::merge)
            .sorted(Comparator.comparing(each -> !isCriticalForCatalog(each)))
            .toList());
  }

  private static boolean isCriticalForCatalog(Problem problem) {
    return problem.isCritical() && problem.groups().contains(Shards.CATALOG_GROUP);
  }

  /** Whether nothing needs an operator. There may be problems that end by themselves. */
  public boolean isHealthy() {
    return problems.stream()
        .allMatch(problem -> problem.kind().severity() == ProblemKind.Severity.NOTICE);
  }
}
