// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.WorkerAgent;
import dev.balsa.raft.node.sched.Interrupts;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.sched.TaskQueue;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies what is committed, and ends all futures: so what users hang on them never runs in the
 * midst of a turn of the loop.
 *
 * <p>Where the loop's thread turns it as well, a task that may take long is left to the worker that
 * reads the log for others: heartbeats could not wait for it. Everything behind it does.
 */
public final class ApplyWorker extends WorkerAgent {
  private final HostContext context;
  private final List<ApplyReporter> toReport = new ArrayList<>();
  private final TaskQueue waiting = new TaskQueue();

  /** Another worker has a task of this one, and whatever belongs to this one's thread. */
  private boolean isLent;

  public ApplyWorker(HostContext context) {
    super("apply", context.applies, context);
    this.context = context;
  }

  /** This group has applied something. Called in the course of a turn of this worker. */
  void reportLater(ApplyReporter reporter) {
    if (context.applyPool == null) {
      toReport.add(reporter);
    } else {
      // The caller is a thread of the pool, and this worker is never run.
      reporter.report();
    }
  }

  @Override
  public int work() {
    int count = take();
    while (!isLent && !waiting.isEmpty()) {
      Task task = waiting.poll();
      if (context.options.applyOnLoop() && task.mayTakeLong()) {
        lend(task);
      } else {
        task.run();
        Interrupts.clear();
      }
    }
    if (!isLent) {
      report();
    }
    return count;
  }

  /** Empties the mailbox, also while nothing may be done: who finds it empty wakes this worker. */
  private int take() {
    int count = 0;
    Task task = context.applies.takeAll();
    while (task != null) {
      Task following = task.next;
      if (task instanceof Return) {
        isLent = false;
      } else {
        waiting.add(task);
      }
      task = following;
      count++;
    }
    return count;
  }

  private void lend(Task task) {
    isLent = true;
    context.fetches.add(
        Task.of(
            () -> {
              try {
                task.run();
              } finally {
                // Whatever became of it: nobody else ends the futures when the host then stops.
                context.applies.add(new Return());
              }
            }));
  }

  private void report() {
    for (int i = 0; i < toReport.size(); i++) {
      toReport.get(i).report();
    }
    toReport.clear();
  }

  /** What was lent has been done. */
  private static final class Return extends Task {
    @Override
    public void run() {
      throw new IllegalStateException("nobody waits for it");
    }
  }
}
