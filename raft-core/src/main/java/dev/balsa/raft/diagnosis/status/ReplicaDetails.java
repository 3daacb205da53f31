// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.control.TypedControl;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What releases with feature level 5 report beside a {@link ReplicaReport}. Its components cannot
 * change.
 *
 * @param isFenced whether it has stopped serving because it knows of a successor
 * @param hasSqlFailed whether it is halted at a migration whose SQL is in the log
 * @param promoting the learners that the leader promotes by itself
 * @param branch the entry from which the latest recovery has continued; zero if not recorded
 * @param absentVoters the voters that did not take part in that recovery
 * @param hasMetSuccessor whether a recovered group has contacted this superseded replica
 */
@NullMarked
record ReplicaDetails(
    long group,
    boolean isElectionOverdue,
    boolean isDiskStalled,
    boolean isFenced,
    boolean hasSqlFailed,
    List<Long> promoting,
    EntryId branch,
    List<Long> absentVoters,
    boolean hasMetSuccessor) {
  /** For a replica that does not run. */
  static final ReplicaDetails NONE =
      new ReplicaDetails(0, false, false, false, false, List.of(), EntryId.ZERO, List.of(), false);

  static ReplicaDetails of(RaftNode<?> node) {
    Status status = node.status();
    Membership members = status.membership();
    long haltedAt = node.haltedEntry().map(HaltedEntry::index).orElse(0L);
    return new ReplicaDetails(
        node.group(),
        RunningNode.of(node).isElectionOverdue(),
        status.diskStalled(),
        node.condition().has(Limit.SUPERSEDED),
        haltedAt != 0
            && TypedControl.find(node)
                .map(TypedControl::migrationControl)
                .filter(migrations -> migrations.hasSqlFailedAt(haltedAt))
                .isPresent(),
        members.members().stream().filter(Member::autoPromote).map(Member::id).toList(),
        members.branch().last(),
        listOf(members.branch().absentVoters()),
        RunningNode.of(node).hasMetSuccessor());
  }

  private static List<Long> listOf(IdSet ids) {
    return Arrays.stream(ids.toArray()).boxed().toList();
  }
}
