// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static java.util.Comparator.comparingLong;

import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.control.CheckControl.RowComparison;
import dev.balsa.raft.service.control.TypedControl;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What a host runs, and whether it has seen other releases store other rows. Its components cannot
 * change.
 *
 * @param balsa as {@link BalsaRelease} prints it
 * @param supportedVersion the application version that all its groups support; 0 if none runs
 */
@NullMarked
record ReleaseReport(String balsa, int supportedVersion, List<Rows> rows) {
  /** The {@link RowComparison} of one group. */
  record Rows(long group, long index, Map<Long, Integer> versions) {}

  static ReleaseReport of(List<RaftNode<?>> nodes) {
    List<Rows> rows = new ArrayList<>();
    for (RaftNode<?> node : nodes) {
      TypedControl.find(node)
          .map(TypedControl::checks)
          .map(checks -> checks.rowComparison())
          .filter(last -> last.index() > 0)
          .ifPresent(last -> rows.add(new Rows(node.group(), last.index(), last.versions())));
    }
    int supported =
        nodes.stream()
            .mapToInt(node -> TypedControl.find(node).map(TypedControl::supportedVersion).orElse(1))
            .min()
            .orElse(0);
    return new ReleaseReport(BalsaRelease.CURRENT.toString(), supported, rows);
  }

  /** One for all groups whose latest comparison has found a difference among the same hosts. */
  static Stream<String> notices(Collection<HostReport> reports) {
    Map<Long, Rows> latest = new TreeMap<>();
    reports.stream()
        .flatMap(report -> report.releases.stream())
        .flatMap(release -> release.rows.stream())
        .forEach(each -> latest.merge(each.group, each, (a, b) -> a.index >= b.index ? a : b));
    Map<String, List<Long>> groups = new LinkedHashMap<>();
    for (Rows each : latest.values()) {
      if (!each.versions.isEmpty()) {
        groups.computeIfAbsent(describe(each.versions), any -> new ArrayList<>()).add(each.group);
      }
    }
    return groups.entrySet().stream()
        .map(
            each ->
                "%s: the rows differ between releases: %s; either may be wrong, so stop the deploy, and do not raise the version (see docs/4-operate/runbook.md#the-rows-differ-between-releases)"
                    .formatted(Step.named("group", each.getValue()), each.getKey()));
  }

  /** One for each SQL engine of which the hosts run several versions. */
  static Stream<String> engineNotices(Collection<HostReport> reports) {
    Map<String, List<Long>> hosts = new TreeMap<>();
    for (HostReport report : reports.stream().sorted(comparingLong(HostReport::host)).toList()) {
      report.engines.forEach(
          engine -> hosts.computeIfAbsent(engine, any -> new ArrayList<>()).add(report.host()));
    }
    Map<String, List<String>> byProduct = new TreeMap<>();
    for (String engine : hosts.keySet()) {
      String line = engine + " on " + Step.named("host", hosts.getOrDefault(engine, List.of()));
      byProduct.computeIfAbsent(engine.split(" ", 2)[0], any -> new ArrayList<>()).add(line);
    }

    return byProduct.values().stream()
        .filter(versions -> versions.size() > 1)
        .map(
            versions ->
                "the SQL engines differ: %s; the same command can store different rows, so give all hosts one version, and run 'balsa-admin check' (see docs/4-operate/upgrades.md#change-the-sql-engine)"
                    .formatted(String.join(", and ", versions)));
  }

  private static String describe(Map<Long, Integer> versions) {
    Map<Integer, List<Long>> hosts = new TreeMap<>();
    new TreeMap<>(versions)
        .forEach(
            (host, version) -> hosts.computeIfAbsent(version, any -> new ArrayList<>()).add(host));
    return hosts.entrySet().stream()
        .map(
            each ->
                "the one for application version %s on %s"
                    .formatted(each.getKey(), Step.named("host", each.getValue())))
        .collect(Collectors.joining(", and "));
  }
}
