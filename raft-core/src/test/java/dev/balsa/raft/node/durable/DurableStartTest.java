// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restarts, flushes, databases that do not fit the log, and founding on existing data. */
class DurableStartTest {
  @TempDir Path root;
  private DurableCluster cluster;
  private Peer only;

  @BeforeEach
  void createOneMember() {
    cluster = new DurableCluster(root, 1);
    only = cluster.peer(1);
  }

  private void startWithCompactedLog() throws IOException {
    cluster.start(FileTally::new).write(5);
    only.compact();
  }

  private void assertRefused(FileTally machine, String... words) {
    assertThatThrownBy(() -> only.start(machine)).hasMessageContainingAll(words);
    assertThat(machine.calls).endsWith("close").containsOnlyOnce("close");
  }

  private void existingData(long index) throws IOException {
    Path data = Files.createDirectories(only.directory().resolve("data"));
    cluster.expected.addAll(List.of("a", "b"));
    Files.write(data.resolve("segment-1000000"), cluster.expected);
    Files.writeString(data.resolve("index"), Long.toString(index));
  }

  private void found(StateMachine<Integer> machine) throws IOException {
    only.start(machine, host -> host.groupFromState(1, machine, cluster.first()));
  }

  @Test
  void restartAppliesOnlyWhatTheDatabaseLacks() throws IOException {
    startWithCompactedLog();
    cluster.write(3);
    only.machine.save();
    cluster.write(2);
    only.crash();
    only.start();
    cluster.awaitCaughtUp(only);
    assertThat(only.machine.applied).isEqualTo(2);
    assertThat(only.machine.calls).containsExactly("open");
  }

  @Test
  void logIsCompactedOnScheduleWithoutWritingTheState() throws IOException {
    cluster.options = options -> options.snapshotEvery(10);
    cluster.start(FileTally::new).write(50);
    HostMetrics metrics = only.host.metrics();
    assertThat(only.node.status().firstIndex()).isGreaterThan(40);
    assertThat(metrics.snapshotBytesWritten.value()).isEqualTo(32 * metrics.snapshotsTaken.value());
    assertThat(metrics.checkpointsMade.value()).isZero();
  }

  @Test
  void databaseMayBeBelowTheSnapshotByEntriesOfRaftItself() throws IOException {
    startWithCompactedLog();
    long stored = only.node.status().snapshotIndex();
    only.crash();
    only.start();
    assertThat(cluster.leader().compact()).isGreaterThan(stored);
    only.crash();
    only.start();
    cluster.write(1);
    cluster.awaitCaughtUp(only);
  }

  @Test
  void logIsCompactedOnlyUpToTheFlushedIndex() throws IOException {
    cluster.start(FileTally::new).write(3);
    long flushed = only.machine.flush().toCompletableFuture().join();
    cluster.write(3);
    only.machine.flushResult = () -> CompletableFuture.completedFuture(flushed);
    assertThat(only.compact()).isEqualTo(flushed);
    assertThatThrownBy(only::compact).hasStackTraceContaining("flush() reported index " + flushed);
    only.crash();
    only.start();
    cluster.awaitCaughtUp(only);
  }

  @Test
  void badFlushCompactsNothingAndIsRetried() throws IOException {
    cluster.start(FileTally::new).write(3);
    assertFlushFails(() -> CompletableFuture.completedFuture(999L), "reported index 999");
    assertFlushFails(() -> CompletableFuture.completedFuture(null), "reported index null");
    assertFlushFails(() -> CompletableFuture.failedFuture(new IOException("no disk")), "no disk");
    assertFlushFails(() -> null, "flush() returned null");
    assertFlushFails(CompletableFuture::new, "did not complete in 60000 ms");
    only.machine.flushResult = null;
    assertThat(only.compact()).isEqualTo(only.node.status().appliedIndex());
  }

  private void assertFlushFails(Supplier<CompletionStage<Long>> result, String message) {
    only.machine.flushResult = result;
    assertThatThrownBy(only::compact).hasStackTraceContaining(message);
    assertThat(only.node.status().snapshotIndex()).isZero();
    cluster.write(1);
  }

  @Test
  void noMarkerIsWrittenAtFeatureLevelZero() throws IOException {
    cluster = new DurableCluster(root, 3);
    cluster.maxFeatureLevel = 0;
    List<Peer> peers = List.of(cluster.peer(1), cluster.peer(2), cluster.peer(3));
    for (Peer peer : peers) {
      peer.start();
    }
    cluster.write(1);
    assertThatThrownBy(cluster.leader()::compact).hasStackTraceContaining("needs feature level 1");
    peers.forEach(Peer::crash);
    cluster.maxFeatureLevel = HostSettings.FEATURE_LEVEL;
    for (Peer peer : peers) {
      peer.start();
    }
    cluster.tick(50);
    assertThat(cluster.leader().compact()).as("after the lift").isPositive();
  }

  @Test
  void databaseOfAnotherClusterIsRefusedUntouched() throws IOException {
    startWithCompactedLog();
    only.crash();
    MemoryLogEngine own = only.disk;
    Path served = Files.createDirectories(only.directory().resolve("checkpoints/1"));
    only.disk = new MemoryLogEngine(new LogIdentity(0xabc, new MemberId(1, 100), 1));
    assertRefused(new FileTally(), "belongs to cluster 4d group 1", "log belongs to cluster abc");
    assertThat(only.disk.recover(1)).isNull();
    assertThat(served).exists();
    only.disk = own;
    only.start();
    cluster.awaitCaughtUp(only);
  }

  @Test
  void databaseWithoutIdentityFileNeedsTheRightOwner() throws IOException {
    startWithCompactedLog();
    only.crash();
    Files.delete(only.directory().resolve("identity"));
    assertRefused(new FileTally(), "no identity file");
    FileTally foreign = new FileTally();
    foreign.owner = "cluster 4d group 2";
    assertRefused(foreign, "belongs to cluster 4d group 2", "log belongs to cluster 4d group 1");
    FileTally own = new FileTally();
    own.owner = "cluster 4d group 1";
    only.start(own);
    cluster.awaitCaughtUp(only);
  }

  @Test
  void indexBeyondTheLogIsRefused() throws IOException {
    startWithCompactedLog();
    long last = only.node.status().last().index();
    only.crash();
    Files.writeString(only.directory().resolve("data/index"), Long.toString(last + 1));
    assertRefused(new FileTally(), "index " + (last + 1), "end of the log at index " + last);
  }

  @Test
  void soleVoterWithALostDatabaseDoesNotStart() throws IOException {
    startWithCompactedLog();
    only.crash();
    FileTrees.delete(only.directory());
    assertRefused(new FileTally(), "is at index 0", "no other voter");
  }

  @Test
  void inMemoryMachineIsNotFedAMarker() throws IOException {
    startWithCompactedLog();
    only.crash();
    assertThatThrownBy(() -> only.start(new Tally()))
        .hasMessageContaining("compacted for a DurableStateMachine");
  }

  @Test
  void inMemorySnapshotIsImportedOnceOrRefused() throws IOException {
    cluster.start(Tally::new).write(4);
    only.compact();
    cluster.write(2);
    only.crash();
    assertRefused(new FileTally(), "importSnapshot");
    FileTally migrating = new FileTally();
    migrating.migrates = true;
    only.start(migrating);
    cluster.awaitCaughtUp(only);
    only.crash();
    only.start();
    cluster.awaitCaughtUp(only);
  }

  @Test
  void machineIsClosedIfTheAddressIsInUse() throws IOException {
    startWithCompactedLog();
    only.disk = only.disk.reopen();
    assertThatThrownBy(only::start).hasMessageContaining("address in use");
    cluster.await(only.host.terminated());
    assertThat(only.machine.calls).containsExactly("open", "close");
  }

  @Test
  void machineIsClosedOnceAtShutdown() throws IOException {
    startWithCompactedLog();
    only.host.shutdown();
    cluster.await(only.host.terminated());
    assertThat(only.machine.calls).containsExactly("open", "close");
  }

  @Test
  void clusterIsFoundedOnAnExistingDatabase() throws IOException {
    existingData(500);
    assertRefused(new FileTally(), "bootstrapFromState");
    found(new FileTally());
    cluster.write(2);
    assertThat(only.node.status().firstIndex()).isEqualTo(501);
    Peer added = cluster.peer(2);
    added.start();
    cluster.await(only.node.changeMembership(MembershipChange.none().addVoter(Member.of(2, "m2"))));
    cluster.awaitCaughtUp(added);
    only.crash();
    found(new FileTally());
    cluster.write(1);
    cluster.awaitCaughtUp(only);
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "true, 50", "false, 0", "false, 50"})
  void importReachesTheNewestLevelIfAMemberIsAddedAtOnce(boolean isDurable, int ticksUntilItStarts)
      throws IOException {
    existingData(500);
    Supplier<StateMachine<Integer>> machines = isDurable ? FileTally::new : Tally::new;
    found(machines.get());
    cluster.await(only.node.readIndex());
    assertThat(only.node.status().membership().isBound()).isFalse();

    var change = only.node.changeMembership(MembershipChange.none().addLearner(Member.of(2, "m2")));
    cluster.await(change);
    cluster.tick(ticksUntilItStarts);
    cluster.peer(2).start(machines.get());
    cluster.tick(50);
    assertThat(only.node.status().membership().featureLevel())
        .isEqualTo(HostSettings.FEATURE_LEVEL);
  }

  @Test
  void foundingDropsTheCheckpointsOfTheEarlierCluster() throws IOException {
    existingData(500);
    Path received = Files.createDirectory(only.directory().resolve("ready-600"));
    found(new FileTally());
    assertThat(received).doesNotExist();
  }

  @Test
  void clusterIsFoundedOnAnInMemoryState() throws IOException {
    Tally loaded = new Tally();
    cluster.expected.addAll(List.of("a", "b"));
    loaded.commands().addAll(cluster.expected);
    found(loaded);
    cluster.write(1);
    Tally added = new Tally();
    cluster.peer(2).start(added);
    cluster.await(only.node.changeMembership(MembershipChange.none().addVoter(Member.of(2, "m2"))));
    cluster.tickUntil(() -> added.commands().equals(cluster.expected));
    only.crash();
    Tally restarted = new Tally();
    found(restarted);
    cluster.tickUntil(() -> restarted.commands().equals(cluster.expected));
  }

  @Test
  void foundingNeedsOneMemberAndAnIndex() throws IOException {
    existingData(0);
    assertThatThrownBy(() -> found(new FileTally())).hasMessageContaining("store the index 1");
    cluster = new DurableCluster(root, 2);
    only = cluster.peer(1);
    assertThatThrownBy(() -> found(new Tally())).hasMessageContaining("exactly 1 first member");
  }

  @Test
  void inMemorySnapshotIsReleasedOnceWrittenOrNot() throws IOException {
    List<String> calls = new ArrayList<>();
    cluster.start(() -> releasing(calls));
    only.compact();
    assertThat(calls).containsExactly("write", "release");
    calls.clear();
    only.compact();
    assertThat(calls).as("nothing new to write").containsExactly("release");
    calls.clear();
    cluster.await(only.node.propose(new byte[1]));
    only.held.add("snapshot");
    CompletableFuture<Long> overtaken = only.node.takeSnapshot();
    cluster.tick(1);
    only.host.shutdown();
    cluster.tick(1);
    only.held.clear();
    cluster.await(only.host.terminated());
    assertThat(overtaken).isCompletedExceptionally();
    assertThat(calls).as("stopped first").containsExactly("release");
  }

  private static StateMachine<Integer> releasing(List<String> calls) {
    return new StateMachine<>() {
      @Override
      public void apply(Batch<Integer> batch) {}

      @Override
      public void restore(InputStream in) {}

      @Override
      public Snapshot snapshot() {
        return new Snapshot() {
          @Override
          public void writeTo(OutputStream out) {
            calls.add("write");
          }

          @Override
          public void release() {
            calls.add("release");
          }
        };
      }
    };
  }

  @Test
  void theLogIsNotCompactedOnceTheMachineDirectoryIsGone() throws IOException {
    cluster.start(FileTally::new).write(5);
    Files.move(only.directory(), root.resolve("away"));
    Files.createDirectories(only.directory().resolve("data"));

    assertThatThrownBy(only::compact).isNotNull();

    assertThat(only.machine.calls).doesNotContain("flush");
    assertThatThrownBy(() -> only.node.terminated().getNow(null))
        .hasMessageContaining("machine directory is gone");
  }

  @Test
  void theGroupStopsOnceTheDatabaseAloneIsGone() throws IOException {
    cluster.start(FileTally::new).write(5);
    Files.move(only.directory().resolve("data"), root.resolve("away"));

    assertThatThrownBy(only::compact).isNotNull();

    assertThat(only.machine.calls).doesNotContain("flush");
    assertThatThrownBy(() -> only.node.terminated().getNow(null))
        .hasMessageContaining("machine directory is gone");
  }

  @Test
  void anInterruptedReadIsNoCorruptionWhateverTheMachineCallsIt() {
    assertThat(
            Failures.corruption(
                new CorruptDataException("unreadable", new ClosedByInterruptException())))
        .isNull();
    assertThat(Failures.corruption(new CorruptDataException("unreadable", new IOException())))
        .isNotNull();
  }
}
