// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

/**
 * A state machine's result, and where in the log its command stands.
 *
 * @param index the command's index
 * @param result the machine's own result, may be null
 */
public record Applied<R>(long index, R result) {
  /** Asked for each command: what a record has of itself takes a microsecond. */
  @Override
  public String toString() {
    return result + " at " + index;
  }
}
