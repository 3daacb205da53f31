// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import org.jspecify.annotations.NullMarked;

/**
 * Stops or restarts the heartbeats of an idle group. Hosts exchange it; a {@code RawNode} ignores
 * it.
 *
 * @param route sender and receiver
 * @param term the sender's term
 * @param kind what the sender asks or reports
 * @param index the sender's last log index
 * @param bootEpoch the sender's boot epoch
 * @param loop the event loop that runs the group at the sender
 * @param sequence that loop's {@link HostHeartbeat#sequence()}, by which a delayed message is
 *     recognized
 */
@NullMarked
public record Sleep(
    Route route, long term, Kind kind, long index, long bootEpoch, int loop, long sequence)
    implements Message {
  /** The steps of the protocol. */
  public enum Kind {
    /** The leader asks a follower to stop its election timer. */
    OFFER,
    /** The follower has stopped it. */
    ACCEPT,
    /** The follower has restarted it and needs heartbeats. */
    WAKE
  }

  @Override
  public MessageType type() {
    return MessageType.SLEEP;
  }
}
