// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.trace.TraceEvent;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** What a workload runs in one process: its groups and state machines, and their listener. */
@NullMarked
public abstract class Program implements NodeListener {
  private final HostProcess process;

  protected Program(HostProcess process) {
    this.process = process;
  }

  /** Sets what differs from the cluster's defaults. */
  protected void configure(RaftHost.Builder builder) {}

  /** Adds the groups to a host that has not started. */
  protected abstract void addGroups(RaftHost host) throws IOException;

  /** The host is about to start. */
  protected void beforeStart() {}

  /** A core does this; the watch's view is still that of before. */
  protected void onTrace(Watch watch, TraceEvent event) {}

  /** A core has changed in the last event-loop iteration. */
  protected void onChanged(Watch watch) {}

  /** An agent has run, and the process is alive. */
  protected void afterTurn() {}

  /** The index of the last command in the group's state machine, where the program can see it. */
  protected long lastApplied(long group) {
    return process.storage().watch(group).view().commit();
  }

  /** An override must call this. */
  @Override
  public void onLeaderReady(long group, long term) {
    LeaderCallbacks callbacks = process.leadership(group);
    RaftNode<?> node = host().find(group).orElse(null);
    if (node != null && !callbacks.hasLed()) {
      var _ = node.terminated().whenComplete((done, failure) -> callbacks.onTerminated());
    }
    process.onLeaderReady(group, term, lastApplied(group));
  }

  /** An override must call this. */
  @Override
  public void onLeaderLost(long group, long term) {
    process.leadership(group).onLost(term);
  }

  /**
   * A host only logs this exception and goes on. In a simulation it counts as a failure of the
   * host, unless the callback came from a group that was stopping anyway.
   */
  final void onLeaderCallbackFailed(String callback, long group, Throwable cause) {
    NodeState state = host().find(group).map(RaftNode::state).orElse(NodeState.STOPPED);
    if (callback.equals("onLeaderReady")
        || state == NodeState.RUNNING
        || state == NodeState.REMOVED) {

      onFatal(
          new IllegalStateException(
              "group %s: NodeListener.%s threw: %s".formatted(group, callback, cause.getMessage()),
              cause));
    }
  }

  @Override
  public final void onRemoved(long group, Membership removal) {
    process.storage().watch(group).onRemoved(removal);
  }

  public final HostProcess process() {
    return process;
  }

  public final RaftHost host() {
    return process.host();
  }
}
