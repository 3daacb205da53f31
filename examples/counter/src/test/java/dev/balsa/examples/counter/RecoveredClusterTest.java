// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.LogBackup;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Offline recovery of a durable state machine, over the real WAL and TCP. */
@Timeout(300)
@Tag("slow")
@Tag("always")
class RecoveredClusterTest {
  @TempDir Path root;

  private final List<RaftNode<Long>> running = new ArrayList<>();

  /** Keeps its owner in the database, as one outside the machine directory would. */
  private static final class Owned extends DurableCounter {
    @Override
    public long open(MachineContext context) throws IOException {
      Path owner = context.directory().resolve("owner");
      context.checkOwner(Files.exists(owner) ? Files.readString(owner) : null);
      Files.writeString(owner, context.owner());
      return super.open(context);
    }
  }

  @AfterEach
  void stop() {
    running.forEach(RaftNode::close);
    running.clear();
  }

  private RaftNode<Long> start(
      String log,
      String state,
      long id,
      Members members,
      UnaryOperator<RaftNodeBuilder<Long>> origin)
      throws IOException {
    RaftNodeBuilder<Long> builder =
        RaftNode.<Long>builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(root.resolve(log)).withSegmentBytes(1 << 16)))
            .machineDirectory(root.resolve(state))
            .stateMachine(new Owned())
            .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
            .options(o -> o.tick(Duration.ofMillis(20)));
    RaftNode<Long> node = origin.apply(builder).start();
    running.add(node);
    return node;
  }

  private static Members three() throws IOException {
    return Members.of(
        "1=" + FreePorts.address(), "2=" + FreePorts.address(), "3=" + FreePorts.address());
  }

  @Test
  @Tag("slow")
  void aSurvivorGrowsBackAndTheClusterMoves() throws Exception {
    Members first = Members.of("1=" + FreePorts.address());
    RaftNode<Long> founder = start("log1", "state1", 1, first, each -> each.bootstrap(first));
    founder.propose(Counter.add(40)).get();
    awaitSettled(founder);
    founder.readIndex().get();
    founder.takeSnapshot().get();
    founder.propose(Counter.add(2)).get();
    stop();

    Path directory = root.resolve("log1");
    Path backup = root.resolve("backup");
    assertThat(OfflineRecovery.of(directory).exportBackup(backup).warnings())
        .anyMatch(text -> text.contains("machine directory"));
    assertThatThrownBy(() -> LogBackup.open(backup).restore(1, new Counter()))
        .hasMessageContaining("durable state machine");

    Members members = three();
    OfflineRecovery.of(directory).forceMembership(members);
    RaftNode<Long> survivor = start("log1", "state1", 1, members, each -> each);
    assertThat(survivor.propose(Counter.add(1)).get()).isEqualTo(43);
    for (long id = 2; id <= 3; id++) {
      start("log" + id, "state" + id, id, members, each -> each.join(members.addresses().get(1L)));
    }
    await(() -> survivor.status().membership().voters().size() == 3);
    awaitSettled(running);
    stop();

    Members moved = three();
    for (long id = 1; id <= 3; id++) {
      OfflineRecovery.of(root.resolve("log" + id)).setAddresses(moved);
    }
    assertThatThrownBy(() -> start("log2", "state3", 2, moved, each -> each))
        .as("another member's database")
        .hasMessageContaining("give this member its own log and machine directories");
    List<DurableCounter> counters = List.of(new Owned(), new Owned());
    for (int id = 2; id <= 3; id++) {
      DurableCounter counter = counters.get(id - 2);
      start("log" + id, "state" + id, id, moved, each -> each.stateMachine(counter));
    }
    awaitSettled(running);
    assertThat(running.get(0).read(counters.get(0)::value).get()).isEqualTo(43);
  }

  @Test
  void aDatabaseAheadOfTheForcedLogFoundsTheClusterAsTheErrorSays() throws Exception {
    Members alone = Members.of("1=" + FreePorts.address());
    long marked = 0x4142_4344_4546_4748L;
    Owned counter = new Owned();
    RaftNode<Long> node =
        start("log", "state", 1, alone, each -> each.stateMachine(counter).bootstrap(alone));
    node.propose(Counter.add(1)).get();
    node.propose(Counter.add(marked)).get();
    node.propose(Counter.add(1)).get();
    stop();
    counter.flush().toCompletableFuture().get();
    Path log = root.resolve("log");
    try (DirectoryStream<Path> segments = Files.newDirectoryStream(log, "*.wal")) {
      for (Path segment : segments) {
        String bytes = Files.readString(segment, ISO_8859_1);
        Files.writeString(segment, bytes.replace("ABCDEFGH", "xxxxxxxx"), ISO_8859_1);
      }
    }

    OfflineRecovery.of(log).withDataLossAccepted(true).forceMembership();
    assertThatThrownBy(() -> start("log", "state", 1, alone, each -> each))
        .hasMessageContainingAll(
            "recovered offline", "move the log directory away", "bootstrapFromState");
    Files.move(log, root.resolve("old"));
    node = start("log", "state", 1, alone, each -> each.bootstrapFromState(alone));
    assertThat(node.propose(Counter.add(1)).get()).isEqualTo(marked + 3);
  }
}
