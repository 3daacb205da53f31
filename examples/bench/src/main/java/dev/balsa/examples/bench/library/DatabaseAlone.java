// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The baseline of a whole service: its upserts on one database, without replication or sessions. As
 * in a state machine, one thread writes, and a commit is not synced.
 */
@NullMarked
final class DatabaseAlone implements Proposer {
  /** Smaller only if the load keeps fewer commands outstanding. */
  private static final int TRANSACTION = 64;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Upsert(byte[] command, CompletableFuture<Boolean> done) {}

  private final Stage<Upsert> writer;

  DatabaseAlone(Mode mode, Path directory) throws IOException, SQLException, RocksDBException {
    Files.createDirectories(directory);
    Stage.Handler<Upsert> transaction =
        mode == Mode.SQLITE_ALONE ? sqlite(directory) : rocksDb(directory);
    writer =
        new Stage<>(
            "database",
            TRANSACTION,
            batch -> {
              transaction.handle(batch);
              batch.forEach(upsert -> upsert.done.complete(true));
            });
  }

  private static Stage.Handler<Upsert> sqlite(Path directory) throws SQLException {
    Connection database =
        DriverManager.getConnection(
            "jdbc:sqlite:"
                + directory.resolve("items.db")
                + "?journal_mode=WAL&synchronous=NORMAL&jdbc.get_generated_keys=false");
    try (Statement statement = database.createStatement()) {
      statement.execute(Upserts.TABLE);
    }
    try (PreparedStatement fill = database.prepareStatement(Upserts.FILL)) {
      fill.setInt(1, 0);
      fill.setInt(2, Upserts.KEYS);
      fill.executeUpdate();
    }
    database.setAutoCommit(false);
    PreparedStatement statement = database.prepareStatement(Upserts.UPSERT);
    return batch -> {
      for (Upsert upsert : batch) {
        statement.setLong(1, Upserts.key(upsert.command));
        statement.setBytes(2, upsert.command);
        statement.executeUpdate();
      }
      database.commit();
    };
  }

  private static Stage.Handler<Upsert> rocksDb(Path directory) throws RocksDBException {
    RocksDB.loadLibrary();
    Options options = new Options().setCreateIfMissing(true).setWriteBufferSize(4 << 20);
    RocksDB database = RocksDB.open(options, directory.toString());
    WriteOptions unsynced = new WriteOptions();
    WriteBatch writes = new WriteBatch();
    return batch -> {
      writes.clear();
      for (Upsert upsert : batch) {
        writes.put(Upserts.keyBytes(upsert.command), upsert.command);
      }
      database.write(unsynced, writes);
    };
  }

  @Override
  public boolean isLeader() {
    return true;
  }

  @Override
  public CompletableFuture<?> propose(byte[] payload) {
    Upsert upsert = new Upsert(Upserts.command(payload), new CompletableFuture<>());
    writer.add(upsert);
    return upsert.done;
  }
}
