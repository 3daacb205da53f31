// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import org.jspecify.annotations.NullMarked;

/**
 * Clears an interrupt flag that a callback has left set. It would close the next file channel that
 * the thread uses, which may be the log's or the state machine's.
 *
 * <p><b>Threads.</b> Any. The flag of a caller's thread, or of one that runs the agents by hand,
 * belongs to its owner and stays.
 */
@NullMarked
public final class Interrupts {
  private static final ThreadLocal<Boolean> IS_HOST_THREAD = ThreadLocal.withInitial(() -> false);

  private Interrupts() {}

  /** Marks the calling thread as one that the library runs an agent on. */
  public static void markHostThread() {
    IS_HOST_THREAD.set(true);
  }

  /** To be called after code of the application may have run. */
  public static void clear() {
    if (Thread.currentThread().isInterrupted() && IS_HOST_THREAD.get()) {
      Thread.interrupted();
    }
  }
}
