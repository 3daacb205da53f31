// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.control;

import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.request.SnapshotAsk;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.spi.MachineControl;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Takes a snapshot when the application version has risen. An older binary then fails in its start
 * call, instead of later, when it replays the version entry.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class VersionSnapshot implements GroupPart {
  private final MachineControl control;
  private final Consumer<SnapshotAsk> snapshots;
  private int stored;

  public VersionSnapshot(MachineControl control, Consumer<SnapshotAsk> snapshots) {
    this.control = control;
    this.snapshots = snapshots;
    this.stored = control.version();
  }

  @Override
  public boolean hasWork() {
    return stored < control.supportedVersion();
  }

  @Override
  public void beforeTick() {
    if (control.version() > stored) {
      stored = control.version();
      RequestGate own = new RequestGate(1, 0);
      if (own.maybeEnter(0)) {
        snapshots.accept(new SnapshotAsk(own, new CompletableFuture<>()));
      }
    }
  }
}
