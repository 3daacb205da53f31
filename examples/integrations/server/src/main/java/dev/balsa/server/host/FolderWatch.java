// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that a member's backup folder has vanished, as when its volume is unmounted and backups
 * would silently go to the disk beneath. It ignores the files, which may be moved off-site.
 *
 * <p>A file in the data directory names the folder once that has existed. A folder that is created
 * in place of a vanished one gets a note. So the finding outlasts a restart, and ends when the
 * volume is mounted over that folder or the operator deletes the note.
 *
 * <p><b>Threads.</b> One reads and writes the disks, and any may call {@link #hasVanished}.
 */
@NullMarked
final class FolderWatch {
  static final String NOTE = "FOLDER-HAD-VANISHED.txt";

  private static final Logger LOG = LoggerFactory.getLogger(FolderWatch.class);
  private static final String ADVICE =
      "backups continue in a new folder, which may be on the local disk. Mount the volume again, or delete the new folder's file "
          + NOTE
          + " if it is in the right place";

  private final Path record;

  /** The folder that this process has last seen. */
  private @Nullable BackupFolder seen;

  private volatile boolean hasVanished;

  FolderWatch(Path dataDirectory) {
    record = dataDirectory.resolve("backup-folder");
  }

  void check(BackupFolder folder) throws IOException {
    boolean isGone = isMissing(folder) || Files.exists(folder.path().resolve(NOTE));
    if (isGone && !hasVanished) {
      LOG.warn("the backup folder {} has vanished; {}", folder.path(), ADVICE);
    }
    hasVanished = isGone;
    if (!folder.equals(seen) && Files.isDirectory(folder.path())) {
      seen = folder;
      remember(folder);
    }
  }

  /** Creates the folder unless it exists. */
  void prepare(BackupFolder folder) throws IOException {
    boolean isReplacement = isMissing(folder);
    folder.create();
    if (isReplacement) {
      Path note = folder.path().resolve(NOTE);
      Files.writeString(note, "The earlier folder has vanished; " + ADVICE + ".\n");
      DataFiles.sync(note);
    }
    check(folder);
  }

  private boolean isMissing(BackupFolder folder) throws IOException {
    return Files.notExists(folder.path()) && (folder.equals(seen) || isRecorded(folder));
  }

  private boolean isRecorded(BackupFolder folder) throws IOException {
    byte[] expected = lineOf(folder);
    try (InputStream in = Files.newInputStream(record)) {
      return Arrays.equals(in.readNBytes(expected.length + 1), expected);
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /** A failure must not stop the backups. */
  private void remember(BackupFolder folder) {
    try {
      if (!isRecorded(folder)) {
        Files.write(record, lineOf(folder));
        DataFiles.sync(record);
      }
    } catch (IOException e) {
      LOG.warn(
          "cannot write {}, so a restart would overlook a lost volume: {}", record, e.toString());
    }
  }

  private static byte[] lineOf(BackupFolder folder) {
    return (folder.path().normalize() + "\n").getBytes(UTF_8);
  }

  boolean hasVanished() {
    return hasVanished;
  }
}
