// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.testkit.Directories;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A member with a durable state machine loses its state in each way, over the real WAL and TCP. */
@Tag("slow")
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("always")
class LostDirectoryTest {
  @TempDir Path root;

  private final Map<Long, RaftNode<Long>> nodes = new TreeMap<>();
  private final Map<Long, DurableCounter> counters = new TreeMap<>();
  private Members members;
  private long expected;

  @AfterEach
  void stopAll() {
    nodes.values().forEach(RaftNode::close);
  }

  private RaftNode<Long> start(long id) throws IOException {
    counters.put(id, new DurableCounter());
    nodes.put(
        id,
        RaftNode.<Long>builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(root.resolve("log" + id)).withSegmentBytes(1 << 18)))
            .machineDirectory(root.resolve("state" + id))
            .stateMachine(counters.get(id))
            .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
            .options(
                o ->
                    o.repair(true).tick(Duration.ofMillis(20)).electionTicks(25).trailingEntries(0))
            .bootstrap(members)
            .start());
    return nodes.get(id);
  }

  /** Waits until member 3 is a voter and has applied a new write. */
  private void awaitVoter() {
    RaftNode<Long> node = nodes.get(3L);
    await(
        () -> {
          Status status = node.status();
          Membership membership = status.membership();
          return membership.isBound()
              && membership.isVoter(3)
              && membership.member(3).memberId().equals(status.self())
              && node.repairs().isEmpty();
        });
    long before = expected;
    await(
        () -> {
          expected = nodes.get(1L).propose(Counter.add(1)).exceptionally(unknown -> before).join();
          return expected > before;
        });
    await(
        () ->
            node.readLocally(counters.get(3L)::value).exceptionally(unknown -> 0L).join()
                >= expected);
  }

  private List<Path> list(String directory, String pattern) throws IOException {
    try (Stream<Path> files = Files.list(root.resolve(directory))) {
      return files.filter(file -> file.getFileName().toString().matches(pattern)).toList();
    }
  }

  private void moveAway(String directory) throws IOException {
    Files.move(root.resolve(directory), Files.createTempDirectory(root, "away").resolve(directory));
  }

  /** Starts member 3, which stops once its peers have shown that they do not need its files. */
  private PeerRefusalException startUntilProven() throws IOException {
    Throwable end = start(3).terminated().handle((none, failure) -> failure).join();
    while (end.getCause() != null) {
      end = end.getCause();
    }
    assertThat(end)
        .isInstanceOfSatisfying(
            PeerRefusalException.class, e -> assertThat(e.isRepairedByRestart()).isTrue());
    return (PeerRefusalException) end;
  }

  @Test
  void itIsRepairedEveryTime() throws Exception {
    members =
        Members.of(
            "1=" + FreePorts.address(), "2=" + FreePorts.address(), "3=" + FreePorts.address());
    for (long id = 1; id <= 3; id++) {
      start(id);
    }
    awaitSettled(nodes.values());
    awaitVoter();

    // The log is emptied, and the database is ahead of the new one.
    nodes.get(3L).close();
    Files.move(root.resolve("log3"), root.resolve("firstLog"));
    start(3);
    awaitVoter();
    assertThat(list("state3", "lost-.*")).hasSize(1);

    // Both are emptied, so that only the peers know, and its list has former addresses for them.
    nodes.get(3L).close();
    moveAway("log3");
    moveAway("state3");
    Members current = members;
    Wal.in(WalConfig.of(root.resolve("log3")).withSegmentBytes(1 << 18))
        .format(current.clusterId(""), 3);
    members =
        Members.of(
            "1=" + FreePorts.address(),
            "2=" + FreePorts.address(),
            "3=" + current.addresses().get(3L));
    start(3);
    members = current;
    awaitVoter();

    // The segments are overwritten.
    nodes.get(3L).close();
    List<Path> segments = list("log3", ".*\\.wal");
    for (Path segment : segments) {
      Files.write(segment, new byte[(int) Files.size(segment)]);
    }
    nodes.get(1L).takeSnapshot().join();
    nodes.get(2L).takeSnapshot().join();
    start(3);
    awaitVoter();
    assertThat(list("log3", "lost-.*")).hasSameSizeAs(segments);

    // An older copy of both.
    backUpAndRunOn();
    moveAway("state3");
    Files.move(root.resolve("stateCopy"), root.resolve("state3"));
    startUntilProven();
    start(3);
    awaitVoter();

    // The first log again, beside the database of a later incarnation.
    nodes.get(3L).close();
    moveAway("log3");
    Files.move(root.resolve("firstLog"), root.resolve("log3"));
    assertThat(startUntilProven()).hasMessageContaining("belongs to another log");
    start(3);
    awaitVoter();

    // An older copy of the log alone.
    backUpAndRunOn();
    assertThat(startUntilProven()).hasMessageContaining("is ahead of the log");
    start(3);
    awaitVoter();
  }

  /** Leaves member 3 stopped, with the log of its run before the last. */
  private void backUpAndRunOn() throws IOException {
    nodes.get(3L).close();
    Directories.copy(root.resolve("log3"), root.resolve("logCopy"));
    Directories.copy(root.resolve("state3"), root.resolve("stateCopy"));
    start(3);
    awaitVoter();
    nodes.get(3L).takeSnapshot().join();
    nodes.get(3L).close();
    moveAway("log3");
    Files.move(root.resolve("logCopy"), root.resolve("log3"));
  }
}
