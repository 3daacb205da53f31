// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.testkit.Directories;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Copied and emptied directories beside running members, with the real WAL and real sockets. */
@Tag("slow")
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
@Tag("always")
class CopiedDirectoryTest {
  @TempDir Path root;
  private final List<RaftNode<Long>> started = new ArrayList<>();
  private Members members;
  private NettyTransport lastTransport;

  @BeforeEach
  void chooseAddresses() throws IOException {
    members =
        Members.of(
            "1=" + FreePorts.address(), "2=" + FreePorts.address(), "3=" + FreePorts.address());
  }

  private RaftNode<Long> start(long id, String directory, String address) throws IOException {
    lastTransport = NettyTransport.builder().bind(address).build();
    RaftNode<Long> node =
        RaftNode.<Long>builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(root.resolve(directory)).withSegmentBytes(1 << 20)))
            .transport(lastTransport)
            .stateMachine(new Counter())
            .options(options -> options.repair(true).tick(Duration.ofMillis(50)))
            .bootstrap(members, "copies")
            .start();
    started.add(node);
    return node;
  }

  private RaftNode<Long> start(long id) throws IOException {
    return start(id, "m" + id, members.addresses().get(id));
  }

  @AfterEach
  void stopAll() {
    started.forEach(RaftNode::close);
    started.clear();
  }

  private static void awaitWrite(RaftNode<Long> node) {
    awaitServed(() -> node.propose(Counter.add(1)));
  }

  private void foundAndStop() throws IOException {
    for (long id = 1; id <= 3; id++) {
      start(id);
    }
    awaitSettled(started);
    started.forEach(CopiedDirectoryTest::awaitWrite);
    stopAll();
  }

  @Test
  void aCopyOnAnotherPortIsRefusedAndItsOriginalGoesOn() throws IOException {
    foundAndStop();
    Directories.copy(root.resolve("m1"), root.resolve("copy"));
    start(1, "copy", FreePorts.address()).close();
    RaftNode<Long> original = start(1);
    start(2);
    awaitWrite(original);

    // Its start now has a higher number than the original's.
    start(1, "copy", FreePorts.address()).close();
    RaftNode<Long> copy = start(1, "copy", FreePorts.address());
    NettyTransport ofCopy = lastTransport;
    await(
        () ->
            ofCopy.metrics().peers().stream()
                .anyMatch(peer -> peer.id() == 2 && peer.failedConnects() > 1));
    RaftNode<Long> third = start(3);
    awaitWrite(third);
    awaitWrite(original);
    assertThat(copy.status().leader()).isZero();
    assertThat(original.repairs()).isEmpty();
    assertThat(original.state()).isEqualTo(NodeState.RUNNING);
  }

  @Test
  void aCopyOfTheRunningStartDoesNotDisplaceItsOriginal() throws IOException {
    foundAndStop();
    RaftNode<Long> original = start(1);
    NettyTransport ofOriginal = lastTransport;
    start(2);
    awaitWrite(original);
    Directories.copy(root.resolve("m1"), root.resolve("copy"));
    start(1, "copy", FreePorts.address());
    NettyTransport ofCopy = lastTransport;
    await(
        () ->
            ofCopy.metrics().peers().stream()
                .anyMatch(peer -> peer.id() == 2 && peer.failedConnects() > 2));
    assertThat(ofCopy.metrics().peers()).allMatch(peer -> peer.connects() == 0);
    assertThat(ofOriginal.metrics().peers()).anyMatch(peer -> peer.id() == 2 && peer.connected());
    awaitWrite(original);
    assertThat(original.repairs()).isEmpty();
  }

  @Test
  void emptiedFoundersServeNothingAndDoNotDisturbAForcedSurvivor() throws IOException {
    foundAndStop();
    OfflineRecovery.of(root.resolve("m3")).forceMembership();
    RaftNode<Long> one = start(1, "empty1", members.addresses().get(1L));
    RaftNode<Long> two = start(2, "empty2", members.addresses().get(2L));
    assertThatThrownBy(() -> one.propose(Counter.add(1)).get())
        .hasMessageContaining("no leader is known");

    awaitWrite(start(3));
    assertThat(List.of(one, two)).allMatch(node -> node.status().last().index() == 0);
  }
}
