// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** The threads on which a host runs its reports, and checks their limits. For any thread. */
@NullMarked
public record ReportThreads(ThreadPoolExecutor workers, ScheduledExecutorService timer) {
  private static volatile BiConsumer<Object, ReportThreads> setter = (host, threads) -> {};

  /** Called by the host's class, so that {@link #giveTo} needs no public method there. */
  public static void register(BiConsumer<Object, ReportThreads> ofHost) {
    setter = ofHost;
  }

  public void giveTo(Object host) {
    setter.accept(host, this);
  }
}
