// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.digest.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Hashes the files of a checkpoint in slices, because all groups share the snapshot worker. Files
 * that the previous checkpoint had too are not read again.
 *
 * <p><b>Threads.</b> The snapshot worker's. No file stays open between slices.
 */
@NullMarked
final class CheckpointHasher {
  static final int SLICE_BYTES = 16 << 20;

  /** Smaller files are hashed each time, which bounds the cache by the size of the database. */
  static final int MIN_CACHED_BYTES = 1 << 20;

  private static final int BUFFER_BYTES = 64 << 10;

  /** The coarsest resolution of modification times among common file systems. */
  private static final int TIME_RESOLUTION_SECONDS = 2;

  /** One version of one file; {@code key} is its inode, if the file system has such a thing. */
  record Stamp(String name, @Nullable Object key, long size, FileTime modified) {
    static Stamp of(Path directory, String name) throws IOException {
      BasicFileAttributes file =
          Files.readAttributes(directory.resolve(name), BasicFileAttributes.class);
      return new Stamp(name, file.fileKey(), file.size(), file.lastModifiedTime());
    }

    /** A file that the database still writes could hold entries after the checkpoint's index. */
    void requireUnchanged(Path directory) throws IOException {
      if (!equals(of(directory, name))) {
        throw new IOException(
            name
                + " in "
                + directory
                + " changed after the checkpoint was made; copy the files that the database"
                + " modifies, and link only the others");
      }
    }
  }

  private final Path directory;
  private final Map<Stamp, String> known;
  private final Instant settledBefore;
  private final List<Stamp> stamps = new ArrayList<>();
  private final List<Manifest.Item> items = new ArrayList<>();
  private final Map<Stamp, String> cache = new HashMap<>();
  private final MessageDigest digest = Sha256.newDigest();
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private long position;

  /** Lists the directory; {@code known} is the {@link #cache} of an earlier checkpoint. */
  CheckpointHasher(Path directory, Map<Stamp, String> known) throws IOException {
    this.directory = directory;
    this.known = known;
    this.settledBefore =
        Files.getLastModifiedTime(directory).toInstant().minusSeconds(TIME_RESOLUTION_SECONDS);
    Map<String, Path> found = FileTrees.files(directory);
    Manifest.requireCount(found.size());
    for (String name : found.keySet()) {
      stamps.add(Stamp.of(directory, name));
    }
  }

  /** Hashes one slice, and returns whether all files are done. */
  boolean advance() throws IOException {
    long budget = SLICE_BYTES;
    while (items.size() < stamps.size() && budget > 0) {
      Stamp file = stamps.get(items.size());
      String hash = known.get(file);
      if (hash == null) {
        // Opening a file takes about as long as hashing a buffer.
        budget -= Math.max(BUFFER_BYTES, read(file, budget));
        if (position < file.size()) {
          return false;
        }
        file.requireUnchanged(directory);
        hash = HexFormat.of().formatHex(digest.digest());
        position = 0;
      }
      items.add(new Manifest.Item(file.name(), file.size(), hash));
      // Inodes are reused, and a file written just now may yet get a successor with the same time.
      if (file.key() != null
          && file.size() >= MIN_CACHED_BYTES
          && file.modified().toInstant().isBefore(settledBefore)) {
        cache.put(file, hash);
      }
    }
    return items.size() == stamps.size();
  }

  private long read(Stamp file, long maxBytes) throws IOException {
    long start = position;
    long end = start + Math.min(maxBytes, file.size() - start);
    try (FileChannel channel = FileChannel.open(directory.resolve(file.name()))) {
      while (position < end) {
        buffer.clear().limit((int) Math.min(BUFFER_BYTES, end - position));
        if (channel.read(buffer, position) < 0) {
          throw new IOException(file.name() + " in " + directory + " has become shorter");
        }
        position += buffer.position();
        digest.update(buffer.flip());
      }
    }
    return position - start;
  }

  /** Ascending by name, as are the {@link #stamps}. */
  List<Manifest.Item> items() {
    return items;
  }

  List<Stamp> stamps() {
    return stamps;
  }

  /** The hashes that the next checkpoint may take over. */
  Map<Stamp, String> cache() {
    return cache;
  }
}
