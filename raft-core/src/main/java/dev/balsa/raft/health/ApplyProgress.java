// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import org.jspecify.annotations.NullMarked;

/** How a state machine that is behind gets on. Hosts' reports carry these names. */
@NullMarked
public enum ApplyProgress {
  /** Its replay advances, or its host runs a migration. A restart would begin that again. */
  CATCHING_UP,
  /** It has begun or finished a command or a query within a request timeout. */
  ADVANCING,
  /** It has not, for less than a minute. */
  PAUSED,
  /** It has not for a minute, and is in none: it waits for a thread, or for a callback. */
  STOPPED,
  /** It has been inside one command or query for a minute. */
  BLOCKED
}
