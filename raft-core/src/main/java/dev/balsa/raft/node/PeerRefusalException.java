// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.spi.Transport.HandshakeRefusal;

/**
 * The cluster refuses this member's directory for good: it is among the causes with which {@link
 * RaftNode#terminated} ends then.
 */
public final class PeerRefusalException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  private final HandshakeRefusal reason;
  private final boolean isRepairedByRestart;

  /** A refusal for this reason, with a message that names the remedy. */
  public PeerRefusalException(HandshakeRefusal reason, String message) {
    this(reason, message, false);
  }

  /** The same, stating {@link #isRepairedByRestart}. */
  public PeerRefusalException(
      HandshakeRefusal reason, String message, boolean isRepairedByRestart) {
    super(message);
    this.reason = reason;
    this.isRepairedByRestart = isRepairedByRestart;
  }

  /**
   * Whether to start the member again, with new state machines and the same directories. That start
   * sets the files aside and repairs the member from its peers. True only with {@link
   * NodeOptions#repair}, only after peers have shown that they no longer need the files, and never
   * twice in a row for one finding.
   */
  public boolean isRepairedByRestart() {
    return isRepairedByRestart;
  }

  /** What the peers have said. */
  public HandshakeRefusal reason() {
    return reason;
  }
}
