// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.SleepingCluster;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.release.Builds.Build;
import dev.balsa.raft.service.rewind.OfflineReplay;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A healthy team's releases, with {@code runPreviousRelease}. */
class KeptReleaseTest extends Shops {
  private Cluster cluster;

  @BeforeEach
  void create() {
    cluster = new Cluster(directory);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void deploy(Build build) throws IOException {
    cluster.deploy(() -> machine(build));
  }

  private void assertRowsOnAll(String... rows) {
    for (long id : cluster.machines.keySet()) {
      assertThat(cluster.rows(id)).as("member " + id).containsExactly(rows);
    }
  }

  @Test
  void theVersionAloneDecidesWhichJarRunsACommand() throws IOException {
    deploy(first);
    cluster.write(1, "a");
    cluster.start(3, machine(second));
    assertThat(cluster.write(3, "mixed")).isEqualTo(1);
    cluster.start(3, machine(first));
    assertThat(cluster.write(3, "rolled back")).isEqualTo(1);
    deploy(second);
    cluster.write(1, "deployed");
    cluster.raise(2);
    cluster.write(1, "raised");
    deploy(third);
    cluster.write(1, "deployed again");
    cluster.raise(3);
    cluster.write(1, "raised again");
    assertRowsOnAll(
        "a:1",
        "mixed:1",
        "rolled back:1",
        "deployed:1",
        "raised:2",
        "deployed again:2",
        "raised again:3");
    assertThat(cluster.problems()).isEmpty();
    assertThat(cluster.notices()).isEmpty();
  }

  @Test
  void theOldJarRunsTimersAndCommandsWithItsOwnContextLoader() throws IOException {
    deploy(first);
    cluster.write(1, "timer");
    deploy(second);
    ClassLoader before = Thread.currentThread().getContextClassLoader();
    cluster.write(1, "loader");
    cluster.tick(120);
    assertRowsOnAll("fired with own loader:1", "own loader:1");
    assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(before);
  }

  @Test
  void twoDeploysNeedNoRaiseBetweenThem() throws IOException {
    deploy(first);
    cluster.write(1, "a");
    deploy(second);
    Build next = withColumn(shop(3), 2).plus(builds.kept(1, second));
    cluster.start(3, machine(next));
    assertThat(cluster.write(3, "b")).isEqualTo(1);
    deploy(next);
    cluster.raise(2);
    cluster.write(1, "c");
    assertRowsOnAll("a:1", "b:1", "c:3");
  }

  @Test
  void aNewClusterNeverRunsTheKeptJar() throws IOException {
    deploy(third);
    assertThat(cluster.write(1, "a")).isEqualTo(3);
    assertThat(cluster.notices()).isEmpty();
  }

  @Test
  void aNewClusterAcceptsACorrectedMigration() throws IOException {
    deploy(shop(1).with("shop/V2.sql", "ALTER TABLE misspelled ADD COLUMN c2 INTEGER"));
    assertThat(cluster.node(1).applicationVersion()).isEqualTo(1);
    deploy(withColumn(shop(1), 2));
    cluster.write(1, "a");
    assertThat(cluster.node(1).applicationVersion()).isEqualTo(2);
  }

  @Test
  void aNewMemberReplaysNoVersionThatItHasNoCodeFor() throws IOException {
    deploy(first);
    cluster.write(1, "a");
    deploy(second);
    cluster.raise(2);
    deploy(third);
    assertThat(cluster.leader().status().firstIndex()).isEqualTo(1);
    cluster.join(machine(third));
    cluster.write(1, "b");
    assertRowsOnAll("a:1", "b:2");
    assertThat(cluster.problems()).isEmpty();
  }

  @Test
  void aForgottenRaiseIsANoticeAndNoProblem() throws IOException {
    deploy(first);
    cluster.write(1, "a");
    cluster.start(1, machine(second));
    cluster.start(2, machine(second));
    assertThat(cluster.notices()).isEmpty();
    cluster.stop(3);
    assertThat(cluster.notices()).isEmpty();

    cluster.start(3, machine(second));
    assertThat(cluster.notices()).singleElement().asString().contains("raise-version 2");
    assertThat(cluster.problems()).isEmpty();
    assertThat(versionGauge()).isEqualTo(1);
    cluster.raise(2);
    assertThat(cluster.notices()).isEmpty();
    assertThat(versionGauge()).isEqualTo(2);
  }

  private long versionGauge() {
    return SleepingCluster.gauge(cluster.node(1).host(), "application_version");
  }

  @Test
  void aProjectWithASourceCopyCanSwitch() throws IOException {
    String copy = SOURCE.formatted(1).replace("runPreviousRelease();", "");
    String machine = SOURCE.formatted(2).replace("runPreviousRelease()", "runUntil(2, new Old())");
    Build withCopy = withSchema(builds.compile(machine, copy.replace("Shop", "Old")));
    deploy(withSchema(builds.compile(copy)));
    cluster.write(1, "a");
    deploy(withCopy);
    cluster.write(1, "b");
    cluster.raise(2);
    assertThat(cluster.releaseRecord(1)).doesNotExist();

    Build switched = shop(3).plus(builds.kept(2, withCopy));
    cluster.start(3, machine(switched));
    cluster.write(3, "c");
    cluster.start(3, machine(withCopy));
    deploy(switched);
    cluster.raise(3);
    cluster.write(1, "d");
    assertRowsOnAll("a:1", "b:1", "c:2", "d:3");
  }

  private void restore(Backup backup) throws IOException {
    cluster.close();
    cluster = new Cluster(directory.resolve("restored"));
    for (long id = 1; id <= 3; id++) {
      RaftHost.builder()
          .self(id)
          .storage(Wal.in(cluster.log(id)))
          .machineDirectory(cluster.databases(id))
          .bootstrap(Members.of("1=m1", "2=m2", "3=m3"), "restore-1")
          .restore(backup);
    }
  }

  @Test
  void aRestoreAcceptsAnyBuildAndThenRemembersIt() throws IOException {
    deploy(first);
    cluster.write(1, "a");
    restore(cluster.backUp());
    deploy(shop(11));
    cluster.write(1, "b");
    assertRowsOnAll("a:1", "b:11");
    assertThatThrownBy(() -> cluster.start(3, machine(first)))
        .hasStackTraceContaining("the group runs the release " + hash(shop(11)));
  }

  @Test
  void aRestoredGroupWithoutCodeForItsVersionWaitsForTheRaise() throws IOException {
    deploy(first);
    cluster.write(1, "a");
    restore(cluster.backUp());
    deploy(third);
    deploy(third);
    assertThatThrownBy(() -> cluster.write(1, "early")).hasMessageContaining("VERSION_TOO_LOW");
    assertThat(cluster.problems())
        .singleElement()
        .satisfies(
            problem -> {
              assertThat(problem.kind()).isEqualTo(ProblemKind.GROUP_BLOCKED);
              assertThat(problem.next().text()).isEqualTo("balsa-admin raise-version 3");
            });

    cluster.raise(3);
    cluster.write(1, "b");
    assertRowsOnAll("a:1", "b:3");
    assertThat(cluster.problems()).isEmpty();
  }

  @Test
  void aRewindChecksNoHashButNeedsCodeForTheBackupsVersion() throws IOException {
    deploy(first);
    cluster.write(1, "a");
    var _ = cluster.backUp();
    cluster.write(1, "b");
    long last = cluster.await(cluster.group(1).propose("c")).index();
    cluster.tick(10);
    cluster.close();

    assertThatThrownBy(() -> rewind(machine(third), last))
        .hasStackTraceContaining("start the build that the group ran at version 1");
    assertThat(rewind(machine(shop(11)), last)).exists();
  }

  private Path rewind(TypedMachine<String, Long> machine, long before) throws IOException {
    Path output = directory.resolve("rewound.tar");
    List<Path> backups = List.of(directory.resolve("backup.tar.gz"));
    new LogInspector(cluster.log(3))
        .read(
            log ->
                new OfflineReplay(log, machine, line -> {})
                    .rewind(backups, before, output, Instant.EPOCH));
    return output;
  }
}
