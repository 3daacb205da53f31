// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.StorageFinding;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.segment.Findings;
import dev.balsa.raft.wal.segment.SetAside;
import java.io.IOException;
import java.nio.file.Path;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The finished snapshots that are known to be corrupt. With repair off there are none. For any
 * thread.
 */
@NullMarked
final class CorruptSnapshots {
  private final WalConfig config;
  private final Findings findings;
  private final TreeSet<Path> known = new TreeSet<>();

  CorruptSnapshots(WalConfig config, Findings findings) {
    this.config = config;
    this.findings = findings;
  }

  /** Notes that a snapshot could not be read, and returns what to throw. */
  synchronized IOException onFailure(Path path, long group, EntryId id, WalException failure) {
    if (!config.repair() || !failure.isDamage()) {
      return failure;
    }
    String reason = Damage.reason(failure);
    if (known.add(path)) {
      findings.add(
          new StorageFinding(StorageFinding.Kind.CORRUPT_SNAPSHOT, group, id.index(), reason));
    }
    return new CorruptDataException(reason, failure);
  }

  synchronized boolean contains(Path path) {
    return known.contains(path);
  }

  /** The file has been verified in full: an earlier failure was transient, or another file's. */
  synchronized void forget(Path path) {
    known.remove(path);
  }

  /** Sets the file aside, corrupt or not. The caller syncs the directory. */
  synchronized void setAside(Path path) throws IOException {
    SetAside.file(config.fileSystem(), path, findings);
    known.remove(path);
  }

  /** Sets the file aside if it is corrupt. The caller syncs the directory. */
  synchronized boolean maybeSetAside(Path path) throws IOException {
    if (!known.contains(path)) {
      return false;
    }
    SetAside.file(config.fileSystem(), path, findings);
    return known.remove(path);
  }
}
