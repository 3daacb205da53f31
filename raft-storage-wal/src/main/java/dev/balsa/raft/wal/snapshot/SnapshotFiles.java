// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.Findings;
import dev.balsa.raft.wal.segment.SetAside;
import dev.balsa.raft.wal.segment.Spares;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Snapshots as files beside the log. One is written under a name of its own, synced, and only then
 * given its final name, so a final name always stands for a whole snapshot.
 *
 * <p>A finished file is read and compared with its digest once after each start, before it is
 * handed out; afterwards each chunk is verified as it is read. May be used by several threads.
 */
public final class SnapshotFiles implements SnapshotStore {
  private static final String FINISHED = ".snap";
  private static final String BEING_TAKEN = ".new";
  private static final String BEING_RECEIVED = ".part";

  private static final Pattern GROUP_PREFIX = Pattern.compile("(\\p{XDigit}{16})-");

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);

  private final WalConfig config;
  private boolean isClosed;
  private final FileSystem fileSystem;
  private final Path directory;
  private long clusterId;

  /** What has been read whole and found intact since the start. */
  private final TreeSet<Path> verified = new TreeSet<>();

  /** What some thread is reading whole. */
  private final TreeSet<Path> beingVerified = new TreeSet<>();

  private final TreeMap<Path, Integer> readers = new TreeMap<>();

  /** Who writes to a file that has no final name yet. */
  private final Map<Path, SnapshotFileSink> sinks = new TreeMap<>();

  /** Transfers that were broken off and whose file this process has synced. */
  private final Set<Path> synced = new TreeSet<>();

  /** Finished snapshots that go when their last reader closes them. */
  private final Set<Path> obsolete = new TreeSet<>();

  /** The names of the files, so that work for one group need not list those of all groups. */
  private final TreeSet<String> names = new TreeSet<>();

  /** Used by the log worker's thread. */
  private final List<Path> leftovers = new ArrayList<>();

  private final Spares spares;
  private final CorruptSnapshots corrupt;
  private final ReplacedSnapshots replaced;

  /** A store without a log, which has no spare segments to take space from. */
  public SnapshotFiles(WalConfig config) {
    this(config, new Spares(config), new Findings());
  }

  public SnapshotFiles(WalConfig config, Spares spares, Findings findings) {
    this.corrupt = new CorruptSnapshots(config, findings);
    this.replaced = new ReplacedSnapshots(config.fileSystem());
    this.spares = spares;
    this.config = config;
    this.fileSystem = config.fileSystem();
    this.directory = config.directory().resolve(DataDirectory.SNAPSHOTS);
  }

  /** Looks at what is there and removes what nobody can go on with. */
  public void open(SegmentHeader log) throws IOException {
    open(log.clusterId());
  }

  /** The same for a log without a readable segment. */
  public synchronized void open(long cluster) throws IOException {
    clusterId = cluster;
    fileSystem.createDirectories(directory);
    for (String name : replaced.recover(directory)) {
      Path path = directory.resolve(name);
      boolean useless =
          name.endsWith(BEING_TAKEN) || name.endsWith(BEING_RECEIVED) && !isResumable(path);
      if (useless) {
        LOG.info("Removing {}: it was never finished", path);
        fileSystem.delete(path);
      } else if (!SetAside.isName(name)) {
        names.add(name);
      }
    }
    fileSystem.syncDirectory(directory);
  }

  /**
   * Notes the finished snapshots that are older than the one their group's log begins with: the
   * last process ended before it removed them.
   */
  public synchronized void findLeftovers(LongUnaryOperator snapshotIndexOfGroup)
      throws IOException {
    for (String name : fileSystem.list(directory)) {
      SnapshotName found = SnapshotName.parse(name);
      if (found != null && found.id().index() < snapshotIndexOfGroup.applyAsLong(found.group())) {
        leftovers.add(directory.resolve(name));
      }
    }
  }

  /** Removes one file that {@link #findLeftovers} has found; false if none is left. */
  public boolean removeLeftover() {
    if (leftovers.isEmpty()) {
      return false;
    }
    Path path = leftovers.remove(leftovers.size() - 1);
    try {
      removeIfThere(path);
    } catch (IOException e) {
      LOG.warn("Cannot remove {}: {}", path, e.toString());
    }
    return true;
  }

  private synchronized void removeIfThere(Path path) throws IOException {
    if (!readers.containsKey(path) && fileSystem.exists(path)) {
      remove(path);
    }
  }

  WalConfig config() {
    return config;
  }

  Spares spares() {
    return spares;
  }

  private boolean isResumable(Path path) throws IOException {
    try (StorageFile file = fileSystem.openForReading(path)) {
      SnapshotHeader header = SnapshotHeader.read(path, file);
      return header.announcedSize() >= 0
          && header.clusterId() == clusterId
          && path.equals(path(header.group(), header.snapshot().id(), BEING_RECEIVED));
    } catch (WalException e) {
      return false;
    }
  }

  private Path path(long group, EntryId id, String suffix) {
    return directory.resolve(prefix(group) + prefix(id.index()) + digits(id.term()) + suffix);
  }

  private static String prefix(long number) {
    return digits(number) + '-';
  }

  private static String digits(long number) {
    return HexFormat.of().toHexDigits(number);
  }

  public static boolean isFinishedName(String name) {
    return name.endsWith(FINISHED);
  }

  /** Reads a finished snapshot whole; says what is wrong with it, nothing if it is intact. */
  public String problemOf(Path finished) throws IOException {
    SnapshotName name = SnapshotName.parse(finished.getFileName().toString());
    if (name == null) {
      return "this is not a snapshot's name";
    }
    try {
      open(name.group(), name.id()).close();
      return "";
    } catch (WalException e) {
      return e.getMessage();
    }
  }

  private static long number(String digits) {
    return Long.parseUnsignedLong(digits, 16);
  }

  @Override
  public synchronized Sink create(long group, SnapshotMetadata snapshot) throws IOException {
    requireOpen();
    Path path = path(group, snapshot.id(), BEING_TAKEN);
    closeSink(path);
    if (fileSystem.exists(path)) {
      fileSystem.delete(path);
    }
    SnapshotHeader header =
        new SnapshotHeader(config.snapshotChunkBytes(), clusterId, group, snapshot, -1, 0);
    return begin(path, header);
  }

  private Sink begin(Path path, SnapshotHeader header) throws IOException {
    StorageFile file = fileSystem.create(path);
    names.add(path.getFileName().toString());
    SnapshotFileSink sink = null;
    try {
      sink = SnapshotFileSink.begin(this, path, file, header);
      sinks.put(path, sink);
      return sink;
    } finally {
      if (sink == null) {
        file.close();
        // Each retry may have another name, so these would pile up.
        remove(path);
      }
    }
  }

  private void closeSink(Path path) throws IOException {
    SnapshotFileSink before = sinks.remove(path);
    if (before != null) {
      before.close();
    }
  }

  @Override
  public synchronized Sink receive(long group, SnapshotMetadata snapshot, long size, long digest)
      throws IOException {
    requireOpen();
    if (size < 0) {
      throw new WalException("a snapshot of " + size + " bytes was announced");
    }
    Path path = path(group, snapshot.id(), BEING_RECEIVED);
    removeOtherTransfers(group, path);
    closeSink(path);
    boolean wasSynced = synced.remove(path);
    SnapshotHeader wanted =
        new SnapshotHeader(config.snapshotChunkBytes(), clusterId, group, snapshot, size, digest);
    if (fileSystem.exists(path)) {
      Sink resumed = maybeResume(path, wanted, wasSynced);
      if (resumed != null) {
        return resumed;
      }
      fileSystem.delete(path);
    }
    return begin(path, wanted);
  }

  private Sink maybeResume(Path path, SnapshotHeader wanted, boolean wasSynced) throws IOException {
    StorageFile file = fileSystem.open(path);
    SnapshotFileSink sink = null;
    try {
      if (SnapshotHeader.read(path, file).isSameTransferAs(wanted)) {
        sink = SnapshotFileSink.resume(this, path, file, wanted, wasSynced);
        sinks.put(path, sink);
      }
    } catch (WalException e) {
      LOG.info("Receiving {} from its beginning: {}", path, e.getMessage());
    } finally {
      if (sink == null) {
        file.close();
      }
    }
    return sink;
  }

  /** A group receives one snapshot at a time; what is left of others takes up room for nothing. */
  private void removeOtherTransfers(long group, Path kept) throws IOException {
    for (String name : namesOf(group)) {
      Path path = directory.resolve(name);
      if (name.endsWith(BEING_RECEIVED) && !path.equals(kept)) {
        closeSink(path);
        remove(path);
      }
    }
  }

  /** The sink's file is whole and durable: give it its name. */
  synchronized void finished(SnapshotFileSink sink) throws IOException {
    sinks.remove(sink.path(), sink);
    SnapshotHeader header = sink.header();
    Path named = path(header.group(), header.snapshot().id(), FINISHED);
    names.add(named.getFileName().toString());
    corrupt.maybeSetAside(named);
    replaced.replace(directory, sink.path(), named);
    fileSystem.syncDirectory(directory);
    names.remove(sink.path().getFileName().toString());
    verified.remove(named);
    obsolete.remove(named);
  }

  /** A transfer ended before its end: what has arrived is kept for the next try. */
  synchronized void suspended(SnapshotFileSink sink) throws IOException {
    sinks.remove(sink.path(), sink);
    synced.add(sink.path());
    fileSystem.syncDirectory(directory);
  }

  synchronized void abandoned(SnapshotFileSink sink) throws IOException {
    sinks.remove(sink.path(), sink);
    remove(sink.path());
  }

  @Override
  public Source open(long group, EntryId id) throws IOException {
    return open(group, id, true);
  }

  /** Without {@code verifies} it reads only the header and the footer. */
  SnapshotFileSource open(long group, EntryId id, boolean verifies) throws IOException {
    try {
      return openFile(group, id, verifies);
    } catch (WalException e) {
      throw failure(group, id, e);
    }
  }

  /** What to throw because a finished snapshot could not be read. */
  synchronized IOException failure(long group, EntryId id, WalException cause) {
    Path path = path(group, id, FINISHED);
    IOException failure = corrupt.onFailure(path, group, id, cause);
    if (corrupt.contains(path)) {
      verified.remove(path);
    }
    return failure;
  }

  /** The name of the next finished snapshot; null if there is none, or the store is closed. */
  synchronized String finishedAfter(String name) {
    return names.tailSet(name, false).stream()
        .filter(next -> !isClosed && SnapshotName.parse(next) != null)
        .findFirst()
        .orElse(null);
  }

  @Override
  public boolean setAside(long group, EntryId id) throws IOException {
    Path path = path(group, id, FINISHED);
    synchronized (this) {
      verified.remove(path);
    }
    // Verified again, since the caller may have read a file that was replaced meanwhile.
    try (Source intact = config.repair() ? open(group, id) : null) {
      if (intact != null) {
        corrupt.forget(path);
      }
      return false;
    } catch (CorruptDataException e) {
      synchronized (this) {
        requireOpen();
        boolean isSetAside = corrupt.maybeSetAside(path);
        fileSystem.syncDirectory(directory);
        return isSetAside;
      }
    }
  }

  @Override
  public synchronized boolean setAsideIntact(long group, EntryId id) throws IOException {
    requireOpen();
    Path path = path(group, id, FINISHED);
    verified.remove(path);
    corrupt.setAside(path);
    fileSystem.syncDirectory(directory);
    return isSetAside(group, id);
  }

  @Override
  public synchronized boolean isSetAside(long group, EntryId id) throws IOException {
    Path path = path(group, id, FINISHED);
    return !fileSystem.exists(path) && fileSystem.exists(SetAside.firstName(path));
  }

  private SnapshotFileSource openFile(long group, EntryId id, boolean verifies) throws IOException {
    Path path = path(group, id, FINISHED);
    SnapshotFileSource source;
    synchronized (this) {
      if (!fileSystem.exists(path)) {
        return null;
      }
      source = source(path, fileSystem.openForReading(path));
      readers.merge(path, 1, Integer::sum);
    }
    boolean good = false;
    try {
      requireOf(source, group, id);
      if (verifies) {
        verify(source);
      }
      good = true;
      return source;
    } finally {
      if (!good) {
        source.close();
      }
    }
  }

  /** Reads all of it, unless that was done, or is being done: it may take minutes. */
  private void verify(SnapshotFileSource source) throws IOException {
    if (!beginsToVerify(source.path())) {
      return;
    }
    boolean good = false;
    try {
      source.verify();
      good = true;
    } finally {
      hasVerified(source.path(), good);
    }
  }

  /** False if the file is known to be intact, after waiting for whoever is finding out. */
  private synchronized boolean beginsToVerify(Path path) {
    boolean interrupted = false;
    while (beingVerified.contains(path)) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return !verified.contains(path) && beingVerified.add(path);
  }

  private synchronized void hasVerified(Path path, boolean good) {
    beingVerified.remove(path);
    if (good) {
      verified.add(path);
    }
    notifyAll();
  }

  private SnapshotFileSource source(Path path, StorageFile file) throws IOException {
    boolean opened = false;
    try {
      SnapshotFileSource source = new SnapshotFileSource(this, path, file);
      opened = true;
      return source;
    } finally {
      if (!opened) {
        file.close();
      }
    }
  }

  private void requireOf(SnapshotFileSource source, long group, EntryId id) throws WalException {
    SnapshotHeader header = source.header();
    if (header.clusterId() != clusterId
        || header.group() != group
        || !header.snapshot().id().equals(id)) {
      throw SnapshotHeader.damaged(
          source.path(),
          "it is snapshot " + header.snapshot().id() + " of group " + header.group());
    }
  }

  /**
   * Deletes this group's transfers that broke off, for a snapshot that has found no space. False if
   * there are none.
   */
  synchronized boolean removeSuspendedTransfers(long group) throws IOException {
    boolean hasRemoved = false;
    for (String name : namesOf(group)) {
      Path path = directory.resolve(name);
      if (name.endsWith(BEING_RECEIVED) && !sinks.containsKey(path)) {
        remove(path);
        hasRemoved = true;
      }
    }
    return hasRemoved;
  }

  synchronized void closed(SnapshotFileSource source) {
    Path path = source.path();
    readers.computeIfPresent(path, (any, count) -> count == 1 ? null : count - 1);
    if (!readers.containsKey(path) && obsolete.remove(path)) {
      try {
        remove(path);
      } catch (IOException e) {
        // Not the reader's failure. The next snapshot or start removes it.
        LOG.warn("Cannot remove {}: {}", path, e.toString());
      }
    }
  }

  /** The names of this group's files. One that was deleted by hand is forgotten. */
  private List<String> namesOf(long group) throws IOException {
    // A '.' sorts just after the '-' that ends the prefix.
    Set<String> own = names.subSet(prefix(group), digits(group) + '.');
    for (String name : List.copyOf(own)) {
      if (!fileSystem.exists(directory.resolve(name))) {
        own.remove(name);
      }
    }
    return List.copyOf(own);
  }

  private void remove(Path path) throws IOException {
    if (!corrupt.maybeSetAside(path)) {
      fileSystem.deleteGradually(path);
    }
    names.remove(path.getFileName().toString());
    verified.remove(path);
    synced.remove(path);
  }

  @Override
  public synchronized void removeAbove(long group, long index) throws IOException {
    requireOpen();
    for (String name : namesOf(group)) {
      SnapshotName found = SnapshotName.parse(name);
      Path path = directory.resolve(name);
      if (found != null && found.id().index() > index && !readers.containsKey(path)) {
        remove(path);
      }
    }
  }

  @Override
  public synchronized void retainFrom(long group, EntryId id) throws IOException {
    requireOpen();
    String first = path(group, new EntryId(0, id.index()), FINISHED).getFileName().toString();
    List<Path> old = new ArrayList<>();
    for (String name : namesOf(group)) {
      // Also a transfer that broke off and was never needed again.
      boolean isSnapshot = name.endsWith(FINISHED) || name.endsWith(BEING_RECEIVED);
      if (isSnapshot && name.compareTo(first) < 0) {
        old.add(directory.resolve(name));
      }
    }
    for (Path path : old) {
      if (readers.containsKey(path)) {
        obsolete.add(path);
      } else if (!sinks.containsKey(path)) {
        remove(path);
      }
    }
    fileSystem.syncDirectory(directory);
  }

  @Override
  public synchronized void removeAll(long group) throws IOException {
    requireOpen();
    List<String> own = namesOf(group);
    for (String name : own) {
      Path path = directory.resolve(name);
      closeSink(path);
      if (readers.containsKey(path)) {
        obsolete.add(path);
      } else {
        remove(path);
      }
    }
    if (!own.isEmpty()) {
      fileSystem.syncDirectory(directory);
    }
  }

  /** Removes the files of deleted groups: the last process ended before it did. */
  public synchronized void removeDeleted(LongPredicate isDeleted) throws IOException {
    for (String name : List.copyOf(names)) {
      Matcher group = GROUP_PREFIX.matcher(name);
      if (group.lookingAt() && isDeleted.test(number(group.group(1)))) {
        removeAll(number(group.group(1)));
      }
    }
  }

  /** Leaves what is being received for the next start. */
  public synchronized void close() throws IOException {
    // The directory is not this process's any more when a late reader closes.
    obsolete.clear();
    isClosed = true;
    for (SnapshotFileSink sink : List.copyOf(sinks.values())) {
      sink.close();
    }
  }

  /** Another process may own the directory by now, and its snapshots must not be touched. */
  private void requireOpen() throws WalException {
    if (isClosed) {
      throw new WalException("the log in " + directory.getParent() + " is closed");
    }
  }
}
