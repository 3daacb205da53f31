// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static dev.balsa.examples.ledger.TestMember.definite;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.ledger.Accounts.Result;
import dev.balsa.examples.ledger.OldCatalog.Change;
import dev.balsa.examples.ledger.OldCatalog.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Directories in the old layout. {@code LedgerScenario} opens the real release's data. */
@Tag("slow")
class MigrationTest {
  @TempDir Path root;
  private Members peers;

  private RaftHost host(long id) throws IOException {
    return TestMember.host(id, peers, root).transport(TestMember.transport(id, peers)).start();
  }

  /** Shards 1 and 2 are live. Shard 3 is deleted, but the host has not acted on that. */
  private static void fill(List<RaftHost> hosts) throws IOException {
    List<RaftNode<Applied<Status>>> catalogs = new ArrayList<>();
    for (RaftHost host : hosts) {
      catalogs.add(host.group(OldCatalog.GROUP, new OldCatalog((id, status) -> {})));
    }
    TypedClient<Change, Status> catalog = TypedClient.of(Change.CODEC, catalogs.get(0));
    for (long id = 1; id <= 3; id++) {
      catalog.proposeOnce("create " + id, new Change(id, true)).join();
      List<RaftNode<Applied<Result>>> nodes = new ArrayList<>();
      for (RaftHost host : hosts) {
        nodes.add(host.group(id, new Accounts()));
      }
      TypedClient.of(Command.CODEC, nodes.get(0))
          .proposeOnce("a", new Command.Deposit("alice", 5))
          .join();
    }
    catalog.proposeOnce("delete", new Change(3, false)).join();
  }

  private static void assertWhole(TestMember member) throws Exception {
    assertThat(definite(() -> member.send("PUT", "/shards/3"))).startsWith("410");
    assertThat(definite(() -> member.send("GET", "/shards/3"))).startsWith("410");
    assertThat(definite(() -> member.send("GET", "/shards/4"))).startsWith("404");
    assertThat(definite(() -> member.send("GET", "/shards"))).isEqualTo("200 {'shards':[1,2]}");
    for (long id : List.of(1L, 2L)) {
      assertThat(definite(() -> member.deposit(id, "a", 5)))
          .startsWith("200 {'balance':5,")
          .endsWith("'duplicate':true}");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void importsBalancesKeysAndDeletedIds(boolean wasInterrupted) throws Exception {
    peers = TestMember.onFreePorts(1);
    try (RaftHost old = host(1)) {
      fill(List.of(old));
    }
    if (wasInterrupted) {
      try (RaftHost host = host(1)) {
        var shards = Shards.on(host, Command.CODEC, id -> new Accounts()).start();
        shards.adopt(1, Set.of(1L)).join();
        shards.create(20_003, Set.of(1L)).join(); // half of a tombstone
      }
    }

    for (int start = 0; start < 2; start++) {
      try (TestMember member = new TestMember(1, peers, root)) {
        assertWhole(member);
        assertThat(member.ledger.shards.list().join()).hasSize(2);
      }
    }
  }

  @Test
  void anUpgradedMinorityVotesAndServesButCreationWaitsForAll() throws Exception {
    peers = TestMember.onFreePorts(3);
    try (RaftHost third = host(3)) {
      try (RaftHost first = host(1);
          RaftHost second = host(2)) {
        fill(List.of(first, second, third));
      }
      try (TestMember first = new TestMember(1, peers, root)) {
        assertThat(definite(() -> first.deposit(1, "b", 1))).startsWith("200 {'balance':6,");
        third.shutdown();
        third.terminated().join();
        try (TestMember second = new TestMember(2, peers, root)) {
          assertThat(definite(() -> second.deposit(2, "b", 1))).startsWith("200 {'balance':6,");
          assertThat(second.send("PUT", "/shards/4")).startsWith("503");
          try (TestMember last = new TestMember(3, peers, root)) {
            assertWhole(last);
            assertWhole(second);
          }
        }
      }
    }
  }
}
