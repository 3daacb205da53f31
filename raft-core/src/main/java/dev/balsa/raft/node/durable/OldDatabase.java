// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.NavigableSet;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves a database before it is replaced, and keeps that copy if the database was discarded.
 *
 * <p>Nothing here renames or changes the database's own files: the machine has them open, which
 * Windows would refuse, and may store them anywhere. The copy is complete only while an
 * installation is recorded, so it needs no rename either.
 *
 * <p><b>Threads.</b> One at a time for the copy, and one at a time for the mark.
 */
@NullMarked
final class OldDatabase {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** How many discarded databases of a group are kept. */
  private static final int MAX_KEPT = 2;

  private static final String CORRUPT = "corrupt: ";
  private static final String REPLACED = "replaced: ";

  private final MachineDirectory files;

  OldDatabase(MachineDirectory files) {
    this.files = files;
  }

  /** Saves a sound database. Only its machine can make a consistent copy while it is open. */
  void saveCheckpoint(DurableStateMachine<?> machine) throws IOException {
    delete();
    DurableStateMachine.Checkpoint checkpoint =
        Objects.requireNonNull(machine.checkpoint(files.previous()), "checkpoint() returned null");
    try {
      checkpoint.write();
    } finally {
      checkpoint.release();
    }
    FileTrees.sync(files.previous());
  }

  /** Saves the files as they are, for a database that cannot make a checkpoint. */
  void saveFiles() throws IOException {
    delete();
    copyTree(files.data(), files.previous());
  }

  private static void copyTree(Path from, Path to) throws IOException {
    FileTrees.create(to);
    for (Path entry : FileTrees.list(from)) {
      Path target = to.resolve(entry.getFileName());
      if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
        // Such as lost+found or .snapshot, which may be unreadable or huge.
        if (!DataFiles.isIgnoredName(String.valueOf(entry.getFileName()))) {
          copyTree(entry, target);
        }
      } else if (Files.isRegularFile(entry)) {
        copyFile(entry, target);
      }
    }
    DataFiles.syncDirectory(to);
  }

  private static void copyFile(Path file, Path target) throws IOException {
    try {
      // A link is the second choice, because a machine may install by overwriting its files.
      DataFiles.sync(Files.copy(file, target));
    } catch (NoSuchFileException e) {
      LOG.debug("the database has deleted {} in the background", file);
    } catch (IOException e) {
      // An unreadable sector, a full disk, or a lock file on Windows.
      FileTrees.delete(target);
      if (Files.size(file) > 0) {
        try {
          Files.createLink(target, file);
        } catch (IOException | UnsupportedOperationException noLink) {
          e.addSuppressed(noLink);
          throw e; // only the first error shows whether freeing disk space helps
        }
      }
    }
  }

  /** Deletes the copy, if there is one. */
  void delete() throws IOException {
    FileTrees.delete(files.previous());
  }

  /** Keeps the copy, if there is one, and deletes the oldest beyond {@link #MAX_KEPT}. */
  void keep() throws IOException {
    if (!Files.exists(files.previous())) {
      return;
    }
    NavigableSet<Long> kept = files.keptNumbers();
    Path target = files.kept(kept.isEmpty() ? 1 : kept.last() + 1);
    FileTrees.rename(files.previous(), target);
    LOG.warn("the replaced database is kept in {}; delete it when it is not needed", target);
    while (kept.size() >= MAX_KEPT) {
      FileTrees.delete(files.kept(Objects.requireNonNull(kept.pollFirst())));
    }
  }

  /** Records durably that the database must be replaced before it is used again. */
  void mark(StateFence.Reason reason) throws IOException {
    MachineDirectory.write(
        files.discarded(), (reason.isCorrupt() ? CORRUPT : REPLACED) + reason.description());
  }

  /** Null if the database is not marked. */
  StateFence.@Nullable Reason readMark() throws IOException {
    try (InputStream in = Files.newInputStream(files.discarded())) {
      String text =
          MachineDirectory.printable(new String(in.readNBytes(256), StandardCharsets.UTF_8));
      return new StateFence.Reason(text.startsWith(CORRUPT), text.substring(text.indexOf(' ') + 1));
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  void unmark() throws IOException {
    if (Files.exists(files.discarded())) {
      FileTrees.delete(files.discarded());
      DataFiles.syncDirectory(FileTrees.parent(files.discarded()));
    }
  }
}
