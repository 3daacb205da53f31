// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.load;

import dev.balsa.raft.health.CallTrace;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Who sends an attempt of a command to a member, and for how long it is wanted.
 *
 * <p><b>Threads.</b> Called on any thread, also under a lock, so no method may block.
 */
@NullMarked
public interface Source {
  long NO_TIMEOUT = Long.MAX_VALUE;

  /** The program that runs the member. */
  enum Program implements Source {
    ORDINARY,
    PATIENT,
    /** Keeps ordered sessions alive. A renewal looks like a command, but must not wait like one. */
    RENEWALS;

    @Override
    public Object caller() {
      return this;
    }

    @Override
    public boolean isPatient() {
      return this != ORDINARY;
    }
  }

  /** Sources with the same object share a line, which is forgotten with that object. */
  Object caller();

  /** The caller as operators see it: printable, and of a bounded length. */
  default String callerName() {
    return "the host's own program";
  }

  /** The trace that the port has begun for this attempt, if any. */
  default @Nullable CallTrace trace() {
    return null;
  }

  /** See {@link Overload#isPatient}. Such a caller gets a second line, without a limit in time. */
  boolean isPatient();

  /** How long the caller awaits the result, from the attempt's arrival. */
  default long timeoutNanos() {
    return NO_TIMEOUT;
  }

  /** Whether the client's codec has just decoded these very bytes, so that they need no check. */
  default boolean hasDecoded(byte[] payload) {
    return false;
  }

  /** Whether no result can reach the caller any more. */
  default boolean isAbandoned() {
    return false;
  }

  /** The command has joined a line (1) or left it (-1). */
  default void onWaiting(int change) {}

  /** Called at each tick of the member's loop, for the first command of each line. */
  default void onStillWaiting() {}
}
