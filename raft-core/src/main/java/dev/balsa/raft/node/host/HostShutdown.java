// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.loop.HostLoop;
import dev.balsa.raft.node.loop.LoopEnding;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.sched.HostFuture;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.storage.LogWorker;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a host stops: its loops hand leadership over, end everything that waits, the workers finish
 * what they have, then transport and log are closed. After a failure the same without the first.
 *
 * <p><b>Threads.</b> The first loop's alone, but for {@link #terminated}, {@link #request} and
 * {@link #abort}.
 */
public final class HostShutdown implements LoopEnding.Listener {
  /** How long {@link #abort} waits for the log worker to close the log. */
  private static final long ABORT_WAIT_SECONDS = 2;

  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final LogWorker log;
  private final List<HostLoop> loops;
  private final GroupTable<GroupLoop<?>> groups;
  private final CompletableFuture<Void> terminated;
  private volatile Runnable beforeTerminated = () -> {};
  private boolean hasBegun;
  private int handedOver;
  private int stopped;
  private int atWork;

  /** The next step, which runs when {@link #atWork} has fallen to 0. */
  private Runnable whenIdle = () -> {};

  HostShutdown(
      HostContext context, LogWorker log, List<HostLoop> loops, GroupTable<GroupLoop<?>> groups) {
    this.loops = loops;
    this.groups = groups;
    this.context = context;
    this.log = log;
    this.terminated = new HostFuture<>(context.threads::isNeededToStop);
  }

  public CompletableFuture<Void> terminated() {
    return terminated;
  }

  /** Names what ends the futures that belong to no group. */
  void beforeTerminated(Runnable action) {
    beforeTerminated = action;
  }

  /** Refuses further requests, and has the first loop begin to stop. */
  public void request() {
    context.state.closing = true;
    context.control.add(Task.of(this::begin));
  }

  /** Stops without waiting for the loops or the apply worker. */
  public void abort(Throwable cause, Executor callbacks) {
    if (terminated.isDone()) {
      return;
    }
    // First, so that an agent that wakes up later applies and acknowledges nothing.
    context.state.fail("it did not stop in an orderly way", cause);
    context.state.stopping = true;
    log.waitNoLonger();
    closeTransport();
    // Only its worker may close the log: another process could open it during a write otherwise.
    CountDownLatch logClosed = new CountDownLatch(1);
    log.stop(logClosed::countDown);
    try {
      if (!logClosed.await(ABORT_WAIT_SECONDS, TimeUnit.SECONDS)) {
        LOG.error(
            "member {}: the log worker does not respond, so the log may still be open and locked",
            context.identity.member());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    context.state.terminated = true;
    groups.all().forEach(group -> group.abort(callbacks));
    callbacks.execute(this::tell);
    loops.forEach(loop -> loop.openFutures().abort(callbacks));
  }

  /** Begins to stop. */
  private void begin() {
    if (!hasBegun) {
      hasBegun = true;
      for (HostLoop loop : loops) {
        loop.post(Task.of(loop.ending()::handOver));
      }
    }
  }

  /** A loop leads nothing any more that another member could lead. */
  @Override
  public void onHandedOver() {
    handedOver++;
    if (handedOver == loops.size()) {
      for (HostLoop loop : loops) {
        loop.post(Task.of(loop.ending()::stop));
      }
    }
  }

  /** A loop has stopped its groups. */
  @Override
  public void onStopped() {
    stopped++;
    if (stopped == loops.size()) {
      // Each finishes what it was given before, the log worker above all: what it has not written
      // is not acknowledged, and what it acknowledges is written.
      log.waitNoLonger();
      whenIdle = this::onWorkersIdle;
      waitFor(context.afterApplies);
      waitFor(context.snapshots);
      if (context.snapshotPool != null) {
        waitFor(context.snapshotPool.barriers());
        // Their tasks may be held behind a call on a database worker.
        groups.all().forEach(group -> waitFor(group.applies()));
      }
      waitFor(context.fetches);
      waitFor(context.writes);
    }
  }

  private void waitFor(Mailbox worker) {
    worker.add(newBarrier());
  }

  private Task newBarrier() {
    atWork++;
    return Task.of(() -> context.control.add(Task.of(this::onBarrierPassed)));
  }

  private void onBarrierPassed() {
    atWork--;
    if (atWork == 0) {
      whenIdle.run();
    }
  }

  private void onWorkersIdle() {
    if (context.transport.isOnlyThread()) {
      // On its own thread the transport could not wait for its snapshot transfers, which use the
      // log.
      context.fetches.add(Task.of(this::closeTransportAndLog));
    } else {
      closeTransportAndLog();
    }
  }

  private void closeTransportAndLog() {
    closeTransport();
    log.stop(() -> context.control.add(Task.of(this::onLogClosed)));
  }

  private void closeTransport() {
    try {
      context.transport.close();
    } catch (Throwable e) {
      // Errors too, such as a missing class: the log must still be closed and the threads end.
      context.state.fail("the transport could not be closed", e);
    }
  }

  /**
   * The workers may have started a group after its loop had stopped the others. Only that loop can
   * stop it and have its database closed, and no loop runs once the host is marked as terminated.
   */
  private void onLogClosed() {
    whenIdle = this::onLoopsIdle;
    loops.forEach(loop -> loop.post(newBarrier()));
  }

  private void onLoopsIdle() {
    context.state.terminated = true;
    groups.all().forEach(group -> group.requests().refuseAll(Runnable::run));
    context.afterApplies.add(Task.of(this::tell));
  }

  private void tell() {
    Throwable failure = context.state.failure();
    groups.all().forEach(group -> group.health().end(failure));
    beforeTerminated.run();
    if (failure == null) {
      LOG.info("member {} has stopped", context.identity.member());
      terminated.complete(null);
    } else {
      terminated.completeExceptionally(failure);
    }
  }
}
