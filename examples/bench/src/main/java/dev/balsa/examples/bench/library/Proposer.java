// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A running member of any Raft library, as the load sees it. Any thread may call it. */
@NullMarked
public interface Proposer {
  /** Whether this member leads and accepts commands. */
  boolean isLeader();

  /**
   * Proposes a command, and may keep the array. The future completes once the command is synced on
   * a majority and applied on this member.
   */
  CompletableFuture<?> propose(byte[] command);

  /** The request of a load in this mode; null if that load belongs on another member, or later. */
  default @Nullable Function<byte[], CompletableFuture<?>> request(Mode mode) {
    return isLeader() ? this::propose : null;
  }

  /** Prepares a slow query that shares no data with the load. Running it waits for its answer. */
  default Runnable scan() {
    throw new UnsupportedOperationException("this member has no shards");
  }
}
