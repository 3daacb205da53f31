// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import org.jspecify.annotations.NullMarked;

/**
 * A failure of a replica's storage that the replica keeps retrying.
 *
 * @param isDiskFull whether more disk space ends it
 * @param detail what has failed, without any data of clients
 */
@NullMarked
public record StorageFault(Step step, boolean isDiskFull, String detail) {
  /** What the replica cannot do, the most severe first. */
  public enum Step {
    /** Receive the leader's state. Until then it stores no new entries. */
    FETCH,
    /** Replace its database by the received one. */
    INSTALL,
    /** Apply its log. */
    APPLY,
    /** Make a checkpoint for another member. It still serves. */
    SUPPLY
  }
}
