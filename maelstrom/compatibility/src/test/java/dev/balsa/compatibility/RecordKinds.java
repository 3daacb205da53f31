// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the kinds of record in logs, and compares them with the table in {@code record-kinds.txt}.
 */
final class RecordKinds {
  private static final int PLAIN_COMMAND = 0;
  private static final int FENCED_COMMAND = 7;
  private static final int STRICTLY_FENCED_COMMAND = 9;

  /** In a fenced command, the key follows the version, the kind and the fence. */
  private static final int KEY_OFFSET = 10;

  private record Row(int level, String stored, String kind) {
    boolean isRequiredAt(int release) {
      if (stored.endsWith("+")) {
        return release >= Integer.parseInt(stored.replace("+", ""));
      }
      return stored.equals("" + release);
    }
  }

  private final Set<String> kinds = new TreeSet<>();

  private RecordKinds() {}

  /** The kinds that the stored data of a release with this level must hold. */
  static List<String> requiredAt(int level) throws IOException {
    return table().stream().filter(row -> row.isRequiredAt(level)).map(Row::kind).toList();
  }

  static void assertAllowed(Set<String> kinds, int level) throws IOException {
    Set<String> others = new TreeSet<>(kinds);
    table().stream().filter(row -> row.level() <= level).map(Row::kind).forEach(others::remove);
    assertThat(others)
        .as("records that record-kinds.txt does not allow at feature level %s", level)
        .isEmpty();
  }

  private static List<Row> table() throws IOException {
    return Files.readAllLines(Build.ownFile("record-kinds.txt")).stream()
        .map(line -> line.replaceAll("#.*", "").strip())
        .filter(line -> !line.isEmpty())
        .map(line -> line.split(" +", 3))
        .map(words -> new Row(Integer.parseInt(words[0]), words[1], words[2]))
        .toList();
  }

  /** The kinds in all logs below a directory. No member may have them open. */
  static Set<String> below(Path home, boolean hasTypedEntries) throws IOException {
    RecordKinds found = new RecordKinds();
    try (Stream<Path> files = Files.walk(home)) {
      for (Path lock :
          files
              .filter(
                  file -> file.endsWith("lock") && Files.exists(file.resolveSibling("snapshots")))
              .toList()) {
        found.addLog(lock.getParent(), hasTypedEntries);
      }
    }
    return found.kinds;
  }

  private void addLog(Path directory, boolean hasTypedEntries) throws IOException {
    new LogInspector(WalConfig.of(directory))
        .forEachRecord(
            record -> {
              kinds.add("log " + record.type());
              if (record.kind().equals("CONFIGURATION")) {
                addConfiguration(record.payload());
              } else if (record.kind().equals("NORMAL") && hasTypedEntries) {
                addEntry(record.group(), record.payload());
              }
            });
    if (hasTypedEntries) {
      for (SnapshotFile snapshot : SnapshotFile.in(directory)) {
        snapshot.rows().keySet().forEach(key -> kinds.add("row " + key.substring(0, 2)));
      }
    }
  }

  private void addConfiguration(byte[] configuration) {
    for (int flag = 1; flag <= 0x80; flag <<= 1) {
      if ((configuration[1] & flag) != 0) {
        kinds.add("configuration flag %02x".formatted(flag));
      }
    }
  }

  private void addEntry(long group, byte[] entry) {
    kinds.add("entry " + entry[1]);
    if (group == Shards.CATALOG_GROUP) {
      addChange(entry);
    }
  }

  /** A command of the catalog begins with the name of its record. */
  private void addChange(byte[] bytes) {
    ByteBuffer entry = ByteBuffer.wrap(bytes);
    int start =
        switch (entry.get(1)) {
          case PLAIN_COMMAND -> 2;
          case FENCED_COMMAND, STRICTLY_FENCED_COMMAND ->
              KEY_OFFSET + Integer.BYTES + entry.getInt(KEY_OFFSET);
          default -> 0;
        };
    if (start > 0) {
      kinds.add("catalog " + new String(bytes, start + Short.BYTES, entry.getShort(start), UTF_8));
    }
  }
}
