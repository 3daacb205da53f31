// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps files ready for the next segments: their blocks are on the disk already. Writing over
 * blocks that exist costs half of what growing a file costs, for the file system has nothing of its
 * own to commit.
 *
 * <p>There are two of them as long as the disk has room: the next segment, and one in reserve. When
 * the second cannot be made the log is full, and what is under way by then, a segment's bytes as a
 * rule, still finds a place. So does the record of a compaction behind it, by which old segments
 * go: had that to wait as well, a disk that is full of them would stay full.
 *
 * <p>A segment that nobody needs any more is kept as it is, up to a number of them. What its
 * records say is of no concern: each knows its log position, and none is used twice. While there
 * are too few, others are written ahead with zeros by the executor that was handed in. {@link
 * #take} waits for one that is in the making, and makes one itself if none is.
 *
 * <p>Only a snapshot lets the log shrink. So a log that could shrink makes no file in the space
 * that the next snapshot needs, and a snapshot that runs out of space gets that of these files.
 *
 * <p>New files have the size that {@link SegmentGrowth} gives for the latest head.
 */
public final class Spares {
  private static final Logger LOG = LoggerFactory.getLogger(Spares.class);

  private static final String PREFIX = "spare-";
  private static final String SUFFIX = ".tmp";

  private static final int RESERVE = 1;

  /** A log of so many segments shrinks by a compaction, which leaves at most two. */
  private static final int SHRINKABLE_SEGMENTS = 3;

  /** The part of a segment, one in so many, that stays free beside the snapshot's estimate. */
  private static final int HEADROOM_SHARE = 16;

  /** Segments grow only to a size of which so many fit: the least disk bound and two spares. */
  private static final int AFFORDABLE_SEGMENTS = 6;

  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(256 << 10).asReadOnlyBuffer();
  private static final int SYNC_BYTES = 4 << 20;
  private static final int PAGE_BYTES = 4096;

  /** A file that may be written to. */
  public record Spare(Path path, StorageFile file) {}

  /**
   * A file that stands ready.
   *
   * @param epoch how often it has been a segment; 0 if it holds zeros
   * @param bytes its length
   */
  public record Kept(Path path, int epoch, int bytes) {}

  private final WalConfig config;

  /** Shortest first. None is longer than {@link #segmentBytes}. */
  private final ArrayDeque<Kept> kept = new ArrayDeque<>();

  /** Changed by the log worker's thread, with the monitor held. */
  private volatile int segmentBytes;

  private boolean wanted;
  private boolean making;
  private boolean closed;

  /** Whether the last try to make a file failed. */
  private boolean hasFailed;

  private boolean isFull;
  private long made;

  /** A write counts on the files that are kept. */
  private boolean isPinned;

  /** How many unfinished snapshots have been given space. No file is made meanwhile. */
  private int borrowers;

  /** The space that the next snapshot needs; 0 if none is taken automatically. */
  private volatile long snapshotReserve;

  /** How much of it unfinished snapshots have written already. */
  private final AtomicLong snapshotProgress = new AtomicLong();

  private volatile long logBytes;

  // Used by the log worker's thread.
  private boolean isLow;
  private boolean isLowKnown;

  public Spares(WalConfig config) {
    this.config = config;
    this.segmentBytes = config.segmentBytes();
  }

  /** The size of new segments, in bytes: as configured, unless heads have outgrown that. */
  public int segmentBytes() {
    return segmentBytes;
  }

  /** The size of the next segment, in bytes. No later one is shorter while the head stays. */
  public synchronized int nextBytes() {
    return kept.isEmpty() ? segmentBytes : kept.element().bytes;
  }

  /**
   * Adapts the size of new segments to a head of this length. Returns the files that no longer
   * suit, which the caller deletes with {@link #deleteQuietly}.
   */
  List<Path> fitTo(int headBytes) {
    // On a small disk, segments that cannot be made would stop the writes that short ones allow.
    long affordable =
        SegmentGrowth.isCrowded(nextBytes(), headBytes)
            ? (freeBytes() - snapshotSpace()) / AFFORDABLE_SEGMENTS
            : 0;
    int bytes = SegmentGrowth.fit(config, segmentBytes, headBytes, affordable);
    if (bytes != segmentBytes) {
      LOG.info(
          "{}: new segments have {} bytes, since each begins with {} bytes of group state",
          config.directory(),
          bytes,
          headBytes);
    }
    List<Path> unsuited = new ArrayList<>();
    synchronized (this) {
      segmentBytes = bytes;
      for (Kept file : List.copyOf(kept)) {
        boolean isTooShort = file.bytes < bytes && !SegmentGrowth.isUsable(file.bytes, headBytes);
        // A write may count on a file that holds the head, so there must be space for a longer one.
        boolean mayGo = bytes <= affordable || file.bytes <= headBytes;
        if (file.bytes > bytes || (isTooShort && mayGo)) {
          kept.remove(file);
          unsuited.add(file.path);
        }
      }
    }
    return unsuited;
  }

  /** Whether a file in the log's directory is one of these, of whichever process. */
  static boolean isSpareName(String name) {
    return name.startsWith(PREFIX) && name.endsWith(SUFFIX);
  }

  /** Whether a file of this length, in bytes, is worth keeping. */
  synchronized boolean hasRoomFor(int bytes) {
    int others = wanted || making ? 1 : 0;
    return bytes == segmentBytes && kept.size() + others < config.spareSegments() + RESERVE;
  }

  /** A name that no file has. */
  public synchronized Path newName() {
    return config.directory().resolve(PREFIX + ++made + SUFFIX);
  }

  /** Keeps a file that was a segment, and whose name is durably one that {@link #newName} gave. */
  public synchronized void add(Kept file) {
    kept.add(file);
    isFull &= isMissing();
  }

  private boolean isMissing() {
    return kept.size() <= RESERVE;
  }

  /** The file that is to be a segment next; null if none stands ready, or it is too short. */
  synchronized Kept next(long leastBytes) {
    return nextBytes() < leastBytes ? null : kept.peek();
  }

  /** Takes out of those that are kept what {@link #next} gave. */
  synchronized void removeNext() {
    kept.remove();
  }

  /**
   * Opens a file that is kept, or was taken out.
   *
   * @throws NoRoomException if that cannot be done now, as when the process has too many files open
   */
  Spare open(Kept file) throws IOException {
    try {
      return new Spare(file.path, config.fileSystem().open(file.path));
    } catch (FileNotFoundException e) {
      throw e;
    } catch (IOException e) {
      throw NoRoomException.of(e);
    }
  }

  /** Asks for what is missing, if nothing is on the way. */
  public void request() {
    synchronized (this) {
      if (closed || wanted || making || !isMissing()) {
        return;
      }
      wanted = true;
    }
    try {
      config.spareExecutor().execute(this::makeWanted);
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // Closed, or the system has no thread for us at this moment: the log makes it when it needs
      // it.
      synchronized (this) {
        wanted = false;
      }
    }
  }

  private void makeWanted() {
    while (begin()) {
      Kept ready = null;
      IOException problem = null;
      try {
        ready = makeKept();
      } catch (IOException e) {
        problem = e;
      } finally {
        finished(ready, problem);
      }
    }
  }

  private Kept makeKept() throws IOException {
    int bytes = segmentBytes;
    requireSnapshotSpace(bytes);
    Spare spare = make(bytes);
    spare.file.close();
    return new Kept(spare.path, 0, bytes);
  }

  private synchronized boolean begin() {
    if (!wanted || closed) {
      // Nothing is left to do here, and another thread may be making one.
      return false;
    }
    wanted = false;
    making = true;
    return true;
  }

  private synchronized void finished(Kept ready, IOException problem) {
    making = false;
    if (ready != null) {
      if (ready.bytes == segmentBytes) {
        kept.add(ready);
      } else {
        // The size changed while it was made.
        deleteQuietly(ready.path);
      }
      wanted = isMissing();
    }
    note(problem);
    notifyAll();
  }

  private synchronized void note(IOException problem) {
    if (problem != null && DataFiles.isInterrupt(problem)) {
      // The file is made when it is next asked for.
      return;
    }
    if (problem != null && !hasFailed) {
      LOG.warn(
          "{}: a segment cannot be made, and the log counts as full until one can: {}",
          config.directory(),
          problem.toString());
    }
    hasFailed = problem != null;
    isFull = hasFailed && isMissing();
  }

  /** Whether a file is missing that could not be made: the disk is full, or worse. */
  public synchronized boolean isFull() {
    return isFull;
  }

  /** How long a segment is that needs {@code bytes}: as usual, if that is enough. */
  int bytesFor(long bytes) {
    long rounded = BatchBuffer.roundUp(bytes, config.sectorBytes());
    return Math.toIntExact(Math.max(rounded, segmentBytes));
  }

  /**
   * A file of zeros of {@code bytes}, which {@link #bytesFor} gave, for a segment that was planned
   * when none stood ready.
   *
   * @throws NoRoomException if it cannot be made now
   */
  public Spare take(int bytes) throws IOException {
    Kept ready = bytes == segmentBytes && awaitMade() ? next(bytes) : null;
    // The header that was planned says that the file was never used.
    if (ready != null && ready.epoch == 0) {
      Spare spare = open(ready);
      removeNext();
      return spare;
    }
    IOException problem = null;
    try {
      return make(bytes);
    } catch (IOException e) {
      problem = e;
      throw NoRoomException.of(e);
    } finally {
      // A shorter file says nothing about the space for a whole segment.
      if (problem != null || bytes >= segmentBytes) {
        note(problem);
      }
    }
  }

  /**
   * Makes files until {@code count} stand ready, and checks that {@code otherBytes} are free beside
   * them. False if that cannot be done now.
   */
  public boolean provide(int count, long otherBytes) {
    boolean hasMade = false;
    try {
      while (awaitFewerThan(count)) {
        hasMade = true;
        add(makeKept());
        note(null);
      }
      if (otherBytes > 0) {
        requireSnapshotSpace(otherBytes);
        requireFree(otherBytes, 0);
      }
    } catch (IOException e) {
      note(e);
      return false;
    }
    if (hasMade) {
      request();
    }
    return true;
  }

  private synchronized boolean awaitFewerThan(int count) {
    if (kept.size() < count) {
      wanted = false;
      awaitMaking(count);
    }
    return kept.size() < count;
  }

  /** How long the files that stand ready are together, in bytes. */
  public synchronized long readyBytes() {
    return kept.stream().mapToLong(Kept::bytes).sum();
  }

  /** Whether no file stands ready, none is being made, and the disk has no space for one. */
  boolean isExhausted() {
    synchronized (this) {
      if (making || !kept.isEmpty()) {
        return false;
      }
    }
    return freeBytes() < segmentBytes;
  }

  public long freeBytes() {
    return config.fileSystem().freeBytes(config.directory());
  }

  /** Plans to delete one file beyond the next segment and the reserve; false if none is kept. */
  public boolean planRelease(IoQueue io) {
    Kept file = pollSurplus();
    if (file != null) {
      io.add(() -> deleteQuietly(file.path));
    }
    return file != null;
  }

  private synchronized Kept pollSurplus() {
    return kept.size() > RESERVE + 1 ? kept.pollLast() : null;
  }

  // ---------------------------------------------------------------- space for snapshots

  /** While pinned, no file is lent. */
  public synchronized void pin(boolean pinned) {
    isPinned = pinned;
  }

  /**
   * Deletes a file, for a snapshot that has found no space. False if there is none to give.
   *
   * @param isFirst whether this snapshot has not borrowed before; it then owes {@link #endLoan}
   */
  public synchronized boolean lend(boolean isFirst) {
    if (isPinned || closed || kept.isEmpty()) {
      return false;
    }
    borrowers += isFirst ? 1 : 0;
    deleteQuietly(kept.removeLast().path);
    isFull = isMissing();
    return true;
  }

  /** A snapshot that has borrowed is finished or abandoned. */
  public synchronized void endLoan() {
    borrowers--;
  }

  /** Unfinished snapshots have grown by so many bytes, or shrunk. */
  public void addSnapshotProgress(long bytes) {
    snapshotProgress.addAndGet(bytes);
  }

  public void reserveForSnapshot(long bytes) {
    // Without a reserve, isLow() has not measured the disk.
    isLowKnown &= snapshotReserve > 0 || bytes == 0;
    snapshotReserve = bytes;
  }

  /** All segments together have so many bytes now. */
  public void onLogBytes(long bytes) {
    logBytes = bytes;
    isLowKnown = false;
  }

  private long snapshotSpace() {
    return Math.max(0, snapshotReserve - snapshotProgress.get()) + segmentBytes / HEADROOM_SHARE;
  }

  /**
   * Whether the log could give up a segment, and two more would take the next snapshot's space.
   * Measured once for each segment that comes or goes.
   */
  public boolean isLow() {
    if (!isLowKnown) {
      isLowKnown = true;
      long missing = (RESERVE + 3L) * segmentBytes - readyBytes();
      isLow =
          snapshotReserve > 0 && logBytes > segmentBytes && freeBytes() < snapshotSpace() + missing;
    }
    return isLow;
  }

  private void requireSnapshotSpace(long bytes) throws IOException {
    synchronized (this) {
      if (borrowers > 0) {
        throw new IOException("No space left on device: a snapshot is using the last of it");
      }
    }
    if (snapshotReserve > 0 && logBytes >= (long) SHRINKABLE_SEGMENTS * segmentBytes) {
      requireFree(bytes, snapshotSpace());
    }
  }

  private void requireFree(long bytes, long reserved) throws IOException {
    long free = freeBytes();
    if (free < bytes + reserved) {
      throw new IOException(
          "No space left on device: "
              + free
              + " bytes are free, and a segment has "
              + bytes
              + (reserved == 0
                  ? ""
                  : "; " + reserved + " bytes are reserved for the next snapshot"));
    }
  }

  /** Whether there is one after all. Nobody adds a used one meanwhile but who asks here. */
  private synchronized boolean awaitMade() {
    wanted = false;
    awaitMaking(1);
    return !kept.isEmpty();
  }

  /** Waits for one that another thread is making; with the caller's own executor there is none. */
  private void awaitMaking(int count) {
    boolean interrupted = false;
    while (making && (closed || kept.size() < count)) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * To look for room by writing until there is none takes the last of it from everybody else on the
   * disk, a snapshot that would make some among them.
   */
  private void requireRoom(int bytes) throws IOException {
    if (hasFailed()) {
      requireFree(bytes, 0);
    }
  }

  private synchronized boolean hasFailed() {
    return hasFailed;
  }

  private Spare make(int bytes) throws IOException {
    requireRoom(bytes);
    FileSystem fileSystem = config.fileSystem();
    Path path = newName();
    StorageFile file = fileSystem.create(path);
    boolean done = false;
    try {
      // Cached zeros cost CPU and memory, and Linux holds them in large folios, each of which it
      // counts in full for every small append. But to write part of an uncached page it reads it.
      if (config.sectorBytes() < PAGE_BYTES || !fileSystem.zeroUncached(path, bytes)) {
        zeroBuffered(file, bytes);
      }
      file.force();
      done = true;
      return new Spare(path, file);
    } finally {
      if (!done) {
        file.close();
        deleteQuietly(path);
      }
    }
  }

  private static void zeroBuffered(StorageFile file, int bytes) throws IOException {
    ByteBuffer zeros = ZEROS.duplicate();
    for (long at = 0; at < bytes; at += zeros.limit()) {
      zeros.clear().limit((int) Math.min(zeros.capacity(), bytes - at));
      file.writeFully(zeros, at);
      if ((at & SYNC_BYTES - 1) == 0 && at > 0) {
        // Little by little, or the log's own syncs wait behind all of it.
        file.force();
      }
    }
  }

  void deleteQuietly(Path path) {
    try {
      config.fileSystem().delete(path);
    } catch (IOException e) {
      // The next start removes it; what matters is the failure on its way up.
    }
  }

  /** Ends the making of spares. What is ready stays on disk until the next start. */
  public synchronized void close() {
    closed = true;
    wanted = false;
    // Whoever opens the log next removes spares, and must not meet one that is being made.
    awaitMaking(1);
  }
}
