// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.MachineListener;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the revision at the first start after {@code --force-new-cluster} or {@code wal
 * force-membership}. Clients may have seen revisions of writes that the forced log lacks. Reusing
 * those would make watchers miss events, and repeat the fencing tokens of locks.
 */
@NullMarked
final class ForcedRevision {
  private static final Logger LOG = LoggerFactory.getLogger(KvMember.class);

  private ForcedRevision() {}

  /**
   * Whether this log was forced, and has not run since. Forcing changes the cluster id, leaves one
   * voter and clears its vote. A sole voter that has run has voted for itself.
   */
  static boolean isDue(Wal wal) throws IOException {
    if (wal.formerClusterIds().isEmpty()) {
      return false;
    }
    Membership last = DataDirectory.lastMembership(wal);
    if (last.voters().size() != 1 || !last.isVoter(wal.identity().member().id())) {
      return false;
    }
    HardState state = wal.recover(KvMember.GROUP).hardState();
    return state.votedFor() == 0 && state.term() > 0;
  }

  /**
   * Replaces the whole log, which must be closed, by a snapshot of the raised store. Members that
   * join later thus cannot replay their way to the old revision.
   */
  static void raise(WalConfig log, long amount) throws IOException {
    KvMachine machine = new KvMachine(MachineListener.NONE);
    OfflineRecovery.of(log).replay(KvMember.GROUP, machine);
    long revision = machine.state().revision() + amount;
    try (Wal wal = Wal.open(log)) {
      RecoveredLog stored = wal.recover(KvMember.GROUP);
      EntryId end = new EntryId(stored.hardState().term(), stored.lastIndex() + 1);
      SnapshotMetadata snapshot = new SnapshotMetadata(end, DataDirectory.lastMembership(wal));
      try (SnapshotStore.Sink sink = wal.snapshots().create(KvMember.GROUP, snapshot)) {
        machine.snapshot().compactedAt(revision).writeTo(sink);
        sink.commit();
      }
      // The vote records that this is done.
      HardState voted =
          new HardState(end.term(), wal.identity().member().id(), stored.hardState().commit());
      wal.write(
          List.of(
              new GroupWrite(KvMember.GROUP, new Persist(snapshot, List.of(), voted, null, true))));
    }
    LOG.warn(
        "after the forced recovery the store is at revision {}, and compacted there", revision);
  }
}
