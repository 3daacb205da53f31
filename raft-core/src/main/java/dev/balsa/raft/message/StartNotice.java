// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import org.jspecify.annotations.NullMarked;

/**
 * Announces that this run of a member is about to vote or acknowledge. From then on peers refuse
 * copies of its directory that do not descend from this start. It belongs to no group, and is sent
 * only to peers whose handshake states a {@linkplain dev.balsa.raft.spi.Transport.Handshake#stage
 * stage}.
 *
 * @param route sender and receiver
 * @param bootEpoch the number of the start
 * @param bootMark its random number
 */
@NullMarked
public record StartNotice(Route route, long bootEpoch, long bootMark) implements Message {
  @Override
  public MessageType type() {
    return MessageType.START_NOTICE;
  }

  /** Always 0. */
  @Override
  public long term() {
    return 0;
  }
}
