// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Verifies and copies the files of a RocksDB database that is not open. */
@NullMarked
final class RocksFiles {
  /** Names the current manifest. A directory without it holds no database. */
  private static final String CURRENT = "CURRENT";

  /** More than any database has; RocksDB refuses to open one with fewer than its files use. */
  private static final int MAX_LEVELS = 64;

  private RocksFiles() {}

  static boolean hasCurrent(Path directory) {
    return Files.exists(directory.resolve(CURRENT));
  }

  /** Whether there is a database; throws if there are only the remains of one. */
  static boolean hasDatabase(Path directory) throws IOException {
    if (hasCurrent(directory)) {
      return true;
    }
    // RocksDB would create an empty database, and delete the table files as obsolete.
    if (!namesEndingIn(".sst", directory).isEmpty()) {
      throw new CorruptDataException(directory + " has table files, but no file " + CURRENT, null);
    }
    return false;
  }

  static void requireCheckpoint(Path directory) throws IOException {
    // RocksDB would create an empty database beside the files of another kind.
    if (!hasDatabase(directory)) {
      throw new IOException(
          directory + " is no RocksDB checkpoint; use the same database on all members");
    }
  }

  /** Reads every block of a checkpoint, and writes nothing. It must have {@code requiredKey}. */
  static void verify(Path directory, byte[] requiredKey) throws IOException {
    requireCheckpoint(directory);
    // Not the machine's options: their caches could answer in place of the files.
    try (Options options = new Options()) {
      options.setNumLevels(MAX_LEVELS).setMaxOpenFiles(64).setMaxFileOpeningThreads(1);
      try (RocksDB db = RocksDB.openReadOnly(options, RocksNative.nameOf(directory))) {
        db.verifyChecksum();
        if (!namesEndingIn(".blob", directory).isEmpty()) {
          readAllValues(db);
        }
        // RocksDB takes a manifest with a zeroed or missing end for an earlier, shorter one.
        Set<String> unlisted = namesEndingIn(".sst", directory);
        db.getLiveFilesMetaData()
            .forEach(file -> unlisted.remove(file.fileName().replaceFirst(".*[/\\\\]", "")));
        boolean listsAll =
            unlisted.isEmpty()
                || RocksDB.listColumnFamilies(options, RocksNative.nameOf(directory)).size() > 1;
        if (!listsAll || db.get(requiredKey) == null) {
          throw new CorruptDataException(
              "the manifest in " + directory + " is incomplete; it omits the files " + unlisted,
              null);
        }
      }
    } catch (RocksDBException e) {
      throw RocksFailures.classify(directory, e);
    }
  }

  /** {@code verifyChecksum} leaves out blob files. */
  private static void readAllValues(RocksDB db) throws RocksDBException {
    try (ReadOptions reads = new ReadOptions();
        RocksIterator row = db.newIterator(reads.setFillCache(false))) {
      row.seekToFirst();
      while (row.isValid()) {
        row.next();
      }
      row.status();
    }
  }

  /** Replaces what is in {@code directory} by the checkpoint's files, durably. */
  static void replace(Path directory, Path checkpoint) throws IOException {
    // CURRENT goes first and comes last, so that half of a database never opens.
    delete(directory);
    for (Path file : filesIn(checkpoint)) {
      if (!file.endsWith(CURRENT)) {
        copy(file, directory);
      }
    }
    copy(checkpoint.resolve(CURRENT), directory);
    DataFiles.syncDirectory(directory);
  }

  /** Deletes the database in {@code directory}, beginning with CURRENT. */
  static void delete(Path directory) throws IOException {
    Files.deleteIfExists(directory.resolve(CURRENT));
    deleteContents(directory);
  }

  private static void copy(Path file, Path directory) throws IOException {
    Path copy = directory.resolve(file.getFileName());
    // The checkpoint must stay as it is, and table files are the only ones that never change.
    // On Windows an open link can keep the checkpoint from being renamed or deleted.
    boolean links = file.toString().endsWith(".sst") && !DataFiles.isWindows();
    DataFiles.sync(links ? linkOrCopy(file, copy) : Files.copy(file, copy));
  }

  private static Path linkOrCopy(Path file, Path copy) throws IOException {
    try {
      return Files.createLink(copy, file);
    } catch (IOException | UnsupportedOperationException noLink) {
      // File systems refuse links with various errors. Any other fault fails the copy too.
      return Files.copy(file, copy);
    }
  }

  /** Some options make RocksDB keep old WAL files in "archive". Other folders are not its own. */
  private static void deleteContents(Path directory) throws IOException {
    for (Path file : filesIn(directory)) {
      if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
        if (!file.endsWith("archive")) {
          continue;
        }
        deleteContents(file);
      }
      Files.delete(file);
    }
  }

  private static Set<String> namesEndingIn(String suffix, Path directory) throws IOException {
    return filesIn(directory).stream()
        .map(file -> String.valueOf(file.getFileName()))
        .filter(name -> name.endsWith(suffix))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static List<Path> filesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
