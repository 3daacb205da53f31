// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.context.StoredLog;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A stopped replica that its host has reported to the catalog. Its components cannot change.
 *
 * @param report the catalog index of the report
 */
@NullMarked
record Leftover(Copy copy, long report, Verdict verdict) {
  /**
   * A summary of its log. {@code votes} is whether its own latest configuration gives it a vote.
   */
  record Copy(Configuration configuration, boolean votes, EntryId last, List<Long> checksums) {
    static Copy of(StoredLog log, long host) {
      return new Copy(
          Configuration.of(log.membership()),
          log.membership().isVoter(host),
          log.last(),
          log.checksums());
    }

    /**
     * Compares it with the leader's log, whose checksums begin at this copy's last index. {@code
     * hasJustLeft} is whether the catalog awaits its deletion after a move.
     */
    Verdict compareWith(StoredLog leader, long host, boolean hasJustLeft) {
      if (leader.membership().contains(host)) {
        return Verdict.MEMBER;
      } else if (last.index() == 0) {
        return Verdict.CONTAINED;
      } else if (!configuration.founding().isNone()
          && !configuration.founding().equals(leader.membership().founding())) {
        return Verdict.OTHER_FOUNDING;
      }
      // A restored replica can reuse terms and indexes, so only the contents distinguish a fork.
      // Its uncommitted entries count too: another member of the fork may have acknowledged them.
      int common = Math.min(checksums.size(), leader.checksums().size());
      if (last.index() > leader.last().index()
          || !checksums.subList(0, common).equals(leader.checksums().subList(0, common))) {
        return Verdict.DIVERGED;
      }
      // Without a vote it cannot have forked, and no commit has depended on it since it lost that.
      // But after a restore it may have followed another history, and be the last copy of that.
      return common > 0 || (hasJustLeft && !votes && !configuration.founding().isNone())
          ? Verdict.CONTAINED
          : Verdict.COMPACTED;
    }
  }

  /** Stored by name. */
  enum Verdict {
    PENDING("no leader of the shard has compared it with its log"),
    MEMBER("the shard counts this host as a member, but the catalog expects no such copy there"),
    OTHER_FOUNDING("it belongs to another founding than the shard"),
    DIVERGED("it has entries that the shard lacks"),
    COMPACTED("the entries that could show it to be obsolete are compacted"),
    CONTAINED("the shard has all its entries, and it is being deleted"),
    DISCARDED("it was discarded, and is being deleted");

    final String text;

    Verdict(String text) {
      this.text = text;
    }

    boolean deletes() {
      return this == CONTAINED || this == DISCARDED;
    }

    boolean keeps() {
      return this != PENDING && !deletes();
    }
  }

  Leftover with(Verdict next) {
    return new Leftover(copy, report, next);
  }

  /** Why it is still stored, given its shard's phase. */
  String reasonIn(ShardInfo.Phase phase) {
    return verdict == Verdict.PENDING && phase == ShardInfo.Phase.DELETED
        ? "the shard was deleted, so no leader can compare this copy with its log"
        : verdict.text;
  }

  UnexpectedReplica describe(long shard, long host, String reason) {
    Configuration own = copy.configuration;
    return new UnexpectedReplica(
        shard, host, own.founding(), own.id(), own.members(), copy.last, reason);
  }
}
