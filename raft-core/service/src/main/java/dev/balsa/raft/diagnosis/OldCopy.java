// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.shard.UnexpectedReplica;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A copy of a group's data that is not one of its current replicas. Its components cannot change.
 *
 * @param last the end of its log
 * @param voters those of its own configuration
 */
@NullMarked
record OldCopy(long group, long host, Founding founding, EntryId last, List<Long> voters) {
  static OldCopy of(UnexpectedReplica kept) {
    return new OldCopy(kept.shard(), kept.host(), kept.founding(), kept.last(), kept.members());
  }

  /** Whether a recovery that continued from this entry began in this copy's founding. */
  boolean isComparableTo(EntryId branch) {
    return branch.index() >= founding.index()
        && Founding.generationOf(branch.index()) == Founding.generationOf(founding.index());
  }

  /** Whether it has more entries after this one than elections explain, at one for each term. */
  boolean hasCommandsAfter(EntryId branch) {
    return last.term() >= branch.term()
        && last.index() - branch.index() > last.term() - branch.term();
  }
}
