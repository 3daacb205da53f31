// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.request.SnapshotAsk;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.service.control.MachineFacts;
import dev.balsa.raft.service.control.TypedControl;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes a snapshot when the application version has risen. An older binary then fails in its start
 * call, instead of later, when it replays the version entry. It also takes one when the group's
 * facts have changed, so that no start or new member meets the old ones.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class VersionSnapshot implements GroupPart {
  private final TypedControl control;
  private final Consumer<SnapshotAsk> snapshots;
  private final @Nullable MachineFacts facts;

  /** Whether this member may run with facts that the group has yet to record. */
  private final boolean awaitsFacts;

  private int stored;
  private long storedFacts;

  public VersionSnapshot(
      TypedControl control, Consumer<SnapshotAsk> snapshots, boolean isAccepting) {
    this.control = control;
    this.snapshots = snapshots;
    this.stored = control.version();
    this.facts = control.facts().orElse(null);
    this.awaitsFacts = facts != null && isAccepting;
    this.storedFacts = factsChangedAt();
  }

  private long factsChangedAt() {
    return facts == null ? 0 : facts.changedAt();
  }

  @Override
  public boolean hasWork() {
    return stored < control.supportedVersion() || awaitsFacts;
  }

  @Override
  public void beforeTick() {
    if (control.version() > stored || factsChangedAt() > storedFacts) {
      stored = control.version();
      storedFacts = factsChangedAt();
      RequestGate own = new RequestGate(1, 0);
      if (own.maybeEnter(0)) {
        snapshots.accept(new SnapshotAsk(own, new CompletableFuture<>()));
      }
    }
  }
}
