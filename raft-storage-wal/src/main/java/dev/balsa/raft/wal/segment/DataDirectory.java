// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.CorruptionErrors;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What may lie in a log's directory, and whose it is. */
public final class DataDirectory {
  public static final String SNAPSHOTS = "snapshots";
  public static final String LOCK = "lock";

  /** What the log's directory is called inside a member's data directory. */
  private static final String USUAL_NAME = "wal";

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private DataDirectory() {}

  public static boolean isFormatted(WalConfig config) throws IOException {
    List<String> names = config.fileSystem().list(config.directory());
    DirectorySwap.requireFinished(config.directory(), names);
    if (names.stream().anyMatch(Segment::isSegmentName)) {
      return true;
    }
    if (names.contains(SNAPSHOTS)
        || names.contains(StateFile.NAME)
        || names.contains(DurableEnd.NAME)) {
      // A member that started afresh here would have forgotten its votes and all it acknowledged.
      throw CorruptionErrors.withRemedy(
          config.directory() + " was a member's log, and its segments (*.wal) are gone", null);
    }
    for (String name : names) {
      if (!name.equals(LOCK) && !DataFiles.isIgnoredName(name) && !Spares.isSpareName(name)) {
        throw new WalException(
            config.directory()
                + " is not empty and not a log: it holds "
                + name
                + (names.contains(USUAL_NAME)
                    ? ". If it is a member's data directory, its log is "
                        + config.directory().resolve(USUAL_NAME)
                    : ". Choose an empty directory"));
      }
    }
    return false;
  }

  /** Removes files that a crash left unfinished; none was ever part of the log. */
  public static void removeLeftovers(WalConfig config) throws IOException {
    FileSystem fileSystem = config.fileSystem();
    for (String name : fileSystem.list(config.directory())) {
      if (Spares.isSpareName(name)) {
        fileSystem.delete(config.directory().resolve(name));
      }
    }
  }

  public static AutoCloseable lock(WalConfig config) throws IOException {
    Path path = config.directory().resolve(LOCK);
    return requireHeld(config, path, config.fileSystem().lock(path));
  }

  /** Keeps members out and writes nothing. A copy may lack the lock file; none is created. */
  public static AutoCloseable lockForReading(WalConfig config) throws IOException {
    Path path = config.directory().resolve(LOCK);
    FileSystem files = config.fileSystem();
    return files.exists(path) ? requireHeld(config, path, files.lockForReading(path)) : () -> {};
  }

  private static AutoCloseable requireHeld(WalConfig config, Path path, AutoCloseable lock)
      throws WalException {
    if (lock == null) {
      throw new WalException(
          "another process (or this one) has opened the log in "
              + config.directory()
              + ". Stop it first; "
              + path
              + " names it");
    }
    return lock;
  }

  public static void unlock(AutoCloseable lock) throws IOException {
    try {
      lock.close();
    } catch (IOException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IOException(e);
    }
  }

  public static void warnIfShared(WalConfig config) throws IOException {
    if (!config.fileSystem().isPrivate(config.directory())) {
      LOG.warn(
          "Other users may read or write {}: entries are stored in clear. {}",
          config.directory(),
          DataFiles.isWindows() ? "Remove their access with icacls" : "chmod 700 it");
    }
  }

  public static long incarnation(RandomGenerator random) {
    long incarnation = 0;
    while (incarnation == 0) {
      incarnation = random.nextLong();
    }
    return incarnation;
  }

  /** Refuses the log of another cluster or member; {@code expected} is null if any will do. */
  public static void requireIdentity(WalConfig config, SegmentHeader header, LogIdentity expected)
      throws WalException {
    if (expected == null) {
      return;
    }
    if (header.clusterId() != expected.clusterId()) {
      throw new WalException(
          String.format(
              Locale.ROOT,
              "%s belongs to cluster %x, not to cluster %x. Point this member to its own"
                  + " directory; if this is it, ask for its cluster: an id made of addresses"
                  + " changes with them",
              config.directory(),
              header.clusterId(),
              expected.clusterId()));
    }
    if (header.memberId() != expected.member().id()) {
      throw new WalException(
          String.format(
              Locale.ROOT,
              "%s belongs to member %s, not to member %s. Point this member to its own directory",
              config.directory(),
              MemberId.text(header.memberId()),
              MemberId.text(expected.member().id())));
    }
  }
}
