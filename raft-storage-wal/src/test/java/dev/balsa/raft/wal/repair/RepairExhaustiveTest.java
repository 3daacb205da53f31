// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.EarlierRelease;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every sector and byte of a log is corrupted in turn, and the repair is cut at every step. */
@Tag("W33")
class RepairExhaustiveTest {
  private static final int SECTOR = RecordedLog.SECTOR;

  private enum Result {
    OPENED,
    MARKED,
    LOST
  }

  /** Two groups with all entries below their snapshots, and a deleted one. */
  private static RecordedLog compacted(int segmentBytes) throws IOException {
    RecordedLog log = RecordedLog.simulated(segmentBytes);
    for (long id = 1; id <= 3; id++) {
      log.create(id);
    }
    for (long id = 1; id <= 3; id++) {
      log.vote(id, 2);
    }
    log.delete(3);
    log.append(1, EntryType.CONFIGURATION);
    log.append(1, 3, 400, true);
    log.append(2, 2, 30, false);
    log.restart();
    log.overwrite(2, 3);
    for (long id = 1; id <= 2; id++) {
      log.append(id, 2, 30, true);
      log.commit(id);
      log.snapshot(id, 100);
    }
    return log;
  }

  /** Opens with repair and checks the result, before and after the repair is complete. */
  private static Result check(RecordedLog log, SimulatedFileSystem disk, String what)
      throws IOException {
    WalConfig config = log.config.withFileSystem(disk);
    try {
      int marked;
      try (Wal wal = Wal.open(config)) {
        marked = log.assertHeldBy(wal);
        log.repair(wal);
      }
      log.assertIntact(config);
      assertThat(disk.openFiles()).isZero();
      return marked == 0 ? Result.OPENED : Result.MARKED;
    } catch (StateLostException e) {
      assertThat(disk.openFiles()).isZero();

      return Result.LOST;
    } catch (AssertionError | IOException | RuntimeException e) {
      throw new AssertionError(what, e);
    }
  }

  private static int usedBytes(SimulatedFileSystem disk, Path file) {
    byte[] bytes = disk.bytes(file);
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  /** The sectors, as file and offset, whose loss makes the log lose its state. */
  private static Set<String> fatalSectors(RecordedLog log) throws IOException {
    log.wal.close();
    Set<String> fatal = fatalSectors(log, Result.MARKED);
    EarlierRelease.strip(log.disk(), SECTOR);
    fatal.addAll(fatalSectors(log, Result.MARKED));
    return fatal;
  }

  private static Set<String> fatalSectors(RecordedLog log, Result forbidden) throws IOException {
    Set<String> fatal = new TreeSet<>();
    for (Path file : RecordedLog.files(log.disk(), ".wal")) {
      int end = Math.min(usedBytes(log.disk(), file) + 3 * SECTOR, log.config.segmentBytes());
      for (int at = 0; at + SECTOR <= end; at += SECTOR) {
        for (Fault fault : List.of(Fault.ZEROS, Fault.GARBAGE, Fault.UNREADABLE)) {
          SimulatedFileSystem disk = log.disk().copy();
          fault.apply(disk, file, at);
          Result result = check(log, disk, fault + " in " + file + " at " + at);
          assertThat(result).isNotEqualTo(forbidden);
          if (result == Result.LOST) {
            fatal.add(file + " " + at);
          }
        }
      }
    }
    return fatal;
  }

  @ParameterizedTest
  @ValueSource(ints = {8192, 32_768})
  @Tag("slow")
  void anyBadSectorBelowTheSnapshotsIsRepairedLocally(int segmentBytes) throws IOException {
    RecordedLog log = compacted(segmentBytes);
    assertThat(fatalSectors(log)).isEmpty();
  }

  @Test
  void anyBadSectorOfOneGroupWrittenWithoutRepairIsRepairedLocally() throws IOException {
    RecordedLog log = RecordedLog.simulated(32_768);
    log.create(1);
    log.vote(1, 2);
    log.append(1, EntryType.NO_OP);
    log.append(1, 3, 400, true);
    log.append(1, 1, 40, true);
    log.append(1, EntryType.NO_OP);
    log.commit(1);
    log.snapshotWithoutCopy(1);
    assertThat(fatalSectors(log)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {8192, 32_768})
  @Tag("slow")
  void noFlippedBitLosesTheState(int segmentBytes) throws IOException {
    RecordedLog log = compacted(segmentBytes);
    log.append(1, EntryType.CONFIGURATION);
    log.append(2, 2, 10, true);
    log.wal.close();
    List<Result> results = new ArrayList<>();
    for (Path file : RecordedLog.files(log.disk(), ".wal")) {
      byte[] bytes = log.disk().bytes(file);
      for (int at = 0; at < bytes.length; at++) {
        // A sample of the bytes that are not padding, at shifting places in their sectors.
        if (bytes[at] != 0 && (at + at / SECTOR) % Integer.getInteger("repair.stride", 19) == 0) {
          SimulatedFileSystem disk = log.disk().copy();
          Fault.FLIP.apply(disk, file, at);
          results.add(check(log, disk, "a flip in " + file + " at " + at));
        }
      }
    }
    assertThat(results).contains(Result.OPENED, Result.MARKED).doesNotContain(Result.LOST);
  }

  private static RecordedLog randomHistory(Random random) throws IOException {
    RecordedLog log = RecordedLog.simulated(8192 << random.nextInt(3));
    for (long id = 1; id <= 3; id++) {
      log.create(id);
      log.vote(id, 1);
    }
    for (int step = 10 + random.nextInt(50); step > 0; step--) {
      long id = 1L + random.nextInt(log.groups.size());
      switch (random.nextInt(14)) {
        case 0 -> log.vote(id, random.nextInt(3));
        case 1, 2 -> log.overwrite(id, 1 + random.nextInt(3));
        case 3 -> log.snapshot(id, random.nextInt(8));
        case 4 -> {
          log.snapshotWithoutCopy(id);
          log.restart();
        }
        case 5 -> log.append(id, random.nextBoolean() ? EntryType.NO_OP : EntryType.CONFIGURATION);
        case 6 -> log.restart();
        case 7 -> log.install(id);
        case 8 -> {
          if (id == 3) {
            log.delete(id);
          }
        }
        default -> log.append(id, 1 + random.nextInt(3), random.nextInt(500), random.nextBoolean());
      }
    }

    log.restart();
    log.wal.close();
    return log;
  }

  @Test
  @Tag("W35")
  @Tag("slow")
  void noBadSectorLosesTheState() throws IOException {
    for (int seed = 0; seed < Integer.getInteger("repair.histories", 4); seed++) {
      assertThat(fatalSectors(randomHistory(new Random(seed)), Result.LOST)).isEmpty();
    }
  }

  @Test
  @Tag("W34")
  @Tag("W35")
  @Tag("slow")
  void holesOfAnyLengthNeverYieldWrongOrMissingState() throws IOException {
    List<Result> results = new ArrayList<>();
    for (int seed = 0; seed < Integer.getInteger("repair.seeds", 30); seed++) {
      Random random = new Random(seed);
      RecordedLog log = randomHistory(random);
      List<Path> files = RecordedLog.files(log.disk(), ".wal");
      for (int trial = 0; trial < 25; trial++) {
        SimulatedFileSystem disk = log.disk().copy();
        Path file = files.get(trial % 2 == 0 ? files.size() - 1 : random.nextInt(files.size()));
        int from = random.nextInt(usedBytes(disk, file));
        int to = Math.min(from + random.nextInt(40 * SECTOR), disk.bytes(file).length);
        Fault fault = List.of(Fault.ZEROS, Fault.GARBAGE, Fault.UNREADABLE).get(random.nextInt(3));
        for (int at = from; at < to; at += SECTOR) {
          fault.apply(disk, file, at);
        }
        String what = "seed " + seed + ": " + fault + " in " + file + " from " + from + " to " + to;
        results.add(check(log, disk, what));
      }
    }
    assertThat(results).contains(Result.values());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void severalFaultsNeverYieldWrongOrMissingState(boolean hasCopies) throws IOException {
    List<Result> results = new ArrayList<>();
    for (int seed = 0; seed < Integer.getInteger("repair.seeds", 30); seed++) {
      Random random = new Random(seed);
      RecordedLog log = randomHistory(random);
      if (!hasCopies) {
        EarlierRelease.strip(log.disk(), SECTOR);
      }
      List<Path> files = RecordedLog.files(log.disk(), ".wal");
      for (int trial = 0; trial < 25; trial++) {
        SimulatedFileSystem disk = log.disk().copy();
        List<String> faults = new ArrayList<>();
        Set<String> hit = new TreeSet<>();
        for (int count = 1 + random.nextInt(3); count > 0; count--) {
          Path file = files.get(random.nextInt(files.size()));
          int at = random.nextInt(usedBytes(log.disk(), file));
          Fault fault = List.of(Fault.values()).get(random.nextInt(Fault.values().length));
          // In the last segment, a broken batch with no intact block after it is a torn write.
          if (hit.add(file.toString()) || at < usedBytes(log.disk(), file) - 3 * SECTOR) {
            fault.apply(disk, file, at);
            faults.add(fault + " in " + file + " at " + at);
          }
        }
        results.add(check(log, disk, "seed " + seed + ": " + faults));
      }
    }
    assertThat(results).contains(Result.OPENED, Result.MARKED);
    assertThat(hasCopies || results.contains(Result.LOST)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {8192, 32_768})
  @Tag("slow")
  void aCrashAtAnyStepOfARepairLosesNothing(int segmentBytes) throws IOException {
    RecordedLog log = compacted(segmentBytes);
    log.append(1, 2, 300, true);
    log.append(2, 2, 30, true);
    log.wal.close();
    log.corrupt(Fault.FLIP, 1, log.groups.get(1L).last());
    log.corrupt(Fault.ZEROS, 2, 1);
    Fault.GARBAGE.apply(log.disk(), RecordedLog.files(log.disk(), ".wal").get(0), 0);
    for (CrashMode mode : CrashMode.values()) {
      int step = 0;
      while (crashes(log, mode, step)) {
        step++;
      }
      assertThat(step).isGreaterThan(15);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("W34")
  @Tag("W35")
  @Tag("slow")
  void aCrashAtAnyStepOfFillingAHoleLosesNothing(boolean isAtTheEnd) throws IOException {
    RecordedLog log = compacted(65_536);
    log.append(1, 2, 300, true);
    long first = log.groups.get(1L).last();
    log.vote(2, 1);
    log.append(2, 2, 30, true);
    if (!isAtTheEnd) {
      log.append(1, 1, 30, true);
    }
    log.wal.close();
    Map.Entry<Path, Integer> from = log.find(1, first);
    int to = log.find(2, log.groups.get(2L).last()).getValue() + 2 * SECTOR;
    for (int at = from.getValue() / SECTOR * SECTOR; at < to / SECTOR * SECTOR; at += SECTOR) {
      Fault.ZEROS.apply(log.disk(), from.getKey(), at);
    }
    for (CrashMode mode : CrashMode.values()) {
      int step = 0;
      while (crashes(log, mode, step)) {
        step++;
      }
      assertThat(step).isGreaterThan(15);
    }
  }

  private static boolean crashes(RecordedLog log, CrashMode mode, int step) throws IOException {
    SimulatedFileSystem disk = log.disk().copy();
    int[] left = {step};
    disk.observe(
        (operation, path, count) -> {
          if (operation.isChange() && left[0]-- <= 0) {
            throw new SimulatedCrash("at step " + step);
          }
        });
    try {
      log.repair(Wal.open(log.config.withFileSystem(disk)));
      return false;
    } catch (SimulatedCrash e) {
      disk.observe(null);
      disk.crash(mode, new Random(step));
    }
    String what = mode + " at step " + step;
    assertThat(check(log, disk, what)).as(what).isNotEqualTo(Result.LOST);
    assertThat(RecordedLog.files(disk, ".corrupt")).as(what).isNotEmpty();
    return true;
  }
}
