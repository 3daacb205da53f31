// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.RawNode;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import dev.balsa.raft.wal.sim.Survivors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The log of a host that drives a {@link RawNode} itself, after a power cut within a write. */
@Tag("W2")
class RawNodeLogTest {
  private static final long GROUP = 1;
  private static final Entry ANSWERED = command(1);
  private static final Entry IN_FLIGHT = command(2);

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final WalConfig defaults =
      WalConfig.of(Path.of("/data"), disk).withSectorBytes(512).withSegmentBytes(64 << 10);
  private int syncsUntilCut = Integer.MAX_VALUE;

  /** It spans several sectors. */
  private static Entry command(long index) {
    return Entry.of(new EntryId(1, index), EntryType.NORMAL, "x".repeat(3000).getBytes(UTF_8));
  }

  private static void write(Wal log, Entry entry) throws IOException {
    log.write(
        List.of(
            new GroupWrite(
                GROUP, new Persist(null, List.of(entry), new HardState(1, 1, 0), null, true))));
  }

  private Wal openWithOneEntry(WalConfig config) throws IOException {
    Wal log = Wal.openOrFormat(config, 1, 1, new Random(1));
    log.bootstrap(
        GROUP, SnapshotMetadata.bootstrap(Membership.bootstrap(List.of(Member.of(1, "a")))));
    write(log, ANSWERED);
    disk.observe(
        (operation, path, count) -> {
          if (operation == IoObserver.Operation.FORCE && --syncsUntilCut == 0) {
            throw new SimulatedCrash("before a sync of " + path);
          }
        });
    return log;
  }

  private void cutPowerBeforeSync(int sync, WalConfig config, Survivors survivors)
      throws IOException {
    Wal log = openWithOneEntry(config);
    syncsUntilCut = sync;
    assertThatThrownBy(() -> write(log, IN_FLIGHT)).isInstanceOf(SimulatedCrash.class);
    disk.crash(survivors);
  }

  /** Keeps all that was written, but for the third sector. */
  private static Survivors withoutAnInnerSector() {
    AtomicInteger sectors = new AtomicInteger();
    return change -> sectors.incrementAndGet() == 3 ? 0 : change.bytes();
  }

  private static RawNode start(Wal log) throws IOException {
    var config = RaftConfig.builder(log.identity().member()).bootEpoch(log.identity().bootEpoch());
    return new RawNode(config.build(), log.recover(GROUP), 0);
  }

  @Test
  void aLostInnerSectorLeavesTheAnsweredEntries() throws IOException {
    cutPowerBeforeSync(1, defaults, withoutAnInnerSector());

    try (Wal log = Wal.open(defaults)) {
      assertThat(start(log).status().last()).isEqualTo(ANSWERED.id());
      assertThat(log.read(GROUP, new IndexRange(1, 1), 1 << 20)).containsExactly(ANSWERED);
    }
  }

  @ParameterizedTest
  @EnumSource
  void itOpensAfterACutBeforeEitherSync(CrashMode mode) throws IOException {
    for (int seed = 0; seed < 20; seed++) {
      RawNodeLogTest run = new RawNodeLogTest();
      run.cutPowerBeforeSync(
          1 + seed % 2, run.defaults, mode.survivors(new Random(1_000_003L * seed)));

      try (Wal log = Wal.open(run.defaults)) {
        long last = start(log).status().last().index();
        assertThat(log.read(GROUP, new IndexRange(1, last), 1 << 20))
            .as("seed %s", seed)
            .isIn(List.of(ANSWERED), List.of(ANSWERED, IN_FLIGHT));
      }
    }
  }

  @Test
  void onlyALogThatCanResolveATornWriteSyncsOnce() throws IOException {
    assertThat(new RawNodeLogTest().syncsOfAWrite(config -> config)).isEqualTo(2);
    assertThat(new RawNodeLogTest().syncsOfAWrite(config -> config.withRepair(true))).isOne();
    assertThat(new RawNodeLogTest().syncsOfAWrite(config -> config.withDiscardTornWrite(true)))
        .isOne();
  }

  private int syncsOfAWrite(UnaryOperator<WalConfig> options) throws IOException {
    try (Wal log = openWithOneEntry(options.apply(defaults))) {
      write(log, IN_FLIGHT);
      return Integer.MAX_VALUE - syncsUntilCut;
    }
  }

  @Test
  void aRawNodeRefusesTheTornEntryOfALogWithRepair() throws IOException {
    cutPowerBeforeSync(1, defaults.withRepair(true), withoutAnInnerSector());

    try (Wal log = Wal.open(defaults.withRepair(true))) {
      assertThat(log.tornEntries(GROUP)).containsExactly(IN_FLIGHT.id());
      assertThatIllegalArgumentException()
          .isThrownBy(() -> start(log))
          .withMessageContainingAll("index 2", "under a new id");
    }
  }

  /** With this option, the log writes as preview 15 did by default. */
  @Test
  void aWriteThatOneSyncHasLeftInDoubtNamesStepsThatWork() throws IOException {
    WalConfig withOneSync = defaults.withDiscardTornWrite(true);
    cutPowerBeforeSync(1, withOneSync, withoutAnInnerSector());

    assertThatThrownBy(() -> Wal.open(defaults))
        .hasMessageFindingMatch("under a new id.*a RawNode cannot.*withDiscardTornWrite");

    Wal.open(withOneSync).close();
    try (Wal log = Wal.open(defaults)) {
      assertThat(start(log).status().last()).isEqualTo(ANSWERED.id());
    }
  }
}
