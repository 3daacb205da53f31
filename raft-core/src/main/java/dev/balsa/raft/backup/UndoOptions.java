// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * Which commands a rewind removes, while it replays all others. Begin with {@link #without}.
 * Immutable.
 *
 * @param indexes the log indexes at which the commands ran; at least one, ascending
 * @param end the index of the first entry that is not replayed; empty for the whole log
 * @param acceptsRejections whether a backup is written although a later command that had succeeded
 *     is now rejected
 * @param acceptsChanges whether it is written although a later command has another result now
 */
@NullMarked
public record UndoOptions(
    List<Long> indexes, OptionalLong end, boolean acceptsRejections, boolean acceptsChanges) {
  /**
   * Sorts the indexes.
   *
   * @throws IllegalArgumentException if there is none, or one is below 1 or not below the end
   */
  public UndoOptions {
    indexes = indexes.stream().distinct().sorted().toList();
    if (indexes.isEmpty() || indexes.get(0) < 1) {
      throw new IllegalArgumentException(
          "name at least one index, each 1 or more, but the indexes are " + indexes);
    }
    long highest = indexes.get(indexes.size() - 1);
    if (end.isPresent() && highest >= end.getAsLong()) {
      throw new IllegalArgumentException(
          "index %s is not replayed anyway, because the replay ends before %s; name only lower ones"
              .formatted(highest, end.getAsLong()));
    }
  }

  /** Removes the commands at these indexes, replays the whole log, and accepts no other outcome. */
  public static UndoOptions without(long... indexes) {
    return new UndoOptions(
        LongStream.of(indexes).boxed().toList(), OptionalLong.empty(), false, false);
  }

  /** The same, but all commands from this index on are lost too. */
  public UndoOptions before(long index) {
    return new UndoOptions(indexes, OptionalLong.of(index), acceptsRejections, acceptsChanges);
  }

  /** The same, but later commands may be rejected, although their callers saw them succeed. */
  public UndoOptions acceptRejections() {
    return new UndoOptions(indexes, end, true, acceptsChanges);
  }

  /**
   * The same, but later commands may have other results than their callers got. If a result is an
   * id, a command that names it then acts on another row.
   */
  public UndoOptions acceptChanges() {
    return new UndoOptions(indexes, end, acceptsRejections, true);
  }
}
