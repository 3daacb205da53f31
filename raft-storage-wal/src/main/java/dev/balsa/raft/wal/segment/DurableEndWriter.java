// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link DurableEnd} file up to date. It is overwritten in place, which needs no free
 * space. A failure is only logged: an old or unusable file detects less, and harms nothing.
 *
 * <p><b>Threads.</b> The log worker's. The spare executor writes while the log runs.
 */
@NullMarked
public final class DurableEndWriter {
  private static final Logger LOG = LoggerFactory.getLogger(DurableEndWriter.class);

  private final WalConfig config;
  private final Path path;
  private final SegmentTable segments;
  private final SegmentWriter writer;

  /** What the executor is to write; null if it has nothing to do. */
  private final AtomicReference<@Nullable ByteBuffer> pending = new AtomicReference<>();

  private long bootEpoch;

  // Guarded by this.
  private boolean isStopped;
  private boolean isNameDurable;
  private boolean isFailing;

  public DurableEndWriter(WalConfig config, SegmentTable segments, SegmentWriter writer) {
    this.config = config;
    this.path = config.directory().resolve(DurableEnd.NAME);
    this.segments = segments;
    this.writer = writer;
  }

  /** The BOOT record of this start is durable, and nothing has been acknowledged since. */
  public void onBoot(long epoch) {
    bootEpoch = epoch;
    // At its full length, so that a clean stop on a full disk has space for the record copies.
    ByteBuffer content = ByteBuffer.allocate(DurableEnd.closedBytes(writer.header()));
    if (write(content.put(running()).clear())) {
      return;
    }
    // The file may still say that nothing follows the last clean stop. If this run's writes were
    // lost, repair would then take the log for complete without them.
    try {
      if (config.fileSystem().exists(path)) {
        config.fileSystem().delete(path);
        config.fileSystem().syncDirectory(config.directory());
      }
    } catch (IOException e) {
      LOG.warn("{} is out of date and cannot be deleted: {}", path, e.toString());
    }
  }

  /** Has the current end written in the background. */
  public void request() {
    if (pending.getAndSet(running()) != null) {
      return;
    }
    try {
      config.spareExecutor().execute(this::writePending);
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // There is no thread at this moment; the next request tries again.
      pending.set(null);
    }
  }

  private void writePending() {
    ByteBuffer content = pending.getAndSet(null);
    if (content != null) {
      write(content);
    }
  }

  /** Everything that was planned is durable, and this run writes nothing more. */
  public synchronized void onCleanStop() {
    write(
        DurableEnd.encodeClosed(
            writer.header(),
            writer.durablePosition(),
            bootEpoch,
            writer.digest(),
            writer.recordCopies()));
    stop();
  }

  /** Nothing is written once this returns: the next owner of the directory may have started. */
  public synchronized void stop() {
    isStopped = true;
  }

  private ByteBuffer running() {
    return DurableEnd.encodeRunning(
        segments.newest().header(), writer.durablePosition(), bootEpoch);
  }

  private synchronized boolean write(ByteBuffer content) {
    if (isStopped) {
      return false;
    }
    FileSystem files = config.fileSystem();
    try {
      boolean exists = files.exists(path);
      isNameDurable &= exists;
      try (StorageFile file = exists ? files.open(path) : files.create(path)) {
        file.writeFully(content, 0);
        file.force();
      }
      if (!isNameDurable) {
        files.syncDirectory(config.directory());
        isNameDurable = true;
      }
      isFailing = false;
    } catch (IOException e) {
      if (!isFailing) {
        LOG.warn(
            "{} cannot be written, so a lost end of the log may go unnoticed until it can: {}",
            path,
            e.toString());
      }
      isFailing = true;
    }
    return !isFailing;
  }
}
