// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.sched.AgentGroup;
import dev.balsa.raft.node.sched.Interrupts;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs an agent's duty cycle and lets another thread see whether it makes progress.
 *
 * <p><b>Threads.</b> {@link #doWork} is for the agent's thread, the rest for any.
 */
@NullMarked
final class Activity {
  private final Agent agent;

  /** Incremented before and after each call, so it is odd during one. */
  private final AtomicLong progress = new AtomicLong();

  private volatile @Nullable Thread thread;

  Activity(Agent agent) {
    this.agent = agent;
  }

  void pinTo(Thread owner) {
    thread = owner;
    agent.pinTo(owner);
  }

  int doWork() {
    long before = progress.getPlain();
    progress.setOpaque(before + 1);
    int work = agent.doWork();
    Interrupts.clear();
    progress.setOpaque(before + 2);
    return work;
  }

  /** Whether its thread is in {@link System#exit}, which does not return. */
  boolean isExiting() {
    Thread owner = thread;
    return owner != null
        && Arrays.stream(owner.getStackTrace())
            .anyMatch(
                frame ->
                    frame.getClassName().equals("java.lang.Runtime")
                        && frame.getMethodName().equals("exit"));
  }

  String agentName() {
    return agent.name();
  }

  /** Null until an executor has run the agent once. */
  @Nullable Thread thread() {
    return thread;
  }

  /** Changes whenever a call of {@link #doWork} begins or ends. */
  long progress() {
    return progress.getOpaque();
  }

  /** Whether this is a loop whose thread now runs the log worker or the apply worker. */
  boolean isInWorker() {
    return agent instanceof AgentGroup group && group.isPastFirst();
  }

  /** A number that identifies the call of {@link #doWork} in progress; 0 if there is none. */
  long currentCall() {
    long now = progress.getOpaque();
    return (now & 1) == 0 ? 0 : now;
  }
}
