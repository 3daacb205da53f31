// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

/**
 * The leader asks the receiver to campaign at once (dissertation, section 3.10).
 *
 * @param route sender and receiver
 * @param term the leader's term
 * @param isPinned whether the receiver's host is to leave the new leadership in place for a while.
 *     The core neither sets nor reads it
 */
public record TimeoutNow(Route route, long term, boolean isPinned) implements Message {
  /** A request that is not pinned. */
  public TimeoutNow(Route route, long term) {
    this(route, term, false);
  }

  @Override
  public MessageType type() {
    return MessageType.TIMEOUT_NOW;
  }
}
