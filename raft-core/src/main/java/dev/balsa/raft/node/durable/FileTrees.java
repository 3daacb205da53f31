// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.digest.Sha256;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** File operations on whole directories. Listings are sorted, and links are never followed. */
@NullMarked
public final class FileTrees {
  private static final int BUFFER_BYTES = 64 << 10;

  private FileTrees() {}

  /** The entries of a directory; none if it does not exist. */
  static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** All files below a directory, by their relative names with '/' as the separator. */
  public static Map<String, Path> files(Path directory) throws IOException {
    TreeMap<String, Path> found = new TreeMap<>();
    collect(directory, "", found);
    return found;
  }

  private static void collect(Path directory, String prefix, Map<String, Path> found)
      throws IOException {
    for (Path entry : list(directory)) {
      String name = prefix + entry.getFileName();
      if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
        collect(entry, name + "/", found);
      } else if (Files.isRegularFile(entry, LinkOption.NOFOLLOW_LINKS)) {
        found.put(name, entry);
      } else {
        throw new IOException(
            entry + " is not a regular file; put copies or hard links into a checkpoint");
      }
    }
  }

  /** Deletes a file or a directory with its contents, if it exists. */
  public static void delete(Path path) throws IOException {
    if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      for (Path entry : list(path)) {
        delete(entry);
      }
    }
    try {
      DataFiles.delete(path);
    } catch (NoSuchFileException expected) {
      // Already gone.
    }
  }

  /** Creates a directory and its missing parents, durably and for their owner only. */
  static void create(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      create(parent(directory));
      // The state is as confidential as the log, so access to it must not depend on the umask.
      DataFiles.createPrivateDirectories(directory);
      DataFiles.syncDirectory(parent(directory));
    }
  }

  /** Opens a file for writing. If it is missing, creates it for its owner only. */
  static FileChannel openForWriting(Path file) throws IOException {
    return DataFiles.openPrivate(file, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE));
  }

  /** Makes a directory and the files below it durable. */
  static void sync(Path tree) throws IOException {
    Set<Path> directories = new TreeSet<>(Set.of(parent(tree), tree));
    for (Path file : files(tree).values()) {
      DataFiles.sync(file);
      directories.add(parent(file));
    }
    for (Path directory : directories) {
      DataFiles.syncDirectory(directory);
    }
  }

  /** Renames atomically and durably. */
  static void rename(Path from, Path to) throws IOException {
    DataFiles.rename(from, to);
    DataFiles.syncDirectory(parent(to));
  }

  public static Path parent(Path path) {
    return Objects.requireNonNull(path.toAbsolutePath().getParent());
  }

  /** The SHA-256 of a file, in hexadecimal. */
  static String sha256(Path file, BooleanSupplier isStopping) throws IOException {
    MessageDigest digest = Sha256.newDigest();
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(file)) {
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        if (isStopping.getAsBoolean()) {
          throw new InterruptedIOException("the group stops");
        }
        digest.update(buffer, 0, count);
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }
}
