// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.node.context.HostContext;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads single entries for comparisons between members. Not for the loop. */
@NullMarked
final class StoredEntries {
  private StoredEntries() {}

  /** Null if the log does not hold the entry, or cannot read it. */
  static @Nullable Entry read(HostContext context, long group, long index) {
    try {
      List<Entry> found =
          index < 1 ? List.of() : context.storage.read(group, new IndexRange(index, index), 1);
      return found.isEmpty() ? null : found.get(0);
    } catch (IOException e) {
      return null;
    }
  }
}
