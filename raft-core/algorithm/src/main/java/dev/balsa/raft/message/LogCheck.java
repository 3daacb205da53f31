// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.EntryId;
import org.jspecify.annotations.NullMarked;

/**
 * Asks whether a group has gone on without the sender's log, or answers that. A member needs the
 * answer before it sets a readable log aside, and compares one entry with its first leader after
 * each start. The message changes no term and counts toward no quorum. It is sent only to peers
 * whose handshake states a stage ({@code Transport.Handshake.stage}). An answer repeats the fields
 * of its query.
 *
 * @param route sender and receiver; an answer names the incarnation that the group has bound
 * @param term the term that the group must have reached
 * @param kind what is said
 * @param entry the last entry that this log knows to be committed; its term is 0 if that is not
 *     known
 * @param checksum that entry's checksum; 0 if it is not known
 * @param commit the index that the group must have committed; above the entry's if a database is
 *     ahead of the log
 */
@NullMarked
public record LogCheck(Route route, long term, Kind kind, EntryId entry, int checksum, long commit)
    implements Message {

  /** What is said. */
  public enum Kind {
    /** The question. */
    QUERY,
    /** The sender has a leader, and has committed that entry. */
    HELD,
    /** The sender has a leader, and has not committed that far. */
    MISSING,
    /** The sender's replica was removed from the group, or deleted. */
    LEFT,
    /** The sender has a leader, and has another entry at that index. */
    DIFFERENT
  }

  /** The answer to this query. */
  public LogCheck answer(Route back, Kind answer) {
    return new LogCheck(back, term, answer, entry, checksum, commit);
  }

  @Override
  public MessageType type() {
    return MessageType.LOG_CHECK;
  }
}
