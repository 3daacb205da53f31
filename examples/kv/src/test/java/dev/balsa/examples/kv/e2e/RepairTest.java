// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.launcher.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Real processes repair real files with their usual flags, each within one start. */
@Tag("e2e")
@Timeout(300)
class RepairTest {
  private static Cluster cluster;
  private static String memberList;

  @BeforeAll
  static void start() {
    // Without the scrub, corruption is found only where a test expects it.
    cluster =
        Cluster.start(
            "repair",
            3,
            Cluster.program(),
            List.of(
                "--snapshot-count=60",
                "--snapshot-catchup-entries=5",
                "--scrub-bytes-per-second=0",
                "--corrupt-check-time=0"));
    memberList =
        awaitNonNull(
            "all members have started",
            () -> {
              String list = memberList();
              return list.contains("unstarted") ? null : list;
            });
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static String memberList() {
    return Shell.etcdctl(cluster.endpoints(), "member", "list").succeeds().out();
  }

  @AfterEach
  void allVoteUnderTheirIdsNamesAndUrls() {
    // This also waits until no member is a learner.
    cluster.awaitServing();
    assertThat(memberList()).isEqualTo(memberList);
  }

  /** Writes until every member has a newer snapshot. */
  private static void snapshotAll() {
    Client client = cluster.client(cluster.awaitLeader());
    client.put("filler", "x");
    long applied = Cluster.status(cluster.awaitLeader()).getRaftAppliedIndex();
    for (MemberProcess member : cluster.members()) {
      while (StoredLog.snapshotIndex(member) < applied) {
        client.put("filler", "x");
      }
    }
  }

  @Test
  void membersWithDifferentCorruptEntriesRepairEachOther() throws IOException {
    Client client = cluster.client(cluster.awaitLeader());
    cluster.members().forEach(each -> client.put("old/" + each.name(), "old of " + each.name()));
    snapshotAll();
    cluster.members().forEach(each -> client.put("new/" + each.name(), "new of " + each.name()));
    client.put("last", "so that no corrupt entry looks like a torn write");
    cluster.awaitServing();
    cluster.members().forEach(MemberProcess::kill);
    for (MemberProcess member : cluster.members()) {
      StoredLog.flip(member.dataDirectory(), ".wal", "old of " + member.name());
      StoredLog.flip(member.dataDirectory(), ".wal", "new of " + member.name());
    }

    cluster.startAll();
    cluster.awaitServing();
    for (MemberProcess member : cluster.members()) {
      for (MemberProcess each : cluster.members()) {
        assertThat(cluster.client(member).get("old/" + each.name()))
            .isEqualTo("old of " + each.name());
        assertThat(cluster.client(member).get("new/" + each.name()))
            .isEqualTo("new of " + each.name());
      }
      await("a report", () -> member.log().contains("repaired: "));
    }
  }

  @Test
  void membersThatEachLostOtherSectorsRepairEachOther() throws IOException {
    snapshotAll();
    Client client = cluster.client(cluster.awaitLeader());
    for (MemberProcess member : cluster.members()) {
      client.put("sector/" + member.name(), "sector of " + member.name());
      client.put("between", "keeps the holes apart");
      // A linearizable read on each, so that no member writes two of these in one batch.
      cluster.members().forEach(each -> cluster.client(each).get("between"));
    }
    cluster.members().forEach(MemberProcess::kill);
    for (MemberProcess member : cluster.members()) {
      StoredLog.zeroSectors(member.dataDirectory(), "sector of " + member.name(), 1);
    }
    cluster.startAll();
    cluster.awaitServing();
    for (MemberProcess member : cluster.members()) {
      for (MemberProcess each : cluster.members()) {
        assertThat(cluster.client(member).get("sector/" + each.name()))
            .isEqualTo("sector of " + each.name());
      }
    }
  }

  @Test
  void anEmptiedMemberCatchesUpAlthoughTheLeadersSnapshotIsCorrupt() throws IOException {
    cluster.client(1).put("in the snapshot", "a value to corrupt");
    snapshotAll();
    MemberProcess leader = cluster.awaitLeader();
    MemberProcess emptied = cluster.othersThan(leader).get(0);
    emptied.kill();
    Cluster.deleteTree(emptied.dataDirectory());
    int said = leader.log().length();
    StoredLog.flip(leader.dataDirectory().resolve("snapshots"), ".snap", "a value to corrupt");

    cluster.start(emptied);
    cluster.awaitServing(emptied);
    assertThat(cluster.client(emptied).get("in the snapshot")).isEqualTo("a value to corrupt");
    if (cluster.awaitLeader() == leader) {
      assertThat(leader.log().substring(said)).contains("repairing: ");
    }
  }

  @Test
  void anOlderCopyIsSetAsideWithinOneStart() throws IOException {
    MemberProcess member = cluster.othersThan(cluster.awaitLeader()).get(0);
    Path copy = cluster.home().resolve("copy");
    member.kill();
    Cluster.copyTree(member.dataDirectory(), copy);
    cluster.start(member);
    cluster.awaitServing(member);
    cluster.client(member).put("after the copy", "acknowledged");
    member.kill();
    Cluster.deleteTree(member.dataDirectory());
    Files.move(copy, member.dataDirectory());

    int said = member.log().length();
    cluster.start(member);
    cluster.awaitServing(member);
    assertThat(cluster.client(member).get("after the copy")).isEqualTo("acknowledged");
    assertThat(member.log().substring(said)).contains("restarts to repair itself");
    assertThat(member.dataDirectory()).isDirectoryContaining("glob:**/lost-*.wal.old");
  }
}
