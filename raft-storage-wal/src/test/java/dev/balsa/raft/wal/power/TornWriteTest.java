// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.power;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogEngine.Submission;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.inspect.RepairForecast;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a start makes of a last write whose trailer is stored, and an earlier sector is not. */
class TornWriteTest {
  private static final Path LOG = Path.of("/log");
  private static final int SECTOR = 512;
  private static final long SHARED = 1;
  private static final long ALONE = 2;
  private static final HardState SYNCED = new HardState(1, 2, 1);
  private static final HardState VOTE = new HardState(2, 3, 1);
  private static final Membership THREE =
      Membership.bootstrap(List.of(Member.of(1, "a"), Member.of(2, "b"), Member.of(3, "c")))
          .withFeatureLevel(3);

  /** The last write, after the entries 1 and 2. */
  enum Kind {
    COMMANDS(new Persist(null, commands(1, 3, 5, 900), null, null, true)),
    A_VOTE(new Persist(null, List.of(), VOTE, null, true)),
    TRUNCATION(new Persist(null, commands(2, 2, 3, 600), VOTE, null, true)),
    LONG_RECORDS(new Persist(null, commands(1, 3, 130, 5), null, null, true)),
    CONFIGURATION(new Persist(null, List.of(configuration(3)), null, null, true)),
    COMMAND_AND_CONFIGURATION(
        new Persist(
            null, List.of(commands(1, 3, 3, 900).get(0), configuration(4)), null, null, true));

    @SuppressWarnings("ImmutableEnumChecker") // No test changes it.
    final Persist persist;

    Kind(Persist persist) {
      this.persist = persist;
    }

    boolean syncsTwice() {
      return this == LONG_RECORDS || this == CONFIGURATION || this == COMMAND_AND_CONFIGURATION;
    }
  }

  private final SimulatedFileSystem live = new SimulatedFileSystem();
  private Wal running;

  private static List<Entry> commands(long term, long first, long last, int bytes) {
    byte[] data = new byte[bytes];
    Arrays.fill(data, (byte) 'x');
    return LongStream.rangeClosed(first, last)
        .mapToObj(index -> Entry.of(new EntryId(term, index), EntryType.NORMAL, data))
        .toList();
  }

  private static Entry configuration(long index) {
    return Entry.of(new EntryId(1, index), EntryType.CONFIGURATION, MembershipCodec.encode(THREE));
  }

  private static WalConfig config(SimulatedFileSystem disk) {
    return WalConfig.of(LOG, disk).withSectorBytes(SECTOR).withSegmentBytes(1 << 15);
  }

  private static LogEngine start(SimulatedFileSystem disk) throws IOException {
    return Wal.in(config(disk), new Random(2)).withRepair().open();
  }

  private static LogEngine restart(SimulatedFileSystem disk) throws IOException {
    disk.crash(change -> 0);
    return start(disk);
  }

  private static void write(LogEngine log, long group, Persist persist) throws IOException {
    log.write(List.of(new GroupWrite(group, persist)));
  }

  private static void append(LogEngine log, List<Entry> entries) throws IOException {
    write(log, SHARED, new Persist(null, entries, null, null, true));
  }

  /** A kind that takes two syncs is written with one, as by preview 14. */
  private LastWrite lastWrite(Kind kind, long... groups) throws IOException {
    prepare(true, groups);
    LastWrite write = new LastWrite(live, kind.syncsTwice());
    write(running, groups[0], kind.persist);
    return write;
  }

  private void prepare(boolean repairs, long... groups) throws IOException {
    // Without repair, only this option allows a write with one sync.
    running =
        Wal.openOrFormat(
            config(live).withRepair(repairs).withDiscardTornWrite(true), 7, 1, new Random(1));
    for (long group : groups) {
      Membership alone = Membership.bootstrap(List.of(Member.of(1, "a")));
      running.bootstrap(group, SnapshotMetadata.bootstrap(group == SHARED ? THREE : alone));
      write(running, group, new Persist(null, commands(1, 1, 2, 10), SYNCED, null, true));
    }
    running.recordDurableEnd();
  }

  /** Of the commands 3 to 5, only 4 is corrupt. */
  private SimulatedFileSystem entry4Torn() throws IOException {
    return lastWrite(Kind.COMMANDS, SHARED).storing(sector -> sector != 2);
  }

  private static List<Path> files(SimulatedFileSystem disk, String suffix) {
    return disk.files().stream().filter(path -> path.toString().endsWith(suffix)).toList();
  }

  /** Corrupts the last run of command bytes in this file. */
  private static void corruptLastCommand(SimulatedFileSystem disk, Path file) {
    String text = new String(disk.bytes(file), StandardCharsets.ISO_8859_1);
    disk.flipBit(file, 8L * text.lastIndexOf("xxxxxxxx"));
  }

  /** Each record counts and each broken command is marked, or the member is kept from voting. */
  private static void assertSafe(LogEngine log, Kind kind, boolean hasTrailer) throws IOException {
    assertThat(log.directoryState().isReplacement()).isFalse();
    assertThat(log.read(SHARED, new IndexRange(1, 1), 100)).isEqualTo(commands(1, 1, 1, 10));
    assertThat(log.tornEntries(SHARED))
        .isEqualTo(kind.syncsTwice() ? List.of() : log.corruptEntries(SHARED));
    boolean isRefused = log.directoryState().refusal() != null;
    assertThat(log.directoryState().lacksLastWrite()).isEqualTo(isRefused);
    if (!kind.syncsTwice()) {
      assertThat(isRefused).isFalse();
      assertThat(log.drainFindings()).isEmpty();
    }
    if (hasTrailer && !isRefused) {
      List<Entry> entries = kind.persist.entries();
      assertThat(log.recover(SHARED).lastIndex())
          .isEqualTo(entries.isEmpty() ? 2 : entries.get(entries.size() - 1).index());
      assertThat(log.recover(SHARED).hardState())
          .isEqualTo(kind.persist.hardState() == null ? SYNCED : VOTE);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void opensWithAnySubsetOfTheSectorsAndAnotherCutAtAnyStep(Kind kind) throws IOException {
    LastWrite write = lastWrite(kind, SHARED, ALONE);
    Random random = new Random(3);
    List<CrashMode> modes = List.of(CrashMode.values());
    for (int subset = 0; subset < 1 << write.sectors(); subset++) {
      int stored = subset;
      boolean hasTrailer = subset >> (write.sectors() - 1) == 1;
      SimulatedFileSystem disk = write.storing(sector -> (stored >> sector & 1) == 1);
      LogEngine log = start(disk.copy());
      assertSafe(log, kind, hasTrailer);
      for (int step = 1; hasTrailer && step > 0; step++) {
        SimulatedFileSystem again = disk.copy();
        int[] left = {step};
        again.observe(
            (operation, path, count) -> {
              if (left[0] == 0 || (operation.isChange() && --left[0] == 0)) {
                throw new SimulatedCrash("the second cut");
              }
            });
        try {
          start(again);
          step = -1;
        } catch (SimulatedCrash e) {
          assertThat(left[0]).isZero();
        }
        again.observe(null);
        again.crash(modes.get(random.nextInt(modes.size())), random);
        for (int start = 0; start < 2; start++) {
          log = restart(again);
          log.scrub(Long.MAX_VALUE);
          assertSafe(log, kind, true);
        }
      }
    }
  }

  @Test
  void theDoubtSurvivesRestartsAndLaterWritesAndRaisesNoFinding() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    for (int start = 0; start < 3; start++) {
      LogEngine log = restart(disk);
      append(log, commands(1, 6 + start, 6 + start, 10));
      log.recordDurableEnd();
      log.scrub(Long.MAX_VALUE);
      assertThat(log.read(SHARED, new IndexRange(3, 5), 10_000)).hasSize(1);
      assertThat(log.tornEntries(SHARED)).containsExactly(new EntryId(1, 4));
      assertThat(log.drainFindings()).isEmpty();
    }
  }

  @Test
  void aTruncationIsCountedAndLeavesOnlyTheFileWithTheWrite() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    LogEngine log = start(disk);
    append(log, commands(2, 5, 5, 10));
    assertThat(log.tornWritesDropped()).isZero();
    append(log, commands(2, 4, 4, 10));
    assertThat(log.tornWritesDropped()).isOne();
    assertThat(log.tornEntries(SHARED)).isEmpty();
    log.close();

    Wal.open(config(disk)).close();
    assertThat(files(disk, ".corrupt")).isEmpty();
    assertThat(files(disk, ".torn"))
        .singleElement()
        .satisfies(file -> assertThat(disk.bytes(file)).hasSize(7 * SECTOR).contains('x'));
  }

  @Test
  void withoutItsMarkerTheEntryIsCorrupt() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    start(disk).close();
    files(disk, ".torn").forEach(disk::remove);
    assertOnlyCorrupt(start(disk), 4);
  }

  private static void assertOnlyCorrupt(LogEngine log, long... indexes) {
    assertThat(log.corruptEntries(SHARED).stream().mapToLong(EntryId::index).toArray())
        .containsExactly(indexes);
    assertThat(log.tornEntries(SHARED)).isEmpty();
    assertThat(log.drainFindings()).isNotEmpty();
  }

  @Test
  void withoutTheEndFileNothingIsInDoubt() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    disk.remove(LOG.resolve(DurableEnd.NAME));
    assertOnlyCorrupt(start(disk), 4);
  }

  @Test
  void anEndFileFromBeforeTheLatestStartCountsAsNone() throws IOException {
    lastWrite(Kind.A_VOTE, SHARED);
    byte[] outdated = live.bytes(LOG.resolve(DurableEnd.NAME));
    LogEngine log = restart(live);
    LastWrite write = new LastWrite(live);
    append(log, commands(2, 3, 3, 600));
    SimulatedFileSystem disk = write.storing('F');
    disk.replace(LOG.resolve(DurableEnd.NAME), outdated);
    assertOnlyCorrupt(start(disk), 3);
  }

  @Test
  void aWriteThatTheEndFileCoversIsCorrupt() throws IOException {
    lastWrite(Kind.COMMANDS, SHARED);
    running.recordDurableEnd();
    corruptLastCommand(live, files(live, ".wal").get(0));
    assertOnlyCorrupt(restart(live), 5);
  }

  @Test
  void aWriteThatAnotherFollowsIsCorrupt() throws IOException {
    lastWrite(Kind.COMMANDS, SHARED);
    write(running, SHARED, Kind.A_VOTE.persist);
    corruptLastCommand(live, files(live, ".wal").get(0));
    assertOnlyCorrupt(restart(live), 5);
  }

  @Test
  void aDiscardNeverPutsTheWriteBeforeItInDoubt() throws IOException {
    lastWrite(Kind.COMMANDS, ALONE);
    LastWrite next = new LastWrite(live, true);
    write(running, ALONE, new Persist(null, commands(1, 6, 130, 5), null, null, true));
    SimulatedFileSystem disk = next.storing(sector -> sector == next.sectors() - 1);
    Path segment = files(disk, ".wal").get(0);
    corruptLastCommand(disk, segment);
    byte[] before = disk.bytes(segment);

    assertThatThrownBy(() -> start(disk)).hasMessageContaining("is the only voter");
    assertThatThrownBy(() -> Wal.open(config(disk).withDiscardTornWrite(true)))
        .isInstanceOf(WalException.class);
    assertThat(disk.bytes(segment)).isEqualTo(before);
  }

  @Test
  void anUnreadableSectorIsNoSignOfAPowerCut() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    disk.makeUnreadable(files(disk, ".wal").get(0), (1 << 15) - 4 * SECTOR, SECTOR);
    assertOnlyCorrupt(start(disk), 4);
  }

  @Test
  void laterCorruptionOfTheSameWriteEndsTheDoubt() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    start(disk).close();
    corruptLastCommand(disk, files(disk, ".wal").get(0));
    assertThat(start(disk).tornEntries(SHARED)).isEmpty();
  }

  @Test
  void anEntryThatWasRepairedIsNeverTornAgain() throws IOException {
    SimulatedFileSystem disk = lastWrite(Kind.COMMANDS, SHARED).storing(sector -> sector > 3);
    LogEngine log = start(disk);
    assertThat(log.tornEntries(SHARED))
        .containsExactly(new EntryId(1, 3), new EntryId(1, 4), new EntryId(1, 5));
    Submission repair = log.repairEntries(SHARED, commands(1, 3, 3, 900));
    while (!repair.advance()) {
      assertThat(repair.waitsForRoom()).isFalse();
    }
    List<Path> segments = files(disk, ".wal");
    corruptLastCommand(disk, segments.get(segments.size() - 1));

    log = restart(disk);
    assertThat(log.corruptEntries(SHARED)).contains(new EntryId(1, 3));
    assertThat(log.tornEntries(SHARED)).containsExactly(new EntryId(1, 4), new EntryId(1, 5));
  }

  @ParameterizedTest
  @EnumSource(names = {"COMMANDS", "LONG_RECORDS"})
  void aStartThatCannotKeepTheWriteStopsUntilItHasTheSpaceThatItNames(Kind kind)
      throws IOException {
    LastWrite write = lastWrite(kind, SHARED);
    SimulatedFileSystem disk = write.storing(kind.syncsTwice() ? 'R' : 'F');
    files(disk, ".tmp").forEach(disk::remove);
    disk.limitCapacity(disk.usedBytes() + SECTOR);
    long neededBytes = (long) write.sectors() * SECTOR + config(disk).segmentBytes();
    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> start(disk))
          .hasMessageContaining("needs " + neededBytes + " free bytes")
          .hasMessageContaining("the disk has " + SECTOR + ". Free disk space");
    }

    disk.limitCapacity(disk.usedBytes() + neededBytes);
    LogEngine log = start(disk);
    assertSafe(log, kind, true);
    assertThat(files(disk, ".torn")).hasSize(1);
  }

  /** Copies the disk before each sync of a segment. */
  private static List<SimulatedFileSystem> beforeEachSync(SimulatedFileSystem disk) {
    List<SimulatedFileSystem> copies = new ArrayList<>();
    disk.observe(
        (operation, path, count) -> {
          if (operation == Operation.FORCE && path.toString().endsWith(".wal")) {
            copies.add(disk.copy());
          }
        });
    return copies;
  }

  @ParameterizedTest
  @EnumSource
  void onlyAWriteThatWouldNotSurviveTearingTakesASecondSync(Kind kind) throws IOException {
    prepare(false, SHARED);
    List<SimulatedFileSystem> syncs = beforeEachSync(live);
    write(running, SHARED, kind.persist);
    assertThat(syncs).hasSize(kind.syncsTwice() ? 2 : 1);
  }

  @ParameterizedTest
  @CsvSource({
    "LONG_RECORDS, true",
    "LONG_RECORDS, false",
    "CONFIGURATION, true",
    "CONFIGURATION, false"
  })
  void theTrailerOfSuchAWriteNeverReachesTheDiskFirst(Kind kind, boolean repairs)
      throws IOException {
    prepare(repairs, SHARED);
    List<SimulatedFileSystem> cuts = beforeEachSync(live);
    write(running, SHARED, kind.persist);
    // A process that is killed before the first sync leaves the body in the cache, for a start.
    SimulatedFileSystem killed = cuts.get(0).copy();
    List<SimulatedFileSystem> duringStart = beforeEachSync(killed);
    start(killed);
    cuts.addAll(duringStart);

    for (SimulatedFileSystem disk : cuts) {
      int last = disk.unsynced().size() - 1;
      disk.crash(change -> change.number() == last ? change.bytes() : 0);
      LogEngine log = start(disk);
      assertThat(log.directoryState().refusal()).isNull();
      assertThat(log.corruptEntries(SHARED)).isEmpty();
      assertSafe(log, kind, false);
    }
  }

  @Test
  void aWriteWhoseTrailerIsCutShortTooWasNeverDurable() throws IOException {
    SimulatedFileSystem disk = lastWrite(Kind.TRUNCATION, SHARED).storingOfTrailer(70);
    LogEngine log = start(disk);
    assertSafe(log, Kind.TRUNCATION, false);
    assertThat(log.recover(SHARED).hardState()).isEqualTo(SYNCED);
    assertThat(log.read(SHARED, new IndexRange(1, 2), 10_000)).isEqualTo(commands(1, 1, 2, 10));
  }

  /** Corruption of an acknowledged write can leave the same bytes. */
  @Test
  void readableRecordsKeepTheirVoteAlthoughTheTrailersCopyIsBroken() throws IOException {
    SimulatedFileSystem disk = lastWrite(Kind.TRUNCATION, SHARED).storingRecordsAndOfTrailer(70);
    LogEngine log = start(disk);
    assertSafe(log, Kind.TRUNCATION, true);
    assertThat(log.recover(SHARED).hardState()).isEqualTo(VOTE);
    assertThat(files(disk, ".torn")).hasSize(1);
  }

  @Test
  void aBrokenCommandBesideAConfigurationIsCorrupt() throws IOException {
    SimulatedFileSystem disk = lastWrite(Kind.COMMAND_AND_CONFIGURATION, SHARED).storing('F');
    assertOnlyCorrupt(start(disk), 3);
    assertThat(files(disk, ".torn")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLogWhoseLastWriteCannotStayIsKeptInPlaceAndRefused(boolean hasEndFile) throws IOException {
    SimulatedFileSystem disk = lastWrite(Kind.LONG_RECORDS, SHARED, ALONE).storing('R');
    if (!hasEndFile) {
      disk.remove(LOG.resolve(DurableEnd.NAME));
    }
    assertThatThrownBy(() -> Wal.open(config(disk).withRepair(true).withDiscardTornWrite(true)))
        .isInstanceOf(StateLostException.class);
    assertThat(Wal.in(config(disk), new Random(2)).withRepair().peek().isUnused()).isFalse();

    for (int start = 0; start < 2; start++) {
      LogEngine log = restart(disk);
      assertThat(log.directoryState().needsProof()).isTrue();
      assertThat(log.directoryState().lacksLastWrite()).isTrue();
      assertThat(log.directoryState().finding()).contains("balsa-admin recover");
      assertThat(log.recover(SHARED).lastIndex()).isEqualTo(2);
    }
    assertThat(files(disk, ".old")).isEmpty();
    assertThat(files(disk, ".torn")).hasSize(1);
  }

  @Test
  void aSoleMemberChangesNothingAndNamesTheCommandThatKeepsTheEarlierWrites() throws IOException {
    SimulatedFileSystem disk = lastWrite(Kind.LONG_RECORDS, ALONE).storing('R');
    Path segment = files(disk, ".wal").get(0);
    byte[] before = disk.bytes(segment);
    assertThatThrownBy(() -> start(disk))
        .hasMessageContaining("wal force-membership DIR --accept-data-loss");
    assertThat(disk.bytes(segment)).isEqualTo(before);

    OfflineRecovery.of(config(disk)).withDataLossAccepted(true).forceMembership();
    assertThat(start(disk).read(ALONE, new IndexRange(1, 2), 10_000))
        .isEqualTo(commands(1, 1, 2, 10));
  }

  @Test
  void withRepairOffTheRefusalNamesTheOptionThatDiscardsTheWrite() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    List<Path> before = new ArrayList<>(disk.files());
    assertThatThrownBy(() -> Wal.open(config(disk)))
        .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isTrue())
        .hasMessageContaining("WalConfig.withDiscardTornWrite(true)");
    assertThat(disk.files()).containsExactlyElementsOf(before);

    Wal log = Wal.open(config(disk).withDiscardTornWrite(true));
    assertThat(log.recover(SHARED).lastIndex()).isEqualTo(2);
    assertThat(log.tornWritesDropped()).isOne();
    assertThat(files(disk, ".torn")).hasSize(1);
  }

  @Test
  void theOptionDiscardsNothingIfTheLogIsAlsoCorruptElsewhere() throws IOException {
    SimulatedFileSystem disk = entry4Torn();
    Path segment = files(disk, ".wal").get(0);
    String text = new String(disk.bytes(segment), StandardCharsets.ISO_8859_1);
    disk.flipBit(segment, 8L * text.indexOf("xxxxxxxx"));
    byte[] before = disk.bytes(segment);
    assertThatThrownBy(() -> Wal.open(config(disk).withDiscardTornWrite(true)))
        .hasMessageNotContaining("withDiscardTornWrite");
    assertThat(disk.bytes(segment)).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void theForecastSaysWhatAStartWouldDoAndChangesNothing(Kind kind) throws IOException {
    SimulatedFileSystem disk =
        lastWrite(kind, SHARED).storing(kind == Kind.LONG_RECORDS ? 'R' : 'F');
    List<Path> before = new ArrayList<>(disk.files());
    RepairForecast forecast = new LogInspector(config(disk)).forecastRepair();
    assertThat(forecast.outcome() + ": " + forecast.tornWrite() + forecast.details())
        .matches(
            switch (kind) {
              case COMMANDS, TRUNCATION -> "OPENS.*dropped if no voter has an intact copy.*";
              case A_VOTE -> "OPENS.*nothing in it is missing.*";
              case LONG_RECORDS, CONFIGURATION -> "STATE_LOST.*balsa-admin recover.*";
              case COMMAND_AND_CONFIGURATION -> "NEEDS_PEERS.*corrupt entries: 1.*";
            });
    assertThat(disk.files()).containsExactlyElementsOf(before);
  }
}
