// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.context.TransferSpace;
import dev.balsa.raft.node.durable.MachineDirectory.Stage;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.util.DataFiles;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of one checkpoint that is being received.
 *
 * <p>They are named by their SHA-256 until all are there, so what has arrived counts after a
 * restart and for a newer checkpoint. A file gets that name only when it is verified and synced.
 *
 * <p><b>Threads.</b> One at a time, never the loop's: the snapshot worker's or the transport's.
 */
@NullMarked
final class Staging implements TransferSpace.Claim {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final String PARTIAL = ".part";

  /** Bytes from {@code start} up to {@code end}, in the sequence of all files. */
  record Range(long start, long end) {}

  private final MachineDirectory machine;
  private final Manifest manifest;
  private final List<Manifest.Item> files;
  private final long[] offsets;
  private final Path directory;
  private final Meters metrics;
  private final TransferSpace space;
  private final BooleanSupplier isStopping;

  /** How many bytes of each file need not be fetched. */
  private final long[] present;

  /** The bytes still to be fetched, or copied from a file with the same content. */
  private final AtomicLong unwritten = new AtomicLong();

  /** No file before this one is incomplete. */
  private int firstMissing;

  /** This member's own checkpoint, if it has one. */
  private @Nullable Path own;

  private @Nullable Reuse ownFiles;

  Staging(
      MachineDirectory machine,
      Manifest manifest,
      Meters metrics,
      TransferSpace space,
      BooleanSupplier isStopping) {
    this.machine = machine;
    this.manifest = manifest;
    this.files = manifest.files();
    this.offsets = manifest.offsets();
    this.directory = machine.of(Stage.STAGING, manifest.snapshot().index());
    this.metrics = metrics;
    this.space = space;
    this.isStopping = isStopping;
    this.present = new long[files.size()];
  }

  long bytes() {
    return offsets[files.size()];
  }

  @Override
  public long unwrittenBytes() {
    // A group that stops drops its transfer without an outcome, so nothing releases the claim.
    return isStopping.getAsBoolean() ? 0 : unwritten.get();
  }

  private Path complete(Manifest.Item file) {
    return directory.resolve(file.sha256());
  }

  private Path partial(Manifest.Item file) {
    return directory.resolve(file.sha256() + PARTIAL);
  }

  private Path tree() {
    return directory.resolve("tree");
  }

  /**
   * Takes over what earlier transfers left. {@link #advance} goes on with the {@code own}
   * checkpoint.
   *
   * @param latest received checkpoints above this index will never be installed
   */
  void prepare(@Nullable Path own, long latest) throws IOException {
    requireRunning();
    if (DataFiles.isWindows()) {
      WindowsNames.requireValid(files.stream().map(Manifest.Item::name).toList());
    }
    for (long index : machine.indexes(Stage.STAGING).descendingSet()) {
      if (!Files.exists(directory)) {
        FileTrees.rename(machine.of(Stage.STAGING, index), directory);
      } else if (index != manifest.snapshot().index()) {
        FileTrees.delete(machine.of(Stage.STAGING, index));
      }
    }
    FileTrees.create(directory);
    reuse(tree());
    for (long index : machine.indexes(Stage.READY).tailSet(latest, false)) {
      // Renamed first: a directory of that name must always be complete.
      FileTrees.rename(machine.of(Stage.READY, index), tree());
      reuse(tree());
    }
    this.own = own;
  }

  /**
   * Compares some more of this member's own files, and returns whether {@link #nextMissing} may be
   * called. All groups share the snapshot worker, so a large database takes several calls.
   */
  boolean advance() throws IOException {
    requireRunning();
    Path source = own;
    if (source != null) {
      try {
        if (ownFiles == null) {
          ownFiles = new Reuse(source);
        }
        if (!ownFiles.advance()) {
          return false;
        }
      } catch (IOException e) {
        // An unreadable database may be the reason for this transfer, and must not prevent it.
        requireRunning();
        LOG.info("not all files in {} can be reused: {}", source, e.toString());
      }
      try {
        FileTrees.delete(source);
      } catch (FileSystemException e) {
        // Windows may keep a link while the database has the file open, so a retry would fail too.
        if (!DataFiles.isWindows()) {
          throw e;
        }
        LOG.info("{} is in use; the next start deletes it", source);
      }
    }
    survey();
    return true;
  }

  /** Moves the missing files out of a directory, and deletes the rest of it. */
  private void reuse(Path source) throws IOException {
    Reuse reuse = new Reuse(source);
    while (!reuse.advance()) {
      requireRunning();
    }
    FileTrees.delete(source);
  }

  private final class Reuse {
    private final Map<Long, Map<String, Manifest.Item>> missingBySize = new HashMap<>();
    private final Iterator<Path> candidates;

    Reuse(Path source) throws IOException {
      candidates = FileTrees.files(source).values().iterator();
      for (Manifest.Item file : files) {
        if (file.size() > 0 && !Files.exists(complete(file))) {
          missingBySize
              .computeIfAbsent(file.size(), size -> new HashMap<>())
              .put(file.sha256(), file);
        }
      }
    }

    /** Hashes whole files until a slice is used up, and returns whether all are done. */
    boolean advance() throws IOException {
      long hashed = 0;
      while (candidates.hasNext() && hashed < CheckpointHasher.SLICE_BYTES) {
        Path candidate = candidates.next();
        long size = Files.size(candidate);
        Map<String, Manifest.Item> missing = missingBySize.get(size);
        if (missing != null && !missing.isEmpty()) {
          hashed += size;
          // By content: replicas write different files under equal names.
          Manifest.Item match = missing.remove(FileTrees.sha256(candidate, isStopping));
          if (match != null) {
            DataFiles.sync(candidate);
            Files.move(candidate, complete(match));
          }
        }
      }
      return !candidates.hasNext();
    }
  }

  private void survey() throws IOException {
    Set<String> seen = new HashSet<>();
    Set<Path> kept = new HashSet<>();
    long reused = 0;
    long copies = 0;
    for (int i = 0; i < files.size(); i++) {
      Manifest.Item file = files.get(i);
      boolean isTwin = !seen.add(file.sha256());
      copies += isTwin ? file.size() : 0;
      if (isTwin || Files.exists(complete(file))) {
        present[i] = file.size();
        kept.add(complete(file));
      } else if (Files.exists(partial(file)) && Files.size(partial(file)) < file.size()) {
        present[i] = Files.size(partial(file));
        kept.add(partial(file));
      }
      reused += present[i];
    }
    for (Path entry : FileTrees.list(directory)) {
      if (!kept.contains(entry)) {
        FileTrees.delete(entry);
      }
    }
    unwritten.set(bytes() - reused + copies);
    space.reserve(this, directory);
    metrics.checkpointBytesReused.add(reused);
  }

  /** The next missing bytes, at most {@code maxBytes}; null if none are. Touches no file. */
  @Nullable Range nextMissing(long maxBytes) {
    while (firstMissing < files.size() && present[firstMissing] == files.get(firstMissing).size()) {
      firstMissing++;
    }
    if (firstMissing == files.size()) {
      return null;
    }
    long start = offsets[firstMissing] + present[firstMissing];
    int after = firstMissing + 1;
    while (after < files.size() && present[after] == 0 && offsets[after] - start < maxBytes) {
      after++;
    }
    return new Range(start, start + Math.min(maxBytes, offsets[after] - start));
  }

  /** Takes the range that {@link #nextMissing} returned last. */
  SnapshotStore.Sink sink(Range range) {
    return new RangeSink(range);
  }

  /** Checks a complete checkpoint. */
  interface Verifier {
    void verify(Path checkpoint) throws IOException;
  }

  /** Gives the files their names, and makes the checkpoint ready to be installed, durably. */
  void assemble(Verifier verifier) throws IOException {
    requireRunning();
    Map<String, Path> placed = new HashMap<>();
    Set<Path> parents = new TreeSet<>();
    FileTrees.create(tree());
    for (Manifest.Item file : files) {
      Path target = tree().resolve(file.name());
      if (parents.add(FileTrees.parent(target))) {
        FileTrees.create(FileTrees.parent(target));
      }
      Path twin = placed.putIfAbsent(file.sha256(), target);
      if (file.size() == 0) {
        FileTrees.openForWriting(target).close();
      } else if (twin != null) {
        // Not a link: the database may go on to change one of the two.
        DataFiles.sync(Files.copy(twin, target));
      } else {
        Files.move(complete(file), target);
      }
    }
    for (Path parent : parents) {
      DataFiles.syncDirectory(parent);
    }
    Path ready = machine.of(Stage.READY, manifest.snapshot().index());
    boolean wasReady = Files.exists(ready);
    try {
      verifier.verify(wasReady ? ready : tree());
    } catch (IOException | RuntimeException e) {
      if (Failures.corruption(e) != null) {
        // The next transfer must not reuse any of it.
        FileTrees.delete(directory);
        if (wasReady) {
          FileTrees.rename(ready, directory);
          FileTrees.delete(directory);
        }
      }
      throw e;
    }
    if (!wasReady) {
      FileTrees.rename(tree(), ready);
    }
    FileTrees.delete(directory);
  }

  private void requireRunning() throws IOException {
    if (isStopping.getAsBoolean()) {
      throw new InterruptedIOException("the group stops");
    }
  }

  private final class RangeSink extends SnapshotStore.Sink {
    private final long end;
    private long position;
    private int file = firstMissing;
    private @Nullable FileChannel channel;

    RangeSink(Range range) {
      this.position = range.start();
      this.end = range.end();
    }

    @Override
    public long position() {
      return position;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      requireRunning();
      if (length > end - position) {
        throw new IOException("the peer sent more bytes than were asked for");
      }
      for (int done = 0; done < length; ) {
        while (offsets[file + 1] == position) {
          file++;
        }
        if (channel == null) {
          channel = FileTrees.openForWriting(partial(files.get(file)));
        }
        int wanted = (int) Math.min(length - done, offsets[file + 1] - position);
        int count = channel.write(ByteBuffer.wrap(bytes, offset + done, wanted), present[file]);
        done += count;
        position += count;
        present[file] += count;
        unwritten.addAndGet(-count);
        metrics.checkpointBytesReceived.add(count);
        if (position == offsets[file + 1]) {
          finishFile();
        }
      }
    }

    private void finishFile() throws IOException {
      Manifest.Item item = files.get(file);
      present[file] = 0;
      unwritten.addAndGet(item.size());
      close();
      // Read back, which also covers the part that an earlier process wrote and never synced.
      if (!FileTrees.sha256(partial(item), isStopping).equals(item.sha256())) {
        Files.delete(partial(item));
        throw new IOException(
            item.name()
                + " does not have the SHA-256 that the manifest states; it was corrupted, or"
                + " changed after the checkpoint was made");
      }
      DataFiles.sync(partial(item));
      Files.move(partial(item), complete(item));
      present[file] = item.size();
      unwritten.addAndGet(-item.size());
    }

    @Override
    public void commit() throws IOException {
      if (position != end) {
        throw new EOFException("the transfer ended " + (end - position) + " bytes early");
      }
    }

    @Override
    public void close() throws IOException {
      FileChannel open = channel;
      channel = null;
      if (open != null) {
        open.close();
      }
    }
  }
}
