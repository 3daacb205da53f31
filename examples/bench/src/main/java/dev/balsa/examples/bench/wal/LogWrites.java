// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.wal;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Appends to a new log as a host of {@code RawNode} does: one write at a time, on one thread. */
@NullMarked
public final class LogWrites implements AutoCloseable {
  private static final long GROUP = 1;
  private static final byte[] COMMAND = new byte[100];
  private static final Membership MEMBERS = Membership.bootstrap(List.of(Member.of(1, "bench")));

  private final Wal log;
  private long lastIndex;

  /** Formats the log. */
  public LogWrites(WalConfig config) throws IOException {
    log = Wal.openOrFormat(config, 1, 1, new SecureRandom());
    log.bootstrap(GROUP, SnapshotMetadata.bootstrap(MEMBERS));
    write(new Persist(null, List.of(), new HardState(1, 1, 0), null, true));
  }

  /** Writes this many entries at a time for so long, and returns the mean time of a write. */
  public double microsPerWrite(int entries, Duration time) throws IOException {
    long begin = System.nanoTime();
    long writes = 0;
    do {
      List<Entry> batch =
          Stream.generate(() -> Entry.of(new EntryId(1, ++lastIndex), EntryType.NORMAL, COMMAND))
              .limit(entries)
              .toList();
      write(new Persist(null, batch, null, null, true));
      writes++;
    } while (System.nanoTime() - begin < time.toNanos());
    return (System.nanoTime() - begin) / 1e3 / writes;
  }

  private void write(Persist persist) throws IOException {
    log.write(List.of(new GroupWrite(GROUP, persist)));
  }

  @Override
  public void close() throws IOException {
    log.close();
  }
}
