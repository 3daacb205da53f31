// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * A reusable task that is in its mailbox at most once, however often it is raised.
 *
 * <p><b>Threads.</b> {@link #raise} by any thread.
 */
@NullMarked
public final class Signal extends Task {
  private final Mailbox mailbox;
  private final Runnable action;
  private final AtomicBoolean isRaised = new AtomicBoolean();

  public Signal(Mailbox mailbox, Runnable action) {
    this.mailbox = mailbox;
    this.action = action;
  }

  /** Makes the action run at least once after this call. */
  public void raise() {
    // A task is its own link, so adding it twice would corrupt the mailbox.
    if (isRaised.compareAndSet(false, true)) {
      mailbox.add(this);
    }
  }

  @Override
  public void run() {
    isRaised.set(false);
    action.run();
  }
}
