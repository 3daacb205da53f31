// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.wal;

import dev.balsa.examples.bench.measure.Measurement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.HdrHistogram.Histogram;

/** What the disk gives: writes of equal length, each with its sync, into blocks written before. */
public final class RawWrites implements AutoCloseable {
  public static final int FILE_BYTES = 64 << 20;

  private final FileChannel channel;
  private final ByteBuffer record;
  private long offset;

  public RawWrites(Path file, long bytes) throws IOException {
    record = ByteBuffer.allocateDirect(Math.toIntExact(bytes));
    channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    ByteBuffer zeros = ByteBuffer.allocateDirect(1 << 20);
    for (long at = 0; at < FILE_BYTES; at += zeros.capacity()) {
      channel.write(zeros.clear(), at);
    }
    channel.force(true);
  }

  void write() throws IOException {
    if (offset + record.capacity() > FILE_BYTES) {
      offset = 0;
    }
    record.clear();
    long at = offset;
    while (record.hasRemaining()) {
      at += channel.write(record, at);
    }
    channel.force(false);
    offset = at;
  }

  /** Writes and syncs for this long. */
  public Measurement run(Duration time) throws IOException {
    Histogram nanos = new Histogram(3);
    long begin = System.nanoTime();
    long now = begin;
    do {
      long before = now;
      write();
      now = System.nanoTime();
      nanos.recordValue(now - before);
    } while (now - begin < time.toNanos());
    return Measurement.of(nanos, (now - begin) / 1e9, 0, Double.NaN, Double.NaN);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
