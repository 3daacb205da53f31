// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The faults and operations that a report counts, each when it has taken effect. */
@NullMarked
enum Event {
  KILL,
  POWER_LOSS,
  CLUSTER_POWER_LOSS,
  PARTITION,
  MESSAGE_LOSS,
  MESSAGE_DELAY,
  PAUSE,
  EMPTY_DISK,
  CLOCK_AHEAD,
  CLOCK_BEHIND,
  DATABASE_CRASH,
  TORN_DATABASE_WRITE,
  CREATE,
  MOVE,
  MOVE_BACK,
  CANCEL_MOVE,
  DELETE,
  ADD_HOST,
  DRAIN,
  REMOVE_HOST,
  SNAPSHOT_INSTALL,
  UPGRADE,
  ROLLBACK,
  EARLY_RAISE,
  RAISE,
  OLD_BINARY;

  boolean isInjected() {
    return compareTo(DATABASE_CRASH) <= 0;
  }

  boolean needsDatabase() {
    return this == DATABASE_CRASH || this == TORN_DATABASE_WRITE;
  }

  boolean needsUpgrade() {
    return compareTo(UPGRADE) >= 0;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
