// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.message;

import org.jspecify.annotations.NullMarked;

/**
 * Announces that this run of a member is about to vote or acknowledge. From then on peers refuse
 * copies of its directory that do not descend from this start. It belongs to no group, and is sent
 * only to peers whose handshake states a stage ({@code Transport.Handshake.stage}).
 *
 * @param route sender and receiver
 * @param bootEpoch the number of the start
 * @param bootMark its random number
 * @param levelInUse the highest feature level of the sender's groups, or -1 if none has one yet.
 *     The notice is repeated to update it
 */
@NullMarked
public record StartNotice(Route route, long bootEpoch, long bootMark, int levelInUse)
    implements Message {
  /** The notice of a member without a feature level in use. */
  public StartNotice(Route route, long bootEpoch, long bootMark) {
    this(route, bootEpoch, bootMark, -1);
  }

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
