// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import dev.balsa.raft.node.Agent;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Several agents as one, for one thread to turn in this order. */
public final class AgentGroup implements Agent {
  private final String name;
  private final List<Agent> agents;
  private final AtomicBoolean isPastFirst = new AtomicBoolean();

  public AgentGroup(String name, List<Agent> agents) {
    this.name = name;
    this.agents = List.copyOf(agents);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public int doWork() {
    int work = 0;
    for (int i = 0; i < agents.size(); i++) {
      isPastFirst.setOpaque(i > 0);
      work += agents.get(i).doWork();
      Interrupts.clear();
    }
    isPastFirst.setOpaque(false);
    return work;
  }

  /** Whether an agent other than the first is running now. For any thread. */
  public boolean isPastFirst() {
    return isPastFirst.getOpaque();
  }

  @Override
  public long dueNanos() {
    long due = Long.MAX_VALUE;
    for (int i = 0; i < agents.size(); i++) {
      due = Math.min(due, agents.get(i).dueNanos());
    }
    return due;
  }

  @Override
  public void onWork(Runnable wakeUp) {
    agents.forEach(agent -> agent.onWork(wakeUp));
  }

  @Override
  public void pinTo(Thread thread) {
    agents.forEach(agent -> agent.pinTo(thread));
  }
}
