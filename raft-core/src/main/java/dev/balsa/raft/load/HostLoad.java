// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.load;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Sums over the groups that share a host's apply threads, by which each learns of the others' load.
 *
 * <p><b>Threads.</b> Any. Times are in nanoseconds.
 */
@NullMarked
public final class HostLoad {
  /** The time that they have spent in commands. */
  public final AtomicLong work = new AtomicLong();

  /** The expected time of the waiting commands whose callers do not slow down. */
  public final AtomicLong backlog = new AtomicLong();
}
