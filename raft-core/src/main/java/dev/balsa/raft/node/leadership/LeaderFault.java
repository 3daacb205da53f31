// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import org.jspecify.annotations.NullMarked;

/** Why a leader gives up leadership. */
@NullMarked
enum LeaderFault {
  STOPPED(0, true, "this member has stopped applying"),
  /** Not pinned, so that priorities apply among the others. */
  ODD(1, false, "a state check has named this member as odd"),
  /** Not pinned: a preferred member gets leadership back when it has caught up. */
  SLOW(2, false, "this member's state machine is behind"),
  NO_SNAPSHOT(3, true, "a follower needs a snapshot that this member cannot make"),
  /** The core transfers for this by itself, but does not check the links of its target. */
  FULL(4, false, "this member's disk is full"),
  /** Not pinned: the next leader confirms this member, which may then lead again. */
  UNCONFIRMED(5, false, "this member's placement is not confirmed");

  /** Part of the peer protocol. */
  final byte code;

  final boolean isPinned;
  final String cause;

  LeaderFault(int code, boolean isPinned, String cause) {
    this.code = (byte) code;
    this.isPinned = isPinned;
    this.cause = cause;
  }
}
