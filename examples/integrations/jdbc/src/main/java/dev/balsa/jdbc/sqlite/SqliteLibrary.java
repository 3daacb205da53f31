// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.util.TemporaryDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.sqlite.SQLiteJDBCLoader;

/** Keeps SQLite's native library and temporary files, which are per process, out of /tmp. */
@NullMarked
final class SqliteLibrary {
  private static final String UNPACK_DIRECTORY = "org.sqlite.tmpdir";

  private static boolean isLoaded;

  /** What this class last set as SQLite's directory for temporary files. */
  private static String ownSetting = "";

  private SqliteLibrary() {}

  static synchronized void prepare(Path temporary) throws IOException, SQLException {
    if (!isLoaded
        && !DataFiles.isWindows() // it cannot delete a library that is loaded
        && System.getProperty(UNPACK_DIRECTORY) == null
        && System.getProperty("org.sqlite.lib.path") == null) {
      load(temporary);
    }
    isLoaded = true;
    if (directoryOfEnvironment().isEmpty()) {
      setTemporaryDirectory(temporary.toAbsolutePath().toString());
    }
  }

  /** By itself the driver unpacks the library to /tmp, and leaves it there after a kill. */
  private static void load(Path temporary) throws IOException {
    try (TemporaryDirectory unpacked = TemporaryDirectory.create(temporary)) {
      System.setProperty(UNPACK_DIRECTORY, unpacked.path().toString());
      SQLiteJDBCLoader.initialize();
    } catch (Exception e) {
      System.clearProperty(UNPACK_DIRECTORY);
      loadInstalled(e);
    } finally {
      System.clearProperty(UNPACK_DIRECTORY);
    }
  }

  private static void loadInstalled(Exception cannotUnpack) throws IOException {
    try {
      SQLiteJDBCLoader.initialize(); // it may be loaded already, or be on java.library.path
    } catch (Exception e) {
      e.addSuppressed(cannotUnpack);
      throw new IOException("cannot load SQLite's library: " + cannotUnpack.getMessage(), e);
    }
  }

  private static boolean namesWritableDirectory(String variable) {
    String value = System.getenv(variable);
    return value != null && !value.isEmpty() && Files.isWritable(Path.of(value));
  }

  /** Large statements and sorts spill there. In memory they would have no bound. */
  private static void setTemporaryDirectory(String directory) throws SQLException {
    if (directory.equals(ownSetting)) {
      return;
    }
    try (Sql any = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"))) {
      String current = configuredDirectory(any);
      if (current.isEmpty() || current.equals(ownSetting)) {
        any.execute("PRAGMA temp_store_directory = '" + directory.replace("'", "''") + "'");
        ownSetting = directory;
      }
    }
  }

  private static String configuredDirectory(Sql any) throws SQLException {
    return any.run(
        "PRAGMA temp_store_directory",
        new Object[0],
        pragma -> {
          if (!pragma.execute()) {
            return "";
          }
          try (ResultSet row = pragma.getResultSet()) {
            return Objects.requireNonNullElse(row.getString(1), "");
          }
        });
  }

  /** Where SQLite puts the files of a large sort. */
  static File temporaryDirectory(Sql any) throws SQLException {
    String configured = configuredDirectory(any);
    return new File(configured.isEmpty() ? directoryOfEnvironment().orElse(".") : configured);
  }

  private static Optional<String> directoryOfEnvironment() {
    return Stream.of("SQLITE_TMPDIR", "TMPDIR")
        .filter(SqliteLibrary::namesWritableDirectory)
        .findFirst()
        .map(System::getenv);
  }
}
