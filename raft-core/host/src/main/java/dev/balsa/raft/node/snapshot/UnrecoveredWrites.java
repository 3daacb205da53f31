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
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a voter that has missed a recovery from taking the recovered state, if its log may hold
 * acknowledged writes that the recovered group lacks. Only the operator can say which side is real.
 *
 * <p>Nothing is stored: after a restart, the same log and the next offer give the same answer.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #areKept}.
 */
@NullMarked
final class UnrecoveredWrites {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final GroupCore core;

  /** The last index that counts as committed, whatever commit index was stored. */
  private final long possibleCommit;

  private volatile boolean areKept;

  UnrecoveredWrites(GroupCore core) {
    this.core = core;
    // The stored commit index lags by one write. But a leader that loses its quorum appends entries
    // that never commit, and those that did commit are also on a follower, which keeps them.
    Status start = core.status();
    boolean hasLed =
        start.hardState().votedFor() == start.self().id()
            && start.hardState().term() == start.last().term();
    this.possibleCommit = hasLed ? 0 : start.last().index();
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
            && mayHaveWritesAfter(offered.branch().last(), own);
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

  private boolean mayHaveWritesAfter(EntryId branch, Status own) {
    long founded = own.membership().founding().index();
    if (Founding.generationOf(branch.index()) != Founding.generationOf(founded)) {
      return true; // It has missed two recoveries, and only the last one is recorded.
    }
    // The source has no entry of a later term, and only the first entry of a term is no write.
    // Indexes cannot be compared there, because the source's last entries may have been replaced.
    long index = own.last().index();
    long term = own.last().term();
    while (term > branch.term()) {
      long before = core.termOf(--index);
      if (before == term || before < 0) {
        return true; // A compacted entry may have been a write.
      }
      term = before;
    }
    long commit = Math.max(possibleCommit, own.hardState().commit());
    return term == branch.term() && Math.min(index, commit) > branch.index();
  }
}
