// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.fs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Everything that the log asks of a file system. There is no other way from the log to a file, so
 * that a simulated twin can stand in for the real one and lose what was not synced.
 *
 * <p>What is promised: bytes are durable after {@link StorageFile#force}; names (created, renamed,
 * deleted) are durable after {@link #syncDirectory} on their directory. Nothing else is, in any
 * order.
 *
 * <p>Implementations may be used by several threads.
 */
public interface FileSystem {
  /**
   * The operating system's files. On Windows a directory cannot be synced and an open file cannot
   * be replaced; see docs/5-reference/windows.md.
   */
  static FileSystem real() {
    return RealFileSystem.instance();
  }

  /** Whether there is a file or directory of this name. */
  boolean exists(Path path) throws IOException;

  /**
   * Creates a directory and its missing parents, each durable in its parent; readable and writable
   * by their owner only. If it exists, merely its name is made durable.
   */
  void createDirectories(Path directory) throws IOException;

  /** The names in a directory, ascending; empty if there is none. */
  List<String> list(Path directory) throws IOException;

  /** Makes created, renamed and deleted names in this directory durable. */
  void syncDirectory(Path directory) throws IOException;

  /** Creates a new file, for its owner only, and opens it for reading and writing. */
  StorageFile create(Path file) throws IOException;

  /** Opens an existing file for reading and writing. */
  StorageFile open(Path file) throws IOException;

  /** Opens an existing file for reading. */
  StorageFile openForReading(Path file) throws IOException;

  /**
   * Tries to write {@code bytes} zeros at the start of an existing file, bypassing the page cache.
   * They are durable after {@link StorageFile#force}. The default does nothing and returns false.
   *
   * @return false if that is unsupported or has failed; any part of them may have been written
   */
  default boolean zeroUncached(Path file, long bytes) {
    return false;
  }

  /** Gives a file another name in the same directory, atomically, replacing what had that name. */
  void rename(Path from, Path to) throws IOException;

  /**
   * Moves a file to another directory of the same file system, durably, replacing what has that
   * name. After a crash it may be in both places, but never in neither. The default copies it.
   */
  default void move(Path from, Path to) throws IOException {
    if (exists(to)) {
      delete(to);
    }
    try (StorageFile source = openForReading(from);
        StorageFile target = create(to)) {
      ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
      for (long at = 0; source.readFully(buffer.clear(), at) > 0; at += buffer.limit()) {
        target.writeFully(buffer.flip(), at);
      }
      target.force();
    }
    syncDirectory(to.getParent());
    delete(from);
    syncDirectory(from.getParent());
  }

  /**
   * Gives {@code path} the owner of {@code model} if this process may. The default does nothing.
   */
  default void copyOwner(Path model, Path path) throws IOException {}

  /** Removes a file, or an empty directory. */
  void delete(Path file) throws IOException;

  /**
   * Removes a file that no reader has open, and frees its space in small steps. Freeing a large
   * file at once can stall the syncs of other files. The default calls {@link #delete}.
   */
  default void deleteGradually(Path file) throws IOException {
    delete(file);
  }

  /**
   * Takes a lock that ends with the process, or when the result is closed. Creates the file.
   *
   * @return null if another process, or another user in this one, holds it
   */
  AutoCloseable lock(Path file) throws IOException;

  /**
   * As {@link #lock} for a file that exists, without writing to it. Other readers may hold it too.
   * The default calls {@link #lock}.
   */
  default AutoCloseable lockForReading(Path file) throws IOException {
    return lock(file);
  }

  /**
   * How much can be written to the file system of this directory at most, in bytes; {@link
   * Long#MAX_VALUE} if that is not known. Less may fit: to try is the only way to be certain.
   */
  default long freeBytes(Path directory) {
    return Long.MAX_VALUE;
  }

  /** Whether only the owner may read and write what is at {@code path}. */
  boolean isPrivate(Path path) throws IOException;

  /**
   * A value that is equal for as long as this path leads to the same file or directory. The default
   * is null, with which a log does not notice that its directory is deleted or replaced.
   *
   * @throws java.nio.file.NoSuchFileException if the path leads nowhere
   */
  default Object fileKey(Path path) throws IOException {
    return null;
  }
}
