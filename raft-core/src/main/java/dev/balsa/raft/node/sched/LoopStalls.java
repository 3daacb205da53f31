// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the loop monitor has last found on one host. A host without threads has no monitor, and so
 * never stalls.
 *
 * <p><b>Threads.</b> The monitor writes, and any thread reads.
 */
@NullMarked
public final class LoopStalls {
  private static volatile @Nullable Function<Object, LoopStalls> getter;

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

  /** Called by the host's class, so that {@link #of} needs no public method there. */
  public static void register(Function<Object, LoopStalls> ofHost) {
    getter = ofHost;
  }

  public static LoopStalls of(Object host) {
    return Objects.requireNonNull(getter).apply(host);
  }
}
