// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What the loop monitor has last found on one host. A host without threads has no monitor, and so
 * never stalls.
 *
 * <p><b>Threads.</b> The monitor writes, and any thread reads.
 */
@NullMarked
public final class LoopStalls {

  /** A loop is in a call of the storage if its stack has a method of this class. */
  public final Class<?> storageClass;

  /** Whether a loop has stopped, for any reason. */
  public volatile boolean isStalled;

  /** The agent names of the loops that have stopped. */
  public volatile Set<String> stalledLoops = Set.of();

  /** How much of the longest stall was spent outside the state machines and the storage. */
  public volatile long blockedSeconds;

  public LoopStalls(Class<?> storageClass) {
    this.storageClass = storageClass;
  }
}
