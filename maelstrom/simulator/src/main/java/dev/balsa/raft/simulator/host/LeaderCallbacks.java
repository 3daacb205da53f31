// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.disk.Watch;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/** Checks the ready and lost callbacks of one run of a replica, and its fenced proposals. */
@NullMarked
public final class LeaderCallbacks {
  private static final Duration PERIOD = Duration.ofMillis(500);

  private final Watch replica;
  private long lastTerm;
  private boolean isReady;
  private boolean isOverdue;
  private boolean mayRepeatTerm;
  private CompletableFuture<?> timer = CompletableFuture.completedFuture(null);

  public LeaderCallbacks(Watch replica) {
    this.replica = replica;
  }

  /** {@code lastApplied} is the index of the last command that the state machine has. */
  public void onReady(long term, long lastApplied) {
    if (isReady || term < lastTerm || (term == lastTerm && !mayRepeatTerm)) {
      violated(
          "is ready in term "
              + term
              + " after term "
              + lastTerm
              + (isReady ? ", which it has not lost" : ""));
    }
    replica.check(
        checkers -> {
          Entry missed = checkers.committed().firstCommandAfter(lastApplied);
          if (missed != null && missed.id().term() < term) {
            violated("is ready in term " + term + " before it has applied " + missed);
          }
        });
    lastTerm = term;
    isReady = true;
    isOverdue = false;
  }

  /** Lets the next ready callback repeat the last term. Returns whether this term does. */
  boolean excuseRepeat(long term) {
    mayRepeatTerm = term == lastTerm;
    return mayRepeatTerm;
  }

  public void onLost(long term) {
    if (!isReady || term != lastTerm) {
      violated("loses term " + term + ", in which it is not ready");
    }
    isReady = false;
    timer.cancel(false);
  }

  /**
   * Called now and then. A timer of the node would hide a lost wake-up of its host, so one starts
   * only if the lost callback has been outstanding twice.
   */
  void poll(RaftNode<?> node) {
    if (isReady && timer.isDone() && node.readyTerm() != lastTerm) {
      if (isOverdue) {
        watch(node);
      }
      isOverdue = true;
    }
  }

  /** Requires the lost callback soon after the member has stepped down. */
  public void watch(RaftNode<?> node) {
    watch(node, false);
  }

  /** Lost is queued when the member steps down, and so before a delay that is started later. */
  private void watch(RaftNode<?> node, boolean hasSteppedDown) {
    if (hasSteppedDown) {
      onTerminated();
      return;
    }
    boolean isDeposed = node.readyTerm() != lastTerm;
    timer = node.after(PERIOD);
    var _ = timer.thenRun(() -> watch(node, isDeposed));
  }

  public void onTerminated() {
    if (isReady) {
      violated("no longer leads term " + lastTerm + ", and onLeaderLost was not called");
    }
  }

  /**
   * Proposes in the last term that was ready, also if it is over, as a late leader-only job would.
   */
  public <R> CompletableFuture<Indexed<R>> propose(
      LongFunction<CompletableFuture<Indexed<R>>> inTerm) {
    long term = lastTerm;
    CompletableFuture<Indexed<R>> result = inTerm.apply(term);
    var _ =
        result.thenAccept(
            applied ->
                replica.check(
                    checkers -> {
                      Entry entry =
                          applied == null ? null : checkers.committed().entry(applied.index());
                      if (entry != null && entry.id().term() != term) {
                        violated("proposed " + entry + " as the leader of term " + term);
                      }
                    }));
    return result;
  }

  public boolean hasLed() {
    return lastTerm != 0;
  }

  private void violated(String what) {
    replica.check(
        checkers ->
            checkers.verdict().violated(Property.LEADERSHIP, replica.observed() + " " + what));
  }
}
