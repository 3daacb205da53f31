// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.spi.Diagnosis;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;

/**
 * The cluster refuses this member's directory for good: it is among the causes with which {@link
 * RaftNode#terminated} ends then.
 */
public final class PeerRefusalException extends IllegalStateException implements Diagnosis {
  private static final long serialVersionUID = 1;

  private final HandshakeRefusal reason;
  private final boolean isRepairedByRestart;
  private final String finding;

  /** A refusal for this reason, with a message that names the remedy. */
  public PeerRefusalException(HandshakeRefusal reason, String message) {
    this(reason, message, false);
  }

  /** The same, stating {@link #isRepairedByRestart}. */
  public PeerRefusalException(
      HandshakeRefusal reason, String message, boolean isRepairedByRestart) {
    this(reason, message, message, isRepairedByRestart);
  }

  /** A refusal whose message has general advice, which {@code finding} leaves out. */
  public PeerRefusalException(HandshakeRefusal reason, String message, String finding) {
    this(reason, message, finding, false);
  }

  private PeerRefusalException(
      HandshakeRefusal reason, String message, String finding, boolean isRepairedByRestart) {
    super(message);
    this.finding = finding;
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

  @Override
  public String finding() {
    return finding;
  }

  /** What the peers have said. */
  public HandshakeRefusal reason() {
    return reason;
  }
}
