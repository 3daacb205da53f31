// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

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
final class HostShutdown {
  /** How long {@link #abort} waits for the log worker to close the log. */
  private static final long ABORT_WAIT_SECONDS = 2;

  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

  private final HostParts parts;
  private final LogWorker log;
  private final CompletableFuture<Void> terminated;
  private boolean hasBegun;
  private int handedOver;
  private int stopped;
  private int atWork;

  HostShutdown(HostParts parts, LogWorker log) {
    this.parts = parts;
    this.log = log;
    this.terminated = new HostFuture<>(parts.threads::isNeededToStop);
  }

  CompletableFuture<Void> terminated() {
    return terminated;
  }

  /** Refuses further requests, and has the first loop begin to stop. */
  void request() {
    parts.closing = true;
    parts.control.add(Task.of(this::begin));
  }

  /** Stops without waiting for the loops or the apply worker. */
  void abort(Throwable cause, Executor callbacks) {
    if (terminated.isDone()) {
      return;
    }
    // First, so that an agent that wakes up later applies and acknowledges nothing.
    parts.fail("it did not stop in an orderly way", cause);
    parts.stopping = true;
    log.waitNoLonger();
    closeTransport();
    // Only its worker may close the log: another process could open it during a write otherwise.
    CountDownLatch logClosed = new CountDownLatch(1);
    log.stop(logClosed::countDown);
    try {
      if (!logClosed.await(ABORT_WAIT_SECONDS, TimeUnit.SECONDS)) {
        LOG.error(
            "member {}: the log worker does not respond, so the log may still be open and locked",
            parts.identity.member());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    parts.terminated = true;
    callbacks.execute(this::tell);
    parts.loops.forEach(loop -> loop.abortRequests(callbacks));
  }

  /** Begins to stop. */
  private void begin() {
    if (!hasBegun) {
      hasBegun = true;
      for (HostLoop loop : parts.loops) {
        loop.post(Task.of(loop.ending()::handOver));
      }
    }
  }

  /** A loop leads nothing any more that another member could lead. */
  void onHandedOver() {
    handedOver++;
    if (handedOver == parts.loops.size()) {
      for (HostLoop loop : parts.loops) {
        loop.post(Task.of(loop.ending()::stop));
      }
    }
  }

  /** A loop has stopped its groups. */
  void onStopped() {
    stopped++;
    if (stopped == parts.loops.size()) {
      // Each finishes what it was given before, the log worker above all: what it has not written
      // is not acknowledged, and what it acknowledges is written.
      log.waitNoLonger();
      waitFor(parts.applies);
      waitFor(parts.snapshots);
      waitFor(parts.fetches);
      waitFor(parts.writes);
    }
  }

  private void waitFor(Mailbox worker) {
    atWork++;
    worker.add(Task.of(() -> parts.control.add(Task.of(this::onWorkerAtRest))));
  }

  private void onWorkerAtRest() {
    atWork--;
    if (atWork == 0) {
      closeTransport();
      log.stop(() -> parts.control.add(Task.of(this::onLogClosed)));
    }
  }

  private void closeTransport() {
    try {
      parts.transport.close();
    } catch (Throwable e) {
      // Errors too, such as a missing class: the log must still be closed and the threads end.
      parts.fail("the transport could not be closed", e);
    }
  }

  private void onLogClosed() {
    parts.terminated = true;
    parts.loops.forEach(HostLoop::refuseRequests);
    parts.applies.add(Task.of(this::tell));
  }

  private void tell() {
    Throwable failure = parts.failure();
    for (HostLoop loop : parts.loops) {
      loop.groups().forEach(group -> group.health().end(failure));
    }
    if (failure == null) {
      LOG.info("member {} has stopped", parts.identity.member());
      terminated.complete(null);
    } else {
      terminated.completeExceptionally(failure);
    }
  }
}
