// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of a group (requests, snapshots, log writes, apply) may ask of its event loop.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise.
 */
@NullMarked
public interface GroupHandle {
  /** For any thread. */
  GroupHealth health();

  /** For any thread. */
  default long id() {
    return health().id();
  }

  /** See {@link GroupHealth#applies}. For any thread. */
  default Mailbox applies() {
    return health().applies();
  }

  /** Whether the group has stopped. For any thread. */
  boolean isStopped();

  /** Whether its core must not be called: it has stopped or failed. For any thread. */
  default boolean isOut() {
    return isStopped() || health().hasFailed();
  }

  /** What the replica may do. For any thread. */
  default ReplicaCondition condition() {
    return health().condition().with(Limit.STOPPED, isStopped());
  }

  /** Why the {@link #condition} refuses this use; null if it does not. For any thread. */
  default @Nullable Refusal refusalOf(Use use) {
    return health().refusal(condition().refusing(use), 0);
  }

  /** Runs a task on the group's loop. For any thread. */
  void post(Task task);

  /** Makes the group take part in an iteration. {@link GroupCore} does that for its inputs. */
  void touch();

  /** Has the next iteration call all parts. {@link #touch} and posted actions do that as well. */
  default void subscribeParts() {}

  /** The loop's time in ticks, this iteration's tick included. */
  long ticks();

  /**
   * Runs an action on the group's loop, unless the group has stopped by then. An exception fails
   * this group only. For any thread.
   */
  default void post(Runnable action) {
    post(GroupTask.of(this, action));
  }

  /** Fails the group because its own code has thrown. */
  default void broke(Throwable cause) {
    health().fail("a NodeListener, the core or the host threw", cause);
  }
}
