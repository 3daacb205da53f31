// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import org.jspecify.annotations.NullMarked;

/**
 * The caller that a session or a key belongs to, as the log and the session table store it. It has
 * the components of the API's {@code Session.Owner}.
 */
@NullMarked
record SessionOwner(long id, int sharePercent, boolean isBound) {
  SessionOwner {
    if (sharePercent < 1 || sharePercent > 100) {
      throw new IllegalArgumentException("sharePercent must be 1 to 100, but is " + sharePercent);
    }
  }

  /** Its part of a limit, rounded down, but at least 1. */
  long shareOf(long limit) {
    return Math.max(1, limit / 100 * sharePercent + limit % 100 * sharePercent / 100);
  }
}
