// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.format;

import dev.balsa.raft.model.NewerFormatException;
import dev.balsa.raft.spi.Diagnosis;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;

/** How damage is told, and what only looks like it. */
public final class Damage {
  public static final String REMEDY =
      "Nothing was changed. Restore this directory's disk, or take the member out of the cluster,"
          + " empty the directory and add the member anew under another id";

  private Damage() {}

  /** A message of this class without its remedy, which does not apply when repair is on. */
  public static String reason(Exception damage) {
    return Diagnosis.findingOf(damage);
  }

  /** Damage in a file. */
  public static WalException at(Path file, long offset, long position, String reason) {
    return CorruptionErrors.withRemedy(
        "the log is damaged in "
            + file
            + " at byte "
            + offset
            + " (log position "
            + position
            + "): "
            + reason,
        null);
  }

  /**
   * Reads until {@code target} is full or the file ends; returns how many bytes.
   *
   * @throws WalException naming the place, if the disk does not give it back
   */
  public static int read(Path path, StorageFile file, ByteBuffer target, long offset)
      throws IOException {
    try {
      return file.readFully(target, offset);
    } catch (ClosedChannelException | InterruptedIOException e) {
      // That is somebody's doing, and says nothing about the disk.
      throw e;
    } catch (IOException e) {
      throw unreadable(path, offset, e);
    }
  }

  private static WalException unreadable(Path file, long offset, IOException cause) {
    return CorruptionErrors.withRemedy(
        "cannot read " + file + " at byte " + offset + ": " + cause.getMessage(), cause);
  }

  /** No damage: a newer program may still read it. */
  public static WalException newer(String place, String what) {
    return new WalException(
        place + " what a newer program wrote: " + what + ". Start that program, or a newer one",
        new NewerFormatException(what));
  }

  /** Something is missing or does not fit together. */
  public static WalException of(String reason) {
    return CorruptionErrors.withRemedy("the log is damaged: " + reason, null);
  }
}
