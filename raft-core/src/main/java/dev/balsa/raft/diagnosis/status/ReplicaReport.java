// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
        !node.condition().has(Limit.WITHDRAWN) && !isReplaced,
        status.last().index() > 0
            && (node.condition().has(Limit.WITHDRAWN) || !node.condition().isRestoring()),
        node.haltedEntry().map(HaltedEntry::index).orElse(0L),
        node.oddMembers(),
        status.progress().stream()
            .filter(peer -> !peer.active())
            .map(Status.PeerProgress::id)
            .toList(),
        EvidenceCollector.collect(node, status, isShard));
  }

  /** A replica that does not run; {@code problem} is empty while it starts. */
  static ReplicaReport notRunning(long group, long host, String problem) {
    return notRunning(
        group,
        host,
        problem.isEmpty()
            ? Map.of()
            : Map.of(ProblemKind.REPLICA_FAILED.toString(), EvidenceCollector.line(problem)));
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

  boolean has(ProblemKind kind) {
    return findings.containsKey(kind.toString());
  }

  /** Whether it reports this kind of evidence, with any value. */
  boolean has(Evidence<?> kind) {
    return findings.containsKey(kind.name());
  }

  /** Whether it reports no problem, and no other evidence than of these kinds. */
  boolean hasOnly(Evidence<?>... kinds) {
    return Stream.of(kinds).map(Evidence::name).toList().containsAll(findings.keySet());
  }

  <T> Optional<T> find(Evidence<T> kind) {
    return Optional.ofNullable(findings.get(kind.name())).flatMap(kind.reader());
  }

  String detail(ProblemKind kind) {
    return findings.getOrDefault(kind.toString(), "");
  }

  /** Whether it waits for a corrupt entry that no peer supplies, and so helps no election. */
  boolean needsEntry() {
    return find(Evidence.NEEDS_ENTRY).orElse(false);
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
