// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The terms and checksums of the last entries of a log up to some index. Immutable. */
@NullMarked
final class LogTail {
  private static final int MAX_ENTRIES = 512;
  private static final int MAX_BYTES = 1 << 20;

  /** A log is read forwards, so its end is read in blocks, the last one first. */
  private static final int BLOCK_ENTRIES = 64;

  private static final int ENCODED_BYTES = 2 * Long.BYTES + 1 + Integer.BYTES;

  /** A checksum of 0 matches any other. */
  private record Fingerprint(long term, boolean isCommand, int checksum) {
    boolean matches(Fingerprint other) {
      return term == other.term
          && isCommand == other.isCommand
          && (checksum == other.checksum || checksum == 0 || other.checksum == 0);
    }
  }

  private final NavigableMap<Long, Fingerprint> entries = new TreeMap<>();

  private LogTail() {}

  /** Reads the disk, so it is not for the loop. Leaves out what is compacted or unreadable. */
  static LogTail read(HostContext context, Status status, long upTo) {
    LogTail tail = new LogTail();
    long last = Math.min(upTo, status.durableIndex());
    long first = Math.max(Math.max(1, status.firstIndex()), last - MAX_ENTRIES + 1);
    boolean isRewritten = isRewritten(context);
    int bytes = 0;
    long from = last;
    while (last >= first && bytes < MAX_BYTES) {
      for (Entry entry : block(context, status.group(), new IndexRange(from, last))) {
        tail.entries.put(entry.index(), fingerprint(entry, isRewritten));
        bytes += entry.bytes();
      }
      last = from - 1;
      from = Math.max(first, from - BLOCK_ENTRIES);
    }
    return tail;
  }

  private static List<Entry> block(HostContext context, long group, IndexRange range) {
    try {
      return context.storage.read(group, range, MAX_BYTES / 4);
    } catch (IOException unreadable) {
      return List.of();
    }
  }

  private static boolean isRewritten(HostContext context) {
    try {
      return !context.storage.formerClusterIds().isEmpty();
    } catch (IOException unknown) {
      return true;
    }
  }

  private static Fingerprint fingerprint(Entry entry, boolean isRewritten) {
    boolean isCommand = entry.type() == EntryType.NORMAL;
    // Each founder writes the first configuration itself, and offline recovery rewrites all of them
    // on each member. Their bytes may differ between healthy members.
    boolean isReplicated = isCommand || (entry.index() > 1 && !isRewritten);
    return new Fingerprint(entry.term(), isCommand, isReplicated ? entry.crc() : 0);
  }

  /** The highest index; 0 if there is none. */
  long lastIndex() {
    return entries.isEmpty() ? 0 : entries.lastKey();
  }

  /**
   * An index at which the two logs break Log Matching, or 0. If they have an entry with the same
   * term and index, they must be equal up to it.
   */
  long conflictWith(LogTail other) {
    boolean mustMatch = false;
    for (Map.Entry<Long, Fingerprint> own : entries.descendingMap().entrySet()) {
      Fingerprint theirs = other.entries.get(own.getKey());
      if (theirs != null) {
        mustMatch |= theirs.term() == own.getValue().term();
        if (mustMatch && !theirs.matches(own.getValue())) {
          return own.getKey();
        }
      }
    }
    return 0;
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(entries.size() * ENCODED_BYTES);
    entries.forEach(
        (index, entry) ->
            out.putLong(index)
                .putLong(entry.term())
                .put((byte) (entry.isCommand() ? 1 : 0))
                .putInt(entry.checksum()));
    return out.array();
  }

  /** Ignores what exceeds the limit, and an incomplete last entry. */
  static LogTail decode(byte[] bytes) {
    LogTail tail = new LogTail();
    ByteBuffer in = ByteBuffer.wrap(bytes, 0, Math.min(bytes.length, MAX_ENTRIES * ENCODED_BYTES));
    while (in.remaining() >= ENCODED_BYTES) {
      tail.entries.put(in.getLong(), new Fingerprint(in.getLong(), in.get() != 0, in.getInt()));
    }
    return tail;
  }
}
