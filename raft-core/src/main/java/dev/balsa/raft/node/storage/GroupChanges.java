// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The log worker's part in creating and deleting groups: it runs steps between two submissions, and
 * writes all changes that wait with one sync.
 *
 * <p><b>Threads.</b> The public methods are for any thread, the others for the log worker.
 */
@NullMarked
public final class GroupChanges {
  /** Keeps a submission within the space that is reserved on a full disk. */
  private static final int MAX_PER_SUBMISSION = 1_024;

  private record Change(GroupChange change, Runnable onDurable, Consumer<Throwable> onFailed) {}

  private final HostContext context;

  /** Taken from the mailbox and not run yet, oldest first. */
  private final ArrayDeque<Step> steps = new ArrayDeque<>();

  private final ArrayDeque<Change> waiting = new ArrayDeque<>();
  private final List<Change> submitted = new ArrayList<>();

  GroupChanges(HostContext context) {
    this.context = context;
  }

  /**
   * Runs an action while nothing is submitted: after the writes that were handed over before,
   * unless those wait for disk space.
   */
  public void between(Runnable action) {
    context.writes.add(new Step(action));
  }

  /** Writes a change; the log worker then calls one of the two. */
  public void submit(GroupChange change, Runnable onDurable, Consumer<Throwable> onFailed) {
    between(() -> waiting.add(new Change(change, onDurable, onFailed)));
  }

  private final class Step extends Task {
    private final Runnable action;

    Step(Runnable action) {
      this.action = action;
    }

    @Override
    public void run() {
      // Otherwise it has overtaken already.
      if (equals(steps.peek())) {
        steps.remove();
        action.run();
      }
    }
  }

  void onTaken(Task task) {
    if (task instanceof Step step) {
      steps.add(step);
    }
  }

  /** Writes are held back, and a deletion may be what frees the space for them. */
  void overtake() {
    while (!steps.isEmpty()) {
      steps.element().run();
    }
  }

  boolean isDue() {
    return !waiting.isEmpty();
  }

  /** Returns null if all that were due have been refused. */
  LogEngine.@Nullable Submission begin(boolean mayWrite, boolean isFull) throws IOException {
    while (!waiting.isEmpty() && submitted.size() < MAX_PER_SUBMISSION) {
      Change next = waiting.remove();
      if (!mayWrite || (isFull && next.change.first() != null)) {
        Refusal.Reason why = mayWrite ? Refusal.Reason.STORAGE_FULL : Refusal.Reason.STOPPED;
        next.onFailed.accept(new RefusedException(new Refusal(why, 0)));
      } else {
        submitted.add(next);
      }
    }
    if (submitted.isEmpty()) {
      return null;
    }
    context.metrics.syncs.add(1);
    return context.storage.submitChanges(submitted.stream().map(Change::change).toList());
  }

  /** The last submission, of whatever kind, has ended. */
  void onEnded(boolean isDurable) {
    for (Change change : submitted) {
      if (isDurable) {
        change.onDurable.run();
      } else {
        change.onFailed.accept(
            new OutcomeUnknownException(
                "the host stopped while it wrote the change of group " + change.change.group()));
      }
    }
    submitted.clear();
  }
}
