// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one group's state from being used until a peer's has replaced it. While the fence is
 * raised, batches are dropped, reads wait, and no snapshot or checkpoint is made. Only a completed
 * restore lowers it; the core restores at or above every index that it has handed out.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class StateFence {
  /**
   * Why the state has to be fetched.
   *
   * @param description one line for the operator
   */
  public record Reason(boolean isCorrupt, String description) {}

  private static final long ANY_GENERATION = -1;

  private volatile boolean isRaised;
  private volatile @Nullable Reason reason;
  private volatile boolean isRecorded;
  private volatile long generation;
  private volatile Runnable onDiscarded = () -> {};

  public boolean isRaised() {
    return isRaised;
  }

  /** Null unless the state was discarded. */
  public @Nullable Reason reason() {
    return reason;
  }

  public boolean isCorrupt() {
    Reason now = reason;
    return now != null && now.isCorrupt();
  }

  /** Whether the state is discarded, and a restart would not know that yet. */
  public boolean isDiscardUnrecorded() {
    return reason != null && !isRecorded;
  }

  public void onDiscardRecorded() {
    isRecorded = true;
  }

  /** How often the state has been replaced. A finding about an earlier state is obsolete. */
  public long generation() {
    return generation;
  }

  /** Sets what has the state fetched. Called before the group runs. */
  public void onDiscarded(Runnable fetch) {
    onDiscarded = fetch;
  }

  /** Raises the fence, and has the leader's state fetched. The first reason counts. */
  public void discard(Reason why) {
    discard(why, ANY_GENERATION);
  }

  /** Like {@link #discard(Reason)}, unless the state of that {@link #generation} is gone. */
  public void discard(Reason why, long ofGeneration) {
    synchronized (this) {
      // Under the lock: a restore that ends now must not have its good state discarded.
      boolean isObsolete = ofGeneration != ANY_GENERATION && ofGeneration != generation;
      if (reason != null || isObsolete) {
        return;
      }
      reason = why;
      isRaised = true;
    }
    onDiscarded.run();
  }

  /** Raises the fence for a restore that has failed halfway and will be repeated. */
  public synchronized void raise() {
    isRaised = true;
  }

  /** The state has been replaced. */
  public synchronized void lower() {
    generation++;
    reason = null;
    isRecorded = false;
    isRaised = false;
  }
}
