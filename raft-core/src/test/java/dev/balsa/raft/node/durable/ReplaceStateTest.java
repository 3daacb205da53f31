// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.node.impl.RunningNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The operator replaces one replica's state by a peer's. */
class ReplaceStateTest {
  @TempDir Path root;
  private DurableCluster cluster;

  private void startDurable(int size) throws IOException {
    cluster = new DurableCluster(root, size).start(FileTally::new);
    cluster.write(3);
    cluster.tick(2);
  }

  private Throwable failureOf(CompletableFuture<?> future) {
    return cluster.await(future.handle((value, failure) -> failure));
  }

  private void awaitReplaced(Peer peer) {
    cluster.tickUntil(() -> !peer.node.condition().isRestoring() && peer.node.repairs().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oddLeaderIsReplacedAndItsDatabaseKept(boolean restarts) throws IOException {
    startDurable(3);
    Peer odd = cluster.leader();
    odd.machine.commands.set(1, "edited");
    odd.compact();
    List<Peer> others =
        LongStream.rangeClosed(1, 3).filter(id -> id != odd.id).mapToObj(cluster::peer).toList();
    others.forEach(peer -> peer.held.add("snapshot"));
    cluster.await(odd.node.replaceState());
    if (restarts) {
      odd.crash();
      odd.start();
    }
    assertThat(odd.node.condition().isRestoring()).isTrue();
    assertThat(RunningNode.of(odd.node).isCorrupt()).isFalse();
    others.forEach(peer -> peer.held.clear());
    awaitReplaced(odd);
    cluster.write(1);
    cluster.awaitCaughtUp(odd);
    assertThat(odd.commandsIn("kept-1")).hasSize(3).contains("edited");

    odd.crash();
    odd.start();
    cluster.awaitCaughtUp(odd);
    assertThat(odd.machine.calls).doesNotContain("install");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oddStateInMemoryIsReplacedAndItsSnapshotKept(boolean restarts) throws IOException {
    List<Tally> machines = new ArrayList<>(List.of(new Tally(), new Tally(), new Tally()));
    cluster = new DurableCluster(root, 3).start(List.copyOf(machines).iterator()::next);
    cluster.write(3);
    cluster.tick(2);
    Peer odd = cluster.follower();
    Tally state = machines.get((int) odd.id - 1);
    state.commands().set(1, "edited");
    odd.compact();
    cluster.leader().held.add("snapshot");
    cluster.await(odd.node.replaceState());
    if (restarts) {
      odd.crash();
      state = new Tally();
      odd.start(state);
    }
    cluster.leader().held.clear();
    awaitReplaced(odd);
    assertThat(state.commands()).isEqualTo(cluster.expected);
    assertThat(odd.disk.snapshots().countSetAside()).isOne();

    odd.crash();
    Tally restarted = new Tally();
    odd.start(restarted);
    assertThat(restarted.commands()).isEqualTo(cluster.expected);
  }

  @Test
  void replicaThatHasFailedIsReplacedAtItsNextStart() throws IOException {
    startDurable(3);
    Peer failed = cluster.follower();
    failed.compact();
    // Keeps the host running without group 1.
    cluster.await(failed.host.joinAsync(2, new Tally(), cluster.first()));
    failed.machine.failures.put("apply", new IOException("only here"));
    cluster.write(1);
    cluster.tickUntil(() -> failed.node.state() == NodeState.FAILED);
    cluster.await(failed.node.replaceState());
    failed.machine = new FileTally();
    failed.node = cluster.await(failed.host.groupAsync(1, failed.machine, cluster.first()));
    awaitReplaced(failed);
    cluster.awaitCaughtUp(failed);
    assertThat(failed.machine.applied).isZero();
    assertThat(failed.commandsIn("kept-1")).hasSize(3);
  }

  @Test
  void soleVoterIsRefused() throws IOException {
    startDurable(1);
    assertThat(failureOf(cluster.leader().node.replaceState()))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("no other voter");
    cluster.write(1);
  }

  @Test
  void memberWithoutAPeerThatAnswersIsRefused() throws IOException {
    startDurable(3);
    Peer alone = cluster.follower();
    cluster.isolate(alone.id);
    assertThat(failureOf(alone.node.replaceState()))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("Nothing was changed");
    assertThat(alone.node.condition().isRestoring()).isFalse();
    assertThat(alone.files()).containsExactly("identity");
  }

  @Test
  void membersThatAreAllAskedAtOnceDoNotLoseTheState() throws IOException {
    startDurable(3);
    List<Peer> all = LongStream.rangeClosed(1, 3).mapToObj(cluster::peer).toList();
    List<CompletableFuture<Void>> asks =
        all.stream().map(peer -> peer.node.replaceState()).toList();
    asks.forEach(this::failureOf);
    all.forEach(this::awaitReplaced);
    cluster.write(1);
    all.forEach(cluster::awaitCaughtUp);
  }
}
