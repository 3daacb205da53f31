// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import dev.balsa.raft.node.Agent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Knows which thread runs which agent of a host, so that a {@link HostFuture} can tell whether
 * waiting for it would deadlock.
 *
 * <p><b>Threads.</b> Agents are registered before the host is used; the tests are for any thread.
 */
@NullMarked
public final class AgentThreads {
  private final List<Tracked> agents = new ArrayList<>();

  /** What an agent is needed for. */
  public enum Role {
    /** The requests of the groups on this loop. */
    LOOP,
    /** Requests that wait for a snapshot. */
    SNAPSHOTS,
    /** Every request. */
    SHARED
  }

  /** Returns the agent to run in place of this one. */
  public Agent track(Agent agent, Role role) {
    Tracked tracked = new Tracked(agent, role);
    agents.add(tracked);
    return tracked;
  }

  /** Tests whether the caller runs an agent that a request of a group on this loop depends on. */
  public BooleanSupplier neededForRequests(Agent loop) {
    return () -> runsAny(loop, false);
  }

  /** As {@link #neededForRequests}, for a request that also waits for the snapshot worker. */
  public BooleanSupplier neededForSnapshots(Agent loop) {
    return () -> runsAny(loop, true);
  }

  /** Whether the caller runs any agent; the host needs them all to stop. */
  public boolean isNeededToStop() {
    return runsAny(null, true);
  }

  /**
   * Whether the caller may wait for all agents: it runs none, and none is left to it. An agent
   * without a thread of its own is left to the caller if the caller ran it last, or nobody has yet.
   */
  public boolean mayBlock() {
    boolean isAnyRun = false;
    for (Tracked tracked : agents) {
      Thread last = tracked.lastRunner;
      if (tracked.isRunByCaller() || Thread.currentThread().equals(last)) {
        return false;
      }
      isAnyRun |= tracked.pinned != null || last != null;
    }
    return isAnyRun;
  }

  private boolean runsAny(@Nullable Agent loop, boolean withSnapshotWorker) {
    for (int i = 0; i < agents.size(); i++) {
      Tracked tracked = agents.get(i);
      boolean isNeeded =
          tracked.role == Role.LOOP
              ? loop == null || tracked.agent.equals(loop)
              : withSnapshotWorker || tracked.role != Role.SNAPSHOTS;
      if (isNeeded && tracked.isRunByCaller()) {
        return true;
      }
    }
    return false;
  }

  private static final class Tracked implements Agent {
    private final Agent agent;
    private final Role role;
    private volatile @Nullable Thread pinned;

    /** The thread inside {@link #doWork}. Not volatile: a thread only looks for itself here. */
    private @Nullable Thread running;

    private volatile @Nullable Thread lastRunner;

    Tracked(Agent agent, Role role) {
      this.role = role;
      this.agent = agent;
    }

    boolean isRunByCaller() {
      Thread caller = Thread.currentThread();
      return caller.equals(pinned) || caller.equals(running);
    }

    @Override
    public void pinTo(Thread thread) {
      pinned = thread;
    }

    @Override
    public int doWork() {
      running = Thread.currentThread();
      if (!running.equals(lastRunner)) {
        lastRunner = running;
      }
      try {
        return agent.doWork();
      } finally {
        running = null;
      }
    }

    @Override
    public String name() {
      return agent.name();
    }

    @Override
    public long dueNanos() {
      return agent.dueNanos();
    }

    @Override
    public void onWork(Runnable wakeUp) {
      agent.onWork(wakeUp);
    }
  }
}
