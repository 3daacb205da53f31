// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.sched.MailboxPool;
import org.jspecify.annotations.NullMarked;

/**
 * One of the agents of a {@link MailboxPool}. Each call runs one task, so a call that does not
 * return is a task that blocks.
 */
@NullMarked
public final class PoolAgent extends WorkerAgent {
  private final MailboxPool.Worker worker;

  public PoolAgent(String name, MailboxPool pool, HostContext context) {
    super(name, pool.barriers(), context);
    this.worker = pool.newWorker();
  }

  @Override
  public int work() {
    return worker.runNext() ? 1 : 0;
  }

  @Override
  public void onWork(Runnable wakeUp) {
    worker.onWork(wakeUp);
  }
}
