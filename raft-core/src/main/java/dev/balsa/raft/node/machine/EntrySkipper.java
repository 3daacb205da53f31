// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.machine;

import dev.balsa.raft.spi.SkipId;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets the host halt at an entry that a typed state machine cannot apply, and skip it. The typed
 * machines implement it; see {@link HostedMachine#skipper}.
 *
 * <p><b>Threads.</b> The one that applies commands, unless a method says otherwise.
 */
@NullMarked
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
  boolean hasCommandThrown();

  /**
   * Has the machine compare each entry that it applies a second time with the first, and fail the
   * batch before its commit if they differ. Of the entries so far, it must compare only those above
   * {@code after} and below {@code before}.
   */
  void compareReplays(long after, long before);

  /** Whether the last batch has failed in that comparison. */
  boolean hasReplayDiffered();

  /** The entry as text of any length, for the operator; null if its kind cannot be skipped. */
  @Nullable String describe(byte[] entry);

  /** The type of the entry's command, without any values; null for an entry of Balsa's own. */
  @Nullable String typeOf(byte[] entry);

  /** The command to apply in place of a skipped entry. It is never written to the log. */
  byte[] replacement(SkipId id, byte[] entry);

  /** The skip that this entry has decided; null for any other entry. For any thread. */
  @Nullable SkipId decisionIn(byte[] entry);

  /** Whether the state includes the {@link #replacement} of this entry. */
  boolean hasSkipped(SkipId id);
}
