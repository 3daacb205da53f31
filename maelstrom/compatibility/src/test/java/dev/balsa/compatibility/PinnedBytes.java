// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import dev.balsa.compatibility.programs.DirectoryProgram;
import dev.balsa.compatibility.programs.FeatureProgram;
import dev.balsa.compatibility.programs.LogProgram;
import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.Project;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Lists what the working tree stores at one feature level: the outcomes of {@link PinnedRuns},
 * {@link PinnedSessionTable} and {@link PinnedSql}, and the first host's log records, snapshots and
 * SQLite rows. It ends with the files of a log without a host, and the features that are on.
 */
final class PinnedBytes {
  /** Of a longer value, only this much is shown, with its length and hash. */
  private static final int SHOWN_BYTES = 24;

  private final List<String> lines = new ArrayList<>();

  private PinnedBytes() {}

  /** Writes the files of these levels, or of the newest. */
  public static void main(String[] arguments) throws IOException, SQLException {
    List<Integer> levels =
        arguments.length == 0
            ? List.of(Build.CURRENT.featureLevel())
            : Stream.of(arguments).map(Integer::valueOf).toList();
    for (int level : levels) {
      Path home = Files.createTempDirectory("balsa-pinned-");
      try {
        Files.write(file(level), of(level, home));
      } finally {
        Cluster.deleteTree(home);
      }
      System.out.println("wrote " + Project.root().relativize(file(level)));
    }
  }

  static Path file(int level) {
    return Build.ownFile("levels/" + level + ".txt");
  }

  /** Runs in an empty directory. Fails if a record is of a kind that the level does not allow. */
  static List<String> of(int level, Path home) throws IOException, SQLException {
    PinnedBytes bytes = new PinnedBytes();
    PinnedCluster groups = new PinnedCluster(home.resolve("groups"), level);
    new PinnedRuns(groups).groups();
    bytes.addCluster("Groups", groups);
    PinnedCluster shards = new PinnedCluster(home.resolve("shards"), level);
    new PinnedRuns(shards).shards();
    bytes.addCluster("Shards", shards);
    bytes.addDatabase(shards.directory(1).resolve("machines/group-1/data/state.sqlite"));
    PinnedCluster tables = new PinnedCluster(home.resolve("tables"), level);
    new PinnedSessionTable(tables).run();
    bytes.addOutcomes("Full session tables", tables);
    bytes.addSnapshots("Full session tables", tables);
    PinnedCluster sql = new PinnedCluster(home.resolve("sql"), level);
    PinnedSql.run(sql);
    bytes.addOutcomes("SQL", sql);
    RecordKinds.assertAllowed(RecordKinds.below(home, /* hasTypedEntries= */ true), level);
    bytes.addLogFiles(home.resolve("files"));
    // Some features change only messages, or only what happens after a fault.
    bytes.lines.add("# Features");
    bytes.lines.addAll(features(Build.THIS_JVM, level));
    return bytes.lines;
  }

  /**
   * The outcomes that depend on the level that a log has stated, for each level below those that
   * the working tree runs at. Stored logs replay with these rules.
   */
  static List<String> ofOlderLevels(Path home) throws IOException, SQLException {
    PinnedBytes bytes = new PinnedBytes();
    for (int level = 0; level < Build.LOWEST_LEVEL; level++) {
      PinnedCluster tables = new PinnedCluster(home.resolve("tables-" + level), level);
      new PinnedSessionTable(tables).run();
      bytes.addOutcomes("Level " + level + ", full session tables", tables);
      // Below level 3, a failed statement stopped its replica, so no log goes on after one.
      if (level >= 3) {
        PinnedCluster sql = new PinnedCluster(home.resolve("sql-" + level), level);
        PinnedSql.run(sql);
        bytes.addOutcomes("Level " + level + ", SQL", sql);
      }
    }
    return bytes.lines;
  }

  /** The features that a build turns on at a level, sorted. */
  static List<String> features(Build build, int level) {
    return LoadedBuild.run(build, FeatureProgram.class, "" + level).lines().sorted().toList();
  }

  private void addOutcomes(String title, PinnedCluster cluster) {
    cluster.stop();
    lines.add("# " + title + ": outcomes");
    lines.addAll(cluster.outcomes());
  }

  private void addCluster(String title, PinnedCluster cluster) throws IOException {
    addOutcomes(title, cluster);
    Path log = cluster.directory(1).resolve("log");
    Map<Long, List<String>> records = new TreeMap<>();
    new LogInspector(WalConfig.of(log))
        .forEachRecord(
            record -> {
              // How often these are written depends on the batching.
              if (!Set.of("BOOT", "HARD_STATE").contains(record.type())) {
                String type = record.kind().isEmpty() ? record.type() : record.kind();
                records
                    .computeIfAbsent(record.group(), group -> new ArrayList<>())
                    .add((type + " " + show(record.payload())).strip());
              }
            });
    records.forEach(
        (group, ofGroup) -> {
          lines.add("# " + title + ": log of group " + group);
          lines.addAll(ofGroup);
        });
    addSnapshots(title, cluster);
  }

  private void addSnapshots(String title, PinnedCluster cluster) throws IOException {
    for (SnapshotFile snapshot : SnapshotFile.in(cluster.directory(1).resolve("log"))) {
      lines.add("# " + title + ": snapshot of group " + snapshot.group());
      snapshot.rows().forEach((key, value) -> lines.add("row " + key + " " + show(value)));
      lines.add("state " + show(snapshot.state()));
    }
  }

  private void addDatabase(Path file) throws SQLException {
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      for (String table : query(database, "SELECT name FROM sqlite_schema WHERE type = 'table'")) {
        lines.add("# SQLite table " + table);
        lines.addAll(query(database, "SELECT * FROM " + table));
      }
    }
  }

  private static List<String> query(Connection database, String sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = database.createStatement();
        ResultSet result = statement.executeQuery(sql + " ORDER BY 1")) {
      while (result.next()) {
        List<String> columns = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          Object value = result.getObject(i);
          columns.add(value instanceof byte[] bytes ? show(bytes) : String.valueOf(value));
        }
        rows.add(String.join(" ", columns));
      }
    }
    return rows;
  }

  /** Covers the framing of segments, snapshots and {@code member.state}. */
  private void addLogFiles(Path directory) throws IOException {
    String log = directory.toString();
    LoadedBuild.run(Build.THIS_JVM, LogProgram.class, "write-with-repair", log);
    LoadedBuild.run(Build.THIS_JVM, DirectoryProgram.class, "write", log, "10");
    LoadedBuild.run(Build.THIS_JVM, DirectoryProgram.class, "unfinished", log, "10");
    lines.add("# The files of a log");
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted().toList()) {
        if (file.toString().matches(".*\\.(wal|end|snap|state)")) {
          lines.add(file.getFileName() + " " + show(Files.readAllBytes(file)));
        }
      }
    }
  }

  private static String show(byte[] bytes) {
    if (bytes.length <= SHOWN_BYTES) {
      return HexFormat.of().formatHex(bytes);
    }
    // Not a CRC, which would be constant over data that ends with its own.
    String hash = UUID.nameUUIDFromBytes(bytes).toString().substring(0, 8);
    return HexFormat.of().formatHex(bytes, 0, SHOWN_BYTES) + ".. " + bytes.length + " " + hash;
  }
}
