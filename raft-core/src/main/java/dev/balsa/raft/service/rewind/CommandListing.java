// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.service.control.SkipControl;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a log's commands once, in ascending ranges.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class CommandListing {
  interface Sink {
    void accept(LoggedCommand command, Entry entry) throws IOException;
  }

  private final CommittedLog log;
  private final CommittedLog.Cursor cursor;
  private final Deque<Entry> unread = new ArrayDeque<>();
  private long millis;

  /** Begins at the log's start, because a command's time is in the entries before it. */
  CommandListing(CommittedLog log, long last, String verb) {
    this.log = log;
    this.cursor = log.readUpTo(last, verb);
  }

  /** Passes on the commands in this range, both ends included, that no earlier call has reached. */
  void list(long from, long to, Sink sink) throws IOException {
    while (!unread.isEmpty() || cursor.hasNext()) {
      if (unread.isEmpty()) {
        unread.addAll(cursor.next());
      }
      if (unread.element().index() > to) {
        return;
      }
      Entry entry = unread.remove();
      if (entry.type() != EntryType.NORMAL) {
        continue;
      }
      millis = log.skipper.timeAfter(entry.data(), millis);
      SkipControl.Listing listing = entry.index() < from ? null : log.skipper.list(entry.data());
      if (listing != null) {
        Optional<Instant> time =
            millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
        sink.accept(
            new LoggedCommand(
                entry.index(), time, log.statusOf(entry), listing.request(), listing.text()),
            entry);
      }
    }
  }
}
