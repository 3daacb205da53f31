// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.load.Origin;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.codec.Encoding;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one {@link TypedClient#proposeOnce} call. Each carries a fence, so that the table
 * rejects it if its key may have expired during the call. The first needs one too: it can be
 * delayed until a retry has run and its key has expired.
 *
 * <p><b>Threads.</b> As {@link Call}.
 *
 * @param <R> the type of the results
 */
@NullMarked
final class KeyedAttempts<R> implements Call.Attempt<R> {
  private final Operation.Keyed command;
  private final @Nullable SessionOwner owner;
  private final Origin origin;
  private final NanoClock clock;
  private final long startNanos;

  /** No attempt of this call is applied at or below this index. */
  private long fence;

  KeyedAttempts(
      Operation.Keyed command,
      @Nullable SessionOwner owner,
      Origin origin,
      RaftNode<Applied<R>> first) {
    Encoding.bytes(out -> Encoding.writeString(command.key(), out)); // throws for a malformed key
    this.command = command;
    this.owner = owner;
    this.origin = origin;
    this.clock = RunningNode.of(first).clock();
    this.startNanos = clock.nanoTime();
    this.fence = first.status().hardState().commit();
  }

  @Override
  public CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node) {
    Operation operation = new Operation.Fenced(fence, command);
    if (owner != null) {
      operation = Operation.owned(owner, operation);
    }
    return RunningNode.of(node)
        .proposeChecked(CheckedEntry.repeatable(Operation.CODEC.encode(operation)), origin);
  }

  /** The fence also rejects calls on a member that lagged, or that only overlap an expiry. */
  @Override
  public boolean renew(RejectedException rejection, long index, boolean maybeApplied) {
    if (rejection.reason() != RejectedException.Reason.SESSION_EXPIRED) {
      return false;
    }
    // An earlier attempt may be among the expired keys. This check does not depend on a clock.
    if (maybeApplied && rejection.expiredKeyIndex > fence) {
      return false;
    }
    // So may the key of another call, which this one repeats.
    if (TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - startNanos) >= rejection.renewMillis) {
      return false;
    }
    fence = index;
    return true;
  }
}
