// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import static dev.balsa.raft.diagnosis.ProblemKind.SESSION_TABLE_FULL;

import dev.balsa.raft.diagnosis.Step.Action;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.control.TypedControl.Share;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Finds a full session table or share, and the limit at which it would be half full. */
@NullMarked
final class SessionTableRules {
  // The findings that carry the advised limit. Earlier releases neither send nor read them.
  private static final String MAX_SESSIONS = "advised-max-sessions";
  private static final String MAX_MEBIBYTES = "advised-max-mebibytes";

  private SessionTableRules() {}

  /** A replica's findings; empty unless its table or a share of it is full. */
  static Map<String, String> findingsOf(RaftNode<?> node) {
    TypedControl table = TypedControl.find(node).orElse(null);
    if (table == null || !table.isSessionTableFull()) {
      return Map.of();
    }
    SessionLimits limits = SessionLimits.of(node).orElse(SessionLimits.DEFAULT);
    Share whole =
        new Share(
            0,
            100,
            table.liveSessionBytes(),
            limits.maxBytes(),
            table.openSessions(),
            limits.maxSessions());
    Share full =
        table
            .fullestSessionShare()
            .filter(share -> share.usedRatio() > whole.usedRatio())
            .orElse(whole);
    if (table.sessionHeapRatio() > full.usedRatio()) {
      // They get a 64th of a table of 4 GiB or more, and the GC needs as much again.
      long advised = 2 * Math.max(4096, mebibytes((double) limits.maxBytes()));
      String detail =
          "sessions and their results, of all callers or of one, have filled their part of maxBytes=%s; for a table of %s MiB, first allow %s MiB of heap on each member"
              .formatted(limits.maxBytes(), advised, advised / 32);
      return findings(detail, MAX_MEBIBYTES, advised);
    }
    String reached =
        full.percent() == 100
            ? "it has reached"
            : "one caller has used its " + full.percent() + " % share of";
    // A limit that was lowered can be exceeded several times.
    double factor = Math.max(2, Math.floor(2 * full.usedRatio()));
    if ((double) full.sessions() / full.maxSessions() >= Math.min(1, full.usedRatio())) {
      String bound =
          table.keepsKeysInDatabase()
              ? "their part of maxBytes"
              : "maxBytes, which is %s MiB of heap"
                  .formatted(mebibytes((double) limits.maxBytes()));
      String detail =
          "%s maxSessions=%s; more sessions stay within %s"
              .formatted(reached, limits.maxSessions(), bound);
      return findings(detail, MAX_SESSIONS, (int) (factor * limits.maxSessions()));
    }
    long advised = mebibytes(factor * limits.maxBytes());
    String space = table.keepsKeysInDatabase() ? "disk space for the database" : "heap";
    String detail =
        "%s maxBytes=%s; for a table of %s MiB, first allow %s MiB of %s on each member"
            .formatted(reached, limits.maxBytes(), advised, 2 * advised, space);
    return findings(detail, MAX_MEBIBYTES, advised);
  }

  private static Map<String, String> findings(String detail, String limit, long advised) {
    return Map.of(SESSION_TABLE_FULL.toString(), detail, limit, Long.toString(advised));
  }

  private static long mebibytes(double bytes) {
    return (long) Math.ceil(bytes / (1 << 20));
  }

  static void findFullTable(GroupView group) {
    if (!maybeAdvise(group, MAX_SESSIONS, Action.RAISE_MAX_SESSIONS)
        && !maybeAdvise(group, MAX_MEBIBYTES, Action.RAISE_MAX_BYTES)) {
      group.report(SESSION_TABLE_FULL, Action.SET_SESSION_LIMITS);
    }
  }

  private static boolean maybeAdvise(GroupView group, String limit, Action action) {
    ReplicaReport source = group.furthest(each -> each.findings().containsKey(limit));
    String advised = source == null ? "" : source.findings().getOrDefault(limit, "");
    if (source == null || !advised.matches("[0-9]{1,18}")) {
      return false;
    }
    List<Long> hosts = group.hosts(each -> each.has(SESSION_TABLE_FULL));
    Step raise = new Step(action, List.of(group.id), hosts, Long.parseLong(advised), "");
    group.add(SESSION_TABLE_FULL, hosts, source.detail(SESSION_TABLE_FULL), raise);
    return true;
  }
}
