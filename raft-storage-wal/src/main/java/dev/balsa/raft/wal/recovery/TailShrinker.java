// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.recovery;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.Spares;
import dev.balsa.raft.wal.segment.WriteSpace;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the unused end of the last segment back to the file system, when a log is opened on a disk
 * that it has filled: the snapshot that frees the log may need that space.
 *
 * <p>A segment's header states its length, so the file cannot be truncated. A shorter copy is made
 * durable and renamed over it; after a crash either file is a valid last segment.
 */
@NullMarked
public final class TailShrinker {
  private static final Logger LOG = LoggerFactory.getLogger(TailShrinker.class);

  /**
   * The log counts as having filled the disk with at least so many segments, and space for fewer.
   */
  private static final int SEGMENTS = 3;

  private static final int COPY_BYTES = 1 << 20;

  private TailShrinker() {}

  /**
   * Shrinks the last segment if that is needed and worth the copy.
   *
   * @param usedBytes where its next batch would go
   * @param openSegments closed before the file is replaced, which Windows requires
   * @return whether the file was replaced; the log must then be read again
   */
  public static boolean maybeShrink(
      WalConfig config,
      Spares spares,
      long logBytes,
      SegmentHeader last,
      long usedBytes,
      Closeable openSegments)
      throws IOException {
    long sectors = 16L * last.sectorBytes();
    long bytes =
        BatchBuffer.roundUp(
            usedBytes + Math.max(sectors, 2L * WriteSpace.compactionBytes(config)),
            last.sectorBytes());
    long threshold = (long) SEGMENTS * config.segmentBytes();
    if (logBytes <= threshold || bytes > last.segmentBytes() - last.segmentBytes() / 4) {
      return false;
    }
    long free = spares.freeBytes();
    if (free >= threshold || free < bytes) {
      return false;
    }
    FileSystem files = config.fileSystem();
    Path path = config.directory().resolve(Segment.fileName(last.number()));
    Path copy = spares.newName();
    try {
      copy(files, path, copy, last.sized((int) bytes, last.headBytes()), usedBytes);
    } catch (IOException e) {
      LOG.warn("{} keeps its length; a shorter copy cannot be made: {}", path, e.toString());
      if (files.exists(copy)) {
        files.delete(copy);
      }
      return false;
    }
    openSegments.close();
    files.rename(copy, path);
    files.syncDirectory(config.directory());
    LOG.info(
        "{}: shortened from {} to {} bytes, because only {} bytes of the disk are free",
        path,
        last.segmentBytes(),
        bytes,
        free);
    return true;
  }

  private static void copy(
      FileSystem files, Path from, Path to, SegmentHeader header, long usedBytes)
      throws IOException {
    try (StorageFile source = files.openForReading(from);
        StorageFile target = files.create(to)) {
      for (long at = 0; at < header.segmentBytes(); at += COPY_BYTES) {
        // What is not read into it stays zero.
        ByteBuffer buffer =
            ByteBuffer.allocate((int) Math.min(COPY_BYTES, header.segmentBytes() - at));
        buffer.limit((int) Math.max(0, Math.min(buffer.capacity(), usedBytes - at)));
        if (source.readFully(buffer, at) < buffer.limit()) {
          throw new IOException(from + " ends too early");
        }
        buffer.clear();
        if (at == 0) {
          header.write(buffer, 0, new Checksums());
        }
        target.writeFully(buffer.clear(), at);
      }
      target.force();
    }
  }
}
