// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.service.MachineOwner;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;

/** A member, as its transport sees it. */
public interface TransportOwner extends MachineOwner {
  long id();

  /** The configuration in force. */
  default Membership membership() {
    return Membership.NONE;
  }

  boolean isPaused();

  /** Whether it runs a version that says more in each message than today's. */
  boolean isOfNextVersion();

  /**
   * Does this as the member: if its disk fails under it, the member crashes.
   *
   * @return false if the member is down or paused
   */
  boolean run(Runnable action);

  /** Tells when this run of the member has crashed. */
  void onCrash(Runnable action);

  /** The member's host sends this. */
  default void onSend(long group, Message message) {}

  /** The member's host receives this peer's answer to a query. */
  default void onAnswer(long group, long from) {}

  /**
   * A peer lets this member in.
   *
   * @param knowsBetter whether the peer can know that this is not the member's directory
   */
  default void onLetIn(Observed peer, boolean knowsBetter) {}

  /** A peer refuses this member's handshake. */
  default void onRefused(HandshakeRefusal reason) {}

  /** A peer has closed this member's connection in favor of another process with its id. */
  default void onDisplaced() {}

  /** A member of another cluster has taken this one for one of its own. */
  default void onStrangerLetIn(long stranger) {}
}
