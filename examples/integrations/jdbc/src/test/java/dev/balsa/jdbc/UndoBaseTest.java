// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.backup.UndoOptions.without;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.UndoShops.Journal;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.backup.UndoResult;
import dev.balsa.raft.service.rewind.OfflineReplay;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which backup and machine an undo starts from, and where its result ends. */
class UndoBaseTest {
  @TempDir Path directory;
  private RewindCluster cluster;
  private final List<String> progress = new ArrayList<>();
  private Path output;

  /** A backup as an earlier release writes it, with nothing to compare with a log. */
  private record WithoutFingerprint(Backup backup, Instant takenAt) implements GroupImage {
    @Override
    public BackupPart part() {
      BackupPart part = backup.info().parts().get(0);
      return new BackupPart(
          part.group(),
          part.clusterId(),
          part.index(),
          takenAt,
          part.featureLevel(),
          part.applicationVersion(),
          part.leaseReads(),
          part.isDurable(),
          part.files(),
          part.bytes(),
          part.shards(),
          part.omitted(),
          part.source(),
          0,
          "");
    }

    @Override
    public void copyTo(FileSink sink) throws IOException {
      backup.read(part -> sink);
    }

    @Override
    public void close() {}
  }

  private static UndoShops.OnHeap shop() {
    return new UndoShops.OnHeap(1, new Journal(Set.of()));
  }

  @BeforeEach
  void startAndBackUp() throws IOException {
    cluster = new RewindCluster(directory.resolve("live"));
    cluster.start(UndoBaseTest::shop);
    cluster.backUp(1);
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private UndoResult undo(List<Path> backups, UndoOptions options) throws IOException {
    return undo(shop(), backups, options);
  }

  private UndoResult undo(UndoShops.OnHeap machine, List<Path> backups, UndoOptions options)
      throws IOException {
    progress.clear();
    output = Files.createTempDirectory(directory, "output").resolve("undone.tar");
    return new LogInspector(cluster.log(3))
        .read(
            log ->
                new OfflineReplay(log, machine, progress::add)
                    .rewind(backups, options, output, Instant.EPOCH));
  }

  private long freeInOutput() throws IOException {
    UndoShops.OnHeap shop = shop();
    Backup.open(output).read(part -> (name, size, data) -> shop.restore(data));
    return shop.free();
  }

  private Path withoutFingerprint(int backup, Instant takenAt) throws IOException {
    Path file = Files.createTempFile(directory, "older", ".tar");
    try (OutputStream out = Files.newOutputStream(file)) {
      new WithoutFingerprint(Backup.open(cluster.backups.get(backup)), takenAt).writeTo(out);
    }
    return file;
  }

  private void assertStartedFrom(Path backup) {
    assertThat(progress)
        .filteredOn(line -> line.startsWith("verifying"))
        .singleElement()
        .asString()
        .contains(backup.toString());
  }

  @Test
  void theMachineOfAMemberIsRefusedAndKeepsItsState() throws IOException {
    long bad = cluster.write("add 100");
    cluster.write("add 1");
    cluster.stop(3);
    var running = (UndoShops.OnHeap) cluster.machines.get(1L);

    assertThatThrownBy(() -> undo(running, cluster.backups, without(bad)))
        .hasMessageContaining("this state machine has already run");
    assertThat(running.free()).isEqualTo(101);
  }

  @Test
  void aBackupThatEndsWithTheRemovedCommandIsPassedOver() throws IOException {
    cluster.write("add 1");
    long bad = cluster.write("add 100");
    assertThat(cluster.backUp(1)).isEqualTo(bad);
    cluster.write("add 2");
    cluster.close();

    undo(cluster.backups, without(bad).acceptChanges());

    assertStartedFrom(cluster.backups.get(0));
    assertThat(freeInOutput()).isEqualTo(3);
  }

  @Test
  void theResultEndsJustBeforeTheGivenIndexAndSaysSo() throws IOException {
    long bad = cluster.write("add 100");
    long kept = cluster.write("add 1");
    long dropped = cluster.write("add 20");
    cluster.write("add 300");
    cluster.close();

    for (long end : List.of(kept + 1, dropped)) {
      UndoResult result = undo(cluster.backups, without(bad).before(end).acceptChanges());

      assertThat(result.backup().parts().get(0).index()).isEqualTo(end - 1);
      assertThat(freeInOutput()).isEqualTo(1);
    }
    assertThatThrownBy(() -> undo(cluster.backups, without(bad).before(bad)))
        .hasMessageContaining("index " + bad);
  }

  /** After a return to old disks, the abandoned history has the higher indexes. */
  @Test
  void aProvenBackupComesFirstAndThenTheNewestFileNotTheHighestIndex() throws IOException {
    cluster.write("add 1");
    cluster.backUp(1);
    long bad = cluster.write("add 100");
    cluster.close();
    Instant later = Backup.peek(cluster.backups.get(1)).takenAt().plusSeconds(60);
    Path higher = withoutFingerprint(1, later);
    Path newer = withoutFingerprint(0, later.plusSeconds(60));

    undo(List.of(higher, cluster.backups.get(0), newer), without(bad).acceptChanges());
    assertStartedFrom(cluster.backups.get(0));
    assertThat(progress).noneMatch(line -> line.contains("abandoned history"));

    undo(List.of(higher, newer), without(bad).acceptChanges());
    assertStartedFrom(newer);
    assertThat(progress).anyMatch(line -> line.contains("abandoned history"));
    assertThat(freeInOutput()).isEqualTo(1);
  }
}
