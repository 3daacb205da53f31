// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Proposes new limits in the entry kind that the group's feature level allows. A member that lags
 * or has just restarted may not know the level, so it catches up before it chooses the old kind.
 *
 * <p><b>Threads.</b> As {@link Call}.
 *
 * @param <R> the type of the results
 */
@NullMarked
final class LimitsAttempt<R> implements Call.Attempt<R> {
  /** More than one read is needed only while a configuration is uncommitted. */
  private static final int MAX_READS = 250;

  private static final Duration PAUSE = Duration.ofMillis(20);

  private final SessionLimits limits;

  LimitsAttempt(SessionLimits limits) {
    this.limits = limits;
  }

  @Override
  public CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node) {
    return make(node, 0);
  }

  private CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node, int reads) {
    Status status = node.status();
    if (Operation.hasLevelTwo(status)) {
      return node.proposeNoCopy(Operation.CODEC.encode(new Operation.RestampingLimits(limits)));
    }
    if (reads > 0 && status.membership().featureLevel() < 2) {
      return node.proposeNoCopy(Operation.CODEC.encode(new Operation.Limits(limits)));
    }
    if (reads == MAX_READS) {
      // The old kind could expire keys early, which level 2 rules out.
      return CompletableFuture.failedFuture(
          new RefusedException(
              new Refusal(
                  Refusal.Reason.CHANGE_PENDING,
                  status.leader(),
                  "change the limits after the membership change has committed")));
    }
    CompletableFuture<Long> read =
        reads == 0 ? node.readIndex() : node.after(PAUSE).thenCompose(none -> node.readIndex());
    return read.thenCompose(index -> make(node, reads + 1));
  }
}
