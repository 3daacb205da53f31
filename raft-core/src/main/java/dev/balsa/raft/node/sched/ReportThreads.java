// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.NullMarked;

/** The threads on which a host runs its reports, and checks their limits. For any thread. */
@NullMarked
public record ReportThreads(ThreadPoolExecutor workers, ScheduledExecutorService timer) {}
