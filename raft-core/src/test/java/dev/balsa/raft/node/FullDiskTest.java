// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Disks without room, and disks that do not answer: the host goes on, and says what it can. */
class FullDiskTest {
  private final TestCluster cluster = TestCluster.ofThree();

  @Test
  @Tag("W16")
  void aMemberAloneTakesNothingWithoutRoomAndGoesOnWithIt() {
    TestCluster alone = new TestCluster(1, 1, options -> {});
    TestMember member = alone.leader();
    member.disk.fillUp();
    // What is under way can still be written; after that write the member knows.
    CompletableFuture<Integer> last = member.node().propose(Tally.command("last"));
    alone.settle();
    assertThat(last).isCompletedWithValue(1);
    CompletableFuture<Integer> refused = member.node().propose(Tally.command("refused"));
    alone.settle();
    assertThat(OutcomeTest.refusal(refused)).isEqualTo(Refusal.Reason.STORAGE_FULL);
    // It still leads, and reads are served.
    CompletableFuture<Long> read = member.node().readIndex();
    alone.tick(40);
    assertThat(read).isCompleted();
    assertThat(member.status().role()).isEqualTo(RoleType.LEADER);
    CompletableFuture<Integer> still = member.node().propose(Tally.command("still"));
    alone.settle();
    assertThat(OutcomeTest.refusal(still)).isEqualTo(Refusal.Reason.STORAGE_FULL);
    // It looks for room by itself.
    member.disk.makeRoom();
    alone.tick(11);
    CompletableFuture<Integer> again = member.node().propose(Tally.command("again"));
    alone.settle();
    assertThat(again).isCompletedWithValue(2);
    assertThat(member.machine().commands()).containsExactly("last", "again");
  }

  /** What the log holds above the last one may be what fills the disk. */
  @Test
  @Tag("W16")
  void aMemberWithoutRoomTakesASnapshotUnlessItIsNeverTo() {
    for (long every : new long[] {0, 1000}) {
      TestCluster alone = new TestCluster(1, 1, options -> options.snapshotEvery(every));
      TestMember member = alone.leader();
      member.disk.fillUp();
      member.node().propose(Tally.command("last"));
      alone.settle();
      long index = member.status().snapshotIndex();
      assertThat(index).isEqualTo(every == 0 ? 0 : member.status().appliedIndex());
    }
  }

  /** A large state is else not written anew for a few small commands; but these fill the disk. */
  @Test
  @Tag("W16")
  void howeverLittleWasWrittenSinceTheLastOne() {
    TestCluster alone = new TestCluster(1, 1, options -> {});
    TestMember member = alone.leader();
    member.node().propose(Tally.command("large".repeat(1 << 19)));
    alone.settle();
    member.node().takeSnapshot();
    alone.settle();
    assertThat(member.taken).hasSize(1);
    member.disk.fillUp();
    member.node().propose(Tally.command("last"));
    alone.settle();
    assertThat(member.taken).hasSize(2);
  }

  /** Nothing is applied there any more that would make one due. */
  @Test
  @Tag("W16")
  void groupsAtRestTakeTheirsAsWell() {
    TestCluster alone = new TestCluster(1, 2, options -> {});
    TestMember member = alone.leader();
    alone.tickUntil(() -> member.leads(2));
    member.nodes.get(2L).propose(Tally.command("long ago"));
    alone.tick(5);
    member.disk.fillUp();
    member.node().propose(Tally.command("last"));
    alone.settle();
    assertThat(member.nodes.get(2L).status().snapshotIndex()).isPositive();
  }

  /** What has no room now may have some later, and nothing else would make room for the log. */
  @Test
  @Tag("W16")
  void aSnapshotThatDidNotFitIsTriedAgain() {
    TestCluster alone = new TestCluster(1, 1, options -> {});
    TestMember member = alone.leader();
    member.disk.snapshots().failCommits(new IOException("No space left on device"));
    member.disk.fillUp();
    member.node().propose(Tally.command("last"));
    alone.tick(30);
    assertThat(member.taken).isEmpty();
    member.disk.snapshots().failCommits(null);
    alone.tick(11);
    assertThat(member.taken).hasSize(1);
    alone.tick(50);
    assertThat(member.taken).as("nothing new to be written").hasSize(1);
  }

  @Test
  @Tag("W16")
  void aLeaderWithoutRoomHandsOverToOneThatHasSome() {
    TestMember leader = cluster.leader();
    leader.disk.fillUp();
    leader.node().propose(Tally.command("last"));
    cluster.tickUntil(() -> cluster.leader() != leader);
    TestMember next = cluster.leader();
    CompletableFuture<Integer> more = next.node().propose(Tally.command("more"));
    cluster.tickUntilDone(more);
    assertThat(more).isCompletedWithValue(2);
  }

  /** Each heartbeat asks once more for what it still owes; one answer is enough. */
  @Test
  void aFollowerWhoseDiskHangsGathersNoAnswers() {
    TestMember follower = cluster.follower();
    follower.held.add("log");
    cluster.leader().node().propose(Tally.command("a"));
    cluster.tick(200);
    long before = follower.host.metrics().messagesSentAfterPersist.value();
    follower.held.clear();
    cluster.settle();
    assertThat(follower.host.metrics().messagesSentAfterPersist.value() - before).isBetween(1L, 5L);
    assertThat(follower.machine().commands()).containsExactly("a");
  }

  /**
   * The disk answers nothing any more, and the thread that waits for it is stuck: the leader hands
   * over, what it was asked ends, and the host stops as soon as the disk lets go.
   */
  @Test
  @Tag("R-76")
  @Tag("W29")
  void aLeaderWhoseDiskStallsLeadsNoMoreAndWhatItWasAskedEnds() {
    TestMember leader = cluster.leader();
    cluster.tick(20);
    leader.held.add("log");
    List<CompletableFuture<Integer>> asked = new ArrayList<>();
    asked.add(leader.node().propose(Tally.command("a")));
    cluster.tickUntil(() -> leader.status().role() != RoleType.LEADER);
    assertThat(cluster.leader()).isNotSameAs(leader);
    asked.add(leader.node().propose(Tally.command("b")));
    cluster.tick(80);
    for (CompletableFuture<Integer> each : asked) {
      assertThat(each).isDone();
      if (each.isCompletedExceptionally()) {
        assertThat(OutcomeTest.failure(each)).isInstanceOf(RaftException.class);
      }
    }
    // Nobody waits for the disk but the log worker.
    CompletableFuture<Integer> elsewhere =
        cluster.leader().node().propose(Tally.command("elsewhere"));
    cluster.settle();
    assertThat(elsewhere).isCompleted();
    leader.node().close();
    cluster.tick(20);
    CompletableFuture<Integer> late = leader.node().propose(Tally.command("late"));
    assertThat(OutcomeTest.refusal(late)).isEqualTo(Refusal.Reason.STOPPED);
    assertThat(leader.host.terminated()).isNotDone();
    leader.held.clear();
    cluster.tickUntilDone(leader.host.terminated());
    assertThat(leader.host.terminated()).isCompleted();
  }
}
