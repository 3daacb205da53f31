// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.time.SeededRandom;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The files below a directory at one moment, held in memory. Immutable. */
@NullMarked
public final class FileImage {
  /** No files. */
  public static final FileImage EMPTY = new FileImage(new TreeMap<>());

  /** RocksDB and LevelDB write their diagnostics here by the wall clock, which must not count. */
  private static final Pattern INFO_LOG = Pattern.compile("LOG(\\.old(\\.\\d+)?)?");

  private static final Pattern WRITE_AHEAD_LOG = Pattern.compile("(.*[-._])?(log|wal)");
  private static final int MAX_COPIES = 1_000;

  private static final byte[] NO_BYTES = {};
  private static final byte[] SQLITE_HEADER = "SQLite format 3".getBytes(StandardCharsets.US_ASCII);

  /** By relative path; null for a directory. */
  private final Map<Path, byte @Nullable []> files;

  private FileImage(Map<Path, byte @Nullable []> files) {
    this.files = files;
  }

  /** Copies the files, without those that a database never recovers from. */
  public static FileImage of(Path directory) {
    FileImage previous = null;
    Exception failure = null;
    for (int i = 0; i < MAX_COPIES; i++) {
      try {
        FileImage image = read(directory);
        // RocksDB compacts in the background, so one pass can mix two moments. Two equal passes
        // cannot.
        boolean compacts = image.files.keySet().stream().anyMatch(name -> name.endsWith("CURRENT"));
        if (!compacts || (previous != null && image.hasSameFiles(previous))) {
          return image;
        }
        previous = image;
      } catch (IOException | UncheckedIOException e) {
        // A file may have been deleted since it was listed.
        failure = e;
      }
    }
    throw new UncheckedIOException(
        "cannot copy the database; turn off its background work, such as automatic compaction",
        new IOException(
            "no stable copy of " + directory + " in " + MAX_COPIES + " attempts", failure));
  }

  private static FileImage read(Path directory) throws IOException {
    TreeMap<Path, byte @Nullable []> files = new TreeMap<>();
    for (Path file : tree(directory)) {
      if (Files.isDirectory(file)) {
        files.put(directory.relativize(file), null);
      } else if (!isNamed(file, INFO_LOG) && !isWalIndex(file)) {
        files.put(directory.relativize(file), isLock(file) ? NO_BYTES : Files.readAllBytes(file));
      }
    }
    return new FileImage(files);
  }

  /** On Windows, RocksDB opens this file exclusively. */
  private static boolean isLock(Path file) throws IOException {
    return file.endsWith("LOCK") && Files.size(file) == 0;
  }

  private static boolean isNamed(Path file, Pattern pattern) {
    return pattern.matcher(String.valueOf(file.getFileName())).matches();
  }

  /** SQLite's first connection after a crash rebuilds this file from the WAL. */
  private static boolean isWalIndex(Path file) {
    String name = String.valueOf(file.getFileName());
    return name.endsWith("-shm")
        && Files.exists(file.resolveSibling(name.replaceFirst("shm$", "wal")));
  }

  public boolean hasSameFiles(FileImage other) {
    return files.keySet().equals(other.files.keySet()) && changedIn(other).isEmpty();
  }

  private List<Path> changedIn(FileImage later) {
    return later.files.keySet().stream()
        .filter(name -> !Arrays.equals(files.get(name), later.files.get(name)))
        .toList();
  }

  /** Replaces the directory's contents by these files. */
  public void writeTo(Path directory) {
    delete(directory);
    try {
      Files.createDirectories(directory);
      for (Map.Entry<Path, byte @Nullable []> file : files.entrySet()) {
        byte[] bytes = file.getValue();
        if (bytes == null) {
          Files.createDirectories(directory.resolve(file.getKey()));
        } else {
          Files.write(directory.resolve(file.getKey()), bytes);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * A state that the files went through on their way from this image to {@code later}. If one file
   * has grown and nothing else has changed, the append is cut at a random byte. Otherwise the order
   * of the changes is unknown, so only the two images themselves are certain to have existed.
   */
  public FileImage towards(FileImage later, SeededRandom chance) {
    return towards(later, List.of(), chance);
  }

  /** The same, with states that were observed on the way. Always draws one number. */
  FileImage towards(FileImage later, List<FileImage> between, SeededRandom chance) {
    long draw = chance.nextLong() >>> 1;
    List<Path> changed = changedIn(later);
    // Any other new file than a log may have been renamed into place, or be under a rollback
    // journal.
    if (changed.size() == 1
        && later.files.keySet().containsAll(files.keySet())
        && (files.containsKey(changed.get(0)) || isNamed(changed.get(0), WRITE_AHEAD_LOG))) {
      byte[] before = Objects.requireNonNullElse(files.get(changed.get(0)), NO_BYTES);
      byte[] after = Objects.requireNonNullElse(later.files.get(changed.get(0)), NO_BYTES);
      if (Arrays.mismatch(before, after) == before.length && !isSqlitePages(after)) {
        int length = before.length + (int) (draw % (after.length - before.length + 1));
        TreeMap<Path, byte @Nullable []> torn = new TreeMap<>(later.files);
        torn.put(changed.get(0), Arrays.copyOf(after, length));
        return new FileImage(torn);
      }
    }
    if (!between.isEmpty() && draw % 8 >= 2) {
      return between.get((int) (draw / 8 % between.size()));
    }
    return draw % 2 == 0 ? this : later;
  }

  /** Part of such a file exists only together with the journal that undoes it. */
  private static boolean isSqlitePages(byte[] file) {
    return Arrays.mismatch(SQLITE_HEADER, file) == SQLITE_HEADER.length;
  }

  /** These files with a random half of them missing. */
  public FileImage incomplete(SeededRandom chance) {
    SeededRandom own = SeededRandom.ofSeed(chance.nextLong());
    TreeMap<Path, byte @Nullable []> some = new TreeMap<>(files);
    some.values().removeIf(bytes -> bytes != null && own.oneIn(2));
    return new FileImage(some);
  }

  public static void delete(Path directory) {
    try {
      List<Path> tree = tree(directory);
      for (int i = tree.size() - 1; i >= 0; i--) {
        Files.deleteIfExists(tree.get(i));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parents come before their children. */
  private static List<Path> tree(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.walk(directory)) {
      return paths.toList();
    }
  }

  /** The same files with every bit set, which no database should take for its own. */
  public FileImage overwritten() {
    TreeMap<Path, byte @Nullable []> garbage = new TreeMap<>();
    files.forEach(
        (name, bytes) -> {
          byte[] ones = bytes == null ? null : new byte[bytes.length];
          if (ones != null) {
            Arrays.fill(ones, (byte) -1);
          }
          garbage.put(name, ones);
        });
    return new FileImage(garbage);
  }
}
