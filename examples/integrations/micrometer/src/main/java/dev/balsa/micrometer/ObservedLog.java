// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;

/**
 * A log directory that remembers the {@link Wal} that a host opens in it. Pass it to the host's
 * {@code storage}, and after the start to {@link BalsaMetrics.Builder#wal(ObservedLog)}.
 *
 * <p><b>Threads.</b> As the directory that it wraps.
 */
@NullMarked
public final class ObservedLog implements LogDirectory {
  private final LogDirectory directory;
  private final AtomicReference<LogEngine> opened;

  /** Wraps the result of {@code Wal.in}. */
  public ObservedLog(LogDirectory directory) {
    this(directory, new AtomicReference<>());
  }

  private ObservedLog(LogDirectory directory, AtomicReference<LogEngine> opened) {
    this.directory = Objects.requireNonNull(directory, "directory");
    this.opened = opened;
  }

  @Override
  public boolean isFormatted() throws IOException {
    return directory.isFormatted();
  }

  @Override
  public void format(long clusterId, long memberId) throws IOException {
    directory.format(clusterId, memberId);
  }

  @Override
  public LogEngine open() throws IOException {
    LogEngine log = directory.open();
    opened.set(log);
    return log;
  }

  @Override
  public Contents peek() throws IOException {
    return directory.peek();
  }

  @Override
  public LogDirectory withRepair() {
    return new ObservedLog(directory.withRepair(), opened);
  }

  Wal wal() {
    if (opened.get() instanceof Wal wal) {
      return wal;
    }
    throw new IllegalStateException(
        "no Wal was opened through this ObservedLog; wrap Wal.in(...), pass the wrapper to storage(...), and start the host first");
  }
}
