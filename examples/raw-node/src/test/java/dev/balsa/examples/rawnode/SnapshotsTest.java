// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.balsa.examples.rawnode.Reply.Outcome;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SnapshotsTest {
  private static final Membership MEMBERS = Membership.bootstrap(List.of(Member.of(1, "a")));
  private static final SnapshotMetadata OLD = new SnapshotMetadata(new EntryId(1, 10), MEMBERS);
  private static final SnapshotMetadata NEW = new SnapshotMetadata(new EntryId(1, 20), MEMBERS);

  @Test
  void previousSnapshotStaysUntilTheCompactionIsWritten() throws IOException {
    WalConfig config =
        WalConfig.of(Path.of("/data"), new SimulatedFileSystem()).withSegmentBytes(1 << 20);
    try (Wal wal = Wal.openOrFormat(config, 1, 1, new Random(1))) {
      Snapshots snapshots = new Snapshots(wal.snapshots(), null);
      Store store = new Store();
      store.apply(Store.put("k", "old", null));
      snapshots.save(OLD, store);
      store.apply(Store.put("k", "new", null));
      snapshots.save(NEW, store);

      snapshots.onWritten(new Persist(null, List.of(), new HardState(2, 1, 20), null, true));
      snapshots.load(OLD.id(), store);
      assertThat(store.get("k")).isEqualTo(new Reply(Outcome.OK, "old"));

      snapshots.onWritten(
          new Persist(null, List.of(), null, new Persist.Compaction(NEW, 21), true));
      assertThatIOException()
          .isThrownBy(() -> snapshots.load(OLD.id(), store))
          .withMessageContaining("is missing");
      snapshots.load(NEW.id(), store);
      assertThat(store.get("k")).isEqualTo(new Reply(Outcome.OK, "new"));
    }
  }
}
