// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.fs;

import dev.balsa.raft.util.DataFiles;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** The operating system's files. */
final class RealFileSystem implements FileSystem {
  /** Locks on Windows are mandatory. One beyond the text leaves the file readable. */
  private static final long LOCK_START = DataFiles.isWindows() ? 1 << 20 : 0;

  private static final Set<OpenOption> LOCK_FILE =
      Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);

  private static final int MAX_HEAP_READ_BYTES = 1 << 20;

  private static final int DELETE_STEP_BYTES = 4 << 20;

  private static final int ZEROS_BYTES = 256 << 10;
  private static final int BLOCK_BYTES = 4096;
  private static final ByteBuffer ALIGNED_ZEROS =
      ByteBuffer.allocateDirect(ZEROS_BYTES + BLOCK_BYTES)
          .alignedSlice(BLOCK_BYTES)
          .asReadOnlyBuffer();

  private static final RealFileSystem INSTANCE = new RealFileSystem();

  /** What this process has locked: the operating system tells processes apart, not their parts. */
  private final Set<Path> lockedHere = ConcurrentHashMap.newKeySet();

  /**
   * The directories of locked files, open for their syncs: whoever has begun something there must
   * not fail for want of a file handle.
   */
  private final Map<Path, FileChannel> openDirectories = new ConcurrentHashMap<>();

  private final AtomicBoolean hasWarned = new AtomicBoolean();

  private RealFileSystem() {}

  static FileSystem instance() {
    return INSTANCE;
  }

  private void maybeWarnOfWindows() {
    if (DataFiles.isWindows() && !hasWarned.getAndSet(true)) {
      LoggerFactory.getLogger(RealFileSystem.class)
          .warn(
              "Windows is supported for development and tests only: Java cannot sync a directory"
                  + " here, so a power loss may undo the creation or renaming of a file. Use Linux"
                  + " in production; see docs/5-reference/windows.md");
    }
  }

  @Override
  public boolean exists(Path path) {
    return Files.exists(path);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().normalize().getParent();
    if (parent == null) {
      return;
    }
    if (!Files.isDirectory(directory)) {
      createDirectories(parent);
      DataFiles.createPrivateDirectories(directory);
      syncDirectory(parent);
      return;
    }
    try {
      // A process may have died between making it and syncing its parent. Were that not made up
      // for,
      // a power cut could take the directory, with all that was synced in it.
      syncDirectory(parent);
    } catch (AccessDeniedException e) {
      // Then it was made by somebody who may write there, not by this user's earlier process.
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.map(path -> path.getFileName().toString()).sorted().toList();
    }
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    if (DataFiles.isWindows()) {
      // A directory cannot be opened there; rename flushes the file instead.
      return;
    }
    FileChannel open = openDirectories.get(directory.toAbsolutePath());
    if (open != null && open.isOpen()) {
      try {
        open.force(true);
        return;
      } catch (ClosedChannelException e) {
        // Threads share that handle, and another one's interrupt must not fail this one.
        if (Thread.currentThread().isInterrupted()) {
          throw e;
        }
      }
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  @Override
  public StorageFile create(Path file) throws IOException {
    Set<OpenOption> options =
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
    return new ChannelFile(DataFiles.openPrivate(file, options));
  }

  @Override
  public StorageFile open(Path file) throws IOException {
    return opened(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  @Override
  public StorageFile openForReading(Path file) throws IOException {
    return opened(file, StandardOpenOption.READ);
  }

  private static StorageFile opened(Path file, OpenOption... options) throws IOException {
    try {
      return new ChannelFile(FileChannel.open(file, options));
    } catch (NoSuchFileException e) {
      FileNotFoundException missing = new FileNotFoundException("there is no file " + file);
      missing.initCause(e);
      throw missing;
    }
  }

  @Override
  public boolean zeroUncached(Path file, long bytes) {
    if (DataFiles.isWindows()) {
      // For direct I/O the JDK opens a second handle there, which could block a later rename.
      return false;
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE, directIo())) {
      ByteBuffer zeros = ALIGNED_ZEROS.duplicate();
      for (long at = 0; at < bytes; at += zeros.limit()) {
        zeros.clear().limit((int) Math.min(ZEROS_BYTES, bytes - at));
        if (channel.write(zeros, at) < zeros.limit()) {
          return false;
        }
      }
      return true;
    } catch (IOException | UnsupportedOperationException | ReflectiveOperationException e) {
      // Java does not distinguish missing support from a full or failing disk. The caller's
      // buffered writes report the latter.
      return false;
    }
  }

  /** {@code O_DIRECT}. It is in the module jdk.unsupported, which a runtime may lack. */
  private static OpenOption directIo() throws ReflectiveOperationException {
    return (OpenOption)
        Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    BusyFiles.retry(
        () ->
            Files.move(
                from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
    if (DataFiles.isWindows()) {
      BusyFiles.retry(() -> DataFiles.sync(to));
    }
  }

  @Override
  public void move(Path from, Path to) throws IOException {
    rename(from, to);
    syncDirectory(to.toAbsolutePath().getParent());
    syncDirectory(from.toAbsolutePath().getParent());
  }

  @Override
  public void copyOwner(Path model, Path path) throws IOException {
    if (DataFiles.isWindows()) {
      // The ACL grants access there, whoever the owner is.
      return;
    }
    try {
      Files.getFileAttributeView(path, FileOwnerAttributeView.class, LinkOption.NOFOLLOW_LINKS)
          .setOwner(Files.getOwner(model));
    } catch (FileSystemException e) {
      // Only root may give files away. Any other user keeps them, as after an ordinary start.
    }
  }

  @Override
  public void delete(Path file) throws IOException {
    BusyFiles.retry(() -> DataFiles.delete(file));
  }

  @Override
  public void deleteGradually(Path file) throws IOException {
    try (FileChannel channel = openForShrinking(file)) {
      delete(file);
      if (channel != null) {
        // Otherwise a power loss could bring the name back, with a part of the content.
        syncDirectory(file.toAbsolutePath().getParent());
        shrink(channel);
      }
    }
  }

  /** Null if the file is small, or if it cannot or must not be truncated. */
  private static FileChannel openForShrinking(Path file) {
    try {
      // Truncating would also destroy an operator's hard link, or the target of a symbolic link.
      return Files.size(file) > DELETE_STEP_BYTES
              && Files.getAttribute(file, "unix:nlink").equals(1)
          ? FileChannel.open(file, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)
          : null;
    } catch (IOException | UnsupportedOperationException e) {
      return null;
    }
  }

  private static void shrink(FileChannel deleted) {
    try {
      for (long size = deleted.size() - DELETE_STEP_BYTES; size > 0; size -= DELETE_STEP_BYTES) {
        deleted.truncate(size);
      }
    } catch (IOException e) {
      // Closing the file frees the rest.
    }
  }

  @Override
  public AutoCloseable lock(Path file) throws IOException {
    return lock(file, false);
  }

  @Override
  public AutoCloseable lockForReading(Path file) throws IOException {
    return lock(file, true);
  }

  private AutoCloseable lock(Path file, boolean isShared) throws IOException {
    Path name = realPath(file);
    // Asked first, because merely opening and closing the file a second time would release the lock
    // that this process holds on it.
    if (!lockedHere.add(name)) {
      return null;
    }
    FileChannel held = null;
    try {
      held = lockedChannel(file, isShared);
    } finally {
      if (held == null) {
        lockedHere.remove(name);
      }
    }
    if (held == null) {
      return null;
    }
    if (!isShared) {
      nameHolder(held);
      maybeWarnOfWindows();
    }
    Path directory = file.toAbsolutePath().getParent();
    keepOpen(directory);
    FileChannel channel = held;
    return () -> {
      letGo(directory);
      channel.close();
      lockedHere.remove(name);
    };
  }

  private void keepOpen(Path directory) {
    try {
      openDirectories.put(directory, FileChannel.open(directory, StandardOpenOption.READ));
    } catch (IOException e) {
      // Then each sync opens it.
    }
  }

  private void letGo(Path directory) throws IOException {
    FileChannel open = openDirectories.remove(directory);
    if (open != null) {
      open.close();
    }
  }

  /** The file, locked; null if another process has the lock. */
  private static FileChannel lockedChannel(Path file, boolean isShared) throws IOException {
    FileChannel channel =
        isShared
            ? FileChannel.open(file, StandardOpenOption.READ)
            : DataFiles.openPrivate(file, LOCK_FILE);
    boolean isHeld = false;
    try {
      isHeld = channel.tryLock(LOCK_START, Long.MAX_VALUE - LOCK_START, isShared) != null;
      return isHeld ? channel : null;
    } finally {
      if (!isHeld) {
        channel.close();
      }
    }
  }

  /** For the operator who looks. */
  private static void nameHolder(FileChannel channel) {
    try {
      channel.truncate(0);
      String holder = "process " + ProcessHandle.current().pid() + "\n";
      channel.write(ByteBuffer.wrap(holder.getBytes(StandardCharsets.US_ASCII)), 0);
    } catch (IOException e) {
      // Nothing depends on it: without room on its disk a member still votes and answers.
    }
  }

  @Override
  public long freeBytes(Path directory) {
    try {
      if (DataFiles.isWindows()) {
        return DataFiles.usableBytes(directory);
      }
      // Without what is set aside for root: others cannot write there, and root should not.
      FileStore store = Files.getFileStore(directory);
      // Some FUSE and network file systems report no sizes at all.
      return store.getTotalSpace() == 0 ? Long.MAX_VALUE : store.getUsableSpace();
    } catch (IOException e) {
      // Where not all mounts can be seen, as in some containers.
      return Long.MAX_VALUE;
    }
  }

  /** One name for a file, whichever symbolic links lead to its directory. */
  private static Path realPath(Path file) throws IOException {
    return file.toAbsolutePath().getParent().toRealPath().resolve(file.getFileName());
  }

  @Override
  public Object fileKey(Path path) throws IOException {
    return DataFiles.keyOf(path);
  }

  @Override
  public boolean isPrivate(Path path) throws IOException {
    return DataFiles.isPrivate(path);
  }

  /** A file by its channel. */
  private record ChannelFile(FileChannel channel) implements StorageFile {
    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      if (target.isDirect() || target.remaining() <= MAX_HEAP_READ_BYTES) {
        return channel.read(target, position);
      }
      // The JDK reads into a direct buffer as long as the target and keeps it for the thread.
      ByteBuffer part = target.duplicate();
      part.limit(part.position() + MAX_HEAP_READ_BYTES);
      int count = channel.read(part, position);
      target.position(target.position() + Math.max(0, count));
      return count;
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      return channel.write(source, position);
    }

    @Override
    public void truncate(long size) throws IOException {
      channel.truncate(size);
    }

    @Override
    public void force() throws IOException {
      channel.force(false);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
