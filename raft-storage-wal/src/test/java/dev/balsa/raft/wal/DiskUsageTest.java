// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The disk bound of docs/5-reference/settings.md, and recovery from a full disk, through a host.
 */
@Tag("slow")
class DiskUsageTest {
  private static final int SEGMENT = 64 << 10;
  private static final int EVERY = 64 << 10;
  private static final int TRAILING = 16 << 10;
  private static final int COMMAND = 4000;

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final List<RaftNode<Long>> nodes = new ArrayList<>();
  private WalConfig config = small(WalConfig.of(Path.of("/data"), disk));
  private RaftHost host;
  private long nanos;
  private int stateBytes = 6000;
  private boolean snapshotsFail;
  private long acknowledged;

  /** Counts commands; its snapshot has {@code stateBytes}. */
  private final class Counter implements StateMachine<Long> {
    private long count;

    @Override
    public void apply(Batch<Long> batch) {
      for (int i = 0; i < batch.size(); i++) {
        batch.result(i, ++count);
      }
    }

    @Override
    public Snapshot snapshot() {
      long now = count;
      return out -> {
        if (snapshotsFail) {
          throw new IOException("not now");
        }
        try (DataOutputStream data = new DataOutputStream(out)) {
          data.writeLong(now);
          data.write(new byte[stateBytes - Long.BYTES]);
        }
      };
    }

    @Override
    public void restore(InputStream in) throws IOException {
      count = new DataInputStream(in).readLong();
    }
  }

  private static WalConfig small(WalConfig config) {
    return config.withSegmentBytes(SEGMENT).withSectorBytes(512);
  }

  private void start(int groups, Consumer<NodeOptions.Builder> changes) throws IOException {
    host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(Wal.openOrFormat(config, 5, 1, new Random(3)))
            .transport(MemoryNetwork.turnedByHand().transport("here"))
            .options(options -> options.snapshotEveryBytes(EVERY).trailingBytes(TRAILING))
            .options(changes)
            .build();
    nodes.clear();
    for (int group = 1; group <= groups; group++) {
      nodes.add(host.group(group, new Counter(), Members.of("1=here")));
    }
    host.start();
    tick(30);
  }

  private void start() throws IOException {
    start(1, options -> {});
  }

  private void stop() {
    host.shutdown();
    tick(10);
    assertThat(host.terminated()).isCompleted();
  }

  private void tick(int count) {
    for (int i = 0; i < count; i++) {
      nanos += Duration.ofMillis(100).toNanos();
      settle();
    }
  }

  private void settle() {
    int turns = 0;
    while (host.agents().stream().mapToInt(Agent::doWork).sum() > 0) {
      assertThat(++turns).as("turns without coming to rest").isLessThan(100_000);
    }
  }

  private boolean propose(int group, int bytes) {
    CompletableFuture<Long> future = nodes.get(group).propose(new byte[bytes]);
    settle();
    boolean isApplied = future.isDone() && !future.isCompletedExceptionally();
    acknowledged += isApplied ? 1 : 0;
    return isApplied;
  }

  private void write(int commands) {
    for (int i = 0; i < commands; i++) {
      assertThat(propose(0, COMMAND)).as("command %d is applied", i).isTrue();
    }
  }

  private void writeUntilRefused() {
    for (int i = 0; propose(0, COMMAND); i++) {
      assertThat(i).as("commands without filling the disk").isLessThan(1000);
    }
    assertThat(nodes.get(0).status().storageFull()).isTrue();
  }

  private void assertRecovers() {
    tick(650);
    assertThat(nodes.get(0).status().storageFull()).isFalse();
    CompletableFuture<Long> next = nodes.get(0).propose(new byte[1]);
    settle();
    assertThat(next).isCompleted();
    assertThat(next.join()).isGreaterThan(acknowledged);
    write(100);
  }

  private long usedBytes() throws IOException {
    FileSystem files = config.fileSystem();
    long bytes = 0;
    for (Path directory : List.of(config.directory(), config.directory().resolve("snapshots"))) {
      for (String name : files.list(directory)) {
        if (!name.equals("snapshots") && !name.equals("lock")) {
          try (StorageFile file = files.openForReading(directory.resolve(name))) {
            bytes += file.size();
          }
        }
      }
    }
    return bytes;
  }

  private List<String> snapshotFiles() throws IOException {
    return config.fileSystem().list(config.directory().resolve("snapshots"));
  }

  /** Two snapshots and the documented bound, less the padding, which commands of this size lack. */
  private long bound(int groups) {
    long states = (long) groups * stateBytes;
    long retained = (groups == 1 ? 1L : 2L) * (EVERY + TRAILING) + states;
    long entries = EVERY + states / 2 + retained + COMMAND;
    return 2 * states + 2 * entries + 6L * SEGMENT;
  }

  @Test
  void aRealDiskStaysWithinTheBoundAcrossGroupsAndRestarts(@TempDir Path directory)
      throws IOException {
    config = small(WalConfig.of(directory, FileSystem.real()));
    Random random = new Random(1);
    for (int life = 0; life < 6; life++) {
      start(8, options -> {});
      for (int i = 0; i < 100; i++) {
        // Most groups are nearly idle, and hold entries in old segments.
        assertThat(propose(i % 10 == 0 ? random.nextInt(8) : life, COMMAND)).isTrue();
        assertThat(usedBytes()).isLessThanOrEqualTo(bound(8));
      }
      stop();
    }
    assertThat(acknowledged * COMMAND).isGreaterThan(2 * bound(8));
  }

  @Test
  void takeSnapshotFreesTheDiskWithoutAFurtherWrite() throws IOException {
    start(2, options -> options.snapshotEvery(0));
    // It holds the first segment.
    assertThat(propose(1, 10)).isTrue();
    for (int round = 0; round < 2; round++) {
      write(300);
      assertThat(usedBytes()).isGreaterThan(20L * SEGMENT);
      CompletableFuture<Long> taken = nodes.get(0).takeSnapshot();
      settle();
      assertThat(taken).isCompleted();
      assertThat(usedBytes()).isLessThan(5L * SEGMENT);
      assertThat(snapshotFiles()).hasSize(1);
    }
  }

  /** Each takes two sectors: 6,000 of them would take 48 MiB for 60 KB of commands. */
  @Test
  void paddingIsBounded() throws IOException {
    config = config.withSectorBytes(4096).withSegmentBytes(1 << 20);
    start(1, options -> options.snapshotEveryBytes(1 << 20));
    for (int i = 0; i < 6000; i++) {
      assertThat(propose(0, 10)).isTrue();
    }
    assertThat(usedBytes()).isLessThan((32 + 6) << 20);
  }

  @Test
  @Tag("W16")
  void aSnapshotIsTakenWhileItStillFits() throws IOException {
    stateBytes = 150_000;
    disk.limitCapacity(2L * stateBytes + 8L * SEGMENT);
    start(1, options -> options.snapshotEveryBytes(Long.MAX_VALUE).trailingBytes(Long.MAX_VALUE));
    write(1000);
  }

  @Test
  @Tag("W16")
  void theLogLeavesSpaceForASnapshotThatFailsForAWhile() throws IOException {
    stateBytes = 400_000;
    disk.limitCapacity(bound(1));
    start();
    write(100);
    snapshotsFail = true;
    writeUntilRefused();
    stop();
    start();
    snapshotsFail = false;
    assertRecovers();
  }

  @Test
  @Tag("W16")
  void aCompactionOvertakesAWriteThatHasNoSpace() throws IOException {
    disk.limitCapacity(10L * SEGMENT + 20_000);
    start(1, options -> options.snapshotEvery(0));
    write(90);
    List<CompletableFuture<Long>> burst = new ArrayList<>();
    for (int i = 0; i < 90; i++) {
      burst.add(nodes.get(0).propose(new byte[COMMAND]));
    }
    tick(3);
    assertThat(burst).noneMatch(CompletableFuture::isDone);
    CompletableFuture<Long> taken = nodes.get(0).takeSnapshot();
    tick(1);
    assertThat(taken).isCompleted();
    assertThat(burst.get(89)).isCompletedWithValue(180L);
    stop();
    acknowledged = 180;
    start();
    assertRecovers();
  }

  @Test
  void reportsTheFreeSpaceOfItsDisk() throws IOException {
    try (Wal wal = Wal.openOrFormat(config, 5, 1, new Random(3))) {
      disk.limitCapacity(disk.usedBytes() + 12_345);
      assertThat(wal.freeBytes()).isEqualTo(12_345);
    }
  }

  @Test
  @Tag("W16")
  void itRecoversWhenSomethingElseHasFilledTheDiskForAWhile() throws IOException {
    stateBytes = 200_000;
    disk.limitCapacity(bound(1));
    start();
    write(100);
    Path foreign = Path.of("/foreign");
    try (StorageFile file = disk.create(foreign)) {
      file.writeFully(ByteBuffer.allocate((int) disk.freeBytes(foreign)), 0);
    }
    writeUntilRefused();
    for (int life = 0; life < 20; life++) {
      stop();
      start();
    }
    disk.delete(foreign);
    assertRecovers();
  }

  /**
   * Without automatic snapshots the log takes the whole disk; the snapshot needs all that is
   * unused.
   */
  @Test
  @Tag("W16")
  void itRecoversWhenStartedOnADiskThatItsLogHasFilled() throws IOException {
    disk.limitCapacity(20L * SEGMENT + SEGMENT / 2);
    start(1, options -> options.snapshotEvery(0));
    writeUntilRefused();
    stop();
    stateBytes = SEGMENT + SEGMENT / 2 + SEGMENT / 4;
    start();
    assertRecovers();
  }

  @Test
  void snapshotFilesThatACrashLeftAreRemoved() throws IOException {
    start();
    write(40);
    stop();
    String current = snapshotFiles().get(0);
    Path directory = config.directory().resolve("snapshots");
    String older = "0000000000000001-0000000000000001-0000000000000001.snap";
    String newer = "0000000000000001-00000000000fffff-0000000000000001.snap";
    disk.create(directory.resolve(older)).close();
    disk.create(directory.resolve(newer)).close();
    start();
    assertThat(snapshotFiles()).doesNotContain(older).contains(current);
    write(40);
    assertThat(snapshotFiles()).hasSize(1).doesNotContain(newer);
  }
}
