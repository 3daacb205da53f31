// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A log that has lost its end after a kill never takes part again, and is kept until a proof. */
@Tag("W34")
class ShortenedLogTest {
  private static final Path DIRECTORY = Path.of("/data");

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final Random random = new Random(1);
  private long incarnation;

  private static WalConfig config(SimulatedFileSystem files) {
    return WalConfig.of(DIRECTORY, files).withSectorBytes(512).withSegmentBytes(16 << 10);
  }

  private LogDirectory repairing(SimulatedFileSystem files) {
    return Wal.in(config(files), random).withRepair();
  }

  /** Zeroes a vote that was recorded as durable before the member was killed. */
  private void loseTheEnd(int voters, Membership... secondGroup) throws IOException {
    List<Member> members =
        LongStream.rangeClosed(1, voters).mapToObj(id -> Member.of(id, "").bound(id)).toList();
    Wal wal = Wal.openOrFormat(config(disk), 77, 1, random);
    incarnation = wal.identity().member().incarnation();
    wal.bootstrap(1, SnapshotMetadata.bootstrap(Membership.bootstrap(members).withFeatureLevel(1)));
    for (Membership second : secondGroup) {
      wal.bootstrap(2, SnapshotMetadata.bootstrap(second));
    }
    Path segment = DIRECTORY.resolve("00000000000000000001.wal");
    byte[] before = disk.bytes(segment);
    Persist vote = new Persist(null, List.of(), new HardState(5, 1, 0), null, true);
    wal.write(List.of(new GroupWrite(1, vote)));
    wal.recordDurableEnd();
    disk.crash(CrashMode.LOSE_ALL, random);
    disk.replace(segment, before);
  }

  @Test
  void aShortenedLogStaysInPlaceAndRefusedWhereverAStartCrashes() throws IOException {
    loseTheEnd(3);
    for (CrashMode mode : CrashMode.values()) {
      boolean isFinished = false;
      for (int step = 0; !isFinished; step++) {
        SimulatedFileSystem copy = disk.copy();
        int[] left = {step};
        copy.observe(
            (operation, path, count) -> {
              if (operation.isChange() && left[0]-- <= 0) {
                throw new SimulatedCrash("at " + path);
              }
            });
        try {
          repairing(copy).open().close();
          isFinished = true;
        } catch (SimulatedCrash e) {
          copy.crash(mode, random);
        }
        copy.observe(null);
        try (LogEngine wal = repairing(copy).open()) {
          assertThat(wal.identity().member().incarnation()).isEqualTo(incarnation);
          assertThat(wal.directoryState().refusal()).isEqualTo(HandshakeRefusal.OLDER_COPY);
          assertThat(wal.directoryState().needsProof()).isTrue();
          assertThat(wal.directoryState().finding()).contains("the end of the log is corrupt");
        }
      }
    }
  }

  @Test
  void aShortenedLogIsReplacedOnceThereIsProofAndItsEndIsForgotten() throws IOException {
    loseTheEnd(3);
    try (LogEngine wal = repairing(disk).open()) {
      wal.store(wal.directoryState().needingProof(false));
    }
    repairing(disk).open().close();
    try (Wal wal = Wal.open(config(disk))) {
      assertThat(wal.identity().member().incarnation()).isNotEqualTo(incarnation);
      assertThat(wal.directoryState().refusal()).isNull();
    }
  }

  @Test
  void besideASoleVoterOtherGroupsCanResumeAndThatIsStored() throws IOException {
    loseTheEnd(
        1, Membership.bootstrap(List.of(Member.of(1, ""), Member.of(2, ""))).withFeatureLevel(3));
    try (LogEngine wal = repairing(disk).open()) {
      assertThat(wal.directoryState().needsProof()).isTrue();
      wal.store(wal.directoryState().withdrawing(List.of(1L), "lost").onceOutdated());
    }
    try (LogEngine wal = repairing(disk).open()) {
      assertThat(wal.directoryState())
          .returns(null, DirectoryState::refusal)
          .returns(true, DirectoryState::wasOutdated)
          .returns("lost", DirectoryState::finding);
      assertThat(wal.directoryState().withdrawnGroups()).containsExactly(1L);
    }
  }

  @Test
  void aSoleVoterWithAShortenedLogStops() throws IOException {
    loseTheEnd(1);
    assertThatThrownBy(() -> repairing(disk).open())
        .hasMessageContaining("the end of the log is corrupt")
        .hasMessageContaining("wal force-membership DIR --accept-data-loss");
  }
}
