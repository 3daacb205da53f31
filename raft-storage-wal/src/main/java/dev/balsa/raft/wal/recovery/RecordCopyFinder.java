// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.RecordCopies.Copy;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.recovery.SalvagedHeaders.Found;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the records of a lost batch in the next trailer that has intact copies. Later trailers
 * reach no further back. Asked for ascending positions, it reads the log once at most.
 */
@NullMarked
final class RecordCopyFinder {
  private final WalConfig config;
  private final List<Found> files;
  private SortedMap<Long, Copy> copies = new TreeMap<>();

  /** The log position of the trailer that {@link #copies} are from. */
  private long trailer = -1;

  RecordCopyFinder(WalConfig config, List<Found> files) {
    this.config = config;
    this.files = files;
  }

  /** Null if no batch begins at this log position, or no copy of its records is left. */
  @Nullable Copy find(long position) throws IOException {
    if (position > trailer) {
      search(position);
    }
    return copies.get(position);
  }

  private void search(long position) throws IOException {
    for (Found file : files) {
      SegmentHeader header = file.header();
      if (header == null || header.endPosition() <= position) {
        continue;
      }
      try (StorageFile opened = config.fileSystem().openForReading(file.path())) {
        SegmentScanner scanner =
            new SegmentScanner(file.path(), opened, header, file.mask(), header.segmentBytes());
        copies = scanner.nextCopies(Math.max(0, position - header.firstPosition()));
        if (!copies.isEmpty()) {
          trailer = scanner.block().position;
          return;
        }
      }
    }
    trailer = Long.MAX_VALUE;
  }
}
