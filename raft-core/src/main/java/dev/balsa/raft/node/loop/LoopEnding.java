// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Task;

/**
 * How one loop of a host ends: hands leadership of its groups over, then, once all loops have,
 * stops them. After a failure it stops them at once.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
public final class LoopEnding {
  /** Coordinates the loops of a host. Called by the first loop. */
  public interface Listener {
    void onHandedOver();

    void onStopped();
  }

  private enum Stage {
    RUNNING,
    HANDING_OVER,
    HANDED_OVER,
    STOPPED
  }

  private final HostContext context;
  private final HostLoop loop;
  private final Listener shutdown;
  private Stage stage = Stage.RUNNING;
  private long patience;

  LoopEnding(HostContext context, HostLoop loop, Listener shutdown) {
    this.shutdown = shutdown;
    this.context = context;
    this.loop = loop;
  }

  /** Whether each tick may bring the next step. */
  boolean isHandingOver() {
    return stage == Stage.HANDING_OVER;
  }

  /** The groups are stopped: no tick, no Ready any more. */
  boolean isStopped() {
    return stage == Stage.STOPPED;
  }

  /** Begins to stop. */
  public void handOver() {
    if (stage != Stage.RUNNING) {
      return;
    }
    stage = Stage.HANDING_OVER;
    patience = loop.ticks() + context.options.electionTicks();
    // What was asked before is still served.

    loop.tellGroups(GroupLoop::maybeHandOver);
  }

  /** Takes the next step if it is time; returns whether it did, as 1 or 0. */
  int advance() {
    if (stage == Stage.STOPPED) {
      return 0;
    }
    if (context.state.hasFailed()) {
      stop();
      return 1;
    }
    if (stage == Stage.HANDING_OVER && isHandedOver()) {
      stage = Stage.HANDED_OVER;
      context.control.add(Task.of(shutdown::onHandedOver));
      return 1;
    }
    return 0;
  }

  /** Whether nobody waits for this loop, be it a client or a group that is led here. */
  private boolean isHandedOver() {
    if (!loop.isStarted() || loop.ticks() >= patience) {
      return true;
    }
    for (GroupLoop<?> group : loop.groups()) {
      if (!group.isIdle() || group.isHandingOver()) {
        return false;
      }
    }
    return true;
  }

  /** Stops the groups. */
  public void stop() {
    if (stage == Stage.STOPPED) {
      return;
    }
    stage = Stage.STOPPED;
    context.state.closing = true;
    context.state.stopping = true;
    for (GroupLoop<?> group : loop.groups()) {
      group.beforeShutdown();
      group.stop();
    }
    context.control.add(Task.of(shutdown::onStopped));
  }
}
