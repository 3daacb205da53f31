// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What the catalog stores of a shard's Raft configuration. Its components cannot change. */
@NullMarked
record Configuration(Founding founding, EntryId id, List<Long> members) {
  static final Configuration NONE = of(Membership.NONE);

  static Configuration of(Membership membership) {
    return new Configuration(
        membership.founding(),
        membership.id(),
        membership.members().stream().map(Member::id).toList());
  }

  /** Whether both have a founding, and neither is the other's or was recovered from it. */
  boolean isUnrelatedTo(Configuration other) {
    return !founding.isNone()
        && !other.founding.isNone()
        && !founding.equals(other.founding)
        && !supersedes(other)
        && !other.supersedes(this);
  }

  /**
   * Whether {@code stored} is what an offline recovery has made of this configuration. That drops
   * the founding, and the survivor draws another, which may reach any replica before the catalog
   * has it. The new one continues the log, whereas a second founding begins a log, and a restore or
   * an online recovery begins a generation.
   */
  boolean wasForcedInto(Membership stored, long host) {
    Founding drawn = stored.founding();
    // Below feature level 4 forcing leaves no origin, and only the survivor can be recognized.
    // A restore leaves one too, and two restores of one backup can have the same index.
    return (stored.origin() != 0 || stored.voters().equals(IdSet.of(host)))
        && drawn.id() != founding.id()
        && drawn.index() > founding.index()
        && Founding.generationOf(drawn.index()) == Founding.generationOf(founding.index());
  }

  /** A founding that a restore has announced, and whose leader has not reported yet. */
  static Configuration announced(Founding founding) {
    return new Configuration(founding, new EntryId(0, founding.index()), List.of());
  }

  boolean isAnnounced() {
    return !founding.isNone() && members.isEmpty();
  }

  boolean supersedes(Configuration other) {
    return founding.supersedes(other.founding);
  }

  /** Whether this is a copy or restore that never got a second member, and a later one serves. */
  boolean wasAbandonedFor(Configuration serving) {
    return Founding.generationOf(founding.index()) > 0
        && members.size() == 1
        // Not supersedes(): a founding names only two of the attempts before it.
        && serving.founding.id() == founding.id()
        && Founding.generationOf(serving.founding.index()) > Founding.generationOf(founding.index())
        && !serving.isAnnounced();
  }

  /** Whether this abandoned attempt is a copy that provably never served, so it may be deleted. */
  boolean isUnusedCopyBefore(Configuration serving) {
    // The catalog lets a copy supersede only one that has never served.
    return founding.isCopy()
        && serving.founding.isCopy()
        && id.index() == founding.index()
        && serving.supersedes(this);
  }

  boolean isNewerThan(Configuration other) {
    return !isUnrelatedTo(other) && id.index() > other.id.index();
  }
}
