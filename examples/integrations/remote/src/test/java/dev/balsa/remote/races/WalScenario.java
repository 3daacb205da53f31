// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/** Threads read the WAL while its writer appends, overwrites, compacts and recycles segments. */
final class WalScenario {
  private static final long GROUP = 1;
  private static final int WRITES = 40;
  private static final int ENTRY_BYTES = 1500;
  private static final Membership MEMBERS = HostFixture.ALONE.membership();

  private final Run run;
  private final Wal wal;

  /** No entry up to this index is overwritten any more. It is published after the write. */
  private volatile long committed;

  /** Entries up to this index may be gone. It is published before the compaction. */
  private volatile long compacted;

  private volatile boolean isWriting = true;

  private WalScenario(Run run, Wal wal) {
    this.run = run;
    this.wal = wal;
  }

  static void play(Run run) throws Exception {
    SimulatedFileSystem disk = new SimulatedFileSystem();
    WalConfig config = HostFixture.walConfig(run, disk).withRepair(run.maybe("repair", 2));
    try (Wal wal = Wal.openOrFormat(config, 1, 1, new Random(run.random.nextLong()))) {
      wal.bootstrap(GROUP, SnapshotMetadata.bootstrap(MEMBERS));
      WalScenario scenario = new WalScenario(run, wal);
      List<Thread> readers = new ArrayList<>();
      for (int i = 0; i < Callers.THREADS; i++) {
        readers.add(run.start(Pauses.CALLER + i, scenario::read));
      }
      try {
        scenario.write();
      } finally {
        scenario.isWriting = false;
        Run.join(readers);
      }
      run.check(wal.corruptEntries(GROUP).isEmpty(), "an intact entry is marked as corrupt");
      run.check(wal.drainFindings().isEmpty(), "an intact log has findings");
    }
    run.check(disk.openFiles() == 0, "files are left open");
  }

  private static Entry entry(EntryId id) {
    byte[] data = new byte[ENTRY_BYTES];
    new Random(1000 * id.term() + id.index()).nextBytes(data);
    return Entry.of(id, EntryType.NORMAL, data);
  }

  private void write() throws IOException {
    long term = 1;
    for (long index = 1; index <= WRITES; index++) {
      append(new EntryId(term, index));
      if (run.random.nextInt(4) == 0) {
        term++;
        append(new EntryId(term, index));
      }
      committed = index;
      if (run.random.nextInt(8) == 0) {
        compacted = index;
        SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(term, index), MEMBERS);
        store(
            new Persist(null, List.of(), null, new Persist.Compaction(snapshot, index + 1), true));
      }
    }
  }

  private void append(EntryId id) throws IOException {
    store(new Persist(null, List.of(entry(id)), new HardState(id.term(), 0, 0), null, true));
  }

  private void store(Persist persist) throws IOException {
    wal.write(List.of(new GroupWrite(GROUP, persist)));
    LockSupport.parkNanos(run.random.nextInt(200_000));
  }

  private void read(Random random) throws IOException {
    while (isWriting) {
      long durable = committed;
      long first = Math.max(1, durable + 1 - random.nextInt(8));
      long last = Math.max(first, durable);
      List<Entry> entries = wal.read(GROUP, new IndexRange(first, last), Integer.MAX_VALUE);
      run.check(
          !entries.isEmpty() || first > durable || first <= compacted, "a stored entry is missing");
      long index = first;
      for (Entry found : entries) {
        Entry expected = entry(new EntryId(found.term(), index++));
        run.check(found.equals(expected), "a read has returned a wrong entry");
      }
      LockSupport.parkNanos(random.nextInt(200_000));
    }
  }
}
