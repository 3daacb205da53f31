// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

/** Whether one member of one group takes part. */
public enum NodeState {
  /** It takes part, or waits to be admitted. */
  RUNNING,
  /**
   * It has been removed from the group, and knows it for certain. It refuses commands, linearizable
   * reads and waiting reads. It still answers {@linkplain RaftNode#readLocally local reads} from
   * its last state, which gets no further writes, and a peer can still fetch that state. See {@link
   * NodeListener#onRemoved} for when to stop it.
   */
  REMOVED,
  /**
   * It has stopped by itself, and acknowledges nothing any more: its state machine threw, what the
   * log holds cannot be read, or the whole host failed. {@link RaftNode#terminated} tells why. A
   * {@linkplain RaftNode#haltedEntry halted} replica is in this state too, but still takes part in
   * Raft, and runs again when its entry is skipped.
   */
  FAILED,
  /** It has been closed, or is about to be. */
  STOPPED
}
