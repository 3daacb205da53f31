// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.Task;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Ends the waiters of a replica that may no longer learn of changes, because they would take its
 * silence for an unchanged answer.
 *
 * <p>The test is a read barrier. It outlasts an election, and is refused if the replica has no
 * leader or cannot catch up. One is sent when the leader is lost, and after a minute without any,
 * for faults that the replica does not notice. The group may sleep in between.
 *
 * <p><b>Threads.</b> The methods of {@link GroupPart} are the loop's, the others the apply tasks'.
 */
@NullMarked
public final class WaiterGuard implements GroupPart {
  private static final Duration RENEWAL = Duration.ofMinutes(1);

  private final HostContext context;
  private final GroupHandle group;
  private final Waiters waiters;
  private final RequestInbox requests;

  /** When the last barrier was passed or sent. */
  private long renewedNanos;

  private boolean isRenewalScheduled;

  /** Keeps the loop from queueing one task per iteration for a blocked apply worker. */
  private volatile boolean isEndQueued;

  public WaiterGuard(
      HostContext context, GroupHandle group, Waiters waiters, RequestInbox requests) {
    this.context = context;
    this.group = group;
    this.waiters = waiters;
    this.requests = requests;

    waiters.onParked(this::onRenewed);
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    if (before.leader() != 0 && now.leader() == 0) {
      ifAnyWait(this::verify);
    }
  }

  @Override
  public void afterIteration() {
    if (!waiters.isEmpty() && !isEndQueued && waiters.obstacle() != null) {
      isEndQueued = true;
      group.applies().add(Task.of(this::endWaiters));
    }
  }

  private void endWaiters() {
    isEndQueued = false;
    waiters.maybeEndAll();
  }

  @Override
  public void stop() {
    waiters.release();
    ifAnyWait(waiters::maybeEndAll);
  }

  private void ifAnyWait(Runnable action) {
    if (!waiters.isEmpty()) {
      group.applies().add(Task.of(action));
    }
  }

  private void verify() {
    // A later waiter has a barrier of its own.
    List<Waiter<?>> affected = waiters.all();
    CompletableFuture<Long> passed = new CompletableFuture<>();
    var _ =
        passed.whenComplete(
            (index, failure) -> {
              if (failure != null) {
                ifAnyWait(() -> waiters.fail(affected, failure));
              }
            });
    requests.add(Read.barrier(passed));
  }

  private void onRenewed() {
    renewedNanos = context.clock.nanoTime();
    if (!isRenewalScheduled) {
      scheduleRenewal(RENEWAL);
    }
  }

  private void scheduleRenewal(Duration delay) {
    isRenewalScheduled = true;
    var _ = waiters.after(delay, this::maybeRenew);
  }

  private void maybeRenew() {
    isRenewalScheduled = false;
    if (waiters.isEmpty()) {
      return;
    }
    long remaining = renewedNanos + RENEWAL.toNanos() - context.clock.nanoTime();
    if (remaining > 0) {
      scheduleRenewal(Duration.ofNanos(remaining));
    } else {
      verify();
      onRenewed();
    }
  }
}
