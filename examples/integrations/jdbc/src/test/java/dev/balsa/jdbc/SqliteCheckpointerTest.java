// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteCheckpointer;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.jdbc.sqlite.SqliteWriteBuffer.Commit;
import dev.balsa.jdbc.sqlite.WalCopier;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

class SqliteCheckpointerTest {
  private static final String TABLE = "CREATE TABLE t (id INTEGER PRIMARY KEY, n, content)";
  private static final String WRITE = "REPLACE INTO t VALUES (?, ?, printf('%.1000000c', ?))";

  private static final Commit QUICK = new Commit(0, 0, true);

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void theWalOfABusyLargeFileStaysBoundedAndAFlushedCommitIsInTheFiles() throws Exception {
    Replica.Log log = new Replica.Log();
    Path wal = directory.resolve("live/state.sqlite-wal");
    long largest = 0;
    Replica replica =
        new Replica(SqlDatabase.sqlite(), log, directory.resolve("live"), false, TABLE).start();
    try {
      // Each commit follows the last at once, so the background thread alone never restarts the
      // WAL.
      for (int n = 0; n < 200; n++) {
        replica.write(WRITE, n % 20, n, String.valueOf((char) ('a' + n % 23)));
        largest = Math.max(largest, Files.size(wal));
      }
      assertThat(replica.rows("SELECT * FROM pragma_journal_size_limit"))
          .as("background checkpoints are on")
          .containsExactly(String.valueOf(128 << 20));
      assertThat(largest).isLessThan(45L << 20);
      assertThat(replica.flush().toCompletableFuture().join()).isEqualTo(200);
      Path copy = Files.createDirectory(directory.resolve("crashed"));
      Files.copy(wal, copy.resolve("state.sqlite-wal"));
      Files.copy(wal.resolveSibling("state.sqlite"), copy.resolve("state.sqlite"));
      Replica restarted = new Replica(SqlDatabase.sqlite(), log, copy, false, TABLE).start();
      try {
        assertThat(restarted.index).isEqualTo(200);
        assertThat(restarted.hash()).isEqualTo(replica.hash());
      } finally {
        restarted.close();
      }
      assertThat(replica.context.reported()).isEmpty();
    } finally {
      replica.close();
    }
    assertThat(wal).doesNotExist();
  }

  @Test
  void deletedRowsOfALargeFileGiveTheirSpaceBackWithoutAFurtherCommit() throws Exception {
    Replica replica =
        new Replica(SqlDatabase.sqlite(), new Replica.Log(), directory, false, TABLE).start();
    try {
      Path file = directory.resolve("state.sqlite");
      replica.write("INSERT INTO t VALUES (1, 1, zeroblob(17000000))");
      assertThat(Files.size(file)).isGreaterThan(17_000_000);
      // Overwriting the rows starts a background checkpoint, which shuts out any other.
      replica.write("DELETE FROM t");
      assertThat(Files.size(file)).isLessThan(1 << 20);
    } finally {
      replica.close();
    }
  }

  @Test
  void aFailedCheckpointIsReportedAndFailsTheNextCommit() throws Exception {
    Path file = directory.resolve("state.sqlite");
    CompletableFuture<IOException> reported = new CompletableFuture<>();
    try (Sql sql = SqlDatabase.sqlite().dialect.connect(file);
        var checkpointer =
            new SqliteCheckpointer(
                sql, file, reported::complete, () -> false, new DatabaseNotes())) {
      sql.execute(TABLE);
      sql.execute("INSERT INTO t VALUES (1, 1, zeroblob(17000000))");
      sql.commit();
      checkpointer.afterCommit(QUICK);
      sql.execute("INSERT INTO t VALUES (2, 2, zeroblob(5000000))");
      sql.commit();
      Files.write(SqliteSpace.sibling(file, "-wal"), new byte[0]);

      assertThatThrownBy(
              () -> {
                checkpointer.afterCommit(QUICK); // may already see the failure
                reported.get(DEADLINE_SECONDS, TimeUnit.SECONDS);
                checkpointer.afterCommit(QUICK);
              })
          .isInstanceOf(SQLException.class)
          .hasCauseInstanceOf(TransientStorageException.class);
      assertThat(reported.get(DEADLINE_SECONDS, TimeUnit.SECONDS))
          .hasMessageContainingAll("cannot copy", file.toString());
    }
  }

  /** All in MiB. Without spare space, the WAL keeps to the 128 MiB that volumes are sized by. */
  @ParameterizedTest
  @CsvSource({
    "20,20,100000,40,10",
    "1000,64,100000,256,128",
    "1000,64,3000,128,32",
    "1000,32,100000,128,64"
  })
  void theWalGrowsWithTheFileItsCacheAndTheFreeSpace(
      long file, long cache, long free, long bound, long drain) {
    var limits = SqliteCheckpointer.Limits.of(file << 20, cache << 20, free << 20);
    assertThat(2 * limits.targetBytes()).isEqualTo(bound << 20);
    assertThat(limits.drainBytes()).isEqualTo(drain << 20);
    assertThat(limits.drainBytes() + limits.transactionBytes()).isLessThan(bound << 20);
  }

  @Test
  @Tag("slow")
  void aTransactionIsLongOnlyOnALargeFileWithAShortWalAndWhileItFitsTheCache() throws Exception {
    Path file = directory.resolve("state.sqlite");
    DatabaseNotes notes = new DatabaseNotes();
    try (Sql sql = SqlDatabase.sqlite().dialect.connect(file);
        var checkpointer = new SqliteCheckpointer(sql, file, failure -> {}, () -> true, notes)) {
      Callable<Boolean> isNextLong =
          () -> {
            sql.commit();
            checkpointer.afterCommit(new Commit(4 << 20, 0, true));
            return notes.longTransactionBytes > 0;
          };
      sql.execute(TABLE);
      assertThat(isNextLong.call()).as("on a small file").isFalse();
      sql.execute("INSERT INTO t (content) VALUES (zeroblob(17000000))");
      await(isNextLong);

      sql.execute("INSERT INTO t (content) VALUES (zeroblob(1000000))");
      assertThat(checkpointer.wantsCommit()).isFalse();
      Thread.sleep(20); // the resolution of a file's time
      sql.execute("INSERT INTO t (content) VALUES (zeroblob(20000000))");
      assertThat(checkpointer.wantsCommit()).as("beyond the cache").isTrue();
      try (Sql reader = SqlDatabase.sqlite().dialect.connect(file)) {
        assertThat(reader.strings("SELECT id FROM t")).hasSize(1);
        assertThat(isNextLong.call()).isFalse();
        assertThat(isNextLong.call()).as("while a reader keeps the WAL long").isFalse();
      }
    }
  }

  @Test
  void aFailedSyncCountsAsCorruption() {
    var failure = new SQLiteException("disk I/O error", SQLiteErrorCode.SQLITE_IOERR_FSYNC);
    assertThat(WalCopier.faultOf(directory, failure)).isInstanceOf(CorruptDataException.class);
  }

  @ParameterizedTest
  @CsvSource({"3.49.1,false", "3.51.2,false", "3.51.3,true", "3.53.4,true", "3.100.0,true"})
  void onlyVersionsWithoutTheWalResetBugUseASecondConnection(String version, boolean isSafe) {
    assertThat(SqliteCheckpointer.isSafeIn(version)).isEqualTo(isSafe);
  }

  @Test
  @Tag("slow")
  void commitsGoOnWhileTheBacklogOfAReaderIsNotCopied() throws Exception {
    Path file = directory.resolve("state.sqlite");
    try (Sql sql = SqlDatabase.sqlite().dialect.connect(file);
        var checkpointer =
            new SqliteCheckpointer(sql, file, failure -> {}, () -> false, new DatabaseNotes())) {
      sql.execute(TABLE);
      sql.commit();
      Callable<Long> commit =
          () -> {
            sql.commit();
            checkpointer.afterCommit(QUICK);
            return Files.size(file);
          };
      try (Sql reader = SqlDatabase.sqlite().dialect.connect(file)) {
        assertThat(reader.strings("SELECT id FROM t")).isEmpty();
        for (int id = 0; id < 41; id++) {
          sql.update(WRITE, id, id, "a");
          commit.call();
        }
      }
      synchronized (lockOfRounds(checkpointer)) {
        long before = Files.size(file);
        sql.execute("INSERT INTO t VALUES (99, 0, 0)");
        assertThat(commit.call()).isEqualTo(before);
      }
      await(() -> commit.call() > 40_000_000);
    }
  }

  /** Each background round holds this lock, so taking it delays them as a slow disk would. */
  private static Object lockOfRounds(SqliteCheckpointer checkpointer)
      throws ReflectiveOperationException {
    Field copier = SqliteCheckpointer.class.getDeclaredField("copier");
    copier.setAccessible(true);
    return copier.get(checkpointer);
  }

  /** Makes the round that the next commit starts take 300 ms longer. */
  private static void delayNextRound(Object lock) {
    Semaphore isLocked = new Semaphore(0);
    Runnable delay =
        () -> {
          synchronized (lock) {
            isLocked.release();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(300));
          }
        };
    new Thread(delay).start();
    isLocked.acquireUninterruptibly();
  }

  /**
   * A busy writer adds over 1,000 pages during each round, so that few are never left. If a commit
   * overtakes each round, none syncs the file, and the writer may still leave only one last round.
   */
  @ParameterizedTest
  @CsvSource({"1,false", "4200000,false", "1,true"})
  @Tag("slow")
  void theWalRestartsSoonAfterAReaderAlthoughEachRoundIsSlow(
      int bytesPerCommit, boolean isOvertaken) throws Exception {
    Path file = directory.resolve("state.sqlite");
    try (Sql sql = SqlDatabase.sqlite().dialect.connect(file);
        var checkpointer =
            new SqliteCheckpointer(sql, file, failure -> {}, () -> true, new DatabaseNotes())) {
      sql.execute(TABLE);
      sql.commit();
      try (Sql reader = SqlDatabase.sqlite().dialect.connect(file)) {
        assertThat(reader.strings("SELECT id FROM t")).isEmpty();
        sql.execute("INSERT INTO t VALUES (0, 0, zeroblob(60000000))");
        sql.commit();
        checkpointer.afterCommit(QUICK); // at twice the target, it waits for a round
      }
      WalCopier copier = (WalCopier) lockOfRounds(checkpointer);
      long backlog = WalCopier.pagesOf(sql).written();
      Field hasSyncedFile = WalCopier.class.getDeclaredField("hasSyncedFile");
      hasSyncedFile.setAccessible(true);

      for (int commits = 0; WalCopier.pagesOf(sql).written() >= backlog; commits++) {
        assertThat(commits).isLessThan(8);
        delayNextRound(copier);
        checkpointer.afterCommit(QUICK);
        sql.update("INSERT INTO t (content) VALUES (zeroblob(?))", bytesPerCommit);
        copier.awaitRound();
        if (isOvertaken) {
          hasSyncedFile.set(copier, false);
        }
        Thread.sleep(commits == 0 ? 400 : 0); // the pause after a round that a reader has held
        sql.commit();
      }
    }
  }

  @Test
  @Tag("slow")
  void onlyAnotherProgramsReaderIsNotedAndOnlyWhileItLasts() throws Exception {
    Path file = directory.resolve("state.sqlite");
    DatabaseNotes notes = new DatabaseNotes();
    try (Sql sql = SqlDatabase.sqlite().dialect.connect(file);
        var checkpointer = new SqliteCheckpointer(sql, file, failure -> {}, () -> false, notes)) {
      sql.execute(TABLE);
      sql.commit();
      var backup = SqlDatabase.sqlite().dialect.checkpoint(sql, file, directory.resolve("copy"));
      try (Sql reader = SqlDatabase.sqlite().dialect.connect(file)) {
        assertThat(reader.strings("SELECT id FROM t")).isEmpty();
        sql.execute("INSERT INTO t VALUES (1, 1, zeroblob(34000000))");
        sql.commit();
        checkpointer.afterCommit(QUICK); // at twice the target, it waits for a round
        assertThat(notes.hasForeignReader).isFalse();

        backup.release();
        await(
            () -> {
              checkpointer.afterCommit(QUICK);
              return notes.hasForeignReader;
            });
      }
      await(() -> !notes.hasForeignReader);
    }
  }
}
