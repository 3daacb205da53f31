// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;

/**
 * Prints how many tombstones a log has, adds 10,000, and writes until all earlier segments are
 * gone.
 *
 * <p>Argument: the log's directory.
 */
public final class ManyTombstonesProgram {
  public static final int SEGMENT_BYTES = 64 << 10;
  private static final long GROUP = 1;

  private ManyTombstonesProgram() {}

  public static void main(String[] arguments) throws IOException {
    WalConfig config = WalConfig.of(Path.of(arguments[0])).withSegmentBytes(SEGMENT_BYTES);
    Membership membership = Members.of("1=a:7001").membership();
    try (Wal wal = Wal.openOrFormat(config, 5, 1, new Random(1))) {
      int found = wal.deletedGroups().size();
      System.out.println(found);
      if (wal.recover(GROUP) == null) {
        wal.bootstrap(GROUP, SnapshotMetadata.bootstrap(membership));
      }
      LongStream ids = LongStream.range(100 + found, 100 + found + 10_000);
      LogEngine.Submission deletions =
          wal.submitChanges(ids.mapToObj(GroupChange::delete).toList());
      while (!deletions.advance()) {
        // Each call takes one step.
      }
      for (int i = 0; i < 40; i++) {
        EntryId id = new EntryId(1, wal.recover(GROUP).lastIndex() + 1);
        List<Entry> entries = List.of(Entry.of(id, EntryType.NORMAL, new byte[50_000]));
        Persist.Compaction all =
            new Persist.Compaction(new SnapshotMetadata(id, membership), id.index() + 1);
        wal.write(List.of(new GroupWrite(GROUP, new Persist(null, entries, null, all, true))));
      }
    }
  }
}
