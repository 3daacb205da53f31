// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the commands and queries that each thread begins or finishes. A batch of many is one long
 * call, which the watchdog must not report as stuck while it advances.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class ApplySteps {
  private static final Map<Thread, AtomicLong> ALL =
      Collections.synchronizedMap(new WeakHashMap<>());
  private static final ThreadLocal<AtomicLong> OWN =
      ThreadLocal.withInitial(() -> counterOf(Thread.currentThread()));

  private ApplySteps() {}

  /** Counts a step of the calling thread. */
  public static void advance() {
    AtomicLong steps = OWN.get();
    steps.setRelease(steps.getPlain() + 1);
  }

  public static long of(Thread thread) {
    return counterOf(thread).get();
  }

  private static AtomicLong counterOf(Thread thread) {
    return ALL.computeIfAbsent(thread, any -> new AtomicLong());
  }
}
