// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Decides where the groups of a backup go in a new cluster. {@code Shards.restore} supplies one.
 * Every host must get the same answer.
 */
@NullMarked
@FunctionalInterface
public interface RestoreLayout {
  /**
   * One group of the new cluster.
   *
   * @param members its first members; the other hosts do not store it
   * @param snapshot replaces the backup's snapshot of an in-memory state, if present
   */
  record Group(Members members, Optional<StateMachine.Snapshot> snapshot) {}

  /** The groups to restore, by id, for a cluster that these hosts found. */
  Map<Long, Group> groups(Members founders) throws IOException;
}
