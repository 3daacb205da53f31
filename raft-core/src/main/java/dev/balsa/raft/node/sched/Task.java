// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

/**
 * Something for an agent to do. Its own link in the {@link Mailbox} that it waits in, so that
 * handing over allocates nothing more; hence in one mailbox at a time.
 */
public abstract class Task extends BatchQueue.Item<Task> {
  /** Called by the agent. */
  public abstract void run();

  /** Whether an agent that has other work as well had better leave this to another one. */
  public boolean mayTakeLong() {
    return false;
  }

  /** A task that does this. */
  public static Task of(Runnable action) {
    return new Task() {
      @Override
      public void run() {
        action.run();
      }
    };
  }
}
