// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.machine;

import org.jspecify.annotations.NullMarked;

/**
 * A database's open transaction. The machine itself commits it before a flush, a checkpoint and a
 * state check. Called between batches, one call at a time with those of the state machine.
 */
@NullMarked
public interface Transactions {
  /**
   * Lets the following batches end without a commit while {@link #uncommittedBytes} is at most
   * this. It is 0 until the first call.
   */
  void commitAbove(long bytes);

  /** The heap, in bytes, that the uncommitted batches hold; 0 only if there are none. */
  long uncommittedBytes();

  /** Commits those batches, unless the last one has failed. It need not sync. */
  void commit() throws Exception;
}
