// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.disks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs each operation with little free space. It must succeed, or name the disk and succeed once
 * there is space. Arguments: an empty directory, and a pattern for the runs' names.
 */
public final class SmallDisks {
  private static final int ROWS = 24_000;
  private static final int BATCH = 1000;
  private static final double[] FREE_DATABASES = {0, 0.5, 1.25, 2.25, 3};

  private enum Operation {
    WRITES,
    LARGE_DELETE,
    MIGRATION,
    STATE_CHECK,
    BACKUP,
    RESTORE,
    CATCH_UP,
    LEADERS_CHECKPOINT
  }

  private interface Attempt {
    void run() throws Exception;
  }

  private final MountedCluster cluster;
  private final long freeBytes;
  private String outcome = "fits";

  /** The rows whose commands have been answered. They are never sent again. */
  private int answered;

  private SmallDisks(MountedCluster cluster, double free) {
    this.cluster = cluster;
    this.freeBytes = (long) (free * ROWS * Rows.ROW_BYTES);
  }

  public static void main(String[] arguments) {
    boolean hasPassed = true;
    for (String database : List.of("sqlite", "rocksdb")) {
      for (Operation operation : Operation.values()) {
        for (double free : FREE_DATABASES) {
          String name = database + " " + operation + " with " + free + " databases free";
          if (!Pattern.compile(arguments[1]).matcher(name).find()) {
            continue;
          }
          int size = operation.compareTo(Operation.CATCH_UP) < 0 ? 1 : 3;
          try (var cluster =
              new MountedCluster(Path.of(arguments[0]), database.equals("sqlite"), size)) {
            System.out.println(name + ": " + new SmallDisks(cluster, free).run(operation));
          } catch (Exception | AssertionError e) {
            hasPassed = false;
            System.out.println(name + ": FAILED: " + e);
          }
        }
      }
    }
    System.exit(hasPassed ? 0 : 1);
  }

  private String run(Operation operation) throws Exception {
    addUpTo(ROWS);
    // After a restart, SQLite has no WAL whose space it could reuse.
    cluster.stop(1);
    cluster.supportedVersion = operation == Operation.MIGRATION ? 2 : 1;
    cluster.start(1);
    awaitRows(1);
    RaftNode<?> node = cluster.group(1).node();
    switch (operation) {
      case WRITES -> expectStatus(() -> addUpTo(ROWS * 3 / 2), 1);
      case LARGE_DELETE -> {
        answered = ROWS / 3;
        expectStatus(
            () -> cluster.group(1).execute(new Rows.Change(answered, ROWS, true)).join(), 1);
      }
      case MIGRATION -> expectStatus(() -> node.raiseApplicationVersion(2).join(), 1);
      case STATE_CHECK -> expectStatus(() -> node.checkState().join(), 1);
      case BACKUP -> expectError(this::backUp);
      case RESTORE -> restore();
      case CATCH_UP -> catchUp(3);
      case LEADERS_CHECKPOINT -> catchUp(1, 2);
    }
    awaitRows(1);
    Waits.awaitAsserted(() -> assertThat(cluster.problems()).isEmpty());
    Waits.awaitAsserted(() -> assertThat(cluster.temporaryFiles()).isEmpty());
    assertThat(cluster.group(1).node().applicationVersion()).isEqualTo(cluster.supportedVersion);
    return outcome;
  }

  private void addUpTo(int rows) {
    for (; answered < rows; answered += BATCH) {
      cluster.group(1).execute(new Rows.Change(answered, answered + BATCH, false)).join();
    }
  }

  private void awaitRows(int id) {
    assertThat(Waits.awaitSuccess(() -> cluster.count(id), failure -> true)).isEqualTo(answered);
  }

  private void backUp() throws IOException {
    try (BackupWriter writer = BackupWriter.to(cluster.home.resolve("backup.tar"))) {
      cluster.group(1).node().backup(writer);
    }
  }

  private void restore() throws Exception {
    backUp();
    cluster.stop(1);
    cluster.erase(1);
    expectError(
        () ->
            cluster.start(
                1,
                "--restore-from=" + cluster.home.resolve("backup.tar"),
                "--cluster-token=restore-1"));
  }

  private void catchUp(int... small) throws Exception {
    awaitRows(3);
    cluster.stop(3);
    // The leader keeps entries for a member that it has heard lately.
    Waits.await(
        () ->
            Stream.of(1, 2)
                .flatMap(id -> cluster.group(id).node().status().progress().stream())
                .anyMatch(peer -> !peer.active()));
    for (int id = 1; id <= 2; id++) {
      cluster.group(id).node().takeSnapshot().join();
    }
    for (int i = 0; i < 20; i++) {
      cluster.group(1).execute(new Rows.Change(0, 1, false)).join();
    }
    for (int id = 1; id <= 2; id++) {
      cluster.group(id).node().takeSnapshot().join();
    }
    IntStream.of(small).forEach(id -> cluster.leaveFree(id, freeBytes));
    repeatAfterError(() -> cluster.start(3));
    expectStatus(() -> awaitRows(3));
    assertThat(cluster.group(3).node().metrics().snapshotsInstalled.value()).isPositive();
  }

  /** For what the group goes on trying. */
  private void expectStatus(Attempt attempt, int... small) throws Exception {
    IntStream.of(small).forEach(id -> cluster.leaveFree(id, freeBytes));
    // The read makes the database commit.
    FutureTask<Long> task =
        new FutureTask<>(
            () ->
                Waits.awaitSuccess(
                    () -> {
                      attempt.run();
                      return cluster.count(1);
                    },
                    failure -> true));
    new Thread(task).start();
    Waits.await("success, or a status that names the disk", () -> task.isDone() || namesDisk());
    if (task.isDone()) {
      task.get();
    }
    cluster.enlarge();
    task.get();
  }

  private boolean namesDisk() {
    List<HostReport> reports = cluster.reports();
    List<Problem> problems = Diagnosis.of(reports, List.of()).problems();
    if (Diagnosis.toleratedFailures(reports) > 0
        || problems.stream().noneMatch(each -> each.kind() == ProblemKind.DISK_FULL)) {
      return false;
    }
    outcome = problems.get(0).toString();
    return true;
  }

  /** For a call that fails, and that the operator repeats. */
  private void expectError(Attempt attempt) throws Exception {
    cluster.leaveFree(1, freeBytes);
    repeatAfterError(attempt);
    cluster.enlarge();
  }

  private void repeatAfterError(Attempt attempt) throws Exception {
    try {
      attempt.run();
    } catch (IOException | RuntimeException e) {
      assertThat(e).hasMessageFindingMatch("space|full");
      // A complete copy of a backup stays, and the next start installs it.
      assertThat(cluster.temporaryFiles())
          .allMatch(file -> file.toString().matches(".*/(ready|installing)-.*"));
      outcome = e.getMessage();
      cluster.enlarge();
      Waits.awaitSuccess(
          () -> {
            attempt.run();
            return true;
          },
          failure -> true);
    }
  }
}
