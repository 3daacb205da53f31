// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static dev.balsa.examples.ledger.TestMember.definite;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.shard.Shards;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts, a member that was down, and a lost quorum. */
@Tag("slow")
@Tag("always")
class ThreeMembersTest {
  @TempDir Path root;
  private Members peers;
  private final TestMember[] members = new TestMember[4];

  @BeforeEach
  void startWithTwoShards() throws Exception {
    peers = TestMember.onFreePorts(3);
    start(1, 2, 3);
    definite(() -> members[1].send("PUT", "/shards/1"));
    definite(() -> members[1].send("PUT", "/shards/2"));
    definite(() -> members[3].deposit(1, "a", 5));
    definite(() -> members[3].deposit(2, "a", 5));
  }

  @AfterEach
  void stopAll() {
    Arrays.stream(members).filter(Objects::nonNull).forEach(TestMember::close);
  }

  private void start(int... ids) throws Exception {
    for (int id : ids) {
      members[id] = new TestMember(id, peers, root);
    }
  }

  private void stop(int... ids) {
    for (int id : ids) {
      members[id].close();
      members[id] = null;
    }
  }

  private void assertHasOnly(int id, long shard, long balance, long... deleted) throws Exception {
    TestMember member = members[id];
    assertThat(definite(() -> member.send("GET", "/shards")))
        .isEqualTo("200 {'shards':[" + shard + "]}");
    assertThat(definite(() -> member.send("GET", "/shards/" + shard + "/accounts/alice")))
        .isEqualTo("200 {'balance':" + balance + "}");
    for (long gone : deleted) {
      await(() -> member.ledger.host.isDeleted(gone));
      member.ledger.host.stopGroup(gone).join(); // runs after the deletion
      assertThat(member.ledger.host.isDeleted(gone)).isTrue();
      assertThat(root.resolve("member-" + id + "/shards/group-" + gone)).doesNotExist();
    }
  }

  @Test
  void aReplayedCatalogDoesNotBringBackADeletedShard() throws Exception {
    definite(() -> members[1].send("DELETE", "/shards/2"));
    assertHasOnly(3, 1, 5, 2);
    stop(1, 2, 3);
    start(1, 2, 3);

    for (int id = 1; id <= 3; id++) {
      assertHasOnly(id, 1, 5, 2);
    }
    assertThat(definite(() -> members[2].deposit(1, "a", 5))).endsWith("'duplicate':true}");
  }

  @Test
  void aMemberThatWasDownFollowsTheCatalogFromASnapshot() throws Exception {
    stop(3);
    for (String change : "PUT 3,PUT 4,DELETE 1,DELETE 2,DELETE 3".split(",", -1)) {
      String[] words = change.split(" ", -1);
      definite(() -> members[1].send(words[0], "/shards/" + words[1]));
    }
    for (int i = 0; i < 30; i++) {
      String key = "key-" + i;
      definite(() -> members[1].deposit(4, key, 1));
    }
    for (int id = 1; id <= 2; id++) {
      TestMember member = members[id];
      assertHasOnly(id, 4, 30, 1, 2, 3);
      for (long group : new long[] {Shards.CATALOG_GROUP, 4}) {
        member.ledger.host.find(group).orElseThrow().takeSnapshot().join();
      }
    }
    start(3);

    assertHasOnly(3, 4, 30, 1, 2, 3);
    System.gc(); // Micrometer refers to a counter weakly, and reports 0 once it is collected
    assertThat(members[3].send("GET", "/metrics"))
        .containsPattern("\nbalsa_transport_snapshot_bytes_received_total [1-9]")
        .containsPattern("\nbalsa_snapshots_installed_total [2-9]");
    assertThat(definite(() -> members[3].deposit(4, "key-0", 1))).endsWith("'duplicate':true}");
  }

  @Test
  void withoutAQuorumOnlyReadsAtAnIndexSucceed() throws Exception {
    String index =
        definite(() -> members[1].deposit(1, "b", 2)).replaceAll(".*'index':([0-9]+).*", "$1");
    String read = "/shards/1/accounts/alice?index=" + index;
    assertThat(definite(() -> members[2].send("GET", read))).isEqualTo("200 {'balance':7}");
    stop(1, 3);

    assertThat(members[2].send("GET", read)).isEqualTo("200 {'balance':7}");
    assertThat(members[2].deposit(1, "c", 1)).startsWith("503").contains("was not applied");
  }
}
