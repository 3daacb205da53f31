// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.trace.TraceEvent;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reports the moments in which a replica is between two states, which random times seldom hit. */
@NullMarked
public final class Transitions {
  private @Nullable Consumer<Machine> listener;

  /** Null to report no more. The listener is called from within the host. */
  public void listen(@Nullable Consumer<Machine> newListener) {
    listener = newListener;
  }

  /** The watch's view is still that of before the event. */
  void onTrace(Machine machine, Watch watch, TraceEvent event) {
    if (listener != null && isTransition(watch, event)) {
      listener.accept(machine);
    }
  }

  private static boolean isTransition(Watch watch, TraceEvent event) {
    if (event instanceof TraceEvent.Committed now) {
      // Lease settings and feature levels are configurations, and each step of a move is an entry
      // of the catalog.
      long configuration = watch.view().membership().id().index();
      return (watch.view().commit() < configuration && configuration <= now.index())
          || (watch.group() == Shards.CATALOG_GROUP && watch.view().isLeader());
    }
    // From the offer of a snapshot until its restore, a replica is half filled.
    return (event instanceof TraceEvent.Received received
            && received.message() instanceof InstallSnapshot)
        || event instanceof TraceEvent.Reset
        || event instanceof TraceEvent.Restoring
        || event instanceof TraceEvent.Configured;
  }
}
