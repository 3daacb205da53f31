// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import dev.balsa.raft.model.EntryId;
import org.jspecify.annotations.NullMarked;

/**
 * Asks whether a group has gone on without the sender's log, or answers that. A member needs the
 * answer before it sets a readable log aside. The message changes no term and counts toward no
 * quorum. It is sent only to peers whose handshake states a {@linkplain
 * dev.balsa.raft.spi.Transport.Handshake#stage stage}. An answer repeats the fields of its query.
 *
 * @param route sender and receiver; an answer names the incarnation that the group has bound
 * @param term the term of the last entry in the log that is to be set aside
 * @param kind what is said
 * @param entry the last entry that this log knows to be committed; its term is 0 if the entry could
 *     not be read
 * @param checksum that entry's checksum, unless its term is 0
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
    /** The sender has a leader, and has another entry there or has not committed that far. */
    MISSING,
    /** The sender's replica was removed from the group, or deleted. */
    LEFT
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
