// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.compatibility.programs.DirectoryProgram;
import dev.balsa.compatibility.programs.LogProgram;
import dev.balsa.compatibility.programs.ManyTombstonesProgram;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.inspect.LogReport;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The files of the write-ahead log, without a member: every record, snapshots, the copies for
 * repair, tombstones and {@code member.state}. It also covers how cluster ids are computed.
 */
final class LogScenario implements Scenario {
  /** Each is a token and the founders. */
  private static final List<String> CLUSTERS =
      List.of(
          ",1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003",
          "tökén,3=[::1]:7001,1=Node-A.Example:7001,20=localhost:7001",
          "blanks,1 = a:7001, 2=b:7001 ");

  private final int level;
  private final Path home;
  private final Answers clusterIds;

  LogScenario(Build release, Path home) throws IOException {
    this.level = release.featureLevel();
    this.home = home;
    clusterIds = new Answers(home.resolve("cluster-ids.txt"));
  }

  @Override
  public void fill(Build writer, int round) throws IOException {
    CLUSTERS.forEach(cluster -> clusterIds.put(cluster, clusterId(writer, cluster)));
    run(writer, "write", log("plain"));
    assertThat(inspect("plain").segments()).hasSizeGreaterThan(3);
    List<String> contents = recordContents(writer, "plain");
    assertThat(contents)
        .filteredOn(line -> line.startsWith("entry"))
        .hasSize((15 + 16) * round + 11 + 4);
    assertThat(contents).filteredOn(line -> line.startsWith("snapshot")).hasSize(2);
    writeWithRepair(writer, home.resolve("repair-" + round));
    recordContents(writer, "repair-" + round);
    fillTombstones(writer, round);
    run(writer, "write", log("skips"));
    run(writer, DirectoryProgram.class, "unfinished", log("skips"), "" + 10 * round);
  }

  private void fillTombstones(Build writer, int round) throws IOException {
    for (int group : new int[] {20 * round - 10, 20 * round}) {
      // Starts new segments, whose heads repeat the earlier tombstones.
      run(writer, "write", log("tombstones"));
      run(writer, DirectoryProgram.class, "write", log("tombstones"), "" + group);
    }
    // Each run adds 10,000 tombstones, so the run in verify() has written round 2.
    if (round == 1) {
      assertThat(run(writer, ManyTombstonesProgram.class, log("many"))).containsExactly("0");
    } else {
      assertThat(inspect("many").segments())
          .singleElement()
          .matches(segment -> segment.bytes() == 8 * ManyTombstonesProgram.SEGMENT_BYTES);
    }
  }

  @Override
  public void verify(Build reader, int round) throws IOException {
    clusterIds.verify("cluster id on " + reader, cluster -> clusterId(reader, cluster));
    verifyContents(reader, "plain");
    if (level >= 1) {
      String name = "repair-" + round;
      verifyContents(reader, name);
      corruptAndRepair(home.resolve(name));
      verifyContents(reader, name);
      assertThat(run(reader, "boot-epoch", log(name))).containsExactly("6");
    }
    if (level >= 1) {
      int[] groups = IntStream.rangeClosed(1, 2 * round).map(i -> 10 * i).toArray();
      assertThat(run(reader, DirectoryProgram.class, "print", log("tombstones")))
          .isEqualTo(directoryContents(groups));
      assertThat(run(reader, ManyTombstonesProgram.class, log("many")))
          .containsExactly("" + 10_000 * round);
    }
    if (level >= 3) {
      int group = 10 * round;
      assertThat(run(reader, DirectoryProgram.class, "unfinished", log("skips"), "90"))
          .containsExactly(
              "group " + group + " skips -7/8/9, decided false",
              "group " + (group + 1) + " skips 4/5/6, decided true",
              "finding %s: withdrawn [%s], superseded [%s], outdated true, restoring true"
                  .formatted(group, group + 2, group + 3));
    }
  }

  @Override
  public void finishRollback() {
    assertThat(run(Build.THIS_JVM, ManyTombstonesProgram.class, log("many")))
        .containsExactly("30000");
  }

  @Override
  public void close() {
    // Each program closes its log.
  }

  private String log(String name) {
    return home.resolve(name).toString();
  }

  private LogReport inspect(String name) throws IOException {
    return new LogInspector(WalConfig.of(home.resolve(name))).inspect();
  }

  private List<String> recordContents(Build writer, String name) throws IOException {
    List<String> contents = run(writer, "print", log(name));
    Files.write(home.resolve(name + ".txt"), contents);
    return contents;
  }

  private void verifyContents(Build reader, String name) throws IOException {
    assertThat(run(reader, "print", log(name)))
        .as("the log '%s' on %s", name, reader)
        .isEqualTo(Files.readAllLines(home.resolve(name + ".txt")));
  }

  private static String clusterId(Build build, String cluster) {
    return run(build, ("cluster-id," + cluster).split(",", -1)).get(0);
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
