// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Delivers host-wide events to every loop, on that loop's thread.
 *
 * <p><b>Threads.</b> Loops subscribe while the host is built; any thread may post.
 */
@NullMarked
public final class Broadcast {
  /** The events that concern all groups of a loop. */
  public interface Receiver {
    /** The transport drops messages to this peer. */
    void onUnreachable(long peer);

    /** A connection to or from this peer has ended, and its last messages may be lost. */
    void onConnectionLost(long peer);

    /** This peer's process has ended. */
    void onGone(long peer);

    /** An event loop of a peer is alive. */
    void onHostHeartbeat(HostHeartbeat beat);

    /** The disk has no space for commands, or has some again. */
    void onStorageFull(boolean full);

    /** The disk will be full soon, or no longer. */
    void onSpaceLow(boolean low);

    /** All groups together have passed {@code snapshotEveryBytes}. */
    void onBudgetExceeded();

    /** The {@link OwnDirectory} has another state, or has failed to store it. */
    void onDirectoryChanged();
  }

  private record Subscriber(Mailbox mailbox, Receiver receiver, AtomicBoolean hasBudgetEvent) {}

  private final List<Subscriber> subscribers = new ArrayList<>();

  /** Returns the position of the loop, from 0. */
  public int subscribe(Mailbox mailbox, Receiver receiver) {
    subscribers.add(new Subscriber(mailbox, receiver, new AtomicBoolean()));
    return subscribers.size() - 1;
  }

  public void post(Consumer<Receiver> event) {
    for (Subscriber each : subscribers) {
      each.mailbox.add(Task.of(() -> event.accept(each.receiver)));
    }
  }

  /**
   * Posts {@link Receiver#onBudgetExceeded} to the loops that have none waiting. The event visits
   * every group, and until it has, each group's write can pass the limit again.
   */
  public void postBudgetExceeded() {
    for (Subscriber each : subscribers) {
      if (each.hasBudgetEvent.compareAndSet(false, true)) {
        each.mailbox.add(
            Task.of(
                () -> {
                  // Before the visit, which may miss what happens during it.
                  each.hasBudgetEvent.set(false);
                  each.receiver.onBudgetExceeded();
                }));
      }
    }
  }
}
