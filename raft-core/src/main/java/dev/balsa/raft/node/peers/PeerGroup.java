// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.durable.CheckpointServer;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One group as the transport's threads see it.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface PeerGroup extends GroupHandle {
  GroupAccess access();

  /** The status after the group's last iteration. */
  Status status();

  /** The configuration after the group's last iteration. */
  Membership membership();

  /** Whether this member knows of its removal from the group. */
  default boolean isRemoved() {
    return false;
  }

  /** Throws if this replica must not give its state to a peer. */
  default void requireStateToSupply() throws IOException {}

  /** Null unless the group's state machine is durable. */
  default @Nullable CheckpointServer checkpoints() {
    return null;
  }

  /**
   * Has the group check its snapshot at this index, and replace it if it is corrupt or missing.
   *
   * @param readsAll whether to verify the contents, and not only that the file opens
   */
  default void checkSnapshot(long index, boolean readsAll) {}

  /** The snapshot at this index could not be read for a peer. */
  default void onSnapshotUnreadable(long index) {
    checkSnapshot(index, true);
  }

  /** Has the group look for entries that the log engine has marked as corrupt. */
  default void checkEntries() {}

  /** Fences the replica of this founding, or lifts the fence; see {@link Fences}. */
  default void setSuperseded(Founding founding, boolean isSuperseded) {}

  /** Queues a peer's message for the group; returns false if too many wait already. */
  boolean offer(Message message);
}
