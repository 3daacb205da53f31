// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.inspect.RepairForecast;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replacing a log that has lost its state, and the file that says so. */
class LogReplacementTest {
  private static final Path DIRECTORY = Path.of("/data");
  private static final Path STATE = DIRECTORY.resolve("member.state");

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final Random random = new Random(1);
  private long incarnation;

  private static WalConfig config(SimulatedFileSystem files) {
    return WalConfig.of(DIRECTORY, files)
        .withSectorBytes(512)
        .withSegmentBytes(16 << 10)
        .withSpareExecutor(Runnable::run);
  }

  private LogDirectory repairing(SimulatedFileSystem files) {
    return Wal.in(config(files), random).withRepair();
  }

  /** Group 1 with a snapshot file, and the deleted group 2. */
  private void fill(int voters, int level, DirectoryState state) throws IOException {
    Membership members =
        Membership.bootstrap(
                LongStream.rangeClosed(1, voters)
                    .mapToObj(id -> Member.of(id, "").bound(id))
                    .toList())
            .withFeatureLevel(level);
    try (Wal wal = Wal.openOrFormat(config(disk), 77, 1, random)) {
      incarnation = wal.identity().member().incarnation();
      for (long group = 1; group <= 2; group++) {
        wal.bootstrap(group, SnapshotMetadata.bootstrap(members));
        wal.write(
            List.of(
                new GroupWrite(
                    group,
                    new Persist(
                        null,
                        List.of(Entry.noOp(new EntryId(3, 1))),
                        new HardState(4, 2, 1),
                        null,
                        true))));
      }
      try (SnapshotStore.Sink sink =
          wal.snapshots().create(1, new SnapshotMetadata(new EntryId(3, 1), members))) {
        sink.commit();
      }
      LogEngine.Submission deletion = wal.submitChanges(List.of(GroupChange.delete(2)));
      while (!deletion.advance()) {
        assertThat(deletion.waitsForRoom()).isFalse();
      }
      wal.store(state);
    }
  }

  private static DirectoryState olderCopy() {
    return DirectoryState.NEW
        .started(Map.of(1L, 5L))
        .refused(HandshakeRefusal.OLDER_COPY, "a copy");
  }

  private List<Path> logFiles() {
    return disk.files().stream()
        .filter(file -> file.toString().matches(".*\\.(wal|snap)"))
        .toList();
  }

  @Test
  @Tag("slow")
  void aCrashAtAnyStepLosesNoFileNoTombstoneAndNotTheFinding() throws IOException {
    fill(3, 1, olderCopy());
    for (CrashMode mode : CrashMode.values()) {
      boolean isFinished = false;
      for (int step = 1; !isFinished; step++) {
        SimulatedFileSystem copy = disk.copy();
        int[] left = {step};
        copy.observe(
            (operation, path, count) -> {
              if (operation.isChange() && --left[0] <= 0) {
                throw new SimulatedCrash("killed");
              }
            });
        try {
          repairing(copy).open();
          isFinished = left[0] > 0;
        } catch (SimulatedCrash expected) {
          // The next start continues.
        }
        copy.observe(null);
        copy.crash(mode, random);
        assertNoStrictStartForgets(copy.copy());
        assertReplaced(copy);
      }
    }
  }

  private static void assertNoStrictStartForgets(SimulatedFileSystem files) throws IOException {
    try (Wal wal = Wal.openOrFormat(config(files), 77, 1, new Random(2))) {
      DirectoryState state = wal.directoryState();
      assertThat(state.refusal() != null || state.isReplacement()).isTrue();
    } catch (WalException e) {
      assertThat(e.isDamage()).as("%s", e).isTrue();
    }
  }

  private void assertReplaced(SimulatedFileSystem files) throws IOException {
    assertThat(repairing(files).isFormatted()).isTrue();
    try (LogEngine log = repairing(files).open()) {
      assertThat(log.identity().clusterId()).isEqualTo(77);
      assertThat(log.identity().member().incarnation()).isNotEqualTo(incarnation);
      assertThat(log.directoryState().refusal()).isNull();
      assertThat(log.directoryState().formerGroups()).containsExactly(1L);
      assertThat(log.storedGroups()).isEmpty();
      assertThat(log.tombstone(2)).isEqualTo(new Tombstone(4, new EntryId(3, 1)));
    }
    // If the interrupted start's own write is in doubt, the next moves the segment's content on.
    boolean hasMoved = files.files().stream().anyMatch(file -> file.toString().endsWith(".torn"));
    for (Path file : logFiles()) {
      String name = file.getFileName().toString().replace("1.wal", hasMoved ? "2.wal" : "1.wal");
      Path kept =
          file.resolveSibling("lost-" + Long.toHexString(incarnation) + "-" + name + ".old");
      // A torn write of the interrupted start may have had the segment set aside as corrupt.
      assertThat(files.files())
          .containsAnyOf(kept, file.resolveSibling(file.getFileName() + ".corrupt"));
    }
  }

  @Test
  void aSoleVoterAndALogAtLevelZeroKeepTheirFiles() throws IOException {
    for (int voters : new int[] {1, 3}) {
      LogReplacementTest fresh = new LogReplacementTest();
      fresh.fill(voters, voters == 1 ? 1 : 0, olderCopy());
      try (LogEngine log = fresh.repairing(fresh.disk).open()) {
        assertThat(log.identity().member().incarnation()).isEqualTo(fresh.incarnation);
        assertThat(log.directoryState().finding()).isEqualTo("a copy");
      }
      fresh.logFiles().stream()
          .filter(file -> file.toString().endsWith(".wal"))
          .forEach(fresh.disk::remove);
      assertThatThrownBy(() -> fresh.repairing(fresh.disk).open())
          .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isTrue())
          .hasMessageContaining(
              voters == 1 ? "the only voter of group 1" : "repair needs feature level 1")
          .hasMessageContaining(voters == 1 ? "wal force-membership" : "an empty one")
          .hasMessageNotContaining("empty the directory and add");
      assertThat(fresh.logFiles()).hasSize(1);
    }
  }

  @Test
  void aLogThatLostItsRaiseFromLevelZeroKeepsItsFilesAndNamesTheRemedy() throws IOException {
    disk.remove(fillAndRaise());
    List<Path> before = logFiles();
    assertThatThrownBy(() -> repairing(disk).open())
        .isInstanceOf(WalException.class)
        .hasMessageContaining("if the level has been raised since, move the directory away");
    assertThat(logFiles()).isEqualTo(before);
  }

  @Test
  void aLogThatKeptItsRaiseFromLevelZeroIsReplaced() throws IOException {
    Path withRaise = fillAndRaise();
    disk.remove(segments().get(segments().indexOf(withRaise) + 1));
    try (LogEngine log = repairing(disk).open()) {
      assertThat(log.directoryState().isReplacement()).isTrue();
    }
  }

  /** Writes several segments. Returns the one in the middle that has the raise to level 1. */
  private Path fillAndRaise() throws IOException {
    fill(3, 0, DirectoryState.NEW);
    Path withRaise = null;
    try (Wal wal = Wal.open(config(disk))) {
      byte[] raise =
          MembershipCodec.encode(wal.recover(1).snapshot().membership().withFeatureLevel(1));
      for (long index = 2; index < 60; index++) {
        Entry entry =
            index == 20
                ? Entry.of(new EntryId(4, index), EntryType.CONFIGURATION, raise)
                : Entry.of(new EntryId(4, index), EntryType.NORMAL, new byte[1000]);
        Persist persist = new Persist(null, List.of(entry), new HardState(4, 2, index), null, true);
        wal.write(List.of(new GroupWrite(1, persist)));
        if (index == 20) {
          withRaise = Collections.max(segments());
        }
      }
    }
    return withRaise;
  }

  private List<Path> segments() {
    return logFiles().stream().filter(file -> file.toString().endsWith(".wal")).sorted().toList();
  }

  @Test
  void promisesToSkipAreStored() throws IOException {
    List<DirectoryState.Skip> skips =
        List.of(
            new DirectoryState.Skip(1, new SkipId(-2, 3, 4), false),
            new DirectoryState.Skip(5, new SkipId(6, 7, 8), true));
    fill(3, 1, DirectoryState.NEW.skipping(skips));
    try (Wal wal = Wal.open(config(disk))) {
      assertThat(wal.directoryState().skips()).isEqualTo(skips);
      assertThat(wal.directoryState().supersededGroups()).isEmpty();
    }
  }

  @Test
  void anUnreadableCopyOfTheStateIsSkipped() throws IOException {
    fill(3, 1, DirectoryState.NEW.started(Map.of(1L, 5L)));
    disk.makeUnreadable(STATE, 0, 1);
    try (LogEngine log = repairing(disk).open()) {
      assertThat(log.directoryState().bootMarks()).containsEntry(1L, 5L);
    }
  }

  @Test
  void theInspectorReportsAFindingAndIgnoresFilesThatWereSetAside() throws IOException {
    fill(3, 1, olderCopy());
    LogInspector inspector = new LogInspector(config(disk));
    assertThat(inspector.forecastRepair().outcome()).isEqualTo(RepairForecast.Outcome.STATE_LOST);
    repairing(disk).open().close();
    assertThat(inspector.forecastRepair().outcome()).isEqualTo(RepairForecast.Outcome.OPENS);
    assertThat(inspector.inspect().snapshots()).isEmpty();
  }

  @Test
  void oneCopyOfTheStateSufficesAndTheLossOfBothIsAFinding() throws IOException {
    fill(3, 1, DirectoryState.NEW.started(Map.of(1L, 5L)));
    disk.flipBit(STATE, 100);
    try (Wal wal = Wal.open(config(disk))) {
      assertThat(wal.directoryState().bootMarks()).containsEntry(1L, 5L);
    }
    disk.flipBit(STATE, 4_096 * 8 + 100);
    try (Wal wal = Wal.open(config(disk))) {
      assertThat(wal.directoryState().finding()).contains("member.state is corrupt");
      assertThat(wal.directoryState().needsProof()).isTrue();
      wal.store(wal.directoryState().needingProof(false));
    }
    assertReplaced(disk.copy());
  }

  @Test
  void aReadableLogStaysInPlaceUntilItsFindingHasAProof() throws IOException {
    fill(3, 1, olderCopy().needingProof(true).onceRefused().superseded(List.of(4L, 9L)));
    try (LogEngine log = repairing(disk).open()) {
      assertThat(log.identity().member().incarnation()).isEqualTo(incarnation);
      assertThat(log.directoryState().needsProof()).isTrue();
      assertThat(log.directoryState().wasRefused()).isTrue();
      assertThat(log.directoryState().supersededGroups()).containsExactly(4L, 9L);
      log.store(log.directoryState().needingProof(false));
    }
    assertReplaced(disk.copy());
  }

  @Test
  void aDirectoryThatPeersWouldNotTakeBackIsNotReplaced() throws IOException {
    fill(3, 1, olderCopy().unrepairable());
    try (LogEngine log = repairing(disk).open()) {
      assertThat(log.identity().member().incarnation()).isEqualTo(incarnation);
    }
  }
}
