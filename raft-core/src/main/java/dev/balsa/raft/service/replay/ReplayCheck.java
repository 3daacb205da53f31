// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.replay;

import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.control.CheckControl.Effects;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares the writes and the result of a replayed entry with those of its first run in the same
 * object. A rollback does not undo Java fields, so a machine that depends on them would store
 * something other than what its clients were told.
 *
 * <p>It keeps one checksum of 4 bytes for each entry since the log's snapshot, and for some before
 * it. Members compare {@linkplain Effects sums of them}, and store one at a clean stop, so the
 * checksum of a result must never change.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
public final class ReplayCheck {
  /** When so many follow the snapshot, the older half is forgotten. */
  public static final int MAX_ENTRIES = 1 << 20;

  /** So many before the snapshot are kept, because the members may not have compared them yet. */
  private static final int UNCOMPARED_ENTRIES = 1 << 15;

  private static final int UNKNOWN = 0;

  private final CRC32C crc = new CRC32C();

  /** False without a host, which alone knows when the state is replaced. */
  private boolean isOn;

  /** Of the entries from {@link #first} on. */
  private int[] checksums = {};

  private long first;
  private long last;
  private long snapshot;
  private long earlierSnapshot;
  private boolean hasDiffered;

  /** A sum, because the order of a command's writes may vary without any effect on the state. */
  private long sum;

  private long sumBeforeCommand;
  private long lastWrite;

  /** A command that threw has no checksum. If it succeeds later, it must repeat its last write. */
  private long failedIndex;

  private long failedWrite;
  private boolean isFailedWriteRepeated;

  /** Keeps the entries between these indexes, and no later ones. */
  public void keep(long after, long before) {
    isOn = true;
    if (failedIndex >= before) {
      failedIndex = 0;
    }
    if (after != snapshot) {
      earlierSnapshot = Math.min(snapshot, after);
      snapshot = after;
    }
    last = Math.min(last, before - 1);
    int from = offsetOf(Math.max(earlierSnapshot, after - UNCOMPARED_ENTRIES) + 1);
    retain(from, Math.max(from, offsetOf(before)));
  }

  private void retain(int from, int to) {
    if (from > 0 || to < checksums.length) {
      checksums = Arrays.copyOfRange(checksums, from, to);
      first += from;
    }
  }

  private int offsetOf(long index) {
    return (int) Math.max(0, Math.min(checksums.length, index - first));
  }

  public void beginEntry() {
    sum = 0;
    isFailedWriteRepeated = false;
    hasDiffered = false;
  }

  public void beginCommand() {
    sumBeforeCommand = sum;
    lastWrite = 0;
  }

  public void onWrite(@Nullable Object[] parts) {
    long hash = 1;
    for (Object part : parts) {
      hash = mix(hash + hashOf(part));
    }
    sum += hash;
    lastWrite = hash;
    isFailedWriteRepeated |= hash == failedWrite;
  }

  /** Takes the encoded result of a command. */
  public void onResult(byte[] result) {
    sum += mix(~(long) hashOf(result));
  }

  public boolean isOn() {
    return isOn;
  }

  /** Whether the last entry has failed in the comparison. */
  public boolean hasDiffered() {
    return hasDiffered;
  }

  /** The command is rejected with this code, and its writes are undone. */
  public void onRejected(String code) {
    sum = sumBeforeCommand + mix(1L + code.hashCode());
  }

  public void onThrown(long index) {
    if (lastWrite != 0) {
      failedIndex = index;
      failedWrite = lastWrite;
    }
  }

  /** Throws if the entry has had another effect before. */
  public void endEntry(long index) {
    // Entries below the first are forgotten, or preceded this object.
    if (!isOn || (index < first && checksums.length > 0)) {
      return;
    }
    int checksum = checksum();
    int offset = slotOf(index);
    hasDiffered =
        (checksums[offset] != UNKNOWN && checksums[offset] != checksum)
            || (index == failedIndex && !isFailedWriteRepeated);
    if (hasDiffered) {
      throw new IllegalStateException(
          "the replay of index %s gave another result or other writes than its first run, so apply depends on something that a rollback does not undo, such as a Java field. A restart builds a new object; keep all state in the database or the snapshot"
              .formatted(index));
    }
    checksums[offset] = checksum;
    last = index;
  }

  private int checksum() {
    return (int) mix(sum) | 1;
  }

  /** What the current entry, which has this index, adds to the hash of {@link Effects}. */
  public long effect(long index) {
    return effectOf(index, checksum());
  }

  private static long effectOf(long index, int checksum) {
    return checksum == UNKNOWN ? 0 : mix(mix(index) + checksum);
  }

  /** Null unless it has all of these entries. */
  public @Nullable Effects effectsOf(long from, long to) {
    if (from < first || to > last || from > to || to - first >= checksums.length) {
      return null;
    }
    long hash = 0;
    for (long index = from; index <= to; index++) {
      hash += effectOf(index, checksums[(int) (index - first)]);
    }
    return new Effects(from, to, hash);
  }

  /** See {@link CheckControl#effectsAfter}. */
  public List<Effects> effectsAfter(long index) {
    List<Effects> ranges = new ArrayList<>();
    for (long count = last - Math.max(index, first - 1); count > 0; count /= 2) {
      Optional.ofNullable(effectsOf(last - count + 1, last)).ifPresent(ranges::add);
    }
    return ranges;
  }

  private int slotOf(long index) {
    if (index - first >= MAX_ENTRIES) {
      retain(offsetOf(index - MAX_ENTRIES / 2 + 1), checksums.length);
    }
    if (checksums.length == 0) {
      first = index;
    }
    int offset = (int) (index - first);
    if (offset >= checksums.length) {
      checksums = Arrays.copyOf(checksums, Math.min(MAX_ENTRIES, 16 + offset + offset / 2));
    }
    return offset;
  }

  /** 0 for a type whose hash code may be its identity. */
  private int hashOf(@Nullable Object part) {
    if (part instanceof byte[] bytes) {
      crc.reset();
      crc.update(bytes);
      return (int) crc.getValue();
    }
    if (part instanceof String || part instanceof Boolean || part instanceof Temporal) {
      return part.hashCode();
    }
    // Other numbers, such as an AtomicLong, do not define it.
    return part instanceof Number && part instanceof Comparable<?> ? part.hashCode() : 0;
  }

  private static long mix(long value) {
    long mixed = (value ^ (value >>> 32)) * 0x9e3779b97f4a7c15L;
    return mixed ^ (mixed >>> 29);
  }
}
