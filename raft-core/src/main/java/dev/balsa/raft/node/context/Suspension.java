// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.HaltedEntry;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Whether one replica has stopped applying while Raft goes on: to reopen its database, or because
 * it is halted at an entry. Its state may then be older than what it has served, or half changed.
 *
 * <p><b>Threads.</b> The group's apply tasks change it, except for {@link #report}; any reads it.
 */
@NullMarked
public final class Suspension {
  /**
   * A halt.
   *
   * @param reason what listeners and futures get
   * @param isAutomatic whether the replica has settled at an entry that may be skipped
   *     automatically
   * @param isHidden whether that skip is expected, so that clients see only a passing refusal
   * @param isSkipped whether the group has skipped the entry, and this replica needs a restart
   */
  public record Halt(
      HaltedEntry entry,
      Throwable reason,
      boolean isAutomatic,
      boolean isHidden,
      boolean isSkipped) {}

  private record State(@Nullable Halt halt, boolean isIntact) {}

  private record Survey(long index, HaltedEntry.Scope scope) {}

  private volatile Survey survey = new Survey(0, HaltedEntry.Scope.UNKNOWN);

  /** Null while the replica applies. */
  private volatile @Nullable State state;

  private final AtomicBoolean isReported = new AtomicBoolean();

  public boolean isSuspended() {
    // In this order, because the report is cleared after the state is set.
    return isReported.get() || state != null;
  }

  /** Null unless the replica is halted, and does not expect to skip the entry by itself. */
  public @Nullable Halt halt() {
    Halt halt = anyHalt();
    return halt == null || halt.isHidden ? null : halt;
  }

  /** As {@link #halt}, including a hidden one. */
  public @Nullable Halt anyHalt() {
    State now = state;
    return now == null ? null : now.halt;
  }

  /** How much of the group this halt concerns. */
  public HaltedEntry.Scope scopeOf(Halt halt) {
    Survey last = survey;
    return last.index == halt.entry.index() ? last.scope : HaltedEntry.Scope.UNKNOWN;
  }

  /** Called by the loop, with what the peers have answered about the entry at this index. */
  public void setScope(long index, HaltedEntry.Scope scope) {
    survey = new Survey(index, scope);
  }

  /** Whether the state is exactly that after its applied index, and so may be stored or sent. */
  public boolean isStateIntact() {
    if (isReported.get()) {
      return false;
    }
    State now = state;
    return now == null || now.isIntact;
  }

  /** The answer to a proposal or read that has found the replica suspended. */
  public Refusal refusal() {
    Halt halt = halt();
    return halt == null
        ? new Refusal(
            Refusal.Reason.RESTORING,
            0,
            "this replica is reopening its state and replaying the log; retry, or use another member")
        : new Refusal(
            Refusal.Reason.STOPPED,
            0,
            "this replica is halted at index "
                + halt.entry.index()
                + "; restart it with corrected code, or skip the entry");
  }

  /**
   * Suspends at once for a failure outside {@code apply}, because the database may have lost a
   * transaction. Returns false if an earlier report is still to be handled.
   */
  public boolean report() {
    return isReported.compareAndSet(false, true);
  }

  public boolean isReported() {
    return isReported.get();
  }

  public void clearReport() {
    isReported.set(false);
  }

  public void suspend(@Nullable Halt halt, boolean isIntact) {
    state = new State(halt, isIntact);
  }

  public void resume() {
    state = null;
  }
}
