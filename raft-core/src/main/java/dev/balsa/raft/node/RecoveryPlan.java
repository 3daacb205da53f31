// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What recovering one group from a lost quorum would do. Show it to the operator, and pass it to
 * {@link RaftHost#recover} once they have confirmed its {@link #warnings}. Lists are ascending by
 * host id. The source of a state machine in memory needs disk space for two snapshots.
 *
 * <p><b>Threads.</b> Immutable.
 *
 * @param group the group's id
 * @param source the host whose log the group continues from, up to its first corrupt entry
 * @param superseded the founding that ends: the source's, or a later one whose replicas are gone
 * @param replicas the replicas on the hosts that have answered, the source's included
 * @param unreachable the hosts that have not answered. Any of them may hold later writes
 * @param voters the source, and the hosts that vote again when they have copied its state
 * @param learners the hosts that stay members without a vote
 */
@NullMarked
public record RecoveryPlan(
    long group,
    long source,
    Founding superseded,
    List<Replica> replicas,
    List<Long> unreachable,
    List<Long> voters,
    List<Long> learners) {
  /**
   * One host's replica.
   *
   * @param host the host's id
   * @param founding the founding of its log
   * @param last the last entry of its log, or the one before its first corrupt entry
   * @param commit the highest index that it knows to be committed; above {@code last} if its
   *     database is ahead of its log, or if a committed entry is corrupt
   * @param problem why it is not chosen as the source, or else its corrupt entry; empty if neither
   * @param unusableEntries how many entries follow {@code last}: the corrupt one and all later
   *     ones. A recovery from this replica drops them
   */
  public record Replica(
      long host,
      Founding founding,
      EntryId last,
      long commit,
      String problem,
      long unusableEntries) {
    /** A replica without a corrupt entry. */
    public Replica(long host, Founding founding, EntryId last, long commit, String problem) {
      this(host, founding, last, commit, problem, 0);
    }

    /** The highest committed index that a recovery from this replica keeps. */
    private long usableCommit() {
      return unusableEntries == 0 ? commit : Math.min(commit, last.index());
    }

    /** Says what is dropped of this log if the group keeps the entries up to that index. */
    private String describeLossAfter(long index) {
      long first = Math.max(index, last.index()) + 1;
      long end = last.index() + unusableEntries;
      return "entry %s is corrupt on host %s, so %s dropped, %s"
          .formatted(
              last.index() + 1,
              host,
              first == end
                  ? "its entry " + end + " is"
                  : "its entries " + first + " to " + end + " are",
              commit >= first
                  ? "although it has committed up to index " + commit
                  : "and may have been acknowledged");
    }
  }

  /**
   * Copies the lists.
   *
   * @throws IllegalArgumentException if the source is not among the replicas and the voters
   */
  public RecoveryPlan {
    replicas = List.copyOf(replicas);
    unreachable = List.copyOf(unreachable);
    voters = List.copyOf(voters);
    learners = List.copyOf(learners);
    if (!voters.contains(source) || replicas.stream().noneMatch(each -> each.host() == source)) {
      throw new IllegalArgumentException(
          "the source "
              + source
              + " must be among the plan's replicas and voters; use planRecovery");
    }
  }

  /** The replica on the host {@link #source}. */
  public Replica sourceReplica() {
    return replicas.stream().filter(each -> each.host() == source).findFirst().orElseThrow();
  }

  /** What may be lost, and what the operator must ensure; one line each. */
  public List<String> warnings() {
    Replica kept = sourceReplica();
    long last = Math.max(kept.last().index(), kept.usableCommit());
    List<String> lines = new ArrayList<>();
    if (kept.unusableEntries() > 0) {
      lines.add(kept.describeLossAfter(last));
    }
    lines.add(
        "writes that the %s of host %s lacks are lost, even if they were acknowledged; it ends at index %s"
            .formatted(last > kept.last().index() ? "database" : "log", source, last));
    if (kept.commit() < last) {
      lines.add(
          "entries %s to %s take effect, although they may never have been acknowledged"
              .formatted(kept.commit() + 1, last));
    }
    for (Replica other : replicas) {
      boolean isSibling =
          !other.founding().isNone()
              && !other.founding().equals(kept.founding())
              && !kept.founding().supersedes(other.founding());
      long commit = other.usableCommit();
      if (other.host() != source
          && other.unusableEntries() > Math.max(0, last - other.last().index())) {
        lines.add(other.describeLossAfter(last));
      }
      if (isSibling || !kept.last().isAtLeast(other.last()) || commit > last) {
        lines.add(
            "host %s has entries that the source lacks, up to index %s"
                .formatted(other.host(), Math.max(other.last().index(), commit)));
      }
      // Whatever the terms: restored voters can elect a leader that lacks committed entries.
      // The indexes of two independent recoveries say nothing about which has more writes.
      boolean isComparable = !isSibling || other.founding().supersedes(kept.founding());
      if (isComparable && commit > kept.usableCommit()) {
        lines.add(
            "host %s has committed up to index %s, the source only up to %s; %s. Recover from host %s to keep them"
                .formatted(
                    other.host(),
                    commit,
                    kept.usableCommit(),
                    commit > last
                        ? "committed entries will be lost"
                        : "if the source was restored from a backup, committed entries may be lost",
                    other.host()));
      }
    }
    if (!unreachable.isEmpty()) {
      lines.add(
          "hosts %s must be stopped; if they are only cut off, they may go on serving the old group"
              .formatted(unreachable));
    }
    return lines;
  }
}
