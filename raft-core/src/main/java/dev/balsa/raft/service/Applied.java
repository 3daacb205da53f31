// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command, with its place in the log.
 *
 * <p><b>Threads.</b> Immutable, if the value is.
 *
 * @param <R> the type of the result
 */
@NullMarked
public final class Applied<R> {
  private final @Nullable R value;
  private final long index;
  private final boolean duplicate;
  private final boolean isCommand;

  /** Set if the entry was rejected. A client then fails the future instead of returning this. */
  final @Nullable RejectedException rejection;

  /** The id of the session that the entry opened, or 0. */
  final long openedSession;

  /** The session clock; null if the entry gives no cause for a tick. */
  final ExpiryTimer.@Nullable Reading clock;

  private Applied(
      @Nullable R value,
      long index,
      boolean duplicate,
      boolean isCommand,
      @Nullable RejectedException rejection,
      long openedSession,
      ExpiryTimer.@Nullable Reading clock) {
    this.value = value;
    this.index = index;
    this.duplicate = duplicate;
    this.isCommand = isCommand;
    this.rejection = rejection;
    this.openedSession = openedSession;
    this.clock = clock;
  }

  static <R> Applied<R> of(
      @Nullable R value, long index, boolean duplicate, ExpiryTimer.@Nullable Reading clock) {
    return new Applied<>(value, index, duplicate, true, null, 0, clock);
  }

  static <R> Applied<R> control(
      long index, long openedSession, ExpiryTimer.@Nullable Reading clock) {
    return new Applied<>(null, index, false, false, null, openedSession, clock);
  }

  static <R> Applied<R> rejected(
      RejectedException why, long index, ExpiryTimer.@Nullable Reading clock) {
    return new Applied<>(null, index, false, false, why, 0, clock);
  }

  /** Whether the entry has reached {@code apply}, and was not answered by the session table. */
  boolean hasRun() {
    return rejection == null ? isCommand && !duplicate : rejection.isResult();
  }

  /** What the state machine returned, so null only if that was. */
  @SuppressWarnings("NullAway") // as nullable as the result type of the machine
  public R value() {
    if (rejection != null) {
      throw rejection;
    }
    if (!isCommand) {
      throw new IllegalStateException("the entry was not a command");
    }
    return value;
  }

  /** The log index at which the command ran. A read at or after it sees the command's effect. */
  public long index() {
    return index;
  }

  /** Whether an earlier attempt ran the command, and this is its stored result. */
  public boolean isDuplicate() {
    return duplicate;
  }

  @Override
  public String toString() {
    Object what = rejection != null ? rejection.getMessage() : value;
    return (what == null && !isCommand ? "session entry" : what)
        + " at index "
        + index
        + (duplicate ? " (duplicate)" : "");
  }
}
