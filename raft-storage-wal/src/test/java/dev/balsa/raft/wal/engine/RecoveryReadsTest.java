// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.Workload;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** How much the WAL reads when it opens. */
class RecoveryReadsTest {
  private static final int SEGMENT_BYTES = 4 << 20;

  private long bytesRead;

  /** Wraps a file system, and the files that it opens, to count the bytes read. */
  private <T> T counting(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              Object result = method.invoke(target, arguments);
              if (method.getName().startsWith("read") && result instanceof Integer count) {
                bytesRead += Math.max(0, count);
              }
              return result instanceof StorageFile file
                  ? counting(StorageFile.class, file)
                  : result;
            }));
  }

  @Test
  void newLogStartsWithAShortSegmentAndContinuesInFullOnes() throws IOException {
    WalConfig config =
        WalConfig.of(Path.of("/wal"), new SimulatedFileSystem()).withSegmentBytes(6 << 20);
    WalConfig counted = config.withFileSystem(counting(FileSystem.class, config.fileSystem()));
    try (Wal wal = Wal.openOrFormat(counted, 5, 1, new Random(1))) {
      assertThat(bytesRead).isLessThan(5 << 20);
      wal.bootstrap(1, Workload.BEGINNING);
      for (int index = 1; index <= 5; index++) {
        Entry entry = Entry.of(new EntryId(1, index), EntryType.NORMAL, new byte[1 << 20]);
        wal.write(List.of(new GroupWrite(1, new Persist(null, List.of(entry), null, null, true))));
      }
    }
    try (Wal wal = Wal.open(config)) {
      assertThat(((SegmentedWal) wal).diskBytes()).isEqualTo((4 + 6) << 20);
      assertThat(wal.recover(1).lastIndex()).isEqualTo(5);
    }
  }

  @Test
  void batchesLongerThanTheReadAheadAreReadOnce() throws IOException {
    SimulatedFileSystem disk = new SimulatedFileSystem();
    WalConfig config = WalConfig.of(Path.of("/wal"), disk).withSegmentBytes(SEGMENT_BYTES);
    try (Wal wal = Wal.openOrFormat(config, 5, 1, new Random(1))) {
      wal.bootstrap(1, Workload.BEGINNING);
      for (int index = 1; index <= 40; index++) {
        Entry entry = Entry.of(new EntryId(1, index), EntryType.NORMAL, new byte[70_000]);
        wal.write(List.of(new GroupWrite(1, new Persist(null, List.of(entry), null, null, true))));
      }
    }
    Wal.openOrFormat(config.withFileSystem(counting(FileSystem.class, disk)), 5, 1, new Random(1))
        .close();
    // All of the segment is verified. Only its header and the last batch are read again.
    assertThat(bytesRead).isBetween((long) SEGMENT_BYTES, SEGMENT_BYTES + 300_000L);
  }
}
