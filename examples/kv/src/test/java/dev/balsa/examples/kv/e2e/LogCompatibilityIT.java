// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.wal.LogInspector;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each build reads the other's write-ahead log and snapshot files, and computes its cluster ids.
 */
@Tag("e2e")
class LogCompatibilityIT {
  @ParameterizedTest
  @MethodSource(Build.RELEASES)
  void eachBuildReadsWhatTheOtherWrote(Build release, @TempDir Path directory) throws IOException {
    String log = directory.resolve("log").toString();
    run(release, "write", log);
    LogInspector inspector = new LogInspector(WalConfig.of(Path.of(log)));
    Set<String> records = new HashSet<>();
    inspector.forEachRecord(record -> records.add(record.type()));
    assertThat(records)
        .contains("BOOTSTRAP", "ENTRY", "HARD_STATE", "TRUNCATE", "RESET", "COMPACT");
    assertThat(inspector.inspect().segments()).hasSizeGreaterThan(3);

    List<String> released = run(release, "print", log);
    assertThat(released).filteredOn(line -> line.startsWith("entry")).hasSize(15 + 11 + 4 + 16);
    assertThat(released).filteredOn(line -> line.startsWith("snapshot")).hasSize(2);
    assertThat(run(Build.CURRENT, "print", log)).as("after an upgrade").isEqualTo(released);

    run(Build.CURRENT, "write", log);
    List<String> current = run(Build.CURRENT, "print", log);
    assertThat(current).filteredOn(line -> line.startsWith("entry")).hasSize(30 + 11 + 4 + 32);
    assertThat(run(release, "print", log)).as("after a rollback").isEqualTo(current);
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES)
  void theReleaseReadsALogThatWasWrittenWithRepairAndThenRepaired(
      Build release, @TempDir Path directory) throws IOException {
    String log = directory.toString();
    writeWithRepair(Build.CURRENT, directory);
    List<String> current = run(Build.CURRENT, "print", log);
    assertThat(run(release, "print", log)).isEqualTo(current);

    corruptAndRepair(directory);
    assertThat(run(release, "print", log)).as("after a repair").isEqualTo(current);
    assertThat(run(release, "boot-epoch", log)).containsExactly("6");
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_1)
  void aLogThatTheReleaseWroteWithRepairIsRepaired(Build release, @TempDir Path directory)
      throws IOException {
    String log = directory.toString();
    writeWithRepair(release, directory);
    List<String> released = run(release, "print", log);
    assertThat(run(Build.CURRENT, "print", log)).isEqualTo(released);

    corruptAndRepair(directory);
    assertThat(run(Build.CURRENT, "print", log)).as("after a repair").isEqualTo(released);
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_1)
  void eachBuildReadsTheOthersTombstonesAndMemberState(Build release, @TempDir Path directory) {
    String log = directory.toString();
    run(release, "write", log);
    run(release, DirectoryProgram.class, "write", log, "10");
    // Starts new segments, whose heads repeat the tombstones.
    run(release, "write", log);
    run(release, DirectoryProgram.class, "write", log, "20");
    assertThat(run(Build.CURRENT, DirectoryProgram.class, "print", log))
        .as("after an upgrade")
        .isEqualTo(directoryContents(10, 20));

    run(Build.CURRENT, "write", log);
    run(Build.CURRENT, DirectoryProgram.class, "write", log, "30");
    assertThat(run(release, DirectoryProgram.class, "print", log))
        .as("after a rollback")
        .isEqualTo(directoryContents(10, 20, 30));
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_3)
  void eachBuildReadsTheOthersSkipsAndWithdrawnGroups(Build release, @TempDir Path directory) {
    String log = directory.toString();
    run(release, "write", log);
    run(release, Level3DirectoryProgram.class, log, "10");
    assertThat(run(Build.CURRENT, Level3DirectoryProgram.class, log, "20"))
        .as("after an upgrade")
        .containsExactly(
            "group 10 skips -7/8/9, decided false",
            "group 11 skips 4/5/6, decided true",
            "finding 10: withdrawn [12], superseded [13], outdated true, restoring true");
    assertThat(run(release, Level3DirectoryProgram.class, log, "30"))
        .as("after a rollback")
        .containsExactly(
            "group 20 skips -7/8/9, decided false",
            "group 21 skips 4/5/6, decided true",
            "finding 20: withdrawn [22], superseded [23], outdated true, restoring true");
  }

  @ParameterizedTest
  @MethodSource(Build.RELEASES_SINCE_LEVEL_1)
  void everyTombstoneSurvivesARollbackFromGrownSegments(Build release, @TempDir Path directory)
      throws IOException {
    String log = directory.toString();
    assertThat(run(release, ManyTombstonesProgram.class, log)).containsExactly("0");
    assertThat(run(Build.CURRENT, ManyTombstonesProgram.class, log)).containsExactly("10000");
    assertThat(new LogInspector(WalConfig.of(directory)).inspect().segments())
        .singleElement()
        .matches(segment -> segment.bytes() == 8 * ManyTombstonesProgram.SEGMENT_BYTES);
    assertThat(run(release, ManyTombstonesProgram.class, log)).containsExactly("20000");
    assertThat(run(Build.CURRENT, ManyTombstonesProgram.class, log)).containsExactly("30000");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ",1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003",
        "tökén,3=[::1]:7001,1=Node-A.Example:7001,20=localhost:7001",
        "blanks,1 = a:7001, 2=b:7001 "
      })
  void clusterIdIsUnchanged(String tokenAndMembers) {
    String[] arguments = ("cluster-id," + tokenAndMembers).split(",", -1);
    List<String> id = run(Build.CURRENT, arguments);
    assertThat(id).hasSize(1);
    Build.releases()
        .forEach(release -> assertThat(run(release, arguments)).as("%s", release).isEqualTo(id));
  }

  private static void writeWithRepair(Build build, Path directory) throws IOException {
    run(build, "write-with-repair", directory.toString());
    Set<Long> marks = new HashSet<>();
    new LogInspector(WalConfig.of(directory)).forEachRecord(record -> marks.add(record.term()));
    assertThat(marks).as("copies of the state").contains(Long.MAX_VALUE, Long.MAX_VALUE - 1);
  }

  private static void corruptAndRepair(Path directory) throws IOException {
    try (RandomAccessFile first =
        new RandomAccessFile(directory + "/00000000000000000001.wal", "rw")) {
      first.write(new byte[64]);
    }
    Wal.open(WalConfig.of(directory).withSegmentBytes(64 << 10).withRepair(true)).close();
    assertThat(directory.resolve("00000000000000000001.wal.corrupt")).exists();
  }

  /** What {@link DirectoryProgram} prints after it has written these groups. */
  private static List<String> directoryContents(int... groups) {
    List<String> lines = new ArrayList<>();
    TreeMap<Integer, Integer> marks = new TreeMap<>();
    for (int group : groups) {
      lines.add("group " + group + " ended in term 300 at 2/1, deleted");
      lines.add("group " + (group + 1) + " ended in term 300 at 2/1, readmitted in term 301");
      marks.put(group, -group);
    }
    lines.add(
        "OLDER_COPY: finding %d, repairable false, replacement true, former groups %s, boot marks %s"
            .formatted(marks.lastKey(), marks.keySet(), marks));
    return lines;
  }

  private static List<String> run(Build build, String... arguments) {
    return run(build, LogProgram.class, arguments);
  }

  private static List<String> run(Build build, Class<?> program, String... arguments) {
    return LoadedBuild.run(build, program, arguments).lines().toList();
  }
}
