// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** How followers learn of commits from their leader. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class CommitNoticeTest {
  private final TestCluster cluster;
  private final List<Heartbeat> notices = new ArrayList<>();
  private TestMember leader;

  CommitNoticeTest(boolean applyOnLoop) {
    cluster = new TestCluster(3, 1, options -> options.applyOnLoop(applyOnLoop));
  }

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
  void aCommitIsNotAnnouncedWhileTheNextIsInFlightUnlessThatTakesAHeartbeatInterval() {
    long first = leader.status().last().index() + 1;
    cluster.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof AppendEntriesResponse answer && answer.index() > first)) {
            delivery.run();
          }
        });
    CompletableFuture<Integer> committed = proposeInTurn(leader, 1);
    leader.turn();
    cluster.network.deliverAll();
    cluster.all().forEach(TestMember::turn);
    var _ = proposeInTurn(leader, 1);
    leader.turn();
    cluster.settle();

    assertThat(committed).isCompleted();
    assertThat(cluster.other(leader).status().appliedIndex()).isEqualTo(first - 1);
    cluster.tick(1);
    assertThat(cluster.other(leader).status().appliedIndex()).isEqualTo(first);
  }

  @Test
  void forwardedCommandsCompleteWithoutWaitingForAHeartbeat() {
    CompletableFuture<Integer> forwarded = proposeInTurn(cluster.other(leader), 10);
    CompletableFuture<Integer> local = proposeInTurn(leader, 3);
    cluster.settle();

    assertThat(local).isCompleted();
    assertThat(forwarded).isCompletedWithValue(13);
  }

  @Test
  void aFollowersClientsDoNotWaitForTheLeadersStateMachine() {
    leader.held.add("apply");
    TestMember follower = cluster.other(leader);
    CompletableFuture<Integer> forwarded = proposeInTurn(follower, 3);
    cluster.settle();
    assertThat(forwarded).isCompletedWithValue(3);

    var _ = proposeInTurn(leader, 1);
    cluster.settle();
    CompletableFuture<Long> read = follower.node().readIndex();
    cluster.settle();
    assertThat(read).isCompletedWithValue(leader.status().last().index());
  }

  @Test
  void aStuckStateMachineDelaysFollowersUntilTheNextHeartbeatAtMost() {
    leader.held.add("apply");
    var _ = proposeInTurn(leader, 1);
    cluster.settle();
    cluster.tick(1);
    assertThat(cluster.other(leader).status().appliedIndex())
        .isEqualTo(leader.status().last().index());
  }
}
