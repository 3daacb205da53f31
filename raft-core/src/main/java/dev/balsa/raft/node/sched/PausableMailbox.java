// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import org.jspecify.annotations.NullMarked;

/**
 * One group's share of a mailbox that others use too. A task can have another agent make a slow
 * call; this group's later tasks then wait for that call, and those of the others do not.
 *
 * <p><b>Threads.</b> {@link #add} by any thread, {@link #runAside} by a task of this mailbox.
 */
@NullMarked
public final class PausableMailbox extends Mailbox {
  private final Mailbox shared;

  // Only tasks of the shared mailbox touch these, one at a time.
  private final TaskQueue held = new TaskQueue();
  private boolean isPaused;

  public PausableMailbox(Mailbox shared) {
    this.shared = shared;
  }

  @Override
  public void add(Task task) {
    shared.add(
        new Task() {
          @Override
          public void run() {
            if (isPaused) {
              held.add(task);
            } else {
              task.run();
            }
          }

          @Override
          public boolean mayTakeLong() {
            // The task may ask the state machine, which another thread is using.
            return !isPaused && task.mayTakeLong();
          }
        });
  }

  /**
   * Runs {@code call} on {@code worker}, and {@code then} as the next task of this mailbox. It must
   * be the last thing that the current task does.
   */
  public void runAside(Mailbox worker, Runnable call, Runnable then) {
    isPaused = true;
    worker.add(
        Task.of(
            () -> {
              try {
                call.run();
              } finally {
                shared.add(new Resume(then));
              }
            }));
  }

  private final class Resume extends Task {
    private final Runnable then;

    Resume(Runnable then) {
      this.then = then;
    }

    @Override
    public void run() {
      isPaused = false;
      try {
        then.run();
        while (!isPaused && !held.isEmpty()) {
          held.poll().run();
          Interrupts.clear();
        }
      } finally {
        if (!isPaused && !held.isEmpty()) {
          // A task threw. Those behind it complete futures, and must still run in order.
          isPaused = true;
          shared.add(new Resume(() -> {}));
        }
      }
    }

    @Override
    public boolean mayTakeLong() {
      return true;
    }
  }
}
