// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Marks the calling thread as loading or verifying a snapshot, from {@link #begin} to {@link #end}.
 * With a large state that is one long call, which the watchdog must not report as stuck.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class LoadProgress {
  private static final Map<Thread, Long> STEPS = new ConcurrentHashMap<>();

  private LoadProgress() {}

  public static void begin() {
    STEPS.put(Thread.currentThread(), 1L);
  }

  /** Notes that the calling thread has read more, if it is loading. */
  public static void advance() {
    STEPS.computeIfPresent(Thread.currentThread(), (thread, steps) -> steps + 1);
  }

  /** A number that grows while the thread reads a snapshot; 0 if it loads none. */
  public static long stepsOf(Thread thread) {
    return STEPS.getOrDefault(thread, 0L);
  }

  public static void end() {
    STEPS.remove(Thread.currentThread());
  }
}
