// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.control.CheckControl.Summary;
import dev.balsa.raft.service.control.TypedControl;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link Summary} of the state checks that a host ran in one group. Its components cannot
 * change.
 */
@NullMarked
record CheckReport(
    long group, long lastEqualIndex, List<Long> stateDiffers, List<Long> sessionsDiffer) {
  /** Empty if this member has run no check. */
  static Stream<CheckReport> of(RaftNode<?> node) {
    return TypedControl.find(node).map(TypedControl::checks).stream()
        .filter(checks -> checks.summary().index() > 0)
        .map(checks -> of(node.group(), checks));
  }

  private static CheckReport of(long group, CheckControl checks) {
    Summary own = checks.summary();
    // Another member reports what a later check has found.
    Summary latest = checks.findings().index() > own.index() ? Summary.NONE : own;
    return new CheckReport(
        group, own.lastEqualIndex(), latest.stateDiffers(), latest.sessionsDiffer());
  }

  /**
   * A clause that names the last index at which the group was equal; empty if no host knows one.
   */
  static String lastEqual(Collection<HostReport> reports, long group) {
    return reports.stream()
        .flatMap(report -> Stream.ofNullable(report.checks.get(group)))
        .map(CheckReport::lastEqualIndex)
        .filter(index -> index > 0)
        .max(Long::compare)
        .map(index -> "; %s was last found equal at index %s".formatted(name(group), index))
        .orElse("");
  }

  /** Empty if nothing differs. */
  Stream<String> notice(Collection<HostReport> reports) {
    if (stateDiffers.isEmpty() && sessionsDiffer.isEmpty()) {
      return Stream.empty();
    }
    boolean isState = !stateDiffers.isEmpty();
    String format =
        isState
            ? "%s: state() differs on %s%s (see docs/4-operate/runbook.md#only-state-differs)"
            : "%s: only the sessions differ on %s%s (see docs/4-operate/runbook.md#only-the-sessions-differ)";
    String hosts = Step.named("host", isState ? stateDiffers : sessionsDiffer);
    return Stream.of(format.formatted(name(group), hosts, lastEqual(reports, group)));
  }

  private static String name(long group) {
    return Step.named("group", List.of(group));
  }
}
