// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

/**
 * Tasks from any thread for one agent, in order of arrival.
 *
 * <p>The agent takes all that waits at once, and is woken only by whoever finds the mailbox empty:
 * a batch costs one wake-up. It has no bound of its own: completions must never be refused, and
 * what clients and peers send is counted before it gets here.
 *
 * <p><b>Threads.</b> {@link #add} by any thread, {@link #takeAll} by one.
 */
public class Mailbox extends BatchQueue<Task> {
  /** Left over by a task that threw. Belongs to whoever takes. */
  private Task rest;

  @Override
  public Task takeAll() {
    Task left = rest;
    rest = null;
    return left == null ? super.takeAll() : left;
  }

  /**
   * Takes and runs all that waits; returns how many there were. If one throws, those behind it stay
   * for the next time: somebody may wait for them.
   */
  public int runAll() {
    int count = 0;
    Task task = takeAll();
    while (task != null) {
      // Read before it runs: it may be on its way to another mailbox afterwards.
      rest = task.next;
      task.next = null;
      task.run();
      Interrupts.clear();
      task = rest;
      count++;
    }
    return count;
  }
}
