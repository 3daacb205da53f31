// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A group is recovered from a source whose log has a corrupt entry. */
class CorruptSourceTest {
  @TempDir Path root;
  private DurableCluster cluster;
  private Supplier<StateMachine<Integer>> machines = Tally::new;
  private List<Peer> all;
  private Peer source;
  private long corrupt;

  /** Of five commands, the fourth is corrupt on all members, and none has applied it. */
  private RecoveryPlan planAfterCorruption() throws IOException {
    cluster = new DurableCluster(root, 3);
    cluster.options = options -> options.repair(true);
    cluster.start(machines).write(3);
    cluster.tick(2);
    all = List.of(cluster.peer(1), cluster.peer(2), cluster.peer(3));
    source = cluster.peer(1);
    corrupt = source.node.status().last().index() + 1;
    all.forEach(peer -> peer.held.add("apply"));
    for (String command : List.of("corrupt", "later")) {
      var _ = cluster.leader().node.propose(Tally.command(command));
      cluster.tick(2);
    }
    all.forEach(Peer::crash);
    for (Peer peer : all) {
      peer.disk.corrupt(1, corrupt);
      peer.start(machines.get());
    }
    cluster.tick(80);
    return cluster.await(source.host.planRecovery(1, 1));
  }

  /** The source has stored the order, and cannot take its snapshot. */
  private void crashDuring(RecoveryPlan plan) {
    source.held.add("snapshot");
    var _ = source.host.recover(plan);
    cluster.tick(80);
    assertThat(source.node.state()).isEqualTo(NodeState.RUNNING);
    assertThat(source.node.status().last().index()).isEqualTo(corrupt + 2);
    source.crash();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void keepsTheCommandsBeforeIt(boolean isDurable, boolean crashes) throws IOException {
    machines = isDurable ? FileTally::new : Tally::new;
    RecoveryPlan plan = planAfterCorruption();
    assertThat(plan.sourceReplica().unusableEntries()).isEqualTo(2);
    if (crashes) {
      crashDuring(plan);
      source.start(machines.get());
    }
    cluster.await(cluster.peer(2).host.recover(plan));
    cluster.tick(100);

    int commands = 3;
    for (Peer peer : all) {
      assertThat(cluster.await(peer.node.propose(Tally.command("next")))).isEqualTo(++commands);
      assertThat(peer.node.repairs()).isEmpty();
      assertThat(peer.node.status().membership().voters().size()).isEqualTo(3);
    }
  }

  @Test
  void dropsNoEarlierEntryThanTheOperatorHasConfirmed() throws IOException {
    crashDuring(planAfterCorruption());
    source.disk.corrupt(1, corrupt - 1);
    source.start(machines.get());
    cluster.tick(100);

    assertThat(source.node.state()).isEqualTo(NodeState.FAILED);
    assertThat(source.node.status().last().index()).isEqualTo(corrupt + 2);
  }
}
