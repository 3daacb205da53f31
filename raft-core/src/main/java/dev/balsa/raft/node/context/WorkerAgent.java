// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.sched.Mailbox;

/** An agent that does nothing but run the tasks of one mailbox. */
public class WorkerAgent implements Agent {
  private final String name;
  private final Mailbox mailbox;
  private final HostContext context;

  public WorkerAgent(String name, Mailbox mailbox, HostContext context) {
    this.name = name;
    this.mailbox = mailbox;
    this.context = context;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public int doWork() {
    try {
      return work();
    } catch (Throwable e) {
      context.state.fail("the " + name + " worker broke", e);
      return 1;
    }
  }

  /** May throw, which stops the host. */
  public int work() {
    return mailbox.runAll();
  }

  @Override
  public long dueNanos() {
    return Long.MAX_VALUE;
  }

  @Override
  public void onWork(Runnable wakeUp) {
    mailbox.onWork(wakeUp);
  }
}
