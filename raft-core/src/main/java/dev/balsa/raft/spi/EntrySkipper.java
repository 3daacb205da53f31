// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Internal: lets the host halt at an entry that a typed state machine cannot apply, and skip it.
 * The typed machines implement it; see {@link MachineControl#skipper}.
 *
 * <p><b>Threads.</b> The one that applies commands, unless a method says otherwise.
 *
 * @hidden
 */
@NullMarked
@SuppressWarnings("InvalidBlockTag") // javadoc knows @hidden
public interface EntrySkipper {
  /** The {@linkplain #takeFailedIndex failed index} if the batch as a whole could not be stored. */
  long WHOLE_BATCH = -1;

  /**
   * The index at which {@code apply} has just thrown, or {@link #WHOLE_BATCH}; 0 if no entry is to
   * blame, and at a second call.
   */
  long takeFailedIndex();

  /**
   * Whether the last failure was an exception of the application's {@code apply} for one command,
   * and not one of decoding, a timer, a migration, the schema or the storage.
   */
  default boolean hasCommandThrown() {
    return false;
  }

  /**
   * Has the machine compare each entry that it applies a second time with the first, and fail the
   * batch before its commit if they differ. Of the entries so far, it must compare only those above
   * {@code after} and below {@code before}.
   */
  default void compareReplays(long after, long before) {}

  /** Whether the last batch has failed in that comparison. */
  default boolean hasReplayDiffered() {
    return false;
  }

  /** The entry as text of any length, for the operator; null if its kind cannot be skipped. */
  @Nullable String describe(byte[] entry);

  /** The type of the entry's command, without any values; null for an entry of Balsa's own. */
  default @Nullable String typeOf(byte[] entry) {
    return null;
  }

  /**
   * An entry in a listing of the log.
   *
   * @param request its key or sequence number; empty if it has neither
   * @param text what it does
   */
  record Listing(String request, String text) {}

  /** Null for an entry that only serves Balsa's own bookkeeping. Uses no state. */
  default @Nullable Listing list(byte[] entry) {
    return null;
  }

  /** The replicated time after this entry, from that before it, in milliseconds since 1970. */
  default long timeAfter(byte[] entry, long millis) {
    return millis;
  }

  /** The command to apply in place of a skipped entry. It is never written to the log. */
  byte[] replacement(SkipId id, byte[] entry);

  /**
   * The command that records the decision to skip an entry. It fails to apply to a state that has
   * not skipped that entry. For any thread.
   */
  byte[] decisionEntry(SkipId id);

  /** What a {@link #decisionEntry} has decided; null for any other entry. For any thread. */
  @Nullable SkipId decisionIn(byte[] entry);

  /** Whether the state includes the {@link #replacement} of this entry. */
  boolean hasSkipped(SkipId id);
}
