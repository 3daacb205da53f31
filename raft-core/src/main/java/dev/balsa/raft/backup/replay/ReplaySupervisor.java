// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup.replay;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Watches a typed machine that replays a log without a host, and can keep commands from running.
 *
 * <p><b>Threads.</b> Called inside {@code apply}, in the order of the log.
 */
@NullMarked
@FunctionalInterface
public interface ReplaySupervisor {
  /** Called after each command and each version raise. */
  void onOutcome(Outcome outcome) throws IOException;

  /**
   * How the command at this index ended in an earlier replay; null if there was none. Only one that
   * returned a result then is run again.
   */
  default @Nullable Outcome earlier(long index) throws IOException {
    return null;
  }

  /** Whether the command at this index only uses up its key or sequence number. */
  default boolean isRemoved(long index) {
    return false;
  }

  /** Implemented by a typed machine's {@code TypedControl}. */
  interface Subject {
    /** Applies to all further batches. Never for the machine of a running member. */
    void supervise(ReplaySupervisor supervisor);
  }

  /** Carries a supervisor's exception through {@code apply}, which is not to blame for it. */
  final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Failure(Exception cause) {
      super(cause);
    }

    /** Throws the cause if it is unchecked, and otherwise returns it. */
    public IOException unwrap() {
      if (getCause() instanceof RuntimeException unchecked) {
        throw unchecked;
      }
      return getCause() instanceof IOException checked ? checked : new IOException(this);
    }
  }
}
