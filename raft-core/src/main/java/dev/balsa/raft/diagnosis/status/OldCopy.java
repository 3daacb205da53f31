// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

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

  /** Whether it may have more entries after this one than elections explain, at one per term. */
  boolean mayHaveCommandsAfter(EntryId branch) {
    long entries = last.index() - branch.index();
    long terms = last.term() - branch.term();
    // A shorter log with a later term has replaced the source's last entries by an unknown number.
    return terms >= 0 && (entries > terms || (terms > 0 && entries <= 0));
  }
}
