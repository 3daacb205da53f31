// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How followers learn of commits from a leader that applies on its loop. No time passes. */
class CommitNoticeTest {
  private final TestCluster cluster = new TestCluster(3, 1, options -> options.applyOnLoop(true));
  private final List<Heartbeat> notices = new ArrayList<>();
  private TestMember leader;

  @BeforeEach
  void elect() {
    leader = cluster.leader();
    cluster.tick(5);
    cluster.network.intercept(
        (message, delivery) -> {
          if (message instanceof Heartbeat heartbeat) {
            notices.add(heartbeat);
          }
          delivery.run();
        });
  }

  /** Each command is proposed when the one before it has been applied. */
  private CompletableFuture<Integer> proposeInTurn(TestMember member, int count) {
    CompletableFuture<Integer> first = member.node().propose(Tally.command("a"));
    return count == 1 ? first : first.thenCompose(done -> proposeInTurn(member, count - 1));
  }

  @Test
  void theNextAppendCarriesTheCommitIndexAndOnlyTheLastCommitIsAnnounced() {
    CompletableFuture<Integer> last = proposeInTurn(leader, 10);
    cluster.settle();

    assertThat(last).isCompletedWithValue(10);
    long index = leader.status().last().index();
    assertThat(notices).extracting(notice -> notice.commit().index()).containsExactly(index, index);
    assertThat(cluster.all()).allMatch(member -> member.status().appliedIndex() == index);
  }

  @Test
  void forwardedCommandsCompleteWithoutWaitingForAHeartbeat() {
    CompletableFuture<Integer> forwarded = proposeInTurn(cluster.other(leader), 10);
    CompletableFuture<Integer> local = proposeInTurn(leader, 3);
    cluster.settle();

    assertThat(local).isCompleted();
    assertThat(forwarded).isCompletedWithValue(13);
  }
}
