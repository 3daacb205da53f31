// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.recovery.LogScrubber;
import dev.balsa.raft.wal.snapshot.SnapshotScrubber;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** One endless pass after another over the log and then the snapshots. For one thread at a time. */
@NullMarked
final class Scrub {
  private final LogScrubber log;
  private final SnapshotScrubber snapshots;
  private boolean isAtSnapshots;

  Scrub(LogScrubber log, SnapshotScrubber snapshots) {
    this.log = log;
    this.snapshots = snapshots;
  }

  /** See {@link Wal#scrub}. */
  synchronized long step(long maxBytes) throws IOException {
    long bytes = 0;
    if (!isAtSnapshots) {
      bytes = log.scrub(maxBytes);
      isAtSnapshots = bytes < maxBytes;
    }
    if (isAtSnapshots) {
      bytes += snapshots.scrub(maxBytes - bytes);
      isAtSnapshots = bytes >= maxBytes;
    }
    return bytes;
  }
}
