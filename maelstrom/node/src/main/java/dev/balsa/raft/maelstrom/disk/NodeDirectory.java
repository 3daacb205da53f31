// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.disk;

import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses a node's folder. Maelstrom gives all nodes one environment, and so one data directory.
 */
@NullMarked
public final class NodeDirectory {
  private NodeDirectory() {}

  /**
   * The folder {@code node-ID} in this directory, unless the directory itself has this node's log.
   */
  public static Path of(FileSystem files, Path directory, long id) throws IOException {
    // Up to preview 15, a node kept its log in one of these. Elsewhere it would return empty.
    for (Path earlier : List.of(directory, directory.resolve("log"))) {
      WalConfig config = WalConfig.of(earlier).withFileSystem(files);
      if (hasLog(files, earlier) && Wal.in(config).peek().memberId() == id) {
        return directory;
      }
    }
    return directory.resolve("node-" + id);
  }

  /** The state file counts too, so that a node whose segments are lost does not start empty. */
  private static boolean hasLog(FileSystem files, Path directory) throws IOException {
    return files.list(directory).stream()
        .anyMatch(name -> name.endsWith(".wal") || name.equals("member.state"));
  }
}
