// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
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

/** Flips bits in the files of three members that use the real WAL and real sockets. */
@Tag("slow")
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
@Tag("always")
class RepairTest {
  /** Large enough that a command's bytes occur nowhere else in a file. */
  private static final long AMOUNT = 0x0101_5a5a_a5a5_0000L;

  @TempDir Path root;
  private List<String> addresses;
  private final Map<Integer, RaftNode<Long>> nodes = new TreeMap<>();
  private final Map<Integer, Counter> counters = new TreeMap<>();
  private boolean repair = true;

  private void start(int id) throws IOException {
    Members members = Members.none();
    for (int i = 1; i <= 3; i++) {
      members = members.and(i, addresses.get(i - 1), "");
    }
    counters.put(id, new Counter());
    nodes.put(
        id,
        RaftNode.<Long>builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(root.resolve("m" + id)).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(addresses.get(id - 1)).build())
            .stateMachine(counters.get(id))
            .options(
                options -> options.repair(repair).trailingEntries(0).tick(Duration.ofMillis(20)))
            .bootstrap(members, "repair")
            .start());
  }

  private void startAll() throws IOException {
    for (int id = 1; id <= 3; id++) {
      start(id);
    }
  }

  @AfterEach
  void stopAll() {
    nodes.values().forEach(RaftNode::close);
    nodes.clear();
  }

  /** Null while the member cannot answer. */
  private Long value(int id) {
    return nodes.get(id).read(counters.get(id)::value).exceptionally(failure -> null).join();
  }

  /** Commits four commands, and returns their sum once all members have applied them. */
  private long fill() throws IOException {
    addresses = List.of(FreePorts.address(), FreePorts.address(), FreePorts.address());
    startAll();
    awaitSettled(nodes.values());
    for (int i = 1; i <= 4; i++) {
      byte[] command = Counter.add(AMOUNT + i);
      // One that is repeated after an unknown outcome only changes the sum.
      awaitServed(() -> nodes.get(1).propose(command));
    }
    await(() -> value(1) != null && Stream.of(1, 2, 3).map(this::value).distinct().count() == 1);
    return counters.get(1).value();
  }

  private void awaitSum(long sum) {
    for (int id : nodes.keySet()) {
      await(() -> value(id) != null && nodes.get(id).repairs().isEmpty());
      assertThat(counters.get(id).value()).isEqualTo(sum);
    }
  }

  /** Flips a bit in each file below this directory that holds this number. */
  private void flip(String directory, long number) throws IOException {
    String wanted = new String(Counter.add(number), StandardCharsets.ISO_8859_1);
    int flips = 0;
    try (Stream<Path> files = Files.walk(root.resolve(directory))) {
      for (Path file :
          files.filter(at -> at.toFile().length() > 0 && Files.isRegularFile(at)).toList()) {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
          byte[] start = new byte[(int) Math.min(open.length(), 1 << 20)];
          open.readFully(start);
          int at = new String(start, StandardCharsets.ISO_8859_1).indexOf(wanted);
          if (at >= 0) {
            open.seek(at);
            open.write(start[at] ^ 1);
            flips++;
          }
        }
      }
    }
    assertThat(flips).isPositive();
  }

  @Test
  void membersWithDifferentCorruptEntriesRepairEachOther() throws IOException {
    long sum = fill();
    stopAll();
    for (int id = 1; id <= 3; id++) {
      flip("m" + id, AMOUNT + id);
    }
    repair = false;
    assertThatThrownBy(() -> start(1)).isInstanceOf(WalException.class);

    repair = true;
    startAll();
    awaitSum(sum);
    await(() -> nodes.values().stream().allMatch(at -> at.metrics().entriesRepaired.value() > 0));
    for (int id = 1; id <= 3; id++) {
      File directory = root.resolve("m" + id).toFile();
      await(() -> Stream.of(directory.list()).anyMatch(name -> name.endsWith(".corrupt")));
    }

    stopAll();
    repair = false;
    startAll();
    awaitSum(sum);
  }

  @Test
  void corruptSnapshotsAreReplacedAtTheStartAndWhileRunning() throws IOException {
    long sum = fill();
    nodes.values().forEach(node -> node.takeSnapshot().join());
    nodes.remove(1).close();
    for (int id = 1; id <= 3; id++) {
      flip("m" + id + "/snapshots", sum);
    }
    start(1);
    await(() -> nodes.values().stream().allMatch(at -> at.metrics().repairsCompleted.value() > 0));
    awaitSum(sum);

    stopAll();
    repair = false;
    startAll();
    awaitSum(sum);
  }
}
