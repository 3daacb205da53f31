// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.rawnode.Reply.Outcome;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.ForwardState;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a follower answers its clients, given the leader's answer or a full inbox. */
class RequestsTest {
  private final CompletableFuture<Reply> reply = new CompletableFuture<>();
  private SimulatedCluster.Host follower;
  private Requests requests;
  private RequestId first;

  @BeforeEach
  void electALeader() {
    SimulatedCluster cluster = new SimulatedCluster(new Random(1));
    cluster.isLossy = false;
    for (int step = 0; step < 300; step++) {
      cluster.step();
    }
    boolean firstLeads = cluster.hosts.get(0).replica.raft.status().role() == RoleType.LEADER;
    follower = cluster.hosts.get(firstLeads ? 1 : 0);
    requests = follower.replica.requests;
    first = new RequestId(follower.wal.identity().bootEpoch(), 1);
  }

  @ParameterizedTest
  @CsvSource({
    "NOT_LEADER, UNKNOWN",
    "NO_LEADER, UNKNOWN",
    "LEADER_CHANGED, UNKNOWN",
    "TRANSFERRING, REFUSED",
    "TOO_MANY_UNCOMMITTED, REFUSED",
    "TOO_LARGE, INVALID"
  })
  void refusedForwardIsUnknownIfItMayHaveBeenADuplicate(Refusal.Reason reason, Outcome outcome) {
    requests.write(Store.put("k", "v", null), reply);
    requests.onForwarded(new ForwardState(first, 1, ProposeResult.refused(new Refusal(reason, 0))));

    assertThat(reply).isCompletedWithValueMatching(answer -> answer.outcome() == outcome);
  }

  @Test
  void entryOfAnotherTermDoesNotAcknowledgeAWrite() {
    requests.write(Store.put("k", "v", null), reply);
    requests.onForwarded(new ForwardState(first, 1, ProposeResult.accepted(new EntryId(1, 9))));
    requests.onApplied(new EntryId(2, 9), Reply.OK);

    assertThat(reply).isNotDone();
  }

  @Test
  void readWaitsUntilItsIndexIsApplied() {
    Store store = new Store();
    requests.read("k", reply);
    requests.onReadIndex(new ReadState(first, 9, null));
    requests.runReads(store, 8);
    assertThat(reply).isNotDone();

    store.apply(Store.put("k", "v", null));
    requests.runReads(store, 9);
    assertThat(reply).isCompletedWithValue(new Reply(Outcome.OK, "v"));
  }

  @Test
  void loopRefusesMoreBytesThanItsInboxHolds() {
    EventLoop loop = new EventLoop(follower.replica, follower.wal.snapshots());
    int half = EventLoop.MAX_INBOX_BYTES / 2;

    assertThat(loop.call(half, (replica, answer) -> {})).isNotDone();
    assertThat(loop.call(half, (replica, answer) -> {}))
        .isCompletedWithValue(Reply.overloaded("67108864 queued bytes"));
  }

  @Test
  void loopRefusesMoreOpenRequestsThanItsLimit() {
    EventLoop loop = new EventLoop(follower.replica, follower.wal.snapshots());
    for (int i = 0; i < EventLoop.MAX_REQUESTS; i++) {
      assertThat(loop.call(0, (replica, answer) -> {})).isNotDone();
    }

    assertThat(loop.call(0, (replica, answer) -> {}))
        .isCompletedWithValue(Reply.overloaded("1024 open requests"));
  }
}
