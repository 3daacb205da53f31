// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.context.StorageFaults;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.util.DataFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stores one part of a backup as if a leader had sent it: as a snapshot, or as a received
 * checkpoint and its marker. A log that begins with that snapshot then starts like any other.
 *
 * <p><b>Threads.</b> One at a time, while the group does not run.
 */
@NullMarked
public final class RestoredFiles implements FileSink {
  private static final int BUFFER_BYTES = 256 << 10;

  /** One large sync at the end could stall the log's syncs on the same disk. */
  private static final int SYNC_BYTES = 16 << 20;

  private final LogEngine log;
  private final long group;
  private final SnapshotMetadata first;

  /** Null if the state is in memory. */
  private final @Nullable MachineDirectory files;

  private final List<String> names = new ArrayList<>();

  /** Deletes what an interrupted restore has left. */
  public RestoredFiles(
      LogEngine log,
      @Nullable Path machineRoot,
      long group,
      BackupPart part,
      SnapshotMetadata first)
      throws IOException {
    requirePlace(machineRoot, part);
    this.log = log;
    this.group = group;
    this.first = first;
    this.files =
        part.isDurable() && machineRoot != null ? new MachineDirectory(machineRoot, group) : null;
    if (files != null) {
      for (long index : files.indexes(MachineDirectory.Stage.STAGING)) {
        FileTrees.delete(files.of(MachineDirectory.Stage.STAGING, index));
      }
      MachineBinding binding = new MachineBinding(log.identity(), group, files, false);
      if (files.hasBeenOpened()) {
        // Even if it is corrupt or old, it may be the only copy of later writes.
        if (binding.isOfFormerIncarnation()) {
          files.setAside(); // Its log may return.
        } else {
          files.setAsideAsReplaced();
        }
      }
      files.deleteReceivedUpTo(Long.MAX_VALUE);
      FileTrees.create(staging(files));
      files.writeIdentity(binding.identity());
    }
  }

  /** Refuses a database for which the host has no directory. */
  public static void requirePlace(@Nullable Path machineRoot, BackupPart part)
      throws BackupException {
    if (part.isDurable() && machineRoot == null) {
      throw new BackupException(
          BackupException.Reason.UNSUITABLE,
          "group " + part.group() + " of the backup is a database; give a machine directory");
    }
  }

  /** Refuses a machine directory that holds any group's files. */
  public static void requireEmpty(Path machineRoot) throws IOException {
    for (Path entry : FileTrees.list(machineRoot)) {
      if (String.valueOf(entry.getFileName()).startsWith("group-")) {
        throw new BackupException(
            BackupException.Reason.TARGET_NOT_EMPTY,
            entry + " holds data; move it away, or restore into another machine directory");
      }
    }
  }

  private Path staging(MachineDirectory directory) {
    return directory.of(MachineDirectory.Stage.STAGING, first.index());
  }

  @Override
  public void accept(String name, long size, InputStream data) throws IOException {
    if (files == null) {
      writeSnapshot(data);
      return;
    }
    names.add(name);
    if (DataFiles.isWindows()) {
      WindowsNames.requireValid(List.of(name));
    }
    Path file = staging(files).resolve(name);
    FileTrees.create(FileTrees.parent(file));
    byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, size + 1)];
    // A new file, so that two names that differ only in case cannot merge.
    try (FileChannel out =
        DataFiles.openPrivate(
            file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE))) {
      long synced = 0;
      for (int count = data.read(buffer); count >= 0; count = data.read(buffer)) {
        Channels.newOutputStream(out).write(buffer, 0, count);
        if (out.position() - synced >= SYNC_BYTES) {
          out.force(false);
          synced = out.position();
        }
      }
    } catch (IOException e) {
      if (StorageFaults.isDiskFull(e, staging(files))) {
        FileTrees.delete(staging(files)); // A repeat begins anew, and other groups need the space.
      }
      throw e;
    }
  }

  private void writeSnapshot(InputStream data) throws IOException {
    try (SnapshotStore.Sink sink = log.snapshots().create(group, first)) {
      data.transferTo(sink);
      sink.commit();
    }
  }

  /** To be called once the whole backup has been verified. Durable on return. */
  public void commit() throws IOException {
    if (files != null) {
      FileTrees.sync(staging(files));
      FileTrees.rename(staging(files), files.of(MachineDirectory.Stage.READY, first.index()));
      writeSnapshot(new ByteArrayInputStream(new Marker(first.index()).bytes()));
    }
  }
}
