// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RaftHost;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Real time that a test can slow down, so that no timeout of a host expires while it sends calls.
 */
final class TestClock implements NanoClock {
  /** Time does not stop altogether, because a heartbeat or an election may still be needed. */
  private static final int SLOWDOWN = 30;

  private long seenNanos = System.nanoTime();
  private long nowNanos = seenNanos;
  private boolean isSlow;

  @Override
  public synchronized long nanoTime() {
    long real = System.nanoTime();
    nowNanos += (real - seenNanos) / (isSlow ? SLOWDOWN : 1);
    seenNanos = real;
    return nowNanos;
  }

  synchronized void slowDown() {
    isSlow = true;
  }

  synchronized void resume() {
    seenNanos = System.nanoTime();
    isSlow = false;
  }

  /** Runs each agent on a thread until the host ends. HostThreads would sleep by the real clock. */
  static void runAgents(RaftHost host) {
    var terminated = host.terminated();
    for (Agent agent : host.agents()) {
      Thread thread =
          new Thread(
              () -> {
                while (!terminated.isDone()) {
                  if (agent.doWork() == 0) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                  }
                }
              },
              agent.name());
      agent.onWork(() -> LockSupport.unpark(thread));
      thread.setDaemon(true);
      thread.start();
    }
  }
}
