// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import org.jspecify.annotations.NullMarked;

/** Why a leader has no evidence that a follower can help to commit. Reports carry the names. */
@NullMarked
public enum FollowerFault {
  /** It has not answered for several election timeouts, and has stored nothing since then. */
  SILENT,

  /** It answers, but acknowledges none of the entries that it lacks. */
  STUCK,

  /** It has been fetching a snapshot for long. That is a fault only if no bytes arrive. */
  FETCHING
}
