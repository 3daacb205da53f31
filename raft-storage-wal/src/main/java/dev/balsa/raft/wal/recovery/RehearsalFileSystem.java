// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Another file system as if it could be written: everything is read from there, and every change
 * stays in memory and is forgotten with this object. What a program would do to its files can so be
 * tried without touching them.
 *
 * <p>Of a file that is written to, what was written is held in memory. For one thread.
 */
public final class RehearsalFileSystem implements FileSystem {
  private final FileSystem original;

  /** Files that were made or opened here. */
  private final TreeMap<Path, Content> files = new TreeMap<>();

  private final TreeSet<Path> removed = new TreeSet<>();
  private final TreeSet<Path> directories = new TreeSet<>();

  /** Changes to {@code original} that it never learns of. */
  public RehearsalFileSystem(FileSystem original) {
    this.original = original;
  }

  @Override
  public boolean exists(Path path) throws IOException {
    return files.containsKey(path)
        || directories.contains(path)
        || !removed.contains(path) && original.exists(path);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    if (!original.exists(directory)) {
      directories.add(directory);
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    TreeSet<String> names = new TreeSet<>(original.list(directory));
    removed.forEach(path -> forget(names, directory, path));
    for (Path path : files.keySet()) {
      if (directory.equals(path.getParent())) {
        names.add(path.getFileName().toString());
      }
    }
    return new ArrayList<>(names);
  }

  private static void forget(TreeSet<String> names, Path directory, Path path) {
    if (directory.equals(path.getParent())) {
      names.remove(path.getFileName().toString());
    }
  }

  @Override
  public void syncDirectory(Path directory) {}

  @Override
  public StorageFile create(Path file) throws IOException {
    if (exists(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    Content content = new Content(null, 0);
    files.put(file, content);
    return new RehearsedFile(content, null);
  }

  @Override
  public StorageFile open(Path file) throws IOException {
    return openForReading(file);
  }

  @Override
  public StorageFile openForReading(Path file) throws IOException {
    Content content = contentOf(file);
    StorageFile source = content.origin == null ? null : original.openForReading(content.origin);
    return new RehearsedFile(content, source);
  }

  private Content contentOf(Path file) throws IOException {
    requirePresent(file);
    Content content = files.get(file);
    if (content == null) {
      try (StorageFile source = original.openForReading(file)) {
        content = new Content(file, source.size());
      }
      files.put(file, content);
    }
    return content;
  }

  private void requirePresent(Path file) throws IOException {
    if (!exists(file)) {
      throw new FileNotFoundException("there is no file " + file);
    }
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    Content content = contentOf(from);
    files.remove(from);
    removed.add(from);
    files.put(to, content);
  }

  @Override
  public void delete(Path file) throws IOException {
    requirePresent(file);
    files.remove(file);
    removed.add(file);
  }

  /** Nothing is locked: nothing is changed. */
  @Override
  public AutoCloseable lock(Path file) {
    return () -> {};
  }

  @Override
  public boolean isPrivate(Path path) throws IOException {
    return !original.exists(path) || original.isPrivate(path);
  }

  /** A file's bytes: what was written here, and else what the original has. */
  private static final class Content {
    /** No longer than a sector, which is written whole, so that nobody reads what is beside it. */
    private static final int PAGE_BYTES = 512;

    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    /** The file's name in the original, null if it was made here. */
    private final Path origin;

    /** How much of that still counts. */
    private long originalBytes;

    private long size;

    /** By their numbers. Where there is none and no original either, are zeros. */
    private final TreeMap<Long, byte[]> pages = new TreeMap<>();

    Content(Path origin, long originalBytes) {
      this.origin = origin;
      this.originalBytes = originalBytes;
      this.size = originalBytes;
    }

    int read(ByteBuffer target, long position, StorageFile source) throws IOException {
      if (position >= size) {
        return -1;
      }
      byte[] page = pages.get(position / PAGE_BYTES);
      if (page == null && position < originalBytes) {
        Long next = pages.higherKey(position / PAGE_BYTES);
        long end = next == null ? originalBytes : Math.min(originalBytes, next * PAGE_BYTES);
        ByteBuffer part = target.duplicate();
        part.limit(part.position() + (int) Math.min(part.remaining(), end - position));
        int count = source.read(part, position);
        target.position(part.position());
        return count;
      }
      int offset = (int) (position % PAGE_BYTES);
      int rest = Math.min(target.remaining(), PAGE_BYTES - offset);
      int count = (int) Math.min(rest, size - position);
      target.put(page == null ? ZEROS : page, offset, count);
      return count;
    }

    /** Writes to one page. */
    int write(ByteBuffer bytes, long position, StorageFile source) throws IOException {
      int offset = (int) (position % PAGE_BYTES);
      byte[] part = new byte[Math.min(bytes.remaining(), PAGE_BYTES - offset)];
      bytes.get(part);
      byte[] page = pages.get(position / PAGE_BYTES);
      boolean isZero = Arrays.equals(part, 0, part.length, ZEROS, 0, part.length);
      if (page != null || position < originalBytes || !isZero) {
        if (page == null) {
          page = new byte[PAGE_BYTES];
          if (part.length < PAGE_BYTES) {
            readPage(page, position - offset, source);
          }
          pages.put(position / PAGE_BYTES, page);
        }
        System.arraycopy(part, 0, page, offset, part.length);
      }
      size = Math.max(size, position + part.length);
      return part.length;
    }

    private void readPage(byte[] page, long position, StorageFile source) throws IOException {
      int there = (int) Math.min(PAGE_BYTES, originalBytes - position);
      if (there > 0) {
        source.readFully(ByteBuffer.wrap(page, 0, there), position);
      }
    }

    void truncate(long newSize) {
      if (newSize >= size) {
        return;
      }
      int offset = (int) (newSize % PAGE_BYTES);
      byte[] page = pages.get(newSize / PAGE_BYTES);
      if (page != null) {
        Arrays.fill(page, offset, PAGE_BYTES, (byte) 0);
      }
      pages.tailMap(newSize / PAGE_BYTES, false).clear();
      originalBytes = Math.min(originalBytes, newSize);
      size = newSize;
    }
  }

  /**
   * An open file.
   *
   * @param source the original, null if there is none
   */
  private record RehearsedFile(Content content, StorageFile source) implements StorageFile {
    @Override
    public long size() {
      return content.size;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return content.read(target, position, source);
    }

    @Override
    public int write(ByteBuffer bytes, long position) throws IOException {
      return content.write(bytes, position, source);
    }

    @Override
    public void truncate(long size) {
      content.truncate(size);
    }

    @Override
    public void force() {}

    @Override
    public void close() throws IOException {
      if (source != null) {
        source.close();
      }
    }
  }
}
