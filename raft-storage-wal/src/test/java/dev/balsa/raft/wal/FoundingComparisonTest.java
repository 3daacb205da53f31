// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.engine.LogComparison;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Offline recovery and the foundings of a group. */
class FoundingComparisonTest {
  private final SimulatedFileSystem files = new SimulatedFileSystem();

  /** A log with one configuration, which binds members 1 and 2 to {@code bound} and the next. */
  private WalConfig log(String name, long foundingId, long bound, long term, long commit)
      throws IOException {
    WalConfig config =
        WalConfig.of(Path.of("/data", name), files).withSectorBytes(512).withSegmentBytes(8192);
    Membership first = Members.of("1=a:1", "2=b:2").membership();
    Membership founded =
        first
            .withMembers(List.of(first.member(1).bound(bound), first.member(2).bound(bound + 1)))
            .withFounding(foundingId == 0 ? Founding.NONE : new Founding(foundingId, 1));
    try (Wal wal = Wal.openOrFormat(config, 77, 1, new Random(1))) {
      wal.bootstrap(1, SnapshotMetadata.bootstrap(first));
      Entry entry =
          Entry.of(new EntryId(term, 1), EntryType.CONFIGURATION, MembershipCodec.encode(founded));
      wal.write(
          List.of(
              new GroupWrite(
                  1,
                  new Persist(null, List.of(entry), new HardState(term, 0, commit), null, true))));
    }
    return config;
  }

  @Test
  void twoFoundingsAreNotRankedWhateverTheirTerms() throws IOException {
    LogComparison both =
        OfflineRecovery.compare(List.of(log("real", 0xa, 10, 1, 1), log("empty", 0xb, 20, 5, 1)));
    assertThat(both.furthest()).isEmpty();
    assertThat(both.warnings())
        .singleElement()
        .asString()
        .contains("founded twice", "/data/real has founding a", "/data/empty has founding b");
  }

  @Test
  void aRecoveredLogIsFurtherThanTheOneThatItSupersedes() throws IOException {
    WalConfig recovered = log("recovered", 0xa, 10, 1, 1);
    Founding next = new Founding(0xa, 1).successor(1, 0);
    EntryId id = new EntryId(9, next.index());
    SnapshotMetadata first =
        new SnapshotMetadata(id, Members.of("1=a:1").membership().withFounding(next).at(id));
    try (Wal wal = Wal.open(recovered);
        SnapshotStore.Sink state = wal.snapshots().create(1, first)) {
      state.commit();
      wal.write(
          List.of(
              new GroupWrite(
                  1, new Persist(first, List.of(), new HardState(9, 0, id.index()), null, true))));
    }
    assertThat(OfflineRecovery.compare(List.of(log("old", 0xa, 10, 1, 1), recovered)).furthest())
        .containsExactly(Path.of("/data/recovered"));
  }

  @Test
  void anUncommittedFoundingLosesToACommittedOne() throws IOException {
    LogComparison both =
        OfflineRecovery.compare(List.of(log("real", 0xa, 10, 1, 1), log("empty", 0xb, 20, 5, 0)));
    assertThat(both.furthest()).containsExactly(Path.of("/data/real"));
  }

  @Test
  void logsWithoutAnIdAreDistinguishedByItsIndexOrByTheirIncarnations() throws IOException {
    WalConfig old = log("old", 0, 10, 1, 1);
    assertThat(OfflineRecovery.compare(List.of(old, log("new", 0xb, 20, 5, 1))).furthest())
        .isEmpty();
    assertThat(OfflineRecovery.compare(List.of(old, log("other", 0, 20, 5, 1))).furthest())
        .isEmpty();
    assertThat(OfflineRecovery.compare(List.of(old, log("same", 0, 10, 5, 1))).furthest())
        .containsExactly(Path.of("/data/same"));
  }

  @Test
  void newAddressesKeepTheFoundingAndForcingEndsIt() throws IOException {
    OfflineRecovery recovery = OfflineRecovery.of(log("real", 0xa, 10, 1, 1));
    recovery.setAddresses(Members.of("1=x:1", "2=y:2"));
    assertThat(recovery.inspect().memberships().get(1L).founding()).isEqualTo(new Founding(0xa, 1));
    recovery.forceMembership();
    assertThat(recovery.inspect().memberships().get(1L).founding()).isEqualTo(Founding.NONE);
  }

  @Test
  void reinstatingLetsAStoppedFoundingStartAgain() throws IOException {
    WalConfig real = log("real", 0xa, 10, 1, 1);
    try (Wal wal = Wal.open(real)) {
      wal.store(wal.directoryState().onceRefused().superseded(List.of(1L)));
    }
    assertThat(OfflineRecovery.of(real).withDryRun(true).reinstate().warnings()).isEmpty();
    assertThat(OfflineRecovery.of(real).reinstate().warnings()).isEmpty();
    try (Wal wal = Wal.open(real)) {
      assertThat(wal.directoryState().supersededGroups()).isEmpty();
      assertThat(wal.directoryState().wasRefused()).isTrue();
    }
    assertThat(OfflineRecovery.of(real).reinstate().warnings()).hasSize(1);
  }

  @Test
  void aFurthestLogThatLacksACommittedEntryIsReported() throws IOException {
    WalConfig restored = log("restored", 0xa, 10, 5, 1);
    assertThat(OfflineRecovery.compare(List.of(log("real", 0xa, 10, 1, 1), restored)).warnings())
        .singleElement()
        .asString()
        .startsWith(
            "/data/real has committed entries of group 1 that the furthest log, /data/restored, lacks");
    assertThat(
            OfflineRecovery.compare(List.of(log("uncommitted", 0xa, 10, 1, 0), restored))
                .warnings())
        .isEmpty();
  }
}
