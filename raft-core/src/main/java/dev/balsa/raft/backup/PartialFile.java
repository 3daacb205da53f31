// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * A file that gets its name only when it is complete and durable.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
final class PartialFile extends OutputStream {
  /** One large sync at the end could stall the log's syncs on the same disk. */
  private static final int SYNC_BYTES = 4 << 20;

  private final Path target;
  private final Path path;
  private final FileChannel channel;
  private long unsynced;
  private boolean isGone;

  private PartialFile(Path target, Path path) throws IOException {
    this.target = target;
    this.path = path;
    this.channel =
        DataFiles.openPrivate(
            path, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
  }

  static PartialFile of(Path file) throws IOException {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)
        && !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException(
          file + " is a directory, link or device; name a file, or write the backup to a stream");
    }
    Path target = file.toAbsolutePath();
    for (int number = 1; ; number++) {
      String suffix = number == 1 ? ".partial" : "." + number + ".partial";
      try {
        return new PartialFile(target, target.resolveSibling(target.getFileName() + suffix));
      } catch (FileAlreadyExistsException expected) {
        // Another backup may still be writing it.
      } catch (NoSuchFileException e) {
        throw new IOException("the directory of " + target + " does not exist; create it", e);
      }
    }
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    for (ByteBuffer rest = ByteBuffer.wrap(bytes, offset, length); rest.hasRemaining(); ) {
      unsynced += channel.write(rest);
    }
    if (unsynced >= SYNC_BYTES) {
      channel.force(false);
      unsynced = 0;
    }
  }

  void commit() throws IOException {
    channel.force(true);
    channel.close();
    DataFiles.rename(path, target);
    isGone = true;
    DataFiles.syncDirectory(Objects.requireNonNull(target.getParent()));
  }

  /** Deletes the file unless it was committed. */
  @Override
  public void close() throws IOException {
    channel.close();
    // Once only: the name may be another backup's by now.
    if (!isGone) {
      isGone = true;
      Files.deleteIfExists(path);
    }
  }
}
