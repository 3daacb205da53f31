// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLockInterruptionException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The file operations that differ between POSIX systems and Windows, for a {@link LogEngine} or a
 * {@link DurableStateMachine}. docs/5-reference/windows.md describes what is durable on Windows.
 *
 * <p><b>Threads.</b> Any. The operations block.
 */
@NullMarked
public final class DataFiles {
  private static final boolean IS_WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

  private DataFiles() {}

  /** Whether this JVM runs on Windows. */
  public static boolean isWindows() {
    return IS_WINDOWS;
  }

  /** Creates a directory and its missing parents, for their owner only. Does not sync them. */
  public static void createPrivateDirectories(Path directory) throws IOException {
    if (!IS_WINDOWS) {
      Files.createDirectories(directory, permissions(directory, "rwx------"));
    } else if (!Files.isDirectory(directory)) {
      Path parent = directory.toAbsolutePath().getParent();
      if (parent != null) {
        createPrivateDirectories(parent);
      }
      WindowsFiles.restrictToOwner(Files.createDirectories(directory));
    }
  }

  /** Opens a file. If the options create it, it is for its owner only. */
  public static FileChannel openPrivate(Path file, Set<? extends OpenOption> options)
      throws IOException {
    boolean needsAcl = IS_WINDOWS && !Files.exists(file);
    FileChannel channel = FileChannel.open(file, options, permissions(file, "rw-------"));
    if (needsAcl) {
      try {
        WindowsFiles.restrictToOwner(file);
      } catch (IOException e) {
        channel.close();
        throw e;
      }
    }
    return channel;
  }

  private static FileAttribute<?>[] permissions(Path path, String mode) {
    if (!path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return new FileAttribute<?>[0];
    }
    return new FileAttribute<?>[] {
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
    };
  }

  /** How many bytes this process can still write to the volume of an existing directory. */
  public static long usableBytes(Path directory) throws IOException {
    // A FileStore needs the volume's label, which some virtual drives on Windows do not report.
    return IS_WINDOWS
            && directory.getFileSystem().equals(FileSystems.getDefault())
            && directory.toFile().getTotalSpace() > 0
        ? directory.toFile().getUsableSpace()
        : Files.getFileStore(directory).getUsableSpace();
  }

  /** Whether only the owner and the system's administrators have access to a file or directory. */
  public static boolean isPrivate(Path path) throws IOException {
    return IS_WINDOWS
        ? WindowsFiles.isPrivate(path)
        : PosixFilePermissions.toString(Files.getPosixFilePermissions(path)).endsWith("------");
  }

  /**
   * Makes a file's contents durable. On POSIX systems this drops the process's locks on the file.
   */
  public static void sync(Path file) throws IOException {
    if (!IS_WINDOWS) {
      force(file, Files.isWritable(file) ? StandardOpenOption.WRITE : StandardOpenOption.READ);
      return;
    }
    // Windows flushes only through a handle that may write, and the JDK hides that error.
    boolean wasReadOnly = WindowsFiles.clearReadOnly(file);
    try {
      force(file, StandardOpenOption.WRITE);
    } finally {
      if (wasReadOnly) {
        Files.setAttribute(file, "dos:readonly", true);
      }
    }
  }

  /**
   * Makes the names in a directory durable. Does nothing where a directory cannot be opened: on
   * Windows and most in-memory file systems.
   */
  public static void syncDirectory(Path directory) throws IOException {
    // Decided by the file system, never by an exception: a failed sync must reach the caller.
    if (directory.getFileSystem().supportedFileAttributeViews().contains("unix")) {
      force(directory, StandardOpenOption.READ);
    }
  }

  private static void force(Path path, OpenOption mode) throws IOException {
    try (FileChannel channel = FileChannel.open(path, mode)) {
      channel.force(true);
    }
  }

  /**
   * Renames atomically, replacing a file named {@code to}. Call {@link #syncDirectory} afterwards.
   *
   * <p>Windows refuses to replace an open file, or to rename a directory that holds one. There this
   * method flushes a file under its new name.
   */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    if (IS_WINDOWS && Files.isRegularFile(to)) {
      sync(to);
    }
  }

  /** Deletes an empty directory or a file, even a read-only one. */
  public static void delete(Path path) throws IOException {
    if (IS_WINDOWS) {
      WindowsFiles.clearReadOnly(path);
    }
    Files.delete(path);
  }

  /**
   * Whether this failure or one of its causes reports an interrupt, or a channel that was closed.
   * Such a failure says nothing about the file or the disk.
   */
  public static boolean isInterrupt(Throwable failure) {
    // A chain of causes can be a cycle.
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(32)
        .anyMatch(
            cause ->
                cause instanceof ClosedChannelException
                    || cause instanceof FileLockInterruptionException
                    || cause instanceof InterruptedIOException
                    || cause instanceof InterruptedException);
  }

  /**
   * A value that is equal for as long as this path leads to the same file or directory. Where the
   * system has none, as on Windows, it is the path.
   *
   * @throws NoSuchFileException if the path leads nowhere
   */
  public static Object keyOf(Path path) throws IOException {
    return Objects.requireNonNullElse(
        Files.readAttributes(path, BasicFileAttributes.class).fileKey(), path);
  }

  /**
   * Whether a data directory with an entry of this name still counts as empty: {@code lost+found},
   * or a hidden name such as {@code .keep} or {@code .snapshot}.
   */
  public static boolean isIgnoredName(String name) {
    return name.equals("lost+found") || name.startsWith(".");
  }
}
