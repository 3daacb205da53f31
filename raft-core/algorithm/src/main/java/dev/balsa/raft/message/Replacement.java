// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import org.jspecify.annotations.NullMarked;

/**
 * A message about a member that may have lost its term, its vote or its entries. It never changes
 * the receiver's term, and counts toward no quorum.
 *
 * @param route sender and receiver
 * @param term for an answer to a leader, that leader's term; else the sender's
 * @param kind what is said
 * @param replaces for a {@link Kind#REQUEST}, the incarnation that the leader addressed, 0 if it
 *     named none; for a {@link Kind#QUERY} that a host without the group should answer too, the
 *     incarnation of the repaired host that wants to know, which a host's {@link Kind#EMPTY}
 *     repeats; else 0
 */
@NullMarked
public record Replacement(Route route, long term, Kind kind, long replaces) implements Message {
  /** What is said. */
  public enum Kind {
    /** A new data directory received a leader's message that was meant for its predecessor. */
    REQUEST,
    /** A follower lacks entries that it acknowledged to this leader. */
    LOST_ENTRIES,
    /** A new data directory asks another founder whether the group has any history. */
    QUERY,
    /** The answer to a query, sent only by a founder that has never held an entry. */
    EMPTY
  }

  @Override
  public MessageType type() {
    return MessageType.REPLACEMENT;
  }
}
