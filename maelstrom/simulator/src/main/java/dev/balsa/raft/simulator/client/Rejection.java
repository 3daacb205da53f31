// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.client;

import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.RejectedException.Reason;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The result of a command that the state machine has rejected. */
@NullMarked
public record Rejection(String code) {
  /** Null for any other failure, such as a rejection by the session table. */
  public static @Nullable Rejection of(@Nullable Throwable failure) {
    return failure instanceof RejectedException rejected
            && (rejected.reason() == Reason.DECLINED
                || rejected.reason() == Reason.CONSTRAINT_VIOLATED)
        ? new Rejection(rejected.code())
        : null;
  }

  @Override
  public String toString() {
    return "rejection \"" + code + "\"";
  }
}
