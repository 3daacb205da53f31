// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.health.UnencodableState.Remedy;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * What a host knows of its replica of one group. Its components cannot change.
 *
 * @param founding none until it is committed
 * @param members their incarnations by id; 0 if not bound
 * @param isIntact whether its log and vote count in the group, as far as it knows
 * @param haltedAt 0 unless it is halted
 * @param unheard the peers that a leader has not heard for an election timeout
 * @param findings details by the name of a {@link ProblemKind}, and the limits that {@link
 *     SessionTableRules} advises
 */
@NullMarked
record ReplicaReport(
    long group,
    long host,
    long incarnation,
    Founding founding,
    int level,
    Map<Long, Long> members,
    List<Long> voters,
    List<Long> outgoingVoters,
    EntryId last,
    long applied,
    boolean leads,
    boolean isIntact,
    boolean hasState,
    long haltedAt,
    List<Long> odd,
    List<Long> unheard,
    Map<String, String> findings) {
  /** A finding beside {@link ProblemKind#STATE_UNENCODABLE}: a higher feature level helps. */
  static final String NEEDS_LEVEL = "state-needs-level";

  /** Beside {@link ProblemKind#STATE_UNENCODABLE}: a higher application version can store it. */
  static final String NEEDS_VERSION = "needs-version";

  /**
   * A finding beside each {@link ProblemKind#REPAIR_BLOCKED}: "true" if the replica cannot apply a
   * corrupt entry, and otherwise "false".
   */
  static final String NEEDS_ENTRY = "repair-needs-entry";

  /**
   * A finding: it is withdrawn in a directory that stays in use, so it can be a recovery's source.
   */
  static final String WITHDRAWN = "withdrawn-alone";

  /** A finding beside a repair: its entries may be those of a write that a power cut has torn. */
  static final String TORN = "repair-is-torn";

  private static final int MAX_DETAIL_LENGTH = 200;

  static ReplicaReport of(RaftNode<?> node, boolean isShard) {
    Status status = node.status();
    Membership members = status.membership();
    boolean isReplaced =
        node.repairs().stream().anyMatch(repair -> repair.kind() == RepairStatus.Kind.STATE);
    return new ReplicaReport(
        node.group(),
        node.self().id(),
        node.self().incarnation(),
        members.founding().isCommittedAt(status.hardState().commit())
            ? members.founding()
            : Founding.NONE,
        members.featureLevel(),
        members.members().stream()
            .collect(Collectors.toMap(Member::id, each -> each.memberId().incarnation())),
        members.members().stream().map(Member::id).filter(members.voters()::contains).toList(),
        members.members().stream()
            .map(Member::id)
            .filter(members.outgoingVoters()::contains)
            .toList(),
        status.last(),
        status.appliedIndex(),
        status.role() == RoleType.LEADER,
        !node.condition().has(ReplicaCondition.Limit.WITHDRAWN) && !isReplaced,
        status.last().index() > 0 && (node.condition().has(ReplicaCondition.Limit.WITHDRAWN) || !node.condition().isRestoring()),
        node.haltedEntry().map(HaltedEntry::index).orElse(0L),
        node.oddMembers(),
        status.progress().stream()
            .filter(peer -> !peer.active())
            .map(Status.PeerProgress::id)
            .toList(),
        findingsOf(node, status, isShard));
  }

  /** A replica that does not run; {@code problem} is empty while it starts. */
  static ReplicaReport notRunning(long group, long host, String problem) {
    return notRunning(
        group,
        host,
        problem.isEmpty()
            ? Map.of()
            : Map.of(ProblemKind.REPLICA_FAILED.toString(), line(problem)));
  }

  static ReplicaReport notRunning(long group, long host, Map<String, String> findings) {
    return new ReplicaReport(
        group,
        host,
        0,
        Founding.NONE,
        0,
        Map.of(),
        List.of(),
        List.of(),
        EntryId.ZERO,
        0,
        false,
        false,
        false,
        0,
        List.of(),
        List.of(),
        findings);
  }

  private static Map<String, String> findingsOf(RaftNode<?> node, Status status, boolean isShard) {
    Findings found = new Findings(new TreeMap<>());
    long self = node.self().id();
    NodeState state = node.state();
    HaltedEntry halt = node.haltedEntry().orElse(null);
    String conflict = status.foundingConflict();
    List<String> problems = RunningNode.of(node).problems();
    found.addIfIn(problems, ProblemKind.SUPERSEDED_REPLICA, withoutAdvice(conflict));
    found.addIfIn(problems, ProblemKind.TWO_FOUNDINGS, "");
    found.addIfIn(problems, ProblemKind.TWO_HISTORIES, "");
    found.add(ProblemKind.DISK_FULL, status.storageFull(), "");
    if (state == NodeState.FAILED && halt != null) {
      // The command and the exception may show clients' data, so they are left out.
      boolean isGroup = RunningNode.of(node).haltScope().orElse(null) == HaltedEntry.Scope.GROUP;
      ProblemKind kind = isGroup ? ProblemKind.GROUP_HALTED : ProblemKind.REPLICA_HALTED;
      found.add(kind, true, "at index " + halt.index());
    } else if (state == NodeState.RUNNING) {
      UnencodableState unencodable = RunningNode.of(node).notes().unencodable();
      if (unencodable == null) {
        found.add(ProblemKind.DISK_FAILING, status.snapshotFailures() > 0, "snapshots fail");
      } else {
        found.add(ProblemKind.STATE_UNENCODABLE, true, String.valueOf(unencodable.getMessage()));
        found.byName.putAll(
            unencodable.remedy == Remedy.FEATURE_LEVEL ? Map.of(NEEDS_LEVEL, "") : Map.of());
        if (unencodable.remedy == Remedy.APPLICATION_VERSION) {
          found.byName.put(NEEDS_VERSION, "");
        }
      }
      found.add(ProblemKind.DISK_FAILING, node.condition().isReopening(), "the database is reopening");
      found.add(ProblemKind.DISK_FAILING, status.diskStalled(), "log writes do not complete");
      found.byName.putAll(StorageRules.findingsOf(RunningNode.of(node).notes()));
      found.byName.putAll(FollowerRules.findingsOf(RunningNode.of(node).notes()));
      found.byName.putAll(ProgressRules.findingsOf(node));
      found.byName.putAll(ReplicaNotices.findingsOf(node));
      found.byName.putAll(BuildRules.findingsOf(node));
      found.byName.putAll(isShard ? Map.of() : CallNotices.findingsOf(node));
      found.add(
          ProblemKind.REPLICAS_DIFFER,
          node.oddMembers().contains(self) || RunningNode.of(node).undecidedMembers().contains(self),
          "");
      found.byName.putAll(SessionTableRules.findingsOf(node));
      found.add(ProblemKind.NOT_ADMITTED, !isShard && !status.membership().contains(self), "");
      found.add(ProblemKind.NOT_FOUNDED, node.condition().has(Limit.NOT_FOUNDED), "");
      found.add(ProblemKind.NO_LEADER, status.leader() == 0, "");
    }
    // A move removes and stops a shard's replica in ordinary work.
    found.add(ProblemKind.MEMBER_REMOVED, state == NodeState.REMOVED && !isShard, "");
    if (state == NodeState.FAILED && halt == null) {
      found.add(ProblemKind.REPLICA_FAILED, true, "");
      found.byName.putAll(BuildRules.findingsOfFailure(node, node.group()));
      // It may hold the only copy of acknowledged writes, so it must not be told to replace itself.
      found.addIfIn(problems, ProblemKind.STALE_DIRECTORY, "");
    }
    for (RepairStatus repair : node.repairs()) {
      boolean isBlocked = repair.phase() == RepairStatus.Phase.BLOCKED;
      boolean hasMore = repair.problem().equals(ProblemKind.STALE_DIRECTORY.toString());
      String finding = withoutAdvice(repair.description());
      found.add(ProblemKind.STALE_DIRECTORY, isBlocked && hasMore, "");
      found.add(ProblemKind.REPAIR_BLOCKED, isBlocked && !hasMore, finding);
      found.add(ProblemKind.REPAIRING, !isBlocked, finding);
      if (repair.problem().equals(ProblemKind.TORN_WRITE.toString())) {
        found.byName.put(TORN, "");
      }
    }
    if (node.condition().has(ReplicaCondition.Limit.WITHDRAWN) && node.repairs().stream().noneMatch(ReplicaReport::concernsDirectory)) {
      found.byName.put(WITHDRAWN, "");
    }
    if (found.byName.containsKey(ProblemKind.REPAIR_BLOCKED.toString())) {
      boolean needsEntry = node.repairs().stream().anyMatch(each -> blocksApply(each, status));
      found.byName.put(NEEDS_ENTRY, Boolean.toString(needsEntry));
    }
    return found.byName;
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

  private record Findings(Map<String, String> byName) {
    void add(ProblemKind kind, boolean holds, String detail) {
      if (holds) {
        byName.put(kind.toString(), line(detail));
      }
    }

    void addIfIn(List<String> problems, ProblemKind kind, String detail) {
      add(kind, problems.contains(kind.toString()), detail);
    }
  }

  /** One bounded line that any codec can write. */
  static String line(String text) {
    return text.substring(0, Math.min(text.length(), MAX_DETAIL_LENGTH))
        .replaceAll("[\\p{Cc}\\p{Cs}]", " ");
  }

  boolean has(ProblemKind kind) {
    return findings.containsKey(kind.toString());
  }

  String detail(ProblemKind kind) {
    return findings.getOrDefault(kind.toString(), "");
  }

  /** Whether it waits for a corrupt entry that no peer supplies, and so helps no election. */
  boolean needsEntry() {
    return Boolean.parseBoolean(findings.get(NEEDS_ENTRY));
  }

  /** Whether it votes, but has lost its state and no leader supplies one. */
  boolean needsState() {
    return has(ProblemKind.REPAIR_BLOCKED) && isIntact && !hasState;
  }

  OldCopy asCopy() {
    return new OldCopy(group, host, founding, last, voters);
  }

  /** Whether it is starting or has failed, so that its log may well be intact. */
  boolean isOff() {
    return incarnation == 0 || has(ProblemKind.REPLICA_FAILED);
  }
}
