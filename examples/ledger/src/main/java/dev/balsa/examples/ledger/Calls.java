// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Blocking forms of the calls of {@link Shards}. They throw {@link CompletionException}. */
@NullMarked
final class Calls {
  static final int WAIT_SECONDS = 10;

  private Calls() {}

  /** Bounds the wait for an operation, which continues afterwards. */
  static <T> T await(CompletableFuture<T> operation) {
    return operation.orTimeout(WAIT_SECONDS, TimeUnit.SECONDS).join();
  }

  /** Empty if the catalog has never had this id. */
  static Optional<ShardInfo> find(Shards<?, ?, ?> shards, long id) {
    try {
      return Optional.of(shards.info(id).join());
    } catch (CompletionException e) {
      if (failedWith(e, Reason.UNKNOWN_SHARD)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  static boolean failedWith(CompletionException e, Reason reason) {
    return e.getCause() instanceof ShardException cause && cause.reason() == reason;
  }
}
