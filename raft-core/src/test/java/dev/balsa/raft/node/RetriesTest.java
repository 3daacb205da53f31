// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystemException;
import org.junit.jupiter.api.Test;

/** A process without a file handle left: what is in the files is as good as ever. */
class RetriesTest {
  private static final IOException NO_HANDLE =
      new FileSystemException("/data/0001.wal", null, "Too many open files");

  private final TestCluster cluster =
      new TestCluster(
          3,
          1,
          options ->
              options.snapshotEvery(0).snapshotEveryBytes(1).trailingBytes(0).entryCacheBytes(500));
  private final TestMember lagging = cluster.follower();
  private final TestMember leader = cluster.leader();

  private void loseTrackOf(int commands) {
    cluster.crash(lagging.id);
    for (int i = 0; i < commands; i++) {
      leader.node().propose(Tally.command("c" + i));
      cluster.settle();
    }
  }

  @Test
  void oldEntriesAreReadWhenThereAreHandlesAgain() {
    loseTrackOf(40);
    leader.disk.failReads(NO_HANDLE);
    cluster.start(lagging.id);
    cluster.tick(20);
    assertThat(leader.node().state()).isEqualTo(NodeState.RUNNING);
    assertThat(lagging.machine().commands()).hasSizeLessThan(40);
    leader.disk.failReads(null);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 40);
  }

  @Test
  void whatLastsEndsTheGroup() {
    loseTrackOf(40);
    leader.disk.failReads(NO_HANDLE);
    cluster.start(lagging.id);
    cluster.tickUntil(() -> leader.node().state() == NodeState.FAILED);
  }

  @Test
  void whatIsDamagedEndsTheGroupAtOnce() {
    loseTrackOf(40);
    leader.disk.failReads(new IOException("entry 5 is not intact"));
    cluster.start(lagging.id);
    cluster.tick(3);
    assertThat(leader.node().state()).isEqualTo(NodeState.FAILED);
  }

  /** Segments go while somebody reads in them: what is missing there is missed by nobody. */
  @Test
  void whatWasCompactedMeanwhileNeedNotBeReadable() {
    loseTrackOf(40);
    leader.held.add("fetch");
    cluster.start(lagging.id);
    cluster.tick(20);
    leader.node().takeSnapshot();
    cluster.settle();
    assertThat(leader.status().firstIndex()).isGreaterThan(40);
    leader.disk.failReads(new IOException("entry 5 is not intact"));
    assertThat(leader.turn("fetch")).isPositive();
    leader.disk.failReads(null);
    leader.held.clear();
    cluster.tickUntil(() -> lagging.machine().commands().size() == 40);
    assertThat(leader.node().state()).isEqualTo(NodeState.RUNNING);
  }
}
