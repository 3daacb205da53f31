// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces the heartbeats of all sleeping groups of one event loop. It belongs to no group and no
 * term, and confirms no read. Hosts exchange it; a {@code RawNode} ignores it.
 *
 * @param route sender and receiver
 * @param bootEpoch the sender's boot epoch
 * @param loop the sending event loop, from 0
 * @param loops how many event loops the sender has
 * @param sequence how many revocations this loop has issued since it started
 * @param revoked the group ids of the latest revocations, oldest first; the last has number {@code
 *     sequence}. Such a group has stopped at the sender, or changed its term, leader or
 *     configuration there, so the receiver's replica must wake
 * @param needsReply whether the receiver should send host heartbeats too
 */
@NullMarked
public record HostHeartbeat(
    Route route,
    long bootEpoch,
    int loop,
    int loops,
    long sequence,
    List<Long> revoked,
    boolean needsReply)
    implements Message {
  /** The most revocations in one message. */
  public static final int MAX_REVOKED = 1_024;

  /** Copies the list; throws {@link IllegalArgumentException} if it is over the limit. */
  public HostHeartbeat {
    if (revoked.size() > MAX_REVOKED) {
      throw new IllegalArgumentException(
          revoked.size() + " revocations in one host heartbeat; at most " + MAX_REVOKED);
    }
    revoked = List.copyOf(revoked);
  }

  @Override
  public MessageType type() {
    return MessageType.HOST_HEARTBEAT;
  }

  /** Always 0. */
  @Override
  public long term() {
    return 0;
  }
}
