// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.node.admission.QueryAdmission;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;

/**
 * A read of a client of this member. Ended by the apply worker only.
 *
 * @param <T> what it answers
 */
public final class Read<T> extends Request<T> {
  private final LongFunction<T> query;

  /** Whether it asks nobody else, and so may be answered by an old state; else linearizable. */
  public final boolean isLocal;

  /** The tick at which its time is over. Set by the loop. */
  public long deadline;

  /** The index that a local read waits for; 0 if it does not wait. */
  public final long minIndex;

  /** The index that a lease has given it; 0 if none has. Set before it is queued. */
  public long leaseIndex;

  /** Whether it precedes a backup's capture, or is the operator's. Set before it is submitted. */
  public boolean isForBackup;

  /** Whether {@link #barrier} has made it. */
  boolean isBarrier;

  /** Null unless it counts toward the state machine's backlog. Set before it is submitted. */
  private QueryAdmission admission;

  public Read(
      RequestGate gate, boolean isLocal, LongFunction<T> query, CompletableFuture<T> future) {
    this(gate, isLocal, 0, query, future);
  }

  public Read(
      RequestGate gate,
      boolean isLocal,
      long minIndex,
      LongFunction<T> query,
      CompletableFuture<T> future) {
    super(gate, future);
    this.minIndex = minIndex;
    this.isLocal = isLocal;
    this.query = query;
  }

  /** A linearizable read that does not look at the state. Its owner bounds how many there are. */
  public static Read<Long> barrier(CompletableFuture<Long> future) {
    RequestGate own = new RequestGate(1, 0);
    own.maybeEnter(0);
    Read<Long> barrier = new Read<>(own, false, index -> index, future);
    barrier.isBarrier = true;
    return barrier;
  }

  /** Counts it toward the state machine's backlog until it ends. Called before it is submitted. */
  public void countIn(QueryAdmission queries) {
    queries.add();
    admission = queries;
  }

  @Override
  void onEnded() {
    if (admission != null) {
      admission.onEnded();
    }
  }

  /** Runs the query; everything up to {@code index} is applied. */
  void serve(long index, UnaryOperator<Throwable> blame) {
    if (future().isDone()) {
      fail(new CancellationException()); // its caller has given up; this only releases its place
      return;
    }
    T answer;
    try {
      answer = query.apply(index);
    } catch (Throwable e) {
      fail(blame.apply(e));
      return;
    }
    succeed(answer);
  }
}
