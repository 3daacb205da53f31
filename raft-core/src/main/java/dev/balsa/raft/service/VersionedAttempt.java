// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftNode;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Makes an attempt only if the group uses the application version that its command needs. In the
 * log, the command would stop every member that still runs older code.
 *
 * <p><b>Threads.</b> As {@link Call}.
 */
@NullMarked
record VersionedAttempt<R>(Call.Attempt<R> attempt, String commandType, int required)
    implements Call.Attempt<R> {
  @Override
  public CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node) {
    if (node.applicationVersion() >= required) {
      return attempt.make(node);
    }
    // This member may not have applied the raise yet.
    return node.readIndex()
        .thenCompose(
            index ->
                node.applicationVersion() >= required
                    ? attempt.make(node)
                    : CompletableFuture.completedFuture(rejected(node, index)));
  }

  private Applied<R> rejected(RaftNode<?> node, long index) {
    String why =
        "this %s needs application version %s, but group %s uses version %s; upgrade all members, then raise the version"
            .formatted(commandType, required, node.group(), node.applicationVersion());
    return Applied.rejected(
        new RejectedException(RejectedException.Reason.VERSION_TOO_LOW, why), index, null);
  }

  @Override
  public boolean renew(RejectedException rejection, long index, boolean maybeApplied) {
    return attempt.renew(rejection, index, maybeApplied);
  }
}
