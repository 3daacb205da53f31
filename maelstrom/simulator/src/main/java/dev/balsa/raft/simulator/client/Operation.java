// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.client;

import dev.balsa.raft.simulator.host.Machine;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One thing that a client asks for, in one or more attempts.
 *
 * @param <M> the hosts
 * @param <T> its result
 */
@NullMarked
public interface Operation<M extends Machine, T> {
  /**
   * How a client repeats an operation: with pauses of up to so many milliseconds, and discarding
   * some replies, so that duplicates are common also without faults.
   */
  record Retries(int maxAttempts, long minPauseMillis, long maxPauseMillis, int loseReplyOneIn) {}

  boolean isRead();

  /** Null if there is one attempt only. */
  default @Nullable Retries retries() {
    return null;
  }

  /** {@linkplain Requests#send Sends} one attempt to a host that runs, and checks its reply. */
  void attempt(M at, Requests.Reply<T> reply);

  /** What the client concludes from all attempts. One of them may still be on its way. */
  default void onEnded(@Nullable T result, @Nullable Throwable failure) {}
}
