// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.MemberProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each build opens the other's key-value data directory and backup, with equal contents. */
@Tag("e2e")
@Timeout(300)
class KvDataCompatibilityIT {
  private static final List<String> FLAGS = List.of("--snapshot-count=100");

  @ParameterizedTest
  @MethodSource(Build.RELEASES)
  void eachBuildOpensWhatTheOtherStored(Build release) throws IOException {
    try (Cluster cluster = Cluster.start("stored-data", 1, release.member(), FLAGS)) {
      RootSession.enableAuthentication(cluster.client(1));
      RootSession.open(cluster.client(1)).addLearner(cluster.another().peerUrl());

      fill(cluster, "released");
      List<String> upgraded = reopenWith(Build.CURRENT, cluster);
      assertThat(upgraded).filteredOn(line -> line.startsWith("lease")).hasSize(2);
      assertThat(upgraded).filteredOn(line -> line.startsWith("user")).hasSize(3);

      if (release.isCheckedInFull()) {
        fill(cluster, "current");
        List<String> rolledBack = reopenWith(release, cluster);
        assertThat(rolledBack).filteredOn(line -> line.startsWith("lease")).hasSize(4);
        assertThat(rolledBack).filteredOn(line -> line.startsWith("revision")).hasSize(29);
      }
    }
  }

  /** Stores every kind of state twice: in a snapshot, and in the log after it. */
  private static void fill(Cluster cluster, String name) {
    RootSession session = RootSession.open(cluster.client(1));
    session.fill(name + "-in-snapshot");
    long applied = session.appliedIndex();
    await(
        "a snapshot",
        () -> {
          session.delete("absent");
          return StoredLog.snapshotIndex(cluster.member(1)) >= applied;
        });
    session.fill(name + "-in-log");
  }

  /** Kills the member and gives its directory and a backup to a build. Returns the contents. */
  private static List<String> reopenWith(Build build, Cluster cluster) throws IOException {
    RootSession before = RootSession.open(cluster.client(1));
    List<String> contents = before.contents();
    List<String> membership = before.membership();
    assertThat(membership).filteredOn(line -> line.startsWith("member")).hasSize(2);
    Path backup = cluster.home().resolve("backup-for-" + build + ".db");
    before.saveBackup(backup);

    MemberProcess member = cluster.member(1);
    member.kill();
    member.use(build.member());
    // With the founding flags, the member refuses a directory whose cluster id differs from theirs.
    cluster.start(member);
    RootSession after = RootSession.open(cluster.client(1));
    assertThat(after.contents()).as("directory opened by %s", build).isEqualTo(contents);
    assertThat(after.membership()).as("members read by %s", build).isEqualTo(membership);
    assertThat(restore(build, backup)).as("backup restored by %s", build).isEqualTo(contents);
    return contents;
  }

  private static List<String> restore(Build build, Path backup) {
    try (Cluster cluster = Cluster.of("restored", 1)) {
      MemberProcess member = cluster.member(1);
      List<String> arguments = new ArrayList<>(List.of("snapshot", "restore", backup.toString()));
      cluster.flags(member).stream()
          .filter(flag -> flag.matches("--(name|data-dir|initial-cluster(-token)?)=.*"))
          .forEach(arguments::add);
      build.run(arguments.toArray(String[]::new)).succeeds();
      member.use(build.member());
      cluster.start(member);
      return RootSession.open(cluster.client(1)).contents();
    }
  }
}
