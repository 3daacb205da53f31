// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.SESSION_TABLE_FULL;

import dev.balsa.raft.diagnosis.status.Step.Action;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Finds a full session table or share, and the limit at which it would be half full. */
@NullMarked
final class SessionTableRules {

  private SessionTableRules() {}

  static void findFullTable(GroupView group) {
    if (!maybeAdvise(group, Evidence.MAX_SESSIONS, Action.RAISE_MAX_SESSIONS)
        && !maybeAdvise(group, Evidence.MAX_MEBIBYTES, Action.RAISE_MAX_BYTES)) {
      group.report(SESSION_TABLE_FULL, Action.SET_SESSION_LIMITS);
    }
  }

  private static boolean maybeAdvise(GroupView group, Evidence<Long> limit, Action action) {
    ReplicaReport source = group.furthest(each -> each.has(limit));
    Long advised = source == null ? null : source.find(limit).orElse(null);
    if (source == null || advised == null) {
      return false;
    }
    List<Long> hosts = group.hosts(each -> each.has(SESSION_TABLE_FULL));
    Step raise = new Step(action, List.of(group.id), hosts, advised, "");
    group.add(SESSION_TABLE_FULL, hosts, source.detail(SESSION_TABLE_FULL), raise);
    return true;
  }
}
