// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A host over this log, on a disk that others fill up: no write fails, and nothing is lost. */
@Tag("slow")
class SmallDiskTest {
  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final WalConfig config =
      WalConfig.of(Path.of("/data"), disk).withSegmentBytes(64 << 10).withSectorBytes(512);
  private Sum sum;
  private long nanos;
  private RaftHost host;
  private RaftNode<Long> node;

  /** Counts the bytes of all commands. */
  private static final class Sum implements StateMachine<Long> {
    private long bytes;

    @Override
    public void apply(Batch<Long> batch) {
      for (int i = 0; i < batch.size(); i++) {
        bytes += batch.command(i).length;
        batch.result(i, bytes);
      }
    }

    @Override
    public Snapshot snapshot() {
      long now = bytes;
      return out -> new DataOutputStream(out).writeLong(now);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      bytes = new DataInputStream(in).readLong();
    }
  }

  private void start() throws IOException {
    start(0);
  }

  private void start(long snapshotEvery) throws IOException {
    start(options -> options.snapshotEvery(snapshotEvery).trailingEntries(0));
  }

  private void start(Consumer<NodeOptions.Builder> options) throws IOException {
    sum = new Sum();
    host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(Wal.openOrFormat(config, 5, 1, new Random(3)))
            .transport(MemoryNetwork.turnedByHand().transport("here"))
            .options(options)
            .build();
    node = host.group(1, sum, Members.of("1=here"));
    host.start();
  }

  private void tick(int count) {
    for (int i = 0; i < count; i++) {
      nanos += Duration.ofMillis(100).toNanos();
      settle();
    }
  }

  private void settle() {
    int work = 1;
    while (work > 0) {
      work = host.agents().stream().mapToInt(agent -> agent.doWork()).sum();
    }
  }

  private CompletableFuture<Long> propose() {
    CompletableFuture<Long> future = node.propose(new byte[1000]);
    settle();
    assertThat(future).isDone();
    return future;
  }

  private static Refusal.Reason refusal(CompletableFuture<?> future) {
    return ((RefusedException) catchThrowable(future::join).getCause()).refusal().reason();
  }

  /** No file can be made as long as the result says so. */
  private boolean[] fill() {
    boolean[] full = {true};
    disk.observe(
        (kind, path, count) -> {
          if (kind == Operation.CREATE && full[0]) {
            throw new IOException("No space left on device");
          }
        });
    return full;
  }

  private void stop() {
    host.shutdown();
    settle();
    assertThat(host.terminated()).isCompleted();
  }

  /**
   * What was under way takes the segments that stood ready. The record of a snapshot behind it
   * still finds room, so that the old ones go, and the log goes on in them.
   */
  @Test
  @Tag("W16")
  void aSnapshotMakesRoomOnAFullDiskAndSoDoesAStart() throws IOException {
    start(1_000_000);
    tick(40);
    disk.limitCapacity(disk.usedBytes() + (8 << 10));
    List<CompletableFuture<Long>> futures = new ArrayList<>();
    for (int i = 0; i < 150; i++) {
      futures.add(node.propose(new byte[1000]));
    }
    settle();
    assertThat(futures).allMatch(CompletableFuture::isDone);
    assertThat(node.status().snapshotIndex()).isPositive();
    long applied = 150_000;
    for (int life = 0; life < 30; life++) {
      for (int i = 0; i < 50; i++) {
        applied += 1000;
        assertThat(propose()).isCompletedWithValue(applied);
      }
      stop();
      start(1_000_000);
      tick(40);
    }
    assertThat(sum.bytes).isEqualTo(applied);
    stop();
  }

  /** Thousands of them are what is usually kept below a snapshot, for others that lag. */
  @Test
  @Tag("W16")
  void smallCommandsMakeRoomAsWell() throws IOException {
    start(options -> {});
    tick(40);
    disk.limitCapacity(disk.usedBytes() + (8 << 10));
    for (int i = 0; i < 8_000; i++) {
      node.propose(new byte[10]);
      settle();
    }
    tick(20);
    assertThat(node.status().storageFull()).isFalse();
    assertThat(propose()).isCompleted();
    stop();
  }

  /** More than this segment and those made ahead take, all at once. */
  @Test
  @Tag("W16")
  void aWriteThatNeedsThreeNewSegmentsWaitsForRoomAndNothingIsLost() throws IOException {
    start();
    tick(40);
    // Until a command has run, only a few enter the log at a time.
    propose();
    boolean[] full = fill();
    List<CompletableFuture<Long>> futures = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      futures.add(node.propose(new byte[1000]));
    }
    settle();
    assertThat(futures).noneMatch(CompletableFuture::isDone);
    assertThat(node.status().storageFull()).isTrue();
    assertThat(refusal(propose())).isEqualTo(Refusal.Reason.STORAGE_FULL);
    tick(8);
    assertThat(futures).noneMatch(CompletableFuture::isDone);
    assertThat(node.state()).isEqualTo(NodeState.RUNNING);
    full[0] = false;
    tick(20);
    for (int i = 0; i < futures.size(); i++) {
      assertThat(futures.get(i)).isCompletedWithValue(1000L * (i + 2));
    }
    assertThat(propose()).isCompletedWithValue(302_000L);
    stop();
    try (Wal again = Wal.open(config)) {
      assertThat(again.recover(1).lastIndex()).isGreaterThanOrEqualTo(302);
    }
  }

  /** Who else writes there may need the last bytes: for a snapshot, which would make room. */
  @Test
  @Tag("W16")
  void toLookForRoomTakesNone() throws IOException {
    start();
    tick(40);
    disk.limitCapacity(disk.usedBytes() + (30 << 10));
    CompletableFuture<Long> latest = propose();
    while (!latest.isCompletedExceptionally()) {
      latest = propose();
    }
    int[] made = {0};
    disk.observe((kind, path, count) -> made[0] += kind == Operation.CREATE ? 1 : 0);
    tick(100);
    assertThat(made[0]).isZero();
    disk.limitCapacity(Long.MAX_VALUE);
    tick(11);
    assertThat(propose()).isCompleted();
  }

  /** Once committed, it would end every member. */
  @Test
  void noCommandMayBeLongerThanTheLogTakes() throws IOException {
    try (Wal wal = Wal.openOrFormat(config.withMaxEntryBytes(1 << 20), 5, 1, new Random(3))) {
      assertThatThrownBy(
              () ->
                  RaftHost.manualBuilder(() -> nanos)
                      .foundWithoutOrder(true)
                      .storage(wal)
                      .transport(MemoryNetwork.turnedByHand().transport("here"))
                      .build())
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("maxCommandBytes is 4194304, but the log takes 1048576");
    }
  }

  @Test
  @Tag("W16")
  void aFullDiskRefusesCommandsUntilThereIsRoomAndFailsNone() throws IOException {
    start();
    tick(40);
    boolean[] full = fill();
    long applied = 0;
    CompletableFuture<Long> latest = propose();
    while (!latest.isCompletedExceptionally()) {
      applied += 1000;
      assertThat(latest).isCompletedWithValue(applied);
      latest = propose();
    }
    assertThat(applied).isPositive();
    assertThat(refusal(latest)).isEqualTo(Refusal.Reason.STORAGE_FULL);
    // It may last: the member keeps its term, answers reads, and refuses for certain.
    tick(100);
    assertThat(node.state()).isEqualTo(NodeState.RUNNING);
    CompletableFuture<Long> read = node.read(() -> sum.bytes);
    settle();
    assertThat(read).isCompletedWithValue(applied);
    assertThat(refusal(propose())).isEqualTo(Refusal.Reason.STORAGE_FULL);
    full[0] = false;
    tick(11);
    for (int i = 0; i < 100; i++) {
      applied += 1000;
      assertThat(propose()).isCompletedWithValue(applied);
    }
    stop();
  }
}
