// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes deleted rows from SQLite's files, and keeps every rowid. */
@NullMarked
public final class SqliteSpace {
  private static final Logger LOG = LoggerFactory.getLogger(Dialect.LOGGER);

  /** Fewer free pages are left for new rows. */
  private static final long MIN_RECLAIMED_PAGES = 256;

  /** Bounds the pause of one commit. The next one goes on. */
  private static final long MAX_RECLAIMED_PAGES = 65_536;

  private SqliteSpace() {}

  /**
   * In a transaction of its own, since under a savepoint each page that moves would be copied.
   *
   * @return whether the next complete checkpoint will shorten the file
   */
  static boolean reclaim(Sql sql) throws SQLException {
    boolean isDue =
        number(sql, "PRAGMA freelist_count") >= MIN_RECLAIMED_PAGES
            && number(sql, "PRAGMA auto_vacuum") != 0;
    if (isDue) {
      sql.execute("PRAGMA incremental_vacuum(" + MAX_RECLAIMED_PAGES + ")");
    }
    sql.commit();
    return isDue;
  }

  /** Rewrites a closed file that lacks incremental vacuum. After a failure it is used as it is. */
  static void maybeConvert(Path file) throws IOException {
    Path copy = copyOf(file);
    try {
      delete(copy);
      if (isNew(file)) {
        return;
      }
      try (Sql old = open(file, "?mode=ro")) {
        if (number(old, "PRAGMA auto_vacuum") != 0) {
          return;
        }
        long pages = number(old, "PRAGMA page_count") - number(old, "PRAGMA freelist_count");
        long needed = 2 * pages * number(old, "PRAGMA page_size"); // the log may share the disk
        if (DataFiles.usableBytes(file.resolveSibling(".")) < needed) {
          throw new IOException("that needs " + needed + " free bytes");
        }
        LOG.info("rewriting {} once, so that deleted rows give their space back", file);
        compact(old, copy);
      }
      requireUnused(file);
    } catch (IOException | SQLException e) {
      LOG.warn(
          "cannot rewrite {}, which keeps the space of deleted rows until a later start: {}",
          file,
          e.getMessage());
      delete(copy);
      return;
    }
    replace(file, copy);
  }

  static boolean isNew(Path file) {
    return file.toFile().length() == 0;
  }

  /** Where a file is built before it replaces {@code file}. */
  public static Path copyOf(Path file) {
    return sibling(file, ".next");
  }

  public static Path sibling(Path file, String suffix) {
    return file.resolveSibling(file.getFileName() + suffix);
  }

  static void delete(Path file) throws IOException {
    for (String suffix : List.of("-wal", "-shm", "-journal", "")) {
      Files.deleteIfExists(sibling(file, suffix));
    }
  }

  public static Sql open(Path file, String options) throws SQLException {
    return new Sql(DriverManager.getConnection("jdbc:sqlite:" + file.toUri() + options));
  }

  public static long number(Sql sql, String query) throws SQLException {
    return sql.query(query, row -> row.getLong(1)).get(0);
  }

  /** Writes the rows into a new file that has incremental vacuum. The source is only read. */
  static void compact(Sql source, Path copy) throws IOException, SQLException {
    boolean lacksVacuum = number(source, "PRAGMA auto_vacuum") == 0;
    source.connection().setAutoCommit(true);
    if (lacksVacuum) {
      source.execute("PRAGMA auto_vacuum = INCREMENTAL"); // takes effect only in the copy
    }
    source.update("VACUUM INTO ?", copy.toAbsolutePath().toString());
    try (Sql written = open(copy, "")) {
      // VACUUM omits this table if no other uses it any more, and state checks would see that.
      if (hasSequences(source) && !hasSequences(written)) {
        written.execute("CREATE TABLE balsa_sequence (id INTEGER PRIMARY KEY AUTOINCREMENT)");
        written.execute("DROP TABLE balsa_sequence");
        written.commit();
      }
      // Unlike VACUUM, VACUUM INTO keeps rowids, but SQLite does not promise it.
      if (!outline(source).equals(outline(written))) {
        throw new IOException("this SQLite has changed the rowids or the schema in " + copy);
      }
    }
  }

  private static boolean hasSequences(Sql sql) throws SQLException {
    return number(sql, "SELECT count(*) FROM sqlite_master WHERE name = 'sqlite_sequence'") > 0;
  }

  /** Renumbered rows count from 1 without gaps, which changes the lowest or the highest rowid. */
  private static List<String> outline(Sql sql) throws SQLException {
    List<String> lines = new ArrayList<>(sql.strings("SELECT name FROM sqlite_master ORDER BY 1"));
    for (String table :
        sql.strings(
            "SELECT name FROM pragma_table_list WHERE type IN ('table', 'shadow') AND NOT wr AND name NOT GLOB 'sqlite_*' ORDER BY 1")) {
      String rowid = SqliteState.rowidName(sql, table);
      for (String end : rowid == null ? List.<String>of() : List.of("min", "max")) {
        lines.addAll(
            sql.strings(
                "SELECT quote(%s(%s)) FROM %s".formatted(end, rowid, SqlText.quote(table))));
      }
    }
    return lines;
  }

  /** Moves the WAL into the file. One that outlived it would be applied to its successor. */
  static void requireUnused(Path file) throws IOException, SQLException {
    try (Sql last = open(file, "?fullfsync=true")) {
      var _ = number(last, "PRAGMA schema_version");
    }
    if (Files.exists(sibling(file, "-wal"))) {
      throw new IOException("another connection has " + file + " open, or its disk is full");
    }
  }

  /** A crash leaves either file, and both are complete. */
  static void replace(Path file, Path copy) throws IOException {
    DataFiles.sync(copy);
    DataFiles.syncDirectory(file.resolveSibling(".")); // the old WAL must not return
    DataFiles.rename(copy, file);
    DataFiles.syncDirectory(file.resolveSibling("."));
  }

  /**
   * Zeroes the unused middle of each B-tree page of a closed file. When SQLite moves rows between
   * pages it leaves copies there, which secure_delete does not erase.
   */
  public static void scrub(Path file) throws IOException, SQLException {
    try (Sql sql = open(file, "?mode=ro&immutable=1");
        RandomAccessFile pages = new RandomAccessFile(file.toFile(), "rw")) {
      byte[] bytes = new byte[(int) number(sql, "PRAGMA page_size")];
      byte[] zeros = new byte[bytes.length];
      long pageCount = pages.length() / bytes.length;
      // The trees are walked here, because SQLite's dbstat would read each page a second time.
      Deque<Long> pending = new ArrayDeque<>(List.of(1L));
      pending.addAll(sql.query("SELECT rootpage FROM sqlite_master", row -> row.getLong(1)));
      BitSet seen = new BitSet();
      PacedSync paced = new PacedSync(file);
      while (!pending.isEmpty()) {
        long number = pending.pop();
        // A corrupt tree can have cycles and wild pointers. The verification reports them.
        if (number < 1
            || number > Math.min(pageCount, Integer.MAX_VALUE)
            || seen.get((int) number)) {
          continue;
        }
        seen.set((int) number);
        long offset = (number - 1) * bytes.length;
        pages.seek(offset);
        pages.readFully(bytes);
        SqlitePage page = new SqlitePage(bytes, number);
        if (page.isTreePage()) {
          page.pushChildren(pending);
          int from = page.unusedStart();
          int to = page.unusedEnd();
          if (!Arrays.equals(bytes, from, to, zeros, from, to)) {
            pages.seek(offset + from);
            pages.write(zeros, from, to - from);
            paced.onWritten(bytes.length);
            paced.requireNoFailure();
          }
        }
      }
    }
  }
}
