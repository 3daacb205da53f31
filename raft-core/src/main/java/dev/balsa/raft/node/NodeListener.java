// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.SoftState;

/**
 * Is told what happens in a host, for people and their tools.
 *
 * <p><b>Threads.</b> Called by the group's loop, {@link #onFatal} by the first one, and {@link
 * #onLeaderReady} and {@link #onLeaderLost} by the apply worker; must not block. An exception stops
 * the group that it concerns, unless a method says otherwise.
 */
public interface NodeListener {
  /** A listener that does not care. */
  NodeListener NONE = new NodeListener() {};

  /** This member's role, or the leader that it knows of, has changed. */
  default void onSoftState(long group, long term, SoftState state) {}

  /**
   * This member leads {@code term} and has applied the term's first entry, and so everything that
   * earlier leaders committed. Called by the apply worker between two batches: it may read the
   * state machine and call {@link RaftNode#proposeAsLeader}, but not wait for a future. It can come
   * before {@code start} or {@code group} has returned the node, and before the future of {@code
   * groupAsync} or {@code joinAsync} completes; pass the node to the listener through a future that
   * exists before that call. A term that ends sooner gets neither callback.
   *
   * <p>An exception is logged and counted in {@link HostMetrics#leaderCallbackFailures}. The member
   * then calls {@link #onLeaderLost} and transfers leadership; an only voter begins a new term. If
   * this call fails again, the member first waits 2, 4 and up to 32 election timeouts. The group
   * serves requests meanwhile.
   */
  default void onLeaderReady(long group, long term) {}

  /**
   * Follows each {@link #onLeaderReady} exactly once, before the group's next one: when this member
   * steps down or is removed, and when the group or its host stops or fails. Called by the apply
   * worker before {@link RaftNode#terminated} completes; after {@link RaftHost#abort}, by its
   * executor, when the state machine may still be in use. It also follows an {@code onLeaderReady}
   * that has thrown, so it must cope with work that was only partly started. An exception is logged
   * and counted, and otherwise ignored.
   */
  default void onLeaderLost(long group, long term) {}

  /** Another configuration is in force. */
  default void onMembership(long group, Membership membership) {}

  /**
   * This member has been removed from the group, by this configuration, which is committed. It
   * takes part in nothing any more, and its data is of no further use, unless the same member is
   * added again. {@link RaftNode#stopGroup} stops it without stopping its host.
   *
   * <p>Told again at each start, because that is how its log ends: also to a member that was added
   * again meanwhile, if it starts with its old directory and no peer reaches it for three election
   * timeouts. Do not stop that member; {@link RaftNode#state} returns to {@code RUNNING} when a
   * leader reaches it.
   */
  default void onRemoved(long group, Membership membership) {}

  /** A peer's message was dropped because it contradicts certain knowledge. */
  default void onViolation(long group, PeerViolation violation) {}

  /** A snapshot taken here is durable, and the log was compacted below it. */
  default void onSnapshotTaken(long group, SnapshotMetadata snapshot) {}

  /** A leader's snapshot has replaced log and state. Not called if the restore fails. */
  default void onSnapshotInstalled(long group, SnapshotMetadata snapshot) {}

  /**
   * Corrupt or missing data was found, or its repair has advanced or ended. Called by the first
   * loop; an exception is logged and ignored.
   */
  default void onRepair(RepairStatus repair) {}

  /**
   * One group has stopped by itself, for this reason; the others go on. Told once, and also for
   * each entry at which it {@linkplain RaftNode#haltedEntry halts}.
   */
  default void onGroupFailed(long group, Throwable cause) {}

  /** A halted group for which {@link #onGroupFailed} was called runs again. */
  default void onGroupResumed(long group) {}

  /** The host stops by itself, for this reason. Told once. */
  default void onFatal(Throwable cause) {}
}
