// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.disks;

import dev.balsa.examples.kv.e2e.Shell;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.waiting.Waits;
import dev.balsa.server.BalsaServer;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Members in this JVM, each on a tmpfs of its own. */
final class MountedCluster implements AutoCloseable {
  private static final long AMPLE_BYTES = 1 << 30;
  final Path home;
  private final boolean isSqlite;
  private final List<String> founders = new ArrayList<>();
  private final Map<Integer, BalsaServer<Rows.Change, Long, TypedMachine<Rows.Change, Long>>> up =
      new ConcurrentSkipListMap<>();
  int supportedVersion = 1;

  MountedCluster(Path home, boolean isSqlite, int size) throws IOException {
    this.home = home;
    this.isSqlite = isSqlite;
    Shell.run("mount", "-t", "tmpfs", "tmpfs", home.toString()).succeeds();
    for (int id = 1; id <= size; id++) {
      Shell.run("mount", "-t", "tmpfs", "tmpfs", Files.createDirectory(disk(id)).toString())
          .succeeds();
      founders.add(id + "=" + FreePorts.address());
    }
    for (int id = 1; id <= size; id++) {
      start(id);
    }
    Waits.await(() -> up.values().stream().allMatch(BalsaServer::isReady));
  }

  private Path disk(int id) {
    return home.resolve("disk-" + id);
  }

  void start(int id, String... settings) throws IOException {
    TypedMachine<Rows.Change, Long> machine =
        isSqlite ? new Rows.OnSqlite(supportedVersion) : new Rows.OnRocks(supportedVersion);
    Map<String, ?> defaults =
        Map.of(
            "id",
            id,
            "data-dir",
            disk(id).resolve("data").toString(),
            "members",
            String.join(",", founders),
            "wal.segment-bytes",
            "4MB",
            "node.trailing-entries",
            1);
    up.put(id, BalsaServer.of(machine).defaults(defaults).start(settings));
  }

  void stop(int id) {
    up.remove(id).close();
  }

  void erase(int id) {
    Shell.run("rm", "-r", disk(id).resolve("data").toString()).succeeds();
  }

  TypedGroup<Rows.Change, Long, TypedMachine<Rows.Change, Long>> group(int id) {
    return up.get(id).group();
  }

  long count(int id) {
    return group(id).read(machine -> ((Rows) machine).count()).join();
  }

  void leaveFree(int id, long bytes) {
    File disk = disk(id).toFile();
    // A size of 0 means no limit. The call fails if a file has grown meanwhile.
    Waits.awaitAsserted(
        () ->
            Shell.run(
                    "mount",
                    "-o",
                    "remount,size="
                        + Math.max(1, disk.getTotalSpace() - disk.getUsableSpace() + bytes),
                    disk.toString())
                .succeeds());
  }

  void enlarge() {
    for (int id = 1; id <= founders.size(); id++) {
      leaveFree(id, AMPLE_BYTES);
    }
  }

  List<HostReport> reports() {
    return up.keySet().stream().map(id -> HostReport.of(group(id).node())).toList();
  }

  List<Problem> problems() {
    return Diagnosis.of(reports(), List.of()).problems();
  }

  List<Path> temporaryFiles() throws IOException {
    Pattern temporary =
        Pattern.compile(
            "/(checkpoints|previous|(staging|ready|installing|installed)-\\d+)/|(machines|backup).*\\.(part|tmp|next)$");
    try (Stream<Path> files = Files.walk(home)) {
      return files
          .filter(file -> temporary.matcher(home.relativize(file).toString()).find())
          .toList();
    } catch (UncheckedIOException deletedMeanwhile) {
      return temporaryFiles();
    }
  }

  @Override
  public void close() {
    up.values().forEach(BalsaServer::close);
    Shell.run("umount", "--lazy", home.toString()).succeeds();
  }
}
