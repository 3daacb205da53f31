// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A command's result and its place in the log. See {@link RaftNode#proposeIndexed}.
 *
 * @param <R> what applying a command results in
 */
@NullMarked
public final class Indexed<R extends @Nullable Object> {
  private final long index;
  private final R result;

  /** The result of the command at this log index. */
  public Indexed(long index, R result) {
    this.index = index;
    this.result = result;
  }

  /** The command's log index, the same on all members; pass it to {@link RaftNode#readAtLeast}. */
  public long index() {
    return index;
  }

  /** What the state machine stated as the result; null if it stated none. */
  public R value() {
    return result;
  }

  /** The same as {@link #value}. */
  public R result() {
    return result;
  }

  @Override
  public String toString() {
    return result + " at index " + index;
  }
}
