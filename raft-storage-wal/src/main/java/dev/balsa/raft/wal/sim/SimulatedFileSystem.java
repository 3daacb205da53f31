// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.sim;

import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * A file system in memory that tells durable from written, and does what disks do on bad days: it
 * loses what was not synced, fails, fills up, rots and lies.
 *
 * <pre>{@code
 * SimulatedFileSystem disk = new SimulatedFileSystem();
 * Wal wal = Wal.openOrFormat(WalConfig.of(Path.of("/data"), disk), 1, 1, new Random(1));
 * ...
 * disk.observe((operation, path, count) -> {         // the fifth I/O fails
 *   if (count == 5) throw new IOException("Input/output error");
 * });
 * ...
 * disk.crash(CrashMode.KEEP_SUBSET, new Random(2));  // power cut: open files are dead
 * Wal.open(config);                                  // what does it make of the rest?
 * }</pre>
 *
 * <p>Deterministic: no clock, and no chance but what is handed in. {@link #copy} is cheap, so that
 * one disk can be brought to many ends.
 *
 * <p>May be used by several threads.
 */
public final class SimulatedFileSystem implements FileSystem {
  /** The smallest unit that a power cut keeps or loses, unless told otherwise, in bytes. */
  public static final int DEFAULT_SECTOR_BYTES = 512;

  private static final String DOT_NAME = SimulatedNames.SEPARATOR + ".";
  private static final IoObserver NOBODY = (operation, path, count) -> {};

  private static final ByteBuffer ZEROS = ByteBuffer.allocate(1 << 16).asReadOnlyBuffer();

  private final int sectorBytes;
  private final SimulatedNames names = new SimulatedNames();
  private final Unsynced unsynced = new Unsynced();
  private final TreeSet<Path> locks = new TreeSet<>();
  private volatile IoObserver observer = NOBODY;
  private long operations;
  private int openFiles;

  /** Files opened in an earlier generation are dead. */
  private volatile long generation;

  private final WriteTroubles troubles = new WriteTroubles();
  private boolean ignoresSyncs;

  /** As many zeros as were written last. */
  private byte[] zeros = {};

  /** An empty one. */
  public SimulatedFileSystem() {
    this(DEFAULT_SECTOR_BYTES);
  }

  /** An empty one whose disk writes sectors of this size, in bytes. */
  public SimulatedFileSystem(int sectorBytes) {
    this.sectorBytes = sectorBytes;
  }

  /** Whom to tell before each I/O; null for nobody. */
  public void observe(IoObserver newObserver) {
    observer = newObserver == null ? NOBODY : newObserver;
  }

  /** How many I/Os there have been. */
  public synchronized long operations() {
    return operations;
  }

  /** How many files were opened since the last crash, and not closed. */
  public synchronized int openFiles() {
    return openFiles;
  }

  /** From now on a single write takes at most this many bytes: a short write. */
  public synchronized void limitWrites(int bytes) {
    troubles.limitWrites(bytes);
  }

  /**
   * How much room there is for all files together, in bytes. A write that does not fit is a short
   * write, and one of which nothing fits fails. Room returns when files are deleted or cut.
   */
  public synchronized void limitCapacity(long bytes) {
    troubles.limitCapacity(bytes);
  }

  @Override
  public synchronized long freeBytes(Path directory) {
    return troubles.freeBytes(usedBytes());
  }

  /** How many bytes all files take up together. */
  public synchronized long usedBytes() {
    long used = 0;
    for (Object node : names.nodes()) {
      used += node instanceof SimulatedFile file ? file.size() : 0;
    }
    return used;
  }

  /**
   * Whether the disk lies: from now on syncs of files succeed and make nothing durable. What they
   * should have is not durable before the next honest sync.
   */
  public synchronized void ignoreSyncs(boolean ignores) {
    ignoresSyncs = ignores;
  }

  /**
   * The power goes out and comes back. Open files are dead, locks are gone, and what was not synced
   * is lost as {@code mode} says.
   */
  public synchronized void crash(CrashMode mode, RandomGenerator random) {
    if (mode == CrashMode.KEEP_ALL) {
      endGeneration();
    } else {
      crash(mode.survivors(random));
    }
  }

  /**
   * The power goes out and comes back, and of what was not synced stays what {@code survivors} say.
   */
  public synchronized void crash(Survivors survivors) {
    endGeneration();
    unsynced.crash(sectorBytes, survivors, names);
    names.crash();
  }

  private void endGeneration() {
    generation++;
    openFiles = 0;
    locks.clear();
    troubles.forgetMisdirection();
  }

  /** Everything that a power cut could take, in pieces and in the order in which it was made. */
  public synchronized List<UnsyncedChange> unsynced() {
    return unsynced.pieces(sectorBytes);
  }

  /** How many bytes of a file are not synced. */
  public synchronized long unsyncedBytes(Path file) {
    return unsynced.bytesOf(require(file));
  }

  /** The files from which a power cut now could take something, by their present names. */
  public synchronized SortedSet<Path> unsyncedFiles() {
    return unsynced.files(names);
  }

  /**
   * The cache forgets what it need not write: from now on reads tell what is on the disk, also
   * where a sync has failed, or a write has gone elsewhere.
   */
  public synchronized void dropCaches() {
    for (Object node : names.nodes()) {
      if (node instanceof SimulatedFile file) {
        file.dropCache();
      }
    }
    unsynced.rewriteCaches();
  }

  /** All files, by name. Looking is no I/O. */
  public synchronized SortedSet<Path> files() {
    return names.files();
  }

  /** What a file holds, as a reader sees it. */
  public synchronized byte[] bytes(Path file) {
    return require(file).content();
  }

  /** Changes one bit of a file, on the disk and in the cache: bit rot. */
  public synchronized void flipBit(Path file, long bit) {
    require(file).flipBit(bit);
  }

  /**
   * The sector that holds this byte of a file has nothing but zeros, on the disk and in the cache.
   */
  public synchronized void zeroSector(Path file, long position) {
    require(file).zero(Math.toIntExact(position / sectorBytes * sectorBytes), sectorBytes);
  }

  /**
   * The sectors that hold these bytes of a file cannot be read any more, until they are written: a
   * latent sector error.
   */
  public synchronized void makeUnreadable(Path file, long position, int bytes) {
    int from = Math.toIntExact(position / sectorBytes * sectorBytes);
    int to = Math.toIntExact((position + bytes + sectorBytes - 1) / sectorBytes * sectorBytes);
    require(file).makeUnreadable(from, to);
  }

  /**
   * The next write to {@code file} reports success and goes to another place, durably: there it
   * overwrites what is there. The cache has it in the right place until a crash, or {@link
   * #dropCaches}.
   *
   * @param instead the other file, which may be the same
   * @param position where in it, in bytes
   */
  public synchronized void misdirectNextWrite(Path file, Path instead, long position) {
    troubles.misdirectNextWrite(require(file), require(instead), Math.toIntExact(position));
  }

  /** Replaces a file's content, durably. */
  public synchronized void replace(Path file, byte[] content) {
    SimulatedFile found = require(file);
    unsynced.forget(found);
    found.replace(content);
  }

  /** Puts a file there, and the directories above it, durably. */
  public synchronized void plant(Path file, byte[] content) {
    Path path = normal(file);
    for (Path above = path.getParent(); above.getParent() != null; above = above.getParent()) {
      changeDurably(new NameChange(above.getParent(), null, above, SimulatedNames.DIRECTORY));
    }
    SimulatedFile planted = new SimulatedFile();
    planted.replace(content);
    changeDurably(new NameChange(path.getParent(), null, path, planted));
  }

  /** Removes a file, durably. */
  public synchronized void remove(Path file) {
    require(file);
    Path path = normal(file);
    changeDurably(new NameChange(path.getParent(), path, null, null));
  }

  private void changeDurably(NameChange change) {
    names.change(change);
    names.makeDurable(change);
  }

  /**
   * A copy of what is on the disk and in the cache, in good health and with nobody's files open.
   */
  public synchronized SimulatedFileSystem copy() {
    SimulatedFileSystem copy = new SimulatedFileSystem(sectorBytes);
    Map<Object, Object> copies = new IdentityHashMap<>();
    UnaryOperator<Object> copyOf =
        node ->
            node instanceof SimulatedFile file
                ? copies.computeIfAbsent(file, original -> file.copy())
                : node;
    copy.names.copyFrom(names, copyOf);
    copy.unsynced.copyFrom(unsynced, copyOf);
    return copy;
  }

  private SimulatedFile require(Path file) {
    SimulatedFile found = names.file(normal(file));
    if (found == null) {
      throw new IllegalArgumentException("there is no file " + file);
    }
    return found;
  }

  private static Path normal(Path path) {
    Path absolute = SimulatedNames.fromRoot(path);
    // Few paths have "." or ".." in them, and it takes long to find that out name by name.
    return absolute.toString().contains(DOT_NAME) ? absolute.normalize() : absolute;
  }

  /** Counts an I/O and tells the observer, who may make it fail. */
  void before(Operation operation, Path path) throws IOException {
    long count;
    synchronized (this) {
      count = ++operations;
    }
    observer.before(operation, path, count);
  }

  @Override
  public synchronized boolean exists(Path path) {
    return names.contains(normal(path));
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    Path path = normal(directory);
    if (path.getParent() == null) {
      return;
    }
    if (!isDirectory(path)) {
      createDirectories(path.getParent());
      before(Operation.MAKE_DIRECTORY, path);
      synchronized (this) {
        if (names.contains(path)) {
          throw new FileAlreadyExistsException(path.toString());
        }
        change(new NameChange(path.getParent(), null, path, SimulatedNames.DIRECTORY));
      }
    }
    syncDirectory(path.getParent());
  }

  private synchronized boolean isDirectory(Path path) {
    return names.isDirectory(path);
  }

  private void change(NameChange change) {
    names.change(change);
    unsynced.change(operations, change);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    Path path = normal(directory);
    before(Operation.LIST, path);
    synchronized (this) {
      return names.list(path);
    }
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    Path path = normal(directory);
    before(Operation.SYNC_DIRECTORY, path);
    synchronized (this) {
      unsynced.sync(path, names);
    }
  }

  @Override
  public StorageFile create(Path file) throws IOException {
    Path path = normal(file);
    before(Operation.CREATE, path);
    synchronized (this) {
      if (names.contains(path)) {
        throw new FileAlreadyExistsException(path.toString());
      }
      if (!names.isDirectory(path.getParent())) {
        throw new FileNotFoundException("there is no directory " + path.getParent());
      }
      SimulatedFile created = new SimulatedFile();
      change(new NameChange(path.getParent(), null, path, created));
      return opened(path, created, true);
    }
  }

  @Override
  public StorageFile open(Path file) throws IOException {
    return handle(file, true);
  }

  @Override
  public StorageFile openForReading(Path file) throws IOException {
    return handle(file, false);
  }

  private StorageFile handle(Path file, boolean writable) throws IOException {
    Path path = normal(file);
    before(Operation.OPEN, path);
    synchronized (this) {
      return opened(path, found(path), writable);
    }
  }

  private OpenFile opened(Path path, SimulatedFile file, boolean writable) {
    openFiles++;
    return new OpenFile(this, path, file, writable, generation);
  }

  /** A file that was opened in this generation is closed. */
  synchronized void onClosed(long opened) {
    openFiles -= isCurrent(opened) ? 1 : 0;
  }

  private SimulatedFile found(Path path) throws FileNotFoundException {
    SimulatedFile found = names.file(path);
    if (found == null) {
      throw new FileNotFoundException("there is no file " + path);
    }
    return found;
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    Path source = normal(from);
    Path target = normal(to);
    before(Operation.RENAME, source);
    synchronized (this) {
      SimulatedFile moved = found(source);
      if (!Objects.equals(source.getParent(), target.getParent())) {
        throw new IOException("not within one directory: " + from + " to " + to);
      }
      change(new NameChange(source.getParent(), source, target, moved));
    }
  }

  @Override
  public void delete(Path file) throws IOException {
    Path path = normal(file);
    before(Operation.DELETE, path);
    synchronized (this) {
      if (!names.isDirectory(path) || !names.list(path).isEmpty()) {
        found(path);
      }
      change(new NameChange(path.getParent(), path, null, null));
    }
  }

  @Override
  public AutoCloseable lock(Path file) throws IOException {
    Path path = normal(file);
    long taken;
    boolean absent;
    synchronized (this) {
      if (!locks.add(path)) {
        return null;
      }
      taken = generation;
      absent = names.file(path) == null;
    }
    boolean held = false;
    try {
      if (absent) {
        create(path).close();
      }
      held = true;
      return () -> release(path, taken);
    } finally {
      if (!held) {
        release(path, taken);
      }
    }
  }

  private synchronized void release(Path path, long taken) {
    if (taken == generation) {
      locks.remove(path);
    }
  }

  @Override
  public boolean isPrivate(Path path) {
    return true;
  }

  /** Whether files opened in this generation still live: no power cut has come since. */
  boolean isCurrent(long opened) {
    return opened == generation;
  }

  synchronized long size(SimulatedFile file) {
    return file.size();
  }

  synchronized int read(SimulatedFile file, ByteBuffer target, long position) throws IOException {
    return file.read(target, position);
  }

  /** Writes as much as fits; returns how many bytes. */
  synchronized int write(SimulatedFile file, Path path, ByteBuffer source, long position)
      throws IOException {
    int at = Math.toIntExact(position);
    byte[] bytes = take(source, troubles.accepted(source.remaining(), file, at, this::usedBytes));
    file.writeCached(bytes, at);
    if (!troubles.writeElsewhere(file, bytes)) {
      unsynced.write(operations, file, path, at, bytes);
    }
    return bytes.length;
  }

  /** A file that is written ahead is nothing but zeros: they are kept once. */
  private byte[] take(ByteBuffer source, int count) {
    int from = source.position();
    boolean mayBeZeros = count > 0 && count <= ZEROS.capacity() && source.get(from) == 0;
    if (mayBeZeros && source.slice(from, count).equals(ZEROS.slice(0, count))) {
      zeros = zeros.length == count ? zeros : new byte[count];
      source.position(from + count);
      return zeros;
    }
    byte[] bytes = new byte[count];
    source.get(bytes);
    return bytes;
  }

  synchronized void truncate(SimulatedFile file, Path path, long size) {
    file.truncateCached((int) size);
    unsynced.cut(operations, file, path, (int) size);
  }

  synchronized void sync(SimulatedFile file) {
    if (!ignoresSyncs) {
      unsynced.sync(file);
    }
  }

  /** A sync has failed: the cache takes its pages for clean, and writes them no more. */
  synchronized void forgetUnsynced(SimulatedFile file) {
    unsynced.forget(file);
  }
}
