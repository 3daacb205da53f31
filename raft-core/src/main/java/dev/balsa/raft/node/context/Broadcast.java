// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Delivers host-wide events to every loop, on that loop's thread.
 *
 * <p><b>Threads.</b> Loops subscribe while the host is built; {@link #post} is for any thread.
 */
@NullMarked
public final class Broadcast {
  /** The events that concern all groups of a loop. */
  public interface Receiver {
    /** The transport drops messages to this peer. */
    void onUnreachable(long peer);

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

  private record Subscriber(Mailbox mailbox, Receiver receiver) {}

  private final List<Subscriber> subscribers = new ArrayList<>();

  /** Returns the position of the loop, from 0. */
  public int subscribe(Mailbox mailbox, Receiver receiver) {
    subscribers.add(new Subscriber(mailbox, receiver));
    return subscribers.size() - 1;
  }

  public void post(Consumer<Receiver> event) {
    for (Subscriber each : subscribers) {
      each.mailbox.add(Task.of(() -> event.accept(each.receiver)));
    }
  }
}
