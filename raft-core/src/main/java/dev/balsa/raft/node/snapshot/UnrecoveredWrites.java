// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import static dev.balsa.raft.node.context.GroupHealth.CATALOG_GROUP;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.Runbook;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a voter that has missed a recovery from taking the recovered state, if it may have
 * acknowledged writes since. Only the operator can say which side is real. Writes from before the
 * recovery do not count, because the operator has accepted their loss with the plan.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #areKept}.
 */
@NullMarked
final class UnrecoveredWrites {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final GroupCore core;
  private final long bootEpoch;
  private final EntryId lastAtStart;

  /** Whether an earlier run has met the recovered group, and has not taken its state. */
  private final boolean wasFenced;

  private volatile boolean areKept;

  UnrecoveredWrites(GroupCore core, long bootEpoch) {
    this.core = core;
    this.bootEpoch = bootEpoch;
    this.lastAtStart = core.status().last();
    this.wasFenced = !core.successor().isNone();
  }

  /** Whether the last snapshot offer has been declined. */
  boolean areKept() {
    return areKept;
  }

  /** Whether the offered snapshot, which has this configuration, must not be fetched. */
  boolean forbidFetch(Membership offered) {
    Status own = core.status();
    // replaceState releases the replica. The catalog's copies hold no client's writes.
    boolean keeps =
        !core.isRestoring()
            && own.group() != CATALOG_GROUP
            && offered.founding().supersedes(own.membership().founding())
            && offered.branch().absentVoters().contains(own.self().id())
            && mayHaveWritesAfter(lastBefore(offered.branch(), own), own);
    if (keeps && !areKept) {
      LOG.error(
          "member {}: group {} was recovered from entry {} without this replica, whose log ends at {} and may hold acknowledged writes that the group lacks. It keeps its log and state until you choose a side{}",
          own.self(),
          own.group(),
          offered.branch().last(),
          own.last(),
          Runbook.TWO_HISTORIES.reference());
    }
    areKept = keeps;
    return keeps;
  }

  /** The last entry that is taken to be older than the recovery. */
  private EntryId lastBefore(Membership.Branch branch, Status own) {
    int position = Arrays.binarySearch(branch.absentVoters().toArray(), own.self().id());
    long known = branch.bootEpochs().get(position);
    // A member that was stopped for the recovery has written nothing between then and its next
    // start. If its epoch is unknown, the recovering host was down, which explains a shorter log.
    boolean wasDown = !wasFenced && (known == 0 || bootEpoch == known + 1);
    boolean isAhead =
        !isInOwnFounding(branch.last(), own) || lastAtStart.compareTo(branch.last()) > 0;
    return wasDown && isAhead ? lastAtStart : branch.last();
  }

  private static boolean isInOwnFounding(EntryId entry, Status own) {
    long founded = own.membership().founding().index();
    return Founding.generationOf(entry.index()) == Founding.generationOf(founded);
  }

  private boolean mayHaveWritesAfter(EntryId branch, Status own) {
    if (!isInOwnFounding(branch, own)) {
      return true; // It has missed two recoveries, and only the last one is recorded.
    }
    // Only the first entry of a term is no write. Indexes cannot be compared across terms, because
    // a later leader may have replaced the source's last entries.
    long index = own.last().index();
    long term = own.last().term();
    while (term > branch.term()) {
      long before = core.termOf(--index);
      if (before == term || before < 0) {
        return true; // A compacted entry may have been a write.
      }
      term = before;
    }
    // A leader that has lost its quorum appends entries that it never acknowledges.
    return term == branch.term() && Math.min(index, own.hardState().commit()) > branch.index();
  }
}
