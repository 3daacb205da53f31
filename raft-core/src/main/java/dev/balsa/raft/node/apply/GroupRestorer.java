// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces the state of a running group's machine with a snapshot from a peer.
 *
 * <p><b>Threads.</b> The group's apply tasks, and their slow calls.
 */
@NullMarked
public final class GroupRestorer {
  private final HostContext context;
  private final GroupHandle group;
  private final GroupHealth health;
  private final GroupMachine<?> machine;
  private final GroupApplier<?> applier;

  /** Whether the last restore has succeeded. */
  private boolean isLoaded;

  public GroupRestorer(
      HostContext context, GroupHandle group, GroupMachine<?> machine, GroupApplier<?> applier) {
    this.context = context;
    this.group = group;
    this.health = group.health();
    this.machine = machine;
    this.applier = applier;
  }

  /**
   * Replaces the machine's state, and has the loop call {@code onRestored} with the size.
   *
   * @param recovers gets a failure, on the thread of the call. Returns true if it has raised the
   *     fence and arranged for another restore; otherwise the group fails
   */
  public void restore(
      SnapshotMetadata snapshot, LongConsumer onRestored, Predicate<Throwable> recovers) {
    if (health.hasFailed() || !applier.onRestoring()) {
      return;
    }
    health.runInstall(() -> load(snapshot.id(), recovers), () -> onLoaded(snapshot, onRestored));
  }

  /** May run beside {@link ApplyReporter#report}, so it leaves the applied index alone. */
  private void load(EntryId snapshot, Predicate<Throwable> recovers) {
    isLoaded = false;
    try {
      long before = context.clock.nanoTime();
      machine.loader.load(snapshot);
      context.metrics.restoreNanos.record(context.clock.nanoTime() - before);
      isLoaded = true;
    } catch (Throwable e) {
      if (!recovers.test(e)) {
        health.fail(GroupMachine.restoreFailure(snapshot), e);
      }
    }
  }

  private void onLoaded(SnapshotMetadata snapshot, LongConsumer onRestored) {
    if (health.hasFailed() || !isLoaded) {
      return;
    }
    health.stateFence().lower();
    context.metrics.snapshotsInstalled.add(1);
    long bytes = machine.restoredBytes();
    group.post(() -> onRestored.accept(bytes));
    machine.given = snapshot.index();
    machine.forgetAppliedEntries();
    applier.onRestored(snapshot.index());
  }
}
