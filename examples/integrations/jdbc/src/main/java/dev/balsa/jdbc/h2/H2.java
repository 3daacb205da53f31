// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.h2;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Interrupter;
import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StrictMode;
import dev.balsa.jdbc.dialect.TableHashes;
import dev.balsa.jdbc.dialect.Violation;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.spi.DurableStateMachine.Checkpoint;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import dev.balsa.raft.spi.TransientStorageException;
import dev.balsa.raft.util.DataFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * H2 in memory, with a dump that each flush replaces atomically. H2's own file is not used: it
 * reuses space without syncing first, so every batch would need an fsync to protect flushed state.
 */
@NullMarked
public final class H2 extends Dialect {
  /** Out of memory, and the closed database that it leaves. */
  private static final Set<Integer> PASSING_CODES = Set.of(90108, 90098, 90121);

  public H2() {
    super("state.sql.gz");
  }

  @Override
  public boolean isH2() {
    return true;
  }

  @Override
  public Sql connect(Path file) throws IOException, SQLException {
    return Files.notExists(file)
        ? H2Dump.newDatabase()
        : H2Dump.load(file, UnaryOperator.identity());
  }

  @Override
  public List<String> tables(Sql sql) throws SQLException {
    return sql.strings(
        "SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC' AND table_type = 'BASE TABLE'");
  }

  @Override
  public void checkSchema(Sql sql, Path file) throws IOException, SQLException {
    // Sequences are not transactional, so members could generate different values.
    List<String> names =
        sql.strings(
            "SELECT table_name || '.' || column_name FROM information_schema.columns WHERE is_identity = 'YES'"
                + " UNION SELECT sequence_name FROM information_schema.sequences");
    if (!names.isEmpty()) {
      throw new SQLException(
          "H2's identity columns and sequences are not transactional: "
              + names
              + "; use the command's index as an id");
    }
    // Otherwise every member would fail at its next start, when the schema holds data.
    try (Sql restored = H2Dump.copy(sql, next(file), UnaryOperator.identity())) {
      Set<String> lost = new TreeSet<>(objects(sql));
      objects(restored).forEach(lost::remove);
      if (!lost.isEmpty()) {
        throw new SQLException(
            "H2 cannot restore " + lost + " from its dump; remove that from the schema");
      }
    }
  }

  private static List<String> objects(Sql sql) throws SQLException {
    return sql.strings(
        "SELECT LOWER(table_type) || ' ' || table_name FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'VIEW')"
            + " UNION SELECT 'view ' || table_name || ' as ' || status FROM information_schema.views"
            + " UNION SELECT 'synonym ' || synonym_name FROM information_schema.synonyms"
            + " UNION SELECT 'trigger ' || trigger_name FROM information_schema.triggers"
            + " UNION SELECT 'domain ' || domain_name FROM information_schema.domains");
  }

  @Override
  public boolean rollBack(Sql sql, boolean hasSavepoint) throws SQLException {
    sql.execute(hasSavepoint ? "ROLLBACK TO SAVEPOINT balsa" : "ROLLBACK");
    return hasSavepoint;
  }

  @Override
  public boolean usesClock(SqlText text) {
    return H2Functions.usesClock(text);
  }

  @Override
  public @Nullable String localInput(SqlText text) {
    return H2Functions.localInput(text);
  }

  @Override
  public StrictMode enterStrictMode(
      Sql sql, Journal journal, Schema schema, boolean hasRunSteps, boolean usesUtc, Path file)
      throws IOException, SQLException {
    return new H2StrictMode(sql, journal, schema, hasRunSteps, usesUtc, next(file));
  }

  @Override
  public @Nullable Violation violation(
      Sql sql, SQLException failure, SqlText statement, Schema agreed) throws SQLException {
    return new H2Violations(sql, agreed).of(failure);
  }

  @Override
  public @Nullable Violation invalidData(Sql sql, SQLException failure, SqlText statement) {
    return H2Violations.ofData(failure, statement);
  }

  @Override
  public @Nullable IOException storageFault(SQLException failure) {
    return PASSING_CODES.contains(failure.getErrorCode())
        ? new TransientStorageException(
            "H2 has closed its database: " + failure.getMessage(), failure)
        : null;
  }

  @Override
  public void flush(Sql sql, Path file) throws IOException, SQLException {
    Path next = next(file);
    try {
      H2Dump.write(sql, next);
      sync(next);
      // The old dump is the only copy of what the log has dropped.
      H2Dump.readBack(next);
      DataFiles.rename(next, file);
    } finally {
      Files.deleteIfExists(next);
    }
    sync(file.resolveSibling("."));
  }

  private Path next(Path file) {
    return file.resolveSibling(fileName + ".next");
  }

  @Override
  public Checkpoint checkpoint(Sql sql, Path file, Path directory)
      throws IOException, SQLException {
    H2Dump.write(sql, directory.resolve(fileName));
    return Checkpoint.COMPLETE;
  }

  @Override
  public void verify(Path file) throws IOException, SQLException {
    H2Dump.verify(file);
  }

  @Override
  public Snapshot canonicalState(Sql sql, Path file, int featureLevel, TableHashes hashes)
      throws SQLException {
    return H2State.of(sql, hashes);
  }

  @Override
  public void describe(Sql sql, DatabaseNotes notes) throws SQLException {
    notes.engine = sql.strings("SELECT 'H2 ' || H2VERSION()").get(0);
    notes.conversions = "H2";
    notes.usesTimeZone = true;
    notes.usesWeek = true;
  }

  @Override
  public Interrupter interrupter(Sql sql, @Nullable File growing) throws SQLException {
    return new H2Interrupter(sql);
  }

  @Override
  public Sql emptyCopy(Sql original, Path scratch) throws IOException, SQLException {
    return H2Dump.emptyCopy(original, scratch);
  }

  @Override
  public boolean isInForeignZone(Sql sql) throws SQLException {
    return H2Dump.isInForeignZone(sql);
  }

  @Override
  public void runInLocalZone(Sql sql, String step) throws SQLException {
    H2Dump.runInLocalZone(sql, parse(step).statements());
  }
}
