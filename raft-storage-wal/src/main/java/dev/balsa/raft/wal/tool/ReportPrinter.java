// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.tool;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.wal.inspect.DamagedRange;
import dev.balsa.raft.wal.inspect.DamagedRange.LostEntries;
import dev.balsa.raft.wal.inspect.GroupReport;
import dev.balsa.raft.wal.inspect.LogReport;
import dev.balsa.raft.wal.inspect.RepairForecast;
import dev.balsa.raft.wal.inspect.SegmentReport;
import dev.balsa.raft.wal.inspect.SnapshotReport;
import java.io.PrintWriter;

/** A report for people. */
final class ReportPrinter {
  private static final String SEGMENT_ROW = "  %-24s %6s %12s %12s %8s %8s  %s%n";
  private static final String DELETED_ROW = "  %-20s %8s %10s%n";
  private static final String GROUP_ROW = "  %-20s %8s %16s %10s %10s %10s %10s%n";

  private final PrintWriter out;

  ReportPrinter(PrintWriter out) {
    this.out = out;
  }

  /** Whose log it is, and what is in it. */
  void contents(LogReport report) {
    out.printf("directory    %s%n", report.directory());
    if (report.identity() != null) {
      out.printf("cluster      %016x%n", report.identity().clusterId());
      out.printf("member       %016x%n", report.identity().member().id());
      out.printf("incarnation  %016x%n", report.identity().member().incarnation());
      out.printf("boot epoch   %d%n", report.identity().bootEpoch());
    }
    segments(report);
    groups(report);
    deleted(report);
    snapshots(report);
    out.println();
  }

  private void segments(LogReport report) {
    out.printf("%nsegments     %d%n", report.segments().size());
    out.printf(SEGMENT_ROW, "file", "use", "bytes", "written", "batches", "records", "");
    for (SegmentReport segment : report.segments()) {
      out.printf(
          SEGMENT_ROW,
          segment.file().getFileName(),
          segment.epoch(),
          segment.bytes(),
          segment.usedBytes(),
          segment.batches(),
          segment.records(),
          segment.sealed() ? "sealed" : "open");
    }
  }

  private void groups(LogReport report) {
    out.printf("%ngroups       %d%n", report.groups().size());
    out.printf(GROUP_ROW, "group", "term", "vote", "commit", "snapshot", "first", "last");
    for (GroupReport group : report.groups()) {
      out.printf(
          GROUP_ROW,
          group.group(),
          group.hardState().term(),
          MemberId.text(group.hardState().votedFor()),
          group.hardState().commit(),
          group.snapshot().index(),
          group.firstIndex(),
          group.last().index());
    }
  }

  private void deleted(LogReport report) {
    if (!report.deleted().isEmpty()) {
      out.printf("%ndeleted      %d%n", report.deleted().size());
      out.printf(DELETED_ROW, "group", "term", "last");
      report
          .deleted()
          .forEach((id, left) -> out.printf(DELETED_ROW, id, left.term(), left.last().index()));
    }
  }

  private void snapshots(LogReport report) {
    out.printf("%nsnapshots    %d%n", report.snapshots().size());
    for (SnapshotReport snapshot : report.snapshots()) {
      out.printf(
          "  %s  %d bytes, %s%n",
          snapshot.file().getFileName(),
          snapshot.bytes(),
          snapshot.finished() ? "finished" : "unfinished: removed or resumed at the next start");
    }
  }

  /** What is damaged, and what a start will make of it. Returns whether all is intact. */
  boolean verdict(LogReport report, RepairForecast repair) {
    report.damage().forEach(this::damage);
    for (SnapshotReport snapshot : report.snapshots()) {
      if (!snapshot.problem().isEmpty()) {
        // Damaged, or a newer program's: the problem says which.
        out.printf("unusable: %s%n", withoutRemedy(snapshot.problem()));
      }
    }
    if (!report.start().opens()) {
      out.printf("on start: the member stops. %s%n", withoutRemedy(report.start().refusal()));
    } else if (report.start().trimmedBytes() > 0) {
      out.printf(
          "on start: the log opens. %d bytes of a write that a crash cut short, and that was never"
              + " acknowledged, are removed%n",
          report.start().trimmedBytes());
    } else {
      out.println("on start: the log opens, nothing is removed");
    }
    boolean isClean = report.isClean() && repair.outcome() == RepairForecast.Outcome.OPENS;
    if (isClean) {
      out.println("clean");
    } else {
      repair(repair);
    }
    return isClean;
  }

  /** The log's own advice is to replace the member, which would discard what can be repaired. */
  private static String withoutRemedy(String problem) {
    return problem.replaceFirst("\\. Nothing was changed\\..*", "");
  }

  private void repair(RepairForecast repair) {
    String details = String.join("; ", repair.details());
    String start = "start the member with repair on (NodeOptions.repair; the default of balsa-kv)";
    String force =
        "keep what is readable with 'wal force-membership DIR --accept-data-loss' (--dry-run shows"
            + " what is lost), or restore a backup. With shards, do not force: start the hosts, and run 'balsa-admin status'";
    if (!repair.tornWrite().isEmpty()) {
      out.printf("with repair: the log opens, but %s%n", repair.tornWrite());
      if (repair.outcome() == RepairForecast.Outcome.OPENS) {
        out.printf("remedy: %s, and start all other voters%n", start);
        return;
      }
    }
    switch (repair.outcome()) {
      case OPENS ->
          out.printf(
              "with repair: the log opens, and nothing that is needed is lost%n"
                  + "remedy: %s; it needs no peer%n",
              start);
      case NEEDS_PEERS ->
          out.printf(
              "with repair: the log opens, and needs a peer's copy of: %s%n"
                  + "remedy: keep this directory, and %s while a member with a copy runs."
                  + " If there is none, %s%n",
              details, start, force);
      case STATE_LOST ->
          out.printf(
              "with repair: %s%n"
                  + "remedy: if a majority of the voters is intact, %s; they replace it."
                  + " Otherwise stop all members, find the furthest with 'wal compare', and %s%n",
              details, start, force);
      case STOPS -> out.printf("with repair: the member stops. %s%n", details);
    }
  }

  private void damage(DamagedRange range) {
    out.printf(
        "damaged: %s, bytes %d to %d (log position %d): %s%n",
        range.file(), range.from(), range.to(), range.position(), range.reason());
    for (LostEntries lost : range.entries()) {
      out.printf(
          "         group %d: entries %d to %d stood there%n",
          lost.group(), lost.indexes().first(), lost.indexes().last());
    }
  }
}
