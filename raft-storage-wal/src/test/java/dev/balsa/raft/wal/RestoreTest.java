// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupException.Reason;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.spi.InvalidOptionException;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A backup is restored into a data directory: what is refused, and what a crash leaves. */
class RestoreTest {
  private static final Members FOUNDERS = Members.of("1=m1", "2=m2");
  private static final int STATE_BYTES = 1_500;

  @TempDir Path root;
  private SimulatedFileSystem files = new SimulatedFileSystem();
  private Path machines;

  private record Image(BackupPart part) implements GroupImage {
    @Override
    public void copyTo(FileSink sink) throws IOException {
      sink.accept("snapshot", STATE_BYTES, new ByteArrayInputStream(new byte[STATE_BYTES]));
    }

    @Override
    public void close() {}
  }

  /** Group 1 is in memory, and group 2 is a database. */
  private Backup backup(long index, int level) throws IOException {
    Path file = Files.createTempFile(root, "backup", ".tar");
    try (BackupWriter writer = BackupWriter.to(file)) {
      for (long group = 1; group <= 2; group++) {
        writer.add(
            new Image(
                new BackupPart(
                    group,
                    5,
                    index,
                    Instant.EPOCH,
                    level,
                    1,
                    LeaseReads.OFF,
                    group == 2,
                    1,
                    STATE_BYTES,
                    Optional.empty(),
                    List.of(),
                    BackupPart.Source.UNKNOWN,
                    0,
                    "")));
      }
      writer.finish();
    }
    return Backup.open(file);
  }

  private WalConfig config() {
    return WalConfig.of(Path.of("/log"), files)
        .withSectorBytes(SimulatedFileSystem.DEFAULT_SECTOR_BYTES)
        .withSegmentBytes(1 << 15)
        .withSpareExecutor(task -> {});
  }

  private void newDisks() throws IOException {
    files = new SimulatedFileSystem();
    machines = Files.createTempDirectory(root, "machines");
  }

  private RaftHostBuilder host() {
    return RaftHost.builder()
        .foundWithoutOrder(true)
        .self(1)
        .storage(Wal.in(config()))
        .machineDirectory(machines)
        .bootstrap(FOUNDERS, "restore-1");
  }

  private Map<String, Integer> contents() throws IOException {
    Map<String, Integer> all = new TreeMap<>();
    files.files().forEach(file -> all.put(file.toString(), Arrays.hashCode(files.bytes(file))));
    try (Stream<Path> paths = Files.walk(machines)) {
      paths.forEach(path -> all.put(path.toString(), (int) path.toFile().length()));
    }
    return all;
  }

  private void assertRefused(RaftHostBuilder host, Backup backup, Reason reason)
      throws IOException {
    Map<String, Integer> before = contents();
    assertThat(catchThrowableOfType(BackupException.class, () -> host.restore(backup)))
        .returns(reason, BackupException::reason);
    assertThat(contents()).isEqualTo(before);
  }

  @Test
  void aTargetWithDataAndATooNewBackupAreRefusedAndNothingChanges() throws IOException {
    newDisks();
    Backup backup = backup(40, 3);
    assertRefused(host(), backup(40, RaftHost.supportedFeatureLevel() + 1), Reason.TOO_NEW);
    assertRefused(host().machineDirectory(null), backup, Reason.UNSUITABLE);
    Files.createDirectories(machines.resolve("group-9/data"));
    assertRefused(host(), backup, Reason.TARGET_NOT_EMPTY);

    newDisks();
    Wal.in(config()).format(FOUNDERS.clusterId("restore-1"), 1);
    assertRefused(host(), backup, Reason.TARGET_NOT_EMPTY);

    newDisks();
    host().restore(backup);
    assertRefused(host(), backup(41, 3), Reason.TARGET_NOT_EMPTY);
    assertRefused(host().bootstrap(FOUNDERS, "restore-2"), backup, Reason.TARGET_NOT_EMPTY);
    assertRefused(host().self(2), backup, Reason.TARGET_NOT_EMPTY);
    Map<String, Integer> restored = contents();
    host().restore(backup);
    assertThat(contents()).isEqualTo(restored);
  }

  @Test
  void aTokenThatCannotOrderTwoRestoresIsRefusedAndNothingChanges() throws IOException {
    newDisks();
    Backup backup = backup(40, 3);
    Map<String, Integer> before = contents();
    assertThatThrownBy(() -> host().bootstrap(FOUNDERS, "").restore(backup))
        .isInstanceOf(InvalidOptionException.class)
        .hasMessageContaining("use restore-1");
    for (String token : List.of("locks", "restore-0", "restore-1000", "restore-2030-01-15")) {
      assertThatThrownBy(() -> host().bootstrap(FOUNDERS, token).restore(backup))
          .hasMessageContaining("the token is '%s'", token);
    }
    assertThat(contents()).isEqualTo(before);
  }

  @Test
  void aHigherTokenGivesAHigherTermAlsoForABackupOfAnEarlyLevel() throws IOException {
    Backup backup = backup(40, 3);
    clusterId(backup, 1, "restore-1");
    long first = firstTerm();
    clusterId(backup, 1, "restore-2");
    assertThat(firstTerm()).isGreaterThan(first);
  }

  @Test
  void aRestoreThatPreview14BeganWithoutATokenIsFinishedAndKept() throws IOException {
    Backup backup = backup(40, 3);
    newDisks();
    long hash = FOUNDERS.clusterId("\0restored from " + backup.info().id());
    Wal.in(config()).format((0x0bac09L << 40) | (hash & ((1L << 40) - 1)), 1);
    assertThat(host().bootstrap(FOUNDERS, "").restore(backup, RestoreOptions.DEFAULTS))
        .isEqualTo(RestoreResult.RESTORED);
    assertThat(firstTerm()).isEqualTo(1 << 23);
    assertThat(host().bootstrap(FOUNDERS, "").restore(backup, RestoreOptions.DEFAULTS))
        .isEqualTo(RestoreResult.UNCHANGED);
  }

  private long firstTerm() throws IOException {
    try (var log = Wal.in(config()).open()) {
      return log.recover(1).snapshot().id().term();
    }
  }

  @Test
  void onlyFoundersWithTheSameBackupAndTokenShareAClusterId() throws IOException {
    Backup backup = backup(40, 3);
    long first = clusterId(backup, 1, "restore-1");
    assertThat(clusterId(backup, 2, "restore-1")).isEqualTo(first);
    assertThat(
            List.of(
                first,
                FOUNDERS.clusterId("restore-1"),
                clusterId(backup, 2, "restore-2"),
                clusterId(backup(41, 3), 2, "restore-1")))
        .doesNotHaveDuplicates();
  }

  private long clusterId(Backup backup, long self, String token) throws IOException {
    newDisks();
    host().self(self).bootstrap(FOUNDERS, token).restore(backup);
    return Wal.in(config()).peek().clusterId();
  }

  @ParameterizedTest
  @EnumSource(names = {"LOSE_ALL", "KEEP_ALL", "KEEP_PREFIX"})
  @Tag("slow")
  void aRestoreThatIsKilledAtAnyFileOperationCanBeRepeated(CrashMode mode) throws IOException {
    Backup backup = backup(40, 3);
    newDisks();
    host().restore(backup);
    long operations = files.operations();
    int refusedStarts = 0;
    for (long fatal = 1; fatal <= operations; fatal++) {
      newDisks();
      long first = fatal;
      files.observe(
          (operation, path, count) -> {
            if (count >= first) {
              throw new IOException("killed");
            }
          });
      try {
        host().restore(backup);
      } catch (IOException expected) {
        // The last operations only tidy up, and may fail unnoticed.
      }
      files.observe(null);
      files.crash(mode, new Random(fatal));

      if (Wal.isFormatted(config()) && !isWhole()) {
        assertThatThrownBy(() -> host().transport(transport()).start().close())
            .as("killed at %s", fatal)
            .hasMessageContaining("was interrupted; repeat it");
        refusedStarts++;
      }
      host().restore(backup);
      assertThat(isWhole()).as("killed at %s", fatal).isTrue();
    }
    assertThat(refusedStarts).isPositive();
  }

  private static Transport transport() {
    return MemoryNetwork.turnedByHand().transport("m1");
  }

  private boolean isWhole() throws IOException {
    try (Wal wal = Wal.open(config().withFileSystem(files.copy()))) {
      RecoveredLog memory = wal.recover(1);
      RecoveredLog database = wal.recover(2);
      if (memory == null || database == null || wal.directoryState().isRestoring()) {
        return false;
      }
      try (SnapshotStore.Source source = wal.snapshots().open(1, memory.snapshot().id());
          Stream<Path> paths = Files.walk(machines)) {
        assertThat(source.size()).isEqualTo(STATE_BYTES);
        assertThat(paths.filter(path -> path.endsWith("snapshot")))
            .singleElement()
            .satisfies(path -> assertThat(path).hasSize(STATE_BYTES));
      }
      return true;
    }
  }
}
