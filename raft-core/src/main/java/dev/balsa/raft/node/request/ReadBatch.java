// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Reads that share one request for a read index, and so one answer.
 *
 * @param reads those that wait, oldest first
 */
public record ReadBatch(List<Read<?>> reads) {
  /** Asks {@code obstacle} before each read, because a query may find the database broken. */
  public void serve(long index, Supplier<Refusal> obstacle) {
    serve(index, obstacle, UnaryOperator.identity());
  }

  /** The same, where {@code blame} turns what a query has thrown into its caller's failure. */
  public void serve(long index, Supplier<Refusal> obstacle, UnaryOperator<Throwable> blame) {
    for (int i = 0; i < reads.size(); i++) {
      Refusal refusal = obstacle.get();
      if (refusal == null) {
        reads.get(i).serve(index, blame);
      } else {
        reads.get(i).refuse(refusal);
      }
    }
  }

  /** Whether any of them, or its caller, may look at the state. */
  public boolean needsState() {
    for (int i = 0; i < reads.size(); i++) {
      if (!reads.get(i).isBarrier) {
        return true;
      }
    }
    return false;
  }

  void refuse(Refusal refusal) {
    for (int i = 0; i < reads.size(); i++) {
      reads.get(i).refuse(refusal);
    }
  }

  /** Refuses those that match; returns whether any is left. */
  public boolean refuseIf(Predicate<Read<?>> filter, Function<Read<?>, Refusal> refusal) {
    reads.removeIf(
        read -> {
          boolean isOver = filter.test(read);
          if (isOver) {
            read.refuse(refusal.apply(read));
          }
          return isOver;
        });
    return !reads.isEmpty();
  }
}
