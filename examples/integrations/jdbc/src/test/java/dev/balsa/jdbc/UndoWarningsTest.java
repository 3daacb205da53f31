// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.rewind.OfflineReplay;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class UndoWarningsTest {
  @TempDir Path directory;
  private RewindCluster cluster;
  private final List<Path> backups = new ArrayList<>();
  private Path output;
  private int outputs;

  /** SQLite chooses the ids, and reuses those of deleted rows. */
  private static final class Tickets extends JdbcMachine<String, Long> {
    Tickets() {
      super(
          SqlDatabase.sqlite(),
          Codec.STRING,
          Codec.LONG,
          "CREATE TABLE tickets (id INTEGER PRIMARY KEY, is_closed INT)");
    }

    @Override
    protected Long apply(String command, long index) {
      String[] words = command.split(" ", -1);
      return switch (words[0]) {
        case "open" ->
            queryFirst("INSERT INTO tickets DEFAULT VALUES RETURNING id", row -> row.getLong(1))
                .orElseThrow();
        case "close" ->
            (long) update("UPDATE tickets SET is_closed = 1 WHERE id = ?", Long.valueOf(words[1]));
        default -> (long) update("DELETE FROM tickets");
      };
    }
  }

  @BeforeEach
  void startCluster() throws IOException {
    cluster = new RewindCluster(directory.resolve("first"));
    start();
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  @Test
  void namesAChangedIdAndTheLaterCommandThatUsesIt() throws IOException {
    cluster.write("open a");
    cluster.write("open b");
    long deletion = cluster.write("delete");
    cluster.write("open c");
    long open = cluster.write("open d\n");
    long close = cluster.write("close 2");

    assertThat(warningsOfUndo(cluster, deletion))
        .singleElement()
        .asString()
        .doesNotContain("\n")
        .contains(
            "changed results may be ids",
            "index %s (open d".formatted(open),
            "had returned 2, and has now returned 4, but index %s (close 2) still names 2"
                .formatted(close));
  }

  @Test
  void aChangedResultWritesNoBackupUnlessItIsAccepted() {
    long first = cluster.write("open a");
    cluster.write("open b");
    Path refused = directory.resolve("refused.tar.gz");

    cluster.close();
    assertThatThrownBy(
            () ->
                new LogInspector(cluster.log(3))
                    .read(
                        log ->
                            new OfflineReplay(log, new Tickets(), line -> {})
                                .rewind(
                                    backups, UndoOptions.without(first), refused, Instant.EPOCH)))
        .hasMessageContaining("--accept-changes");
    assertThat(refused).doesNotExist();
    assertThat(directory.resolve("refused.tar.gz.changes.txt")).isNotEmptyFile();
  }

  @Test
  void warnsOfAnyChangedResultButNotWithoutOne() throws IOException {
    long first = cluster.write("open a");
    long second = cluster.write("open b");

    assertThat(warningsOfUndo(cluster, first))
        .singleElement()
        .asString()
        .contains("index %s (open b) had returned 2, and has now returned 1. ".formatted(second));
    assertThat(warningsOfUndo(cluster, second)).isEmpty();
  }

  @Test
  void warnsOfABackupOfALaterFoundingButNotOfAnEarlierOneOrAnotherService() throws IOException {
    RewindCluster first = cluster;
    long bad = first.write("open a");
    first.close();
    cluster = new RewindCluster(directory.resolve("other-service"));
    start();
    cluster.close();
    assertThat(warningsOfUndo(first, bad)).isEmpty();

    cluster = new RewindCluster(directory.resolve("restored"));
    try (Backup undone = Backup.open(output)) {
      for (long id = 1; id <= 3; id++) {
        RaftHost.builder()
            .self(id)
            .storage(Wal.in(cluster.log(id)))
            .machineDirectory(cluster.databases(id))
            .bootstrap(RewindCluster.FOUNDERS, "restore-1")
            .restore(undone);
      }
    }
    start();
    long later = cluster.write("open b");

    assertThat(warningsOfUndo(first, bad))
        .singleElement()
        .asString()
        .contains(cluster.backups.get(0) + " is of a later founding", "lacks all writes since");
    assertThat(warningsOfUndo(cluster, later)).isEmpty();
  }

  private void start() throws IOException {
    cluster.start(Tickets::new);
    cluster.backUp(2);
    backups.addAll(cluster.backups);
  }

  private List<String> warningsOfUndo(RewindCluster source, long index) throws IOException {
    source.close();
    output = directory.resolve("undone" + outputs++ + ".tar");
    List<String> progress = new ArrayList<>();
    new LogInspector(source.log(3))
        .read(
            log ->
                new OfflineReplay(log, new Tickets(), progress::add)
                    .rewind(
                        backups,
                        UndoOptions.without(index).acceptChanges(),
                        output,
                        Instant.EPOCH));
    return progress.stream().filter(line -> line.startsWith("warning")).toList();
  }
}
