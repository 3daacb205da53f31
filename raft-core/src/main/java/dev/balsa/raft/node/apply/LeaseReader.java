// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.OpenFutures;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.ReadBatch;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.Task;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads from a leader's lease. They go from the caller to the apply worker, without an
 * iteration of the loop. A group gets an instance with its first lease.
 *
 * <p><b>Threads.</b> Any, unless a method says otherwise.
 */
@NullMarked
public final class LeaseReader {
  private final HostContext context;
  private final GroupHandle group;
  private final ReadServer reads;
  private final RequestInbox loopInbox;
  private final OpenFutures open = new OpenFutures();
  private final RequestInbox inbox = new RequestInbox(open, this::schedule);
  private volatile @Nullable ReadLease lease;
  private volatile boolean wasUsed;

  /** Whether the state machine may be closed. For the apply worker. */
  private boolean isClosed;

  public LeaseReader(
      HostContext context, GroupHandle group, ReadServer reads, RequestInbox loopInbox) {
    this.context = context;
    this.group = group;
    this.reads = reads;
    this.loopInbox = loopInbox;
  }

  /** Called by the loop. Returns whether a read has used a lease since the last call. */
  public boolean publish(@Nullable ReadLease latest) {
    lease = latest;
    boolean isActive = wasUsed;
    if (isActive) {
      wasUsed = false;
    }
    return isActive;
  }

  /** Takes a linearizable read if there is a valid lease. */
  public boolean maybeTake(Read<?> read) {
    ReadLease held = lease;
    // The clock is read for each call, because the process may have been paused since the last
    // tick.
    if (held == null || !held.isValidAt(context.clock.nanoTime())) {
      return false;
    }
    if (!wasUsed) {
      wasUsed = true;
    }
    read.leaseIndex = held.index();
    add(inbox, read);
    return true;
  }

  private void add(RequestInbox target, Read<?> read) {
    target.add(read);
    if (context.state.stopping || context.state.terminated) {
      // It may have been drained for the last time.
      target.refuseAll(Runnable::run);
    }
  }

  private void schedule() {
    group.applies().add(Task.of(this::drain));
  }

  /** Serves the waiting reads, or passes them to the loop. For the apply worker. */
  public void drain() {
    inbox.drain(request -> serve((Read<?>) request), Integer.MAX_VALUE);
    open.dropFinished();
  }

  private void serve(Read<?> read) {
    if (reads.applied() >= read.leaseIndex && isUsable()) {
      reads.serve(new ReadBatch(List.of(read)));
    } else {
      // The loop gives it a deadline, or refuses it.
      add(loopInbox, read);
    }
  }

  private boolean isUsable() {
    return !isClosed && group.health().condition().permits(Use.LOCAL_READ);
  }

  /** Called by the loop when the group stops. Reads that were accepted before are still served. */
  public void stop() {
    lease = null;
    schedule();
    group.applies().add(Task.of(() -> isClosed = true));
  }

  /** Fails, on {@code callbacks}, the reads that a stuck apply worker holds. */
  public void abort(Executor callbacks) {
    open.abort(callbacks);
    inbox.refuseAll(callbacks);
  }
}
