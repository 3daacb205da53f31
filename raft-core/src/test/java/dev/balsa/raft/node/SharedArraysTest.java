// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.node.apply.CommandBatch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Arrays that the user passes in or is handed do not alias the log. */
class SharedArraysTest {
  private final TestCluster cluster = TestCluster.ofThree();

  private void proposeFromOneBuffer(TestMember member) {
    byte[] buffer = {'A'};
    CompletableFuture<Integer> first = member.node().propose(buffer);
    buffer[0] = 'B';
    CompletableFuture<Integer> second = member.node().propose(buffer);
    cluster.settle();
    buffer[0] = 'C';
    cluster.tick(3);
    assertThat(List.of(first.join(), second.join())).containsExactly(1, 2);
    for (TestMember each : cluster.all()) {
      assertThat(each.machine().commands()).containsExactly("A", "B");
    }
  }

  @Test
  void theBufferOfAProposalMayBeReusedOnTheLeader() {
    proposeFromOneBuffer(cluster.leader());
  }

  @Test
  void theBufferOfAProposalMayBeReusedOnAFollower() {
    proposeFromOneBuffer(cluster.follower());
  }

  @Test
  void proposeNoCopyReplicatesLikePropose() {
    CompletableFuture<Integer> done = cluster.follower().node().proposeNoCopy(Tally.command("a"));
    cluster.tickUntilDone(done);
    assertThat(done).isCompletedWithValue(1);
    assertThat(cluster.leader().machine().commands()).containsExactly("a");
  }

  private static Entry command(long index) {
    return Entry.of(new EntryId(1, index), EntryType.NORMAL, new byte[] {7});
  }

  @Test
  void aStateMachineThatChangesItsCommandLeavesTheEntryIntact() {
    Entry entry = command(5);
    CommandBatch<Integer> batch = new CommandBatch<>(List.of(entry), null);
    batch.command(0)[0] = 0;
    assertThat(entry.intact()).isTrue();
    assertThat(batch.command(0)).containsExactly(7);
    assertThat(batch.commandNoCopy(0)).isSameAs(entry.data());
  }

  @Test
  void aBatchNamesTheCommandThatWasReadLast() {
    Entry noOp = Entry.noOp(new EntryId(1, 4));
    CommandBatch<Integer> batch =
        new CommandBatch<>(List.of(noOp, command(5), command(6), command(7)), null);
    assertThat(batch.describePosition()).isEqualTo("indexes 5 to 7");
    assertThat(batch.command(1)).containsExactly(7);
    assertThat(batch.describePosition()).isEqualTo("index 6 (batch 5 to 7)");
    assertThat(new CommandBatch<>(List.of(noOp, command(5)), null).describePosition())
        .isEqualTo("index 5");
  }
}
