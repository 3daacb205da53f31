// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.h2.H2;
import dev.balsa.jdbc.sqlite.Sqlite;
import org.jspecify.annotations.NullMarked;

/** The embedded database of a {@link JdbcMachine}. All members must use the same. Immutable. */
@NullMarked
public class SqlDatabase {
  final Dialect dialect;

  SqlDatabase(Dialect dialect) {
    this.dialect = dialect;
  }

  /**
   * SQLite in WAL mode. A batch needs no fsync, and checkpoints are copied while commands go on.
   *
   * <p>Deleted rows are overwritten. Once 256 pages (1 MiB) are free, a commit returns them to the
   * file system, up to 65,536 at a time.
   *
   * <p>A file of an earlier release is rewritten once, to drop deleted rows. If the disk lacks
   * twice its size, the member logs a warning and keeps the old file.
   *
   * @throws IllegalStateException if {@code org.xerial:sqlite-jdbc} is not on the class path
   */
  public static SqlDatabase sqlite() {
    loadDriver("org.sqlite.JDBC", "org.xerial:sqlite-jdbc");
    return new SqlDatabase(new Sqlite());
  }

  /**
   * H2, which needs no native code. The tables are on the heap, and commands wait while a flush or
   * a checkpoint writes all of them.
   *
   * <p>Synonyms are refused. A member whose default locale is Turkish, Azerbaijani or Lithuanian
   * stops at {@code UPPER} and {@code LOWER}.
   *
   * @throws IllegalStateException if {@code com.h2database:h2} is not on the class path
   */
  public static SqlDatabase h2() {
    loadDriver("org.h2.Driver", "com.h2database:h2");
    return new SqlDatabase(new H2());
  }

  private static void loadDriver(String driver, String artifact) {
    try {
      Class.forName(driver);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          driver + " is not on the class path; add the dependency " + artifact, e);
    }
  }
}
