// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.spi.StateMachine;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a state check compare the replicas of a {@link TypedMachine}. The ready-made machines for
 * SQL and RocksDB implement it. Without it, a {@link TypedStateMachine} with a derived state codec
 * is compared too, but a difference is only a warning and makes no replica odd, unless it calls
 * {@link TypedStateMachine#requireEqualState}.
 */
@NullMarked
public interface Checked {
  /**
   * An unchanging view of the state, without the sessions. Equal states must write equal bytes,
   * whatever their history of batches, restarts and installs; the bytes are hashed, never read.
   *
   * <p>Called between two commands, with no pending write. Commands wait for this call, so leave
   * the work to {@code writeTo}, which runs on another thread and may be slowed down or ended by
   * its stream. The view is released before the database is closed or replaced.
   */
  StateMachine.Snapshot canonicalState() throws Exception;
}
