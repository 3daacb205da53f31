// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.context.Suspension;
import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.node.sched.LogText;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Why a replica is halted.
 *
 * @param entry the entry that is to blame, as far as is known
 * @param command its description
 * @param what the failure's summary, for the log
 * @param isBlamed false if the batch failed as a whole, and {@code entry} is only its last command
 */
@NullMarked
record ApplyFailure(Entry entry, String command, String what, Throwable cause, boolean isBlamed) {
  private static final int MAX_CAUSES = 8;

  /** Null if no entry that can be skipped is to blame. */
  static @Nullable ApplyFailure of(
      EntrySkipper skipper, List<Entry> entries, long failedIndex, String what, Throwable cause) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      Entry entry = entries.get(i);
      boolean isBlamed = entry.index() == failedIndex;
      if (entry.type() == EntryType.NORMAL
          && (isBlamed || failedIndex == EntrySkipper.WHOLE_BATCH)) {
        String command = skipper.describe(entry.data());
        if (command != null) {
          return new ApplyFailure(entry, command, what, cause, isBlamed);
        }
      }
    }
    return null;
  }

  /** For an entry that was not tried. */
  static ApplyFailure ofPromise(@Nullable EntrySkipper skipper, Entry entry) {
    String command = skipper == null ? null : skipper.describe(entry.data());
    return new ApplyFailure(
        entry,
        command == null ? "" : command,
        "the state machine must not apply index " + entry.index(),
        new IllegalStateException("this replica has promised to skip it; repeat the skip"),
        true);
  }

  Suspension.Halt toHalt(
      long group, boolean isPromised, boolean isAutomatic, boolean isHidden, boolean isSkipped) {
    return new Suspension.Halt(
        new HaltedEntry(entry.index(), entry.term(), command, causes(), isPromised),
        new IllegalStateException(
            "group " + group + ": " + what + ": " + LogText.messageOrType(cause), cause),
        isAutomatic,
        isHidden,
        isSkipped);
  }

  /** Leaves out the causes that a wrapper's message repeats. */
  private String causes() {
    StringBuilder text = new StringBuilder(cause.toString());
    Throwable next = cause.getCause();
    for (int depth = 0; next != null && depth < MAX_CAUSES; depth++) {
      if (text.indexOf(next.toString()) < 0) {
        text.append("; caused by ").append(next);
      }
      next = next.getCause();
    }
    return text.toString();
  }
}
