// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.GroupTask;
import dev.balsa.raft.node.context.HeapViews;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives a group's loop the applied index, and views of the state at that index.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
public final class ApplyReporter {
  final BatchSlicer slicer = new BatchSlicer();

  private final HostContext context;
  private final GroupHandle group;
  private final GroupHealth health;
  private final GroupMachine<?> machine;
  private final LongConsumer onApplied;
  private boolean isReportDue;

  /** The last view of an in-memory state; null if none was taken. */
  private @Nullable SnapshotView view;

  /** The loop calls {@code onApplied}. */
  public ApplyReporter(
      HostContext context, GroupHandle group, GroupMachine<?> machine, LongConsumer onApplied) {
    this.context = context;
    this.group = group;
    this.health = group.health();
    this.machine = machine;
    this.onApplied = onApplied;
  }

  /** Sets the applied index, which is reported once for all that an iteration has applied. */
  void onAppliedTo(long index) {
    machine.onAppliedTo(index);
    if (!isReportDue) {
      isReportDue = true;
      machine.worker.reportLater(this);
    }
  }

  void report() {
    isReportDue = false;
    reportApplied();
  }

  /** Reports the applied index at once: the core does not compact what it has not heard of. */
  public void reportApplied() {
    slicer.onReported();
    long index = machine.highestApplied();
    group.post(
        new GroupTask(group) {
          @Override
          public void act() {
            onApplied.accept(index);
          }
        });
  }

  /**
   * Takes a view of the state, and hands it to the loop with the index it stands for. The loop
   * calls {@code onRefused} instead if the state must not be stored.
   */
  public void takeSnapshot(
      HeapViews views,
      BiConsumer<Long, StateMachine.Snapshot> onViewed,
      Consumer<Throwable> onRefused) {
    if (health.hasFailed()) {
      return;
    }
    if (!health.suspension().isStateIntact()) {
      // It may hold a part of the failed command.
      group.post(() -> onRefused.accept(new IOException("this replica has stopped applying")));
      return;
    }
    try {
      long before = context.clock.nanoTime();
      SnapshotView snapshot = new SnapshotView(machine.stateMachine.snapshot());
      views.onViewed(machine.control() == null ? "snapshot()" : "state()", before);
      view = snapshot;
      long index = machine.applied();
      group.post(
          () -> {
            // What this turn has applied is told only when it ends. A small state could be written
            // before that, and the core does not compact what it has not heard of.
            onApplied.accept(index);
            onViewed.accept(index, snapshot);
          });
    } catch (Throwable e) {
      health.fail(
          "the state machine could not be viewed for a snapshot at index " + machine.applied(), e);
    }
  }

  void releaseView() {
    if (view != null) {
      view.release();
    }
  }
}
