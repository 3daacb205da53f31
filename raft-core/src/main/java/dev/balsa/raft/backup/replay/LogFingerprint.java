// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup.replay;

import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes and checks {@link BackupPart#lastEntries}. A cluster that returns to old copies of its
 * disks reuses indexes and terms, and even a last entry can be equal, such as one that closes a
 * session. So the text has checksums of many entries. They are in blocks of doubling size, so that
 * a log that holds only the newest ones can still be compared.
 *
 * <p><b>Threads.</b> Any. The methods read the log.
 */
@NullMarked
public record LogFingerprint(LogEngine log, long group) {
  /** For a state that no log has led to, because commands were removed from it. */
  public static final String NO_HISTORY = "none";

  private static final int MAX_BYTES = 1 << 20;
  private static final Pattern FORMAT = Pattern.compile("\\d{1,18}( \\d{1,9}:\\p{XDigit}+){0,31}");

  /** Whether a backup's state came from this log's entries. */
  public enum Match {
    SAME,
    /** The backup names no entry that the log holds. */
    UNKNOWN,
    OTHER
  }

  private record Block(String checksum, long bytes) {}

  /**
   * The text for a state at this index.
   *
   * @param term that of the entry at the index; 0 or less if it is unknown
   * @param firstIndex where the log begins
   */
  public String describe(long index, long term, long firstIndex) {
    StringBuilder text = new StringBuilder().append(Math.max(0, term));
    long budget = MAX_BYTES;
    try {
      for (long last = index; last >= firstIndex && budget > 0; ) {
        long count = Math.min(Math.max(1, index - last), last - firstIndex + 1);
        Block block = read(last - count + 1, last, budget);
        if (block == null) {
          break;
        }
        text.append(' ').append(count).append(':').append(block.checksum);
        budget -= block.bytes;
        last -= count;
      }
    } catch (IOException expected) {
      // A backup is needed most when the log is corrupt, so it keeps the blocks that it has.
    }
    return text.toString();
  }

  /**
   * Compares a backup with the entries that the log still holds.
   *
   * @param term that of the log's entry at the backup's index; 0 or less if it is unknown
   */
  public Match compare(BackupPart part, long term) throws IOException {
    if (!FORMAT.matcher(part.lastEntries()).matches()) {
      return part.lastEntries().equals(NO_HISTORY) ? Match.OTHER : Match.UNKNOWN;
    }
    String[] fields = part.lastEntries().split("[ :]", -1);
    long recordedTerm = Long.parseLong(fields[0]);
    if (recordedTerm > 0 && term > 0 && recordedTerm != term) {
      return Match.OTHER;
    }
    Match match = Match.UNKNOWN;
    long last = part.index();
    for (int i = 1; i < fields.length; i += 2) {
      long count = Long.parseLong(fields[i]);
      Block block = count < 1 || count > last ? null : read(last - count + 1, last, Long.MAX_VALUE);
      if (block == null) {
        break;
      } else if (!block.checksum.equals(fields[i + 1])) {
        return Match.OTHER;
      }
      match = Match.SAME;
      last -= count;
    }
    return match;
  }

  /** Null if the log lacks one of these entries, or the budget ends before the last. */
  private @Nullable Block read(long first, long last, long budget) throws IOException {
    CRC32 checksum = new CRC32();
    ByteBuffer fields = ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES);
    long bytes = 0;
    for (long next = first; next <= last; ) {
      List<Entry> entries =
          bytes >= budget ? List.of() : log.read(group, new IndexRange(next, last), MAX_BYTES / 4);
      if (entries.isEmpty()) {
        return null;
      }
      for (Entry entry : entries) {
        fields.clear().putLong(entry.term()).putInt(entry.data().length).putInt(entry.crc());
        checksum.update(fields.flip());
        bytes += entry.bytes();
      }
      next += entries.size();
    }
    return new Block(Long.toHexString(checksum.getValue()), bytes);
  }
}
