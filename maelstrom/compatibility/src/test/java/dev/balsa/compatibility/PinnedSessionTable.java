// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import dev.balsa.compatibility.programs.Amount;
import dev.balsa.compatibility.programs.MemoryTotal;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** The pinned calls to full session tables, whose rules decide which commands a replay rejects. */
final class PinnedSessionTable {
  /** Holds six keys. */
  private static final SessionLimits SMALL = SessionLimits.DEFAULT.withMaxBytes(700);

  private static final int KEYS = 8;

  private final PinnedCluster cluster;

  PinnedSessionTable(PinnedCluster cluster) {
    this.cluster = cluster;
  }

  void run() throws IOException {
    RaftNode<Applied<Long>> full = addGroup(1);
    RaftNode<Applied<Long>> shared = addGroup(2);
    RaftNode<Applied<Long>> expired = addGroup(3);
    cluster.start();
    fillWithKeys("table", full, clientOf(full));
    // No release has named a caller in a log below level 3.
    if (shared.status().membership().featureLevel() >= 3) {
      Session.Owner alice = Session.Owner.of("alice", 50, true);
      fillWithKeys("share", shared, clientOf(shared).onBehalfOf(alice));
    }
    fillWithExpiredKeys(expired);
  }

  private RaftNode<Applied<Long>> addGroup(long group) throws IOException {
    RaftHost second = cluster.hosts.get(1);
    second.group(group, new MemoryTotal(), PinnedCluster.MEMBERS);
    return cluster.hosts.get(0).group(group, new MemoryTotal(), PinnedCluster.MEMBERS);
  }

  private static TypedClient<Amount, Long> clientOf(RaftNode<Applied<Long>> node) {
    return TypedClient.of(Amount.CODEC, node).withRetryTime(Duration.ZERO);
  }

  /** From level 7, sessions still work after that. */
  private void fillWithKeys(
      String name, RaftNode<Applied<Long>> node, TypedClient<Amount, Long> client) {
    cluster.step(name + " limits", clientOf(node).changeLimits(SMALL));
    for (int i = 1; i <= KEYS; i++) {
      cluster.step(name + " key " + i, client.proposeOnce("key-" + i, Amount.of(1)));
    }
    cluster
        .step(name + " open", client.openSession())
        .ifPresent(session -> cluster.step(name + " in session", session.propose(Amount.of(1))));
    cluster.step(name + " snapshot", node.takeSnapshot());
  }

  /** From level 7, the snapshot still has some rows of expired keys. */
  private void fillWithExpiredKeys(RaftNode<Applied<Long>> node) {
    TypedClient<Amount, Long> client = clientOf(node);
    SessionLimits brief = SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(24));
    cluster.step("expiry limits", client.changeLimits(brief));
    cluster.step(
        "keys that expire",
        CompletableFuture.allOf(
            IntStream.rangeClosed(1, KEYS)
                .mapToObj(i -> client.proposeOnce("key-" + i, Amount.of(1)))
                .toArray(CompletableFuture<?>[]::new)));
    cluster.passTime();
    cluster.step("limits after the expiry", client.changeLimits(SMALL));
    cluster.step("key after the expiry", client.proposeOnce("new", Amount.of(1)));
    cluster.step("snapshot after the expiry", node.takeSnapshot());
  }
}
