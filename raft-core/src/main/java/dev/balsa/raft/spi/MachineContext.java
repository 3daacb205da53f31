// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.model.MemberId;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Where a {@link DurableStateMachine} runs. Implemented by the host; safe for any thread. */
@NullMarked
public interface MachineContext {
  /** The id of the cluster. */
  long clusterId();

  /** The id of the group. */
  long group();

  /** This member's id, and the incarnation of its log. */
  MemberId member();

  /** A directory that exists and belongs to this group's database alone. */
  Path directory();

  /**
   * An existing directory for temporary files, which all groups of the host share and which
   * outlives them. Give the files hidden names or unlink them.
   */
  default Path temporaryDirectory() {
    return directory();
  }

  /**
   * Whether this member runs with the option {@code strict}. That may refuse a start, but must not
   * decide what a command does, because other members may run without it. While {@link
   * DurableStateMachine#open} runs, it is also false if the database is rebuilt for an existing
   * group, or if the cluster is known to run without strict mode.
   */
  default boolean isStrict() {
    return false;
  }

  /**
   * Reports a failure of the database that the host cannot see, as in a query. The host acts on a
   * {@link CorruptDataException} or {@link TransientStorageException} as if {@code apply} had
   * thrown it. A query that throws after it has reported the latter is refused with {@code
   * RESTORING}, so that its caller can retry.
   */
  default void reportFailure(IOException failure) {}

  /**
   * A short text that names the cluster and the group, the same on all members. Store it in the
   * database, and pass it to {@link #checkOwner} at each start.
   */
  default String owner() {
    return "cluster " + Long.toHexString(clusterId()) + " group " + Long.toUnsignedString(group());
  }

  /**
   * Refuses a database of another cluster or group. The host checks {@link #directory} itself, so
   * this is for a database that is elsewhere, or that operators copy without the directory around
   * it. Call it in {@link DurableStateMachine#open}, then store {@link #owner}: when a cluster is
   * founded on existing data, any earlier owner is accepted, and after an offline recovery the
   * former cluster is.
   *
   * <p>A restored or copied group also accepts the first owner that is checked after it has
   * installed a checkpoint. So call this in {@link DurableStateMachine#install} too, with the
   * checkpoint's owner. Otherwise a database that is exchanged before the next start is accepted.
   *
   * @param stored what the database holds; null or empty for a new one
   * @throws IllegalStateException if it names another owner
   */
  default void checkOwner(@Nullable String stored) {
    if (stored != null && !stored.isEmpty() && !stored.equals(owner())) {
      throw new IllegalStateException(
          "the database belongs to "
              + stored
              + ", but the log belongs to "
              + owner()
              + "; give this member its own database, or an empty one");
    }
  }
}
