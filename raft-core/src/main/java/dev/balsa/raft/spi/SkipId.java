// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import dev.balsa.raft.model.Entry;
import org.jspecify.annotations.NullMarked;

/**
 * Names a log entry that an operator skips.
 *
 * @param founding the id of the group's {@link dev.balsa.raft.model.Founding}
 * @param term the entry's term
 * @param index the entry's index
 */
@NullMarked
public record SkipId(long founding, long term, long index) {
  /** Whether this names that entry of the founding's log. */
  public boolean names(Entry entry) {
    return entry.index() == index && entry.term() == term;
  }
}
