// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.inspect.LogRecord;
import dev.balsa.raft.wal.inspect.LogReport;
import dev.balsa.raft.wal.inspect.RepairForecast;
import dev.balsa.raft.wal.inspect.SnapshotReport;
import dev.balsa.raft.wal.inspect.StartForecast;
import dev.balsa.raft.wal.recovery.RehearsalFileSystem;
import dev.balsa.raft.wal.recovery.Survey;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.SetAside;
import dev.balsa.raft.wal.snapshot.ReplacedSnapshots;
import dev.balsa.raft.wal.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Looks at a log that nobody has open, and changes nothing: what is in it, what of it is damaged,
 * and what a start would make of it. For one thread.
 */
public final class LogInspector {
  private final WalConfig config;

  /** Looks at the log in the configured directory. */
  public LogInspector(WalConfig config) {
    this.config = config;
  }

  /**
   * Reads everything and compares every byte with its checksum. Takes as long as a start, and as
   * much again.
   *
   * @throws WalException if there is no log, its segments are gone, or a process has it open
   */
  public LogReport inspect() throws IOException {
    return whileNobodyWrites(
        () -> {
          StartForecast forecast = forecast();
          Survey survey = new Survey(config, false, record -> {});
          survey.run(forecast.opens());
          return new LogReport(
              config.directory(),
              identity(survey),
              survey.segments(),
              survey.groups(),
              snapshots(survey.newest()),
              survey.damage(),
              forecast,
              survey.deleted());
        });
  }

  /**
   * Shows every intact record with its payload, in the order of the log, also those that stand
   * after damage.
   *
   * @throws WalException as {@link #inspect}
   */
  public void forEachRecord(Consumer<LogRecord> sink) throws IOException {
    whileNobodyWrites(
        () -> {
          new Survey(config, true, sink).run(false);
          return null;
        });
  }

  private interface Look<T> {
    T take() throws IOException;
  }

  private <T> T whileNobodyWrites(Look<T> look) throws IOException {
    if (!DataDirectory.isFormatted(config)) {
      throw new WalException("there is no log in " + config.directory() + ". Correct the path");
    }
    AutoCloseable lock = DataDirectory.lockForReading(config);
    try {
      return look.take();
    } finally {
      DataDirectory.unlock(lock);
    }
  }

  /**
   * Opens the log as a start would, and changes nothing: the start is not counted either, by which
   * the other members tell an older copy of the directory.
   *
   * @throws WalException why a start would fail, or if a process has the log open
   */
  public void rehearseStart() throws IOException {
    read(LogEngine::identity);
  }

  /**
   * Reads from an open log.
   *
   * @param <T> the type of the result
   */
  @FunctionalInterface
  public interface LogReader<T> {
    /** The log is valid until this returns. Writes to it do not reach the disk. */
    T read(LogEngine log) throws IOException;
  }

  /**
   * Opens the log as {@link #rehearseStart} does, and returns what {@code reader} makes of it.
   *
   * @throws WalException why a start would fail, or if a process has the log open
   */
  public <T> T read(LogReader<T> reader) throws IOException {
    return whileNobodyWrites(
        () -> {
          try (Wal wal = Wal.open(rehearsal())) {
            return reader.read(wal);
          }
        });
  }

  /**
   * What a start {@linkplain WalConfig#withRepair with repair} would do. Changes nothing.
   *
   * @throws WalException if there is no log, its segments are gone, or a process has it open
   */
  public RepairForecast forecastRepair() throws IOException {
    return whileNobodyWrites(() -> RepairRehearsal.run(rehearsal()));
  }

  /** Opens the log as a start would, over files whose changes are forgotten. */
  private StartForecast forecast() throws IOException {
    try (Wal wal = Wal.open(rehearsal())) {
      return new StartForecast(true, wal.trimmedBytes(), "");
    } catch (WalException e) {
      return new StartForecast(false, 0, e.getMessage());
    }
  }

  private WalConfig rehearsal() {
    return WalConfig.of(config.directory(), new RehearsalFileSystem(config.fileSystem()))
        .withSpareExecutor(task -> {});
  }

  private static LogIdentity identity(Survey survey) {
    SegmentHeader header = survey.newest();
    if (header == null) {
      return null;
    }
    MemberId member = new MemberId(header.memberId(), header.incarnation());
    return new LogIdentity(header.clusterId(), member, survey.bootEpoch());
  }

  private List<SnapshotReport> snapshots(SegmentHeader newest) throws IOException {
    Path directory = config.directory().resolve(DataDirectory.SNAPSHOTS);
    SnapshotFiles files = new SnapshotFiles(rehearsal());
    if (newest != null) {
      files.open(newest);
    }
    List<SnapshotReport> reports = new ArrayList<>();
    List<String> names = config.fileSystem().list(directory);
    Map<String, String> used = ReplacedSnapshots.finishedFiles(names);
    for (String name : names) {
      if (SetAside.isName(name)) {
        continue;
      }
      Path path = directory.resolve(name);
      String original = ReplacedSnapshots.originalName(name);
      boolean finished = SnapshotFiles.isFinishedName(original);
      boolean isUsed = name.equals(used.get(original));
      String problem = isUsed && newest != null ? files.problemOf(directory.resolve(original)) : "";
      try (var file = config.fileSystem().openForReading(path)) {
        reports.add(new SnapshotReport(path, file.size(), finished, problem));
      }
    }
    return reports;
  }
}
