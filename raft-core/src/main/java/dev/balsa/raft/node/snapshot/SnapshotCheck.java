// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.NewerFormatException;
import dev.balsa.raft.node.sched.LoadProgress;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds out whether a stored snapshot is corrupt or missing. Blocks on the disk. */
@NullMarked
public final class SnapshotCheck {
  private static final int BUFFER_BYTES = 64 << 10;

  private SnapshotCheck() {}

  /**
   * What is wrong with the snapshot; null if nothing is.
   *
   * @param readsAll whether to verify its contents, and not only that it opens
   * @throws IOException if the file could not be opened, is of a newer format, or the read was
   *     interrupted
   */
  public static @Nullable String problemOf(
      SnapshotStore store, long group, EntryId id, boolean readsAll) throws IOException {
    String name = "the snapshot at index " + id.index();
    LoadProgress.begin();
    try (SnapshotStore.Source source = store.open(group, id)) {
      if (source == null) {
        return name + " is missing";
      }
      byte[] buffer = new byte[readsAll ? BUFFER_BYTES : 0];
      for (long position = 0; readsAll && position < source.size(); ) {
        int count = source.read(position, buffer, 0, buffer.length);
        if (count <= 0) {
          return name + " ends at byte " + position + " of " + source.size();
        }
        position += count;
        LoadProgress.advance();
      }
      return null;
    } catch (NoSuchFileException e) {
      return name + " is missing";
    } catch (FileSystemException e) {
      throw e;
    } catch (IOException e) {
      if (e.getCause() instanceof NewerFormatException) {
        // It is intact, and the release that wrote it can read it.
        throw e;
      }
      if (DataFiles.isInterrupt(e)) {
        // An intact snapshot would be set aside.
        throw e;
      }
      return name + " is corrupt (" + e.getMessage() + ")";
    } finally {
      LoadProgress.end();
    }
  }
}
