// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.disk;

import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Files that are unlinked as soon as they are created. The operating system frees them when the
 * process ends, even by SIGKILL. Their names exist only in this object.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class UnlinkedFiles implements FileSystem {
  private final Path temporary;
  private final Map<Path, Inode> files = new HashMap<>();
  private final Set<Path> directories = new HashSet<>();

  /** The files take their space in {@code temporary}. */
  public UnlinkedFiles(Path temporary) {
    this.temporary = temporary;
  }

  @Override
  public synchronized boolean exists(Path path) {
    return files.containsKey(path) || directories.contains(path);
  }

  @Override
  public synchronized void createDirectories(Path directory) {
    for (Path path = directory; path != null; path = path.getParent()) {
      directories.add(path);
    }
  }

  @Override
  public synchronized List<String> list(Path directory) {
    return Stream.concat(files.keySet().stream(), directories.stream())
        .filter(path -> directory.equals(path.getParent()))
        .map(path -> path.getFileName().toString())
        .sorted()
        .toList();
  }

  @Override
  public void syncDirectory(Path directory) {}

  @Override
  public synchronized StorageFile create(Path file) throws IOException {
    if (exists(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    Path name = Files.createTempFile(temporary, "maelstrom-node", null);
    try {
      files.put(
          file,
          new Inode(FileChannel.open(name, StandardOpenOption.READ, StandardOpenOption.WRITE)));
    } finally {
      Files.delete(name);
    }
    return open(file);
  }

  @Override
  public synchronized StorageFile open(Path file) throws IOException {
    return new Handle(inode(file));
  }

  @Override
  public StorageFile openForReading(Path file) throws IOException {
    return open(file);
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    Inode moved = inode(from);
    files.remove(from);
    Inode replaced = files.put(to, moved);
    if (replaced != null) {
      replaced.release();
    }
  }

  @Override
  public synchronized void delete(Path file) throws IOException {
    if (!directories.remove(file)) {
      inode(file).release();
      files.remove(file);
    }
  }

  /** No other process can reach these files. */
  @Override
  public AutoCloseable lock(Path file) {
    return () -> {};
  }

  @Override
  public long freeBytes(Path directory) {
    return FileSystem.real().freeBytes(temporary);
  }

  @Override
  public boolean isPrivate(Path path) {
    return true;
  }

  private Inode inode(Path file) throws FileNotFoundException {
    Inode inode = files.get(file);
    if (inode == null) {
      throw new FileNotFoundException("there is no file " + file);
    }
    return inode;
  }

  /** A file's content, which lives while it has a name or an open handle. */
  private record Inode(FileChannel channel, AtomicInteger references) {
    Inode(FileChannel channel) {
      this(channel, new AtomicInteger(1));
    }

    void release() throws IOException {
      if (references.decrementAndGet() == 0) {
        channel.close();
      }
    }
  }

  private static final class Handle implements StorageFile {
    private final Inode inode;
    private boolean isClosed;

    Handle(Inode inode) {
      this.inode = inode;
      inode.references.incrementAndGet();
    }

    @Override
    public long size() throws IOException {
      return inode.channel.size();
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return inode.channel.read(target, position);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
      return inode.channel.write(source, position);
    }

    @Override
    public void truncate(long size) throws IOException {
      inode.channel.truncate(size);
    }

    /** Nothing can read the file after a crash, but a run should pay for its syncs. */
    @Override
    public void force() throws IOException {
      inode.channel.force(false);
    }

    @Override
    public synchronized void close() throws IOException {
      if (!isClosed) {
        isClosed = true;
        inode.release();
      }
    }
  }
}
