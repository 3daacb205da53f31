// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A data directory that may be a volume's mount point or a link to one, and so must stay in place.
 */
@NullMarked
public final class Volume {
  /** The subdirectory in which a restore builds the log. No member starts while it exists. */
  public static final String RESTORING = "restoring";

  private Volume() {}

  /**
   * The entries, without those of the volume itself, by name. Empty if there is no such directory.
   */
  public static List<Path> contents(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      if (Files.isSymbolicLink(directory)) {
        throw new IOException(
            directory
                + " is a link to "
                + Files.readSymbolicLink(directory)
                + ", which does not exist; mount or create that first");
      }
      return List.of();
    }
    if (!Files.isDirectory(directory)) {
      throw new IOException(directory + " is not a directory; correct --data-dir");
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.filter(entry -> !isIgnored(entry)).sorted().toList();
    }
  }

  /**
   * Whether this existing directory can be renamed and made again without leaving anything behind.
   */
  public static boolean isReplaceable(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    try (Stream<Path> entries = Files.list(directory)) {
      return parent != null
          && !Files.isSymbolicLink(directory)
          && Files.isWritable(parent)
          && entries.noneMatch(Volume::isIgnored)
          && Files.getFileStore(parent).equals(Files.getFileStore(directory));
    }
  }

  private static boolean isIgnored(Path entry) {
    return DataFiles.isIgnoredName(String.valueOf(entry.getFileName()));
  }
}
