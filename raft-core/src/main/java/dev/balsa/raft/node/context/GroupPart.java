// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import org.jspecify.annotations.NullMarked;

/**
 * One feature of a running group. The group's loop holds its parts in a fixed order and calls each
 * method on those that are subscribed. An iteration in which the group takes part runs as follows:
 *
 * <pre>
 * beforeInputs
 * for each message: intercept, then the core, then onMessage
 * the clients' requests
 * beforeTick
 * if the core or a part is due: the core's tick, then onTick
 * the Ready is carried out: takeOutgoing, onSoftState
 * if the status may have changed: onStatus
 * afterIteration
 * </pre>
 *
 * <p>While a group only replicates commands, the loop unsubscribes each part that {@linkplain
 * #hasWork has no work}. Any other message, request, posted action or change of role or
 * configuration subscribes all parts before they would see it, and so does the next tick. An idle
 * part thus misses only plain replication, and gets the latest status within one tick.
 *
 * <p>An exception fails the group, and no other.
 *
 * <p><b>Threads.</b> Called by the group's loop; must not block. Times are in ticks.
 */
@NullMarked
public interface GroupPart {
  /** The due tick of a part that waits for nothing. */
  long NEVER = Long.MAX_VALUE;

  /** The due tick of a part that needs every tick. */
  long EACH_TICK = -1;

  /**
   * Whether this part must see every iteration now, also those that only forward, append,
   * acknowledge, commit or apply commands. A part that only waits for {@link #dueTick} need not.
   *
   * <p>It must depend only on state of the loop's thread. With assertions enabled, the group fails
   * if it becomes true while the part is unsubscribed; {@link GroupHandle#touch} prevents that.
   */
  default boolean hasWork() {
    return false;
  }

  default void beforeInputs() {}

  /** Sees a peer's message before the core. Returns true to keep it from the core and all parts. */
  default boolean intercept(Message message) {
    return false;
  }

  /** The core has received this message. */
  default void onMessage(Message message) {}

  default void beforeTick() {}

  /**
   * The tick at which {@link #onTick} must be called even if nothing happens. It is read in each
   * iteration that calls this part; after making it earlier at another time, call {@link
   * GroupHandle#touch}.
   */
  default long dueTick() {
    return NEVER;
  }

  /** Also called before {@link #dueTick}, when the core or another part is due. */
  default void onTick(long now) {}

  /**
   * Sees a message of the core that need not wait for the disk. Returns true if this part has sent
   * or dropped it.
   */
  default boolean takeOutgoing(Message message) {
    return false;
  }

  /** This member's role or leader has changed. */
  default void onSoftState(SoftState before, SoftState now) {}

  /** This status has been published. */
  default void onStatus(Status status) {}

  default void afterIteration() {}

  /**
   * Ends everything that waits. Called once, in reverse order. Must give the core no input, because
   * the core may be what failed.
   */
  default void stop() {}
}
