// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.sched.HostFuture;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The futures of the requests that one loop has taken. When the host is aborted they have to be
 * failed from outside, because the requests themselves are in the hands of a stuck thread.
 *
 * <p><b>Threads.</b> The loop's, but for {@link #abort} and {@link #endCalls}. The lock is
 * uncontended otherwise.
 */
@NullMarked
public final class OpenFutures {
  private static final int MIN_SWEEP_SIZE = 64;

  private final ArrayDeque<CompletableFuture<?>> reads = new ArrayDeque<>();
  private final ArrayDeque<CompletableFuture<?>> writes = new ArrayDeque<>();
  private int sweepSize = MIN_SWEEP_SIZE;

  /** Adds the requests that are linked from {@code first} on. */
  synchronized void addAll(Request<?> first, RequestInbox inbox) {
    for (Request<?> request = first; request != null; request = request.next) {
      (request instanceof Read ? reads : writes).add(request.future());
      if ((request instanceof Read || request instanceof Proposal)
          && request.future() instanceof HostFuture<?> future) {
        future.takenBy = inbox;
      }
    }
  }

  /** Fails the unfinished commands and reads of one inbox. A command may still be applied. */
  void endCalls(RequestInbox inbox, Refusal refusal) {
    Predicate<CompletableFuture<?>> isOpenCall =
        each -> each instanceof HostFuture<?> call && inbox.equals(call.takenBy) && !call.isDone();
    List<CompletableFuture<?>> openReads;
    List<CompletableFuture<?>> openWrites;
    synchronized (this) {
      openReads = reads.stream().filter(isOpenCall).toList();
      openWrites = writes.stream().filter(isOpenCall).toList();
    }
    RaftException refused = new RefusedException(refusal);
    RaftException unknown = new OutcomeUnknownException(refusal.detail());
    openReads.forEach(future -> future.completeExceptionally(refused));
    openWrites.forEach(future -> future.completeExceptionally(unknown));
  }

  /** Forgets finished futures, in amortized constant time for each. */
  public synchronized void dropFinished() {
    dropFinishedHead(reads);
    dropFinishedHead(writes);
    if (reads.size() + writes.size() >= sweepSize) {
      // Those that finished behind a slow one.
      reads.removeIf(CompletableFuture::isDone);
      writes.removeIf(CompletableFuture::isDone);
      sweepSize = Math.max(MIN_SWEEP_SIZE, 2 * (reads.size() + writes.size()));
    }
  }

  private static void dropFinishedHead(ArrayDeque<CompletableFuture<?>> futures) {
    while (!futures.isEmpty() && futures.element().isDone()) {
      futures.remove();
    }
  }

  /** Fails all that are unfinished, each in a task of its own: a callback may block. */
  public void abort(Executor callbacks) {
    List<CompletableFuture<?>> openReads;
    List<CompletableFuture<?>> openWrites;
    synchronized (this) {
      openReads = List.copyOf(reads);
      openWrites = List.copyOf(writes);
    }
    RaftException refused = new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0));
    RaftException unknown = new OutcomeUnknownException("the node was stopped while it was stuck");
    openReads.forEach(future -> callbacks.execute(() -> future.completeExceptionally(refused)));
    openWrites.forEach(future -> callbacks.execute(() -> future.completeExceptionally(unknown)));
  }
}
