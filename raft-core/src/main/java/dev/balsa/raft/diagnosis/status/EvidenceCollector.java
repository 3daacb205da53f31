// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.health.ApplyProgress;
import dev.balsa.raft.health.DiskUse;
import dev.balsa.raft.health.ReplicaNotes;
import dev.balsa.raft.health.StorageFault;
import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.health.UnencodableState.Remedy;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.control.TypedControl.Share;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Looks at a replica on this host, and notes its problems and the {@link Evidence} for them. */
@NullMarked
final class EvidenceCollector {
  private static final int MAX_DETAIL_LENGTH = 200;
  private static final long MIN_LEAD_SECONDS = 60;

  private final RunningNode<?> node;
  private final Map<String, String> found = new TreeMap<>();

  private EvidenceCollector(RaftNode<?> node) {
    this.node = RunningNode.of(node);
  }

  /** The findings of a running, halted or failed replica, in the form in which they are sent. */
  static Map<String, String> collect(RaftNode<?> node, Status status, boolean isShard) {
    EvidenceCollector collector = new EvidenceCollector(node);
    collector.addAll(status, isShard);
    return collector.found;
  }

  /** Those of a group that has refused the build of this node's host; empty if it has not. */
  static Map<String, String> collectWrongBuild(RaftNode<?> node, long group) {
    EvidenceCollector collector = new EvidenceCollector(node);
    collector.addWrongBuild(group);
    return collector.found;
  }

  private void addAll(Status status, boolean isShard) {
    NodeState state = node.state();
    HaltedEntry halt = node.haltedEntry().orElse(null);
    List<String> problems = node.problems();
    addIfIn(problems, ProblemKind.SUPERSEDED_REPLICA, withoutAdvice(status.foundingConflict()));
    addIfIn(problems, ProblemKind.TWO_FOUNDINGS, "");
    addIfIn(problems, ProblemKind.TWO_HISTORIES, "");
    add(ProblemKind.DISK_FULL, status.storageFull(), "");
    if (state == NodeState.FAILED && halt != null) {
      // The command and the exception may show clients' data, so they are left out.
      boolean isGroup = node.haltScope().orElse(null) == HaltedEntry.Scope.GROUP;
      add(
          isGroup ? ProblemKind.GROUP_HALTED : ProblemKind.REPLICA_HALTED,
          true,
          "at index " + halt.index());
    } else if (state == NodeState.RUNNING) {
      addRunning(status, isShard);
    }
    // A move removes and stops a shard's replica in ordinary work.
    add(ProblemKind.MEMBER_REMOVED, state == NodeState.REMOVED && !isShard, "");
    if (state == NodeState.FAILED && halt == null) {
      add(ProblemKind.REPLICA_FAILED, true, "");
      addWrongBuild(node.group());
      // It may hold the only copy of acknowledged writes, so it must not be told to replace itself.
      addIfIn(problems, ProblemKind.STALE_DIRECTORY, "");
    }
    addRepairs(status);
  }

  private void addRunning(Status status, boolean isShard) {
    long self = node.self().id();
    ReplicaNotes notes = node.notes();
    ReplicaCondition condition = node.condition();
    UnencodableState unencodable = notes.unencodable();
    if (unencodable == null) {
      add(ProblemKind.DISK_FAILING, status.snapshotFailures() > 0, "snapshots fail");
    } else {
      add(ProblemKind.STATE_UNENCODABLE, true, String.valueOf(unencodable.getMessage()));
      flag(Evidence.NEEDS_LEVEL, unencodable.remedy == Remedy.FEATURE_LEVEL);
      flag(Evidence.NEEDS_VERSION, unencodable.remedy == Remedy.APPLICATION_VERSION);
    }
    add(ProblemKind.DISK_FAILING, condition.isReopening(), "the database is reopening");
    add(ProblemKind.DISK_FAILING, status.diskStalled(), "log writes do not complete");
    addStorage(notes);
    addProgress(notes);
    flag(Evidence.GAVE_UP, notes.hasGivenUpRestore());
    // Every start is unconfirmed for a moment, and counts as leaderless only once that lasts.
    flag(Evidence.UNCONFIRMED, condition.has(Limit.UNCONFIRMED) && node.isLeaderless());
    if (!notes.replacement().isEmpty()) {
      put(Evidence.OUTLOOK, notes.replacement());
    }
    // A learner's clock does not count, and with any finding it would never be called promotable.
    if (notes.timeLeadSeconds() >= MIN_LEAD_SECONDS && status.membership().isVoter(self)) {
      put(Evidence.TIME_LEAD, notes.timeLeadSeconds());
    }
    addBuild();
    List<String> notices = isShard ? List.of() : node.calls().notices();
    if (!notices.isEmpty()) {
      put(Evidence.CALL_NOTICES, notices);
    }
    add(
        ProblemKind.REPLICAS_DIFFER,
        node.oddMembers().contains(self) || node.undecidedMembers().contains(self),
        "");
    addSessionTable();
    add(ProblemKind.NOT_ADMITTED, !isShard && !status.membership().contains(self), "");
    add(ProblemKind.NOT_FOUNDED, condition.has(Limit.NOT_FOUNDED), "");
    add(ProblemKind.NO_LEADER, status.leader() == 0, "");
  }

  private void addStorage(ReplicaNotes notes) {
    StorageFault fault = notes.fault();
    if (fault != null) {
      found.put(ProblemKind.DISK_FAILING.toString(), fault.detail());
      put(Evidence.FAILING_STEP, fault.step());
      flag(Evidence.NO_SPACE, fault.isDiskFull());
    }
    DiskUse disk = notes.disk().get();
    if (disk.free() < disk.needed()) {
      put(
          Evidence.LOW_SPACE,
          "%s MiB of disk space are free, and a catch-up, a backup or a large command can need %s MiB"
              .formatted(disk.free() >> 20, (disk.needed() >> 20) + 1));
    }
    flag(Evidence.FOREIGN_READER, notes.hasForeignReader());
    notes.outrunMembers().forEach(member -> flag(Evidence.outrun(member), true));
  }

  private void addProgress(ReplicaNotes notes) {
    notes.followerFaults().forEach((id, fault) -> put(Evidence.follower(id), fault));
    flag(Evidence.LOOP_BLOCKED, notes.isLoopIdle());
    flag(Evidence.FETCH_STALLED, notes.isFetchStalled());
    ApplyProgress progress = node.applyProgress();
    if (node.isApplyStalled() || progress == ApplyProgress.BLOCKED) {
      add(ProblemKind.APPLY_STALLED, true, "");
      put(Evidence.PROGRESS, progress);
    }
  }

  private void addBuild() {
    TypedControl control = TypedControl.find(node).orElse(null);
    // A replica without state does not know the group's version, and a new group raises itself.
    if (control == null
        || control.settingsControl().isNewGroup()
        || control.migrationControl().awaitsFirstRaise()) {
      return;
    }
    int version = control.version();
    if (version < control.supportedVersion()) {
      put(Evidence.RAISE_PENDING, (long) control.supportedVersion());
    }
    if (version < control.oldestRunnableVersion()) {
      put(Evidence.NO_CODE, (long) version);
    } else {
      String id = control.releaseAt(version);
      if (id != null && !ReleaseId.parse(id).jarHash().isEmpty()) {
        put(Evidence.RELEASE, new RunningRelease(version, ReleaseId.parse(id)));
      }
    }
  }

  private void addWrongBuild(long group) {
    String finding = node.context().state.wrongBuilds.get(group);
    if (finding != null) {
      add(ProblemKind.REPLICA_FAILED, true, "wrong build: " + finding);
      flag(Evidence.WRONG_BUILD, true);
    }
  }

  private void addSessionTable() {
    TypedControl table = TypedControl.find(node).orElse(null);
    if (table == null || !table.isSessionTableFull()) {
      return;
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
      advise(detail, Evidence.MAX_MEBIBYTES, advised);
      return;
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
      advise(detail, Evidence.MAX_SESSIONS, (int) (factor * limits.maxSessions()));
      return;
    }
    long advised = mebibytes(factor * limits.maxBytes());
    String space = table.keepsKeysInDatabase() ? "disk space for the database" : "heap";
    String detail =
        "%s maxBytes=%s; for a table of %s MiB, first allow %s MiB of %s on each member"
            .formatted(reached, limits.maxBytes(), advised, 2 * advised, space);
    advise(detail, Evidence.MAX_MEBIBYTES, advised);
  }

  private void advise(String detail, Evidence<Long> limit, long advised) {
    found.put(ProblemKind.SESSION_TABLE_FULL.toString(), detail);
    put(limit, advised);
  }

  private static long mebibytes(double bytes) {
    return (long) Math.ceil(bytes / (1 << 20));
  }

  private void addRepairs(Status status) {
    List<RepairStatus> repairs = node.repairs();
    for (RepairStatus repair : repairs) {
      boolean isBlocked = repair.phase() == RepairStatus.Phase.BLOCKED;
      boolean hasMore = repair.problem().equals(ProblemKind.STALE_DIRECTORY.toString());
      String finding = withoutAdvice(repair.description());
      add(ProblemKind.STALE_DIRECTORY, isBlocked && hasMore, "");
      add(ProblemKind.REPAIR_BLOCKED, isBlocked && !hasMore, finding);
      add(ProblemKind.REPAIRING, !isBlocked, finding);
      flag(Evidence.TORN, repair.problem().equals(ProblemKind.TORN_WRITE.toString()));
    }
    flag(
        Evidence.WITHDRAWN,
        node.condition().has(Limit.WITHDRAWN)
            && repairs.stream().noneMatch(EvidenceCollector::concernsDirectory));
    if (found.containsKey(ProblemKind.REPAIR_BLOCKED.toString())) {
      put(Evidence.NEEDS_ENTRY, repairs.stream().anyMatch(each -> blocksApply(each, status)));
    }
  }

  private static boolean concernsDirectory(RepairStatus repair) {
    return repair.kind() == RepairStatus.Kind.STATE && repair.group() == RepairStatus.ALL_GROUPS;
  }

  private static boolean blocksApply(RepairStatus repair, Status status) {
    return repair.kind() == RepairStatus.Kind.ENTRIES
        && repair.phase() == RepairStatus.Phase.BLOCKED
        && repair.missing().stream().anyMatch(range -> range.last() > status.appliedIndex());
  }

  /** What follows the finding is advice from one host's point of view. */
  private static String withoutAdvice(String message) {
    return message.split("; |\\. ", 2)[0];
  }

  /** One bounded line that any codec can write. */
  static String line(String text) {
    return text.substring(0, Math.min(text.length(), MAX_DETAIL_LENGTH))
        .replaceAll("[\\p{Cc}\\p{Cs}]", " ");
  }

  private void add(ProblemKind kind, boolean holds, String detail) {
    if (holds) {
      found.put(kind.toString(), line(detail));
    }
  }

  private void addIfIn(List<String> problems, ProblemKind kind, String detail) {
    add(kind, problems.contains(kind.toString()), detail);
  }

  private void flag(Evidence<Boolean> kind, boolean holds) {
    if (holds) {
      put(kind, true);
    }
  }

  private <T> void put(Evidence<T> kind, T value) {
    found.put(kind.name(), kind.writer().apply(value));
  }
}
