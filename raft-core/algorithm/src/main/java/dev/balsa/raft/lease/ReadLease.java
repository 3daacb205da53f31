// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.lease;

import org.jspecify.annotations.NullMarked;

/**
 * A leader's permission to serve linearizable reads without asking its peers. Immutable.
 *
 * @param index what must be applied before such a read runs
 * @param endNanos the reading of the leader's monotonic clock at which it ends
 */
@NullMarked
public record ReadLease(long index, long endNanos) {
  /** Whether it covers a read. The clock must have been read after that read was requested. */
  public boolean isValidAt(long nowNanos) {
    return nowNanos - endNanos < 0;
  }
}
