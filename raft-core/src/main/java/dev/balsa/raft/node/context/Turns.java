// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A fair semaphore that never blocks: it lets a few of a host's groups do something at a time.
 *
 * <p><b>Threads.</b> Any. A group's callback runs under the lock, so it must only post a task.
 */
@NullMarked
public final class Turns {
  private final int limit;
  private final Set<Runnable> waiting = new LinkedHashSet<>();
  private final Set<Runnable> running = new LinkedHashSet<>();

  public Turns(int limit) {
    this.limit = limit;
  }

  /** Runs the callback when its turn begins, which may be at once. */
  public synchronized void request(Runnable onTurn) {
    waiting.add(onTurn);
    grant();
  }

  /** Ends this callback's turn, or its wait. Has no effect if it has neither. */
  public synchronized void release(Runnable onTurn) {
    waiting.remove(onTurn);
    running.remove(onTurn);
    grant();
  }

  private void grant() {
    while (running.size() < limit && !waiting.isEmpty()) {
      Runnable next = waiting.iterator().next();
      waiting.remove(next);
      running.add(next);
      next.run();
    }
  }
}
