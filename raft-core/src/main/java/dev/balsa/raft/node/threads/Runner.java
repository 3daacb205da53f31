// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

/** Whoever turns an agent. */
interface Runner {
  /** A stopped agent has nothing left to do, unless a callback of the user's blocks it. */
  long END_WAIT_MILLIS = 2_000;

  void start();

  /** Has the agent run once more, even without work. Does not block. */
  void wake();

  /** Turns it no more, but for a turn that has begun. */
  void stop();

  /** Whether the agent is turned by the calling thread, which then must not wait for it. */
  boolean isCurrentThread();

  /**
   * Waits until it is turned no more, unless interrupted, for {@link #END_WAIT_MILLIS} at most. To
   * be called after {@link #stop}.
   */
  void awaitEnd();

  /** Whether the agent will not be run again although it was not stopped. */
  default boolean isAbandoned() {
    return false;
  }

  /** What the watchdog sees of it. */
  Activity activity();
}
