// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A durable state machine is called by the apply, snapshot and database threads at once. */
@Timeout(120)
class DurableRaceTest {
  @TempDir private Path root;
  private final Preemption preemption = new Preemption();

  @AfterEach
  void release() {
    preemption.close();
  }

  /** Can be preempted at the end of a batch, and while a checkpoint is written. */
  private final class Machine implements DurableStateMachine<Integer> {
    final FileTally tally = new FileTally();
    volatile long lastIndex;

    @Override
    public long open(MachineContext context) throws IOException {
      return tally.open(context);
    }

    @Override
    public void apply(Batch<Integer> batch) {
      tally.apply(batch);
      lastIndex = batch.lastIndex();
      preemption.point();
    }

    @Override
    public CompletionStage<Long> flush() {
      return tally.flush();
    }

    @Override
    public Checkpoint checkpoint(Path directory) throws IOException {
      Checkpoint made = tally.checkpoint(directory);
      return new Checkpoint() {
        @Override
        public void write() {
          preemption.point();
          tally.calls.add("written");
        }

        @Override
        public void release() {
          made.release();
        }
      };
    }

    @Override
    public void install(Path directory, long index) throws IOException {
      tally.install(directory, index);
    }

    @Override
    public void close() {
      tally.close();
    }
  }

  private final List<Machine> machines = new ArrayList<>();

  private DurableCluster start() throws IOException {
    return new DurableCluster(root, 3)
        .start(
            () -> {
              machines.add(new Machine());
              return machines.get(machines.size() - 1);
            });
  }

  private Machine machineOf(DurableCluster.Peer peer) {
    return machines.get((int) peer.id - 1);
  }

  /** Keeps the cluster from running these agents, and returns what runs them until they idle. */
  private static Preemption.Action hold(DurableCluster.Peer peer, String prefix) {
    List<Agent> agents =
        peer.host.agents().stream().filter(agent -> agent.name().startsWith(prefix)).toList();
    agents.forEach(agent -> peer.held.add(agent.name()));
    return () -> {
      for (int work = 1; work > 0; ) {
        work = agents.stream().mapToInt(Agent::doWork).sum();
      }
    };
  }

  @Test
  void aFlushThatEndsDuringABatchMayReportItButCompactsOnlyWhatWasApplied() throws Exception {
    DurableCluster cluster = start();
    cluster.write(3);
    cluster.tick(5);
    DurableCluster.Peer leader = cluster.leader();
    Machine machine = machineOf(leader);
    long before = leader.node.status().appliedIndex();
    CompletableFuture<Long> flush = new CompletableFuture<>();
    machine.tally.flushResult = () -> flush;
    CompletableFuture<Long> compaction = leader.node.takeSnapshot();
    cluster.tick(1);
    Preemption.Action apply = hold(leader, "apply");
    var _ = leader.node.propose(Tally.command("late"));
    cluster.tick(1);
    preemption.runToPoint(apply);

    flush.complete(machine.lastIndex);
    cluster.tick(1);
    preemption.resume();
    leader.held.clear();

    assertThat(machine.lastIndex).isGreaterThan(before);
    assertThat(cluster.await(compaction)).isEqualTo(before);
  }

  @Test
  void aDatabaseIsNotClosedWhileItsCheckpointIsWritten() throws Exception {
    DurableCluster cluster = start();
    DurableCluster.Peer behind = cluster.leaveBehind(5);
    DurableCluster.Peer leader = cluster.leader();
    List<String> calls = machineOf(leader).tally.calls;
    Preemption.Action snapshots = hold(leader, "snapshot");
    behind.start();
    cluster.tickUntil(() -> calls.contains("checkpoint"));
    preemption.runToPoint(snapshots);

    var _ = leader.host.stopGroup(1);
    preemption.runUntilBlocked(() -> cluster.tickUntil(() -> calls.contains("close")));
    preemption.resume();

    assertThat(calls).endsWith("checkpoint", "written", "release", "close");
  }

  @Test
  void aDatabaseThatStartsDuringCloseIsClosedThoughItsLoopIsLate() throws Exception {
    DurableCluster cluster = new DurableCluster(root, 1);
    cluster.options = options -> options.loops(2);
    DurableCluster.Peer peer = cluster.start(FileTally::new).leader();
    FileTally late = new FileTally();
    Preemption.Action snapshots = hold(peer, "snapshot");
    var _ = peer.host.groupAsync(2, late, cluster.first());
    cluster.tick(1);
    Preemption.Action unusedLog = hold(peer, "log");
    snapshots.run();
    assertThat(late.calls).contains("open");
    peer.host.shutdown();
    cluster.tick(1);

    // Both loops have stopped their groups. The log worker now passes the new one to the second.
    peer.held.clear();
    peer.held.add("loop-2");
    cluster.tick(5);
    peer.held.clear();
    cluster.await(peer.host.terminated());

    assertThat(late.calls).containsOnlyOnce("close");
  }

  /** Like the WAL, the result refuses the use of its snapshots once it is closed. */
  private static LogEngine closingSnapshots(LogEngine log) {
    AtomicBoolean isClosed = new AtomicBoolean();
    SnapshotStore snapshots =
        proxy(
            SnapshotStore.class,
            (self, method, arguments) -> {
              if (isClosed.get()) {
                throw new IOException("the log is closed");
              }
              return method.invoke(log.snapshots(), arguments);
            });
    return proxy(
        LogEngine.class,
        (self, method, arguments) -> {
          isClosed.compareAndSet(false, method.getName().equals("close"));
          return method.getName().equals("snapshots") ? snapshots : method.invoke(log, arguments);
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Test
  void aDeletionThatFindsTheLogClosedHasAnUnknownOutcome() throws Exception {
    DurableCluster cluster = new DurableCluster(root, 1);
    cluster.peer(1).wrapDisk = DurableRaceTest::closingSnapshots;
    DurableCluster.Peer peer = cluster.start(FileTally::new).leader();
    var _ = peer.node.terminated().thenRun(() -> peer.held.add("log"));
    CompletableFuture<Void> deletion = peer.host.forceDeleteGroup(1);
    cluster.tickUntil(() -> peer.held.contains("log"));
    peer.host.shutdown();
    cluster.tick(1);

    // The log worker writes the tombstone and closes the log before the files are removed.
    peer.held.clear();
    Preemption.Action snapshots = hold(peer, "snapshot");
    Preemption.Action unusedApply = hold(peer, "apply");
    cluster.tick(1);
    snapshots.run();
    peer.held.clear();

    assertThatThrownBy(() -> cluster.await(deletion))
        .cause()
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("closed");
  }

  /** Holds the snapshot worker while it writes a backup's checkpoint. */
  private CompletableFuture<GroupImage> preemptCapture(DurableCluster cluster) throws Exception {
    DurableCluster.Peer leader = cluster.leader();
    Preemption.Action snapshots = hold(leader, "snapshot");
    CompletableFuture<GroupImage> capture = RunningNode.of(leader.node).capture();
    cluster.tickUntil(() -> machineOf(leader).tally.calls.contains("checkpoint"));
    preemption.runToPoint(snapshots);
    return capture;
  }

  /** The database's close deletes its checkpoints first, and only then marks itself as closed. */
  private static void stopUntilCheckpointsAreDeleted(DurableCluster cluster) throws Exception {
    DurableCluster.Peer leader = cluster.leader();
    Preemption.Action unusedApply = hold(leader, "apply");
    var _ = leader.host.stopGroup(1);
    cluster.tick(2 * NodeOptions.DEFAULTS.electionTicks());
    FileTrees.delete(leader.directory().resolve("checkpoints"));
  }

  @Test
  void aCaptureWhoseCheckpointIsDeletedByAStopIsRefusedAsStopped() throws Exception {
    DurableCluster cluster = start();
    DurableCluster.Peer leader = cluster.leader();
    CompletableFuture<GroupImage> capture = preemptCapture(cluster);

    stopUntilCheckpointsAreDeleted(cluster);
    preemption.resume();
    leader.held.clear();
    cluster.tickUntil(capture::isDone);

    assertThatThrownBy(() -> GroupImage.await(capture))
        .isInstanceOfSatisfying(
            RefusedException.class, e -> assertThat(e.reasonName()).isEqualTo("STOPPED"));
  }

  @Test
  void aCopyWhoseFilesAreDeletedByAStopNamesTheStop() throws Exception {
    DurableCluster cluster = start();
    cluster.write(3);
    try (GroupImage image = cluster.await(RunningNode.of(cluster.leader().node).capture())) {
      stopUntilCheckpointsAreDeleted(cluster);

      assertThatThrownBy(() -> image.copyTo(FileSink.NONE))
          .isInstanceOf(IOException.class)
          .hasMessage("the group stopped during its backup; repeat the backup")
          .cause()
          .isInstanceOfSatisfying(
              RefusedException.class, e -> assertThat(e.reasonName()).isEqualTo("STOPPED"));
    }
  }
}
