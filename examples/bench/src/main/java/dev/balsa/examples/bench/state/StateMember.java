// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.state;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One member of the benchmark, as a process. Member 1 leads. */
@NullMarked
final class StateMember {
  private static final long VALUES_PER_BATCH = 250;
  private static final Path IO_COUNTERS = Path.of("/proc/self/io");

  // Initialized first: loading RocksDB's native library is part of starting the JVM.
  private final RandomValues values = new RandomValues();
  private final long bytesReadBeforeStart = bytesRead();
  private final long startNanos = System.nanoTime();
  private final RaftNode<Applied<Long>> node;
  private final TypedClient<RandomValues.Write, Long> client;
  private final Path directory;
  private @Nullable BackupUnderLoad backup;

  private StateMember(long self, Path directory, int logBytes, Members members) throws IOException {
    this.directory = directory;
    node =
        RaftNode.<Applied<Long>>builder()
            .self(self)
            .storage(Wal.in(WalConfig.of(directory.resolve("wal")).withSegmentBytes(logBytes)))
            .machineDirectory(directory.resolve("machine"))
            .transport(
                NettyTransport.builder()
                    .bind(Objects.requireNonNull(members.addresses().get(self)))
                    .build())
            .stateMachine(values)
            // The leader keeps no trailing entries, or a follower would catch up from its log.
            .options(
                options ->
                    options
                        .snapshotEveryBytes(logBytes)
                        .trailingBytes(self == 1 ? 0 : Math.min(logBytes, 16 << 20)))
            .bootstrap(members.withPriority(1, 1))
            .start();
    client = TypedClient.of(RandomValues.COMMANDS, node);
  }

  /**
   * Takes the member's id, its directory, the log's size in bytes, and all members as {@code
   * id=host:port}.
   */
  public static void main(String[] arguments) {
    Members members = Members.of(Arrays.copyOfRange(arguments, 3, arguments.length));
    int logBytes = Integer.parseInt(arguments[2]);
    Questions.serve(
        () ->
            new StateMember(Long.parseLong(arguments[0]), Path.of(arguments[1]), logBytes, members)
                ::answer);
  }

  private long answer(String name, long[] numbers) throws Exception {
    return switch (name) {
      case "generate", "put" -> write(name.equals("put"), numbers[0], numbers[1]);
      case "read" -> read(numbers[0]);
      case "compact" -> compact();
      case "bytesRead" -> bytesRead();
      case "bytesReadBeforeStart" -> bytesReadBeforeStart;
      case "received" -> node.metrics().checkpointBytesReceived.value();
      case "installed" -> node.metrics().snapshotsInstalled.value();
      case "idle", "backup", "copy", "restore" -> backup().time(name, numbers[0]);
      case "longestWrite" -> backup().longestWriteNanos.get();
      case "startRestored" -> backup().startRestored(numbers[0]);
      default -> throw new IllegalArgumentException(name);
    };
  }

  private BackupUnderLoad backup() {
    if (backup == null) {
      backup = new BackupUnderLoad(node, client, directory);
    }
    return backup;
  }

  /** Writes the keys from {@code first} up to {@code end}. */
  private long write(boolean isLogged, long first, long end)
      throws IOException, InterruptedException {
    for (long key = first; key < end; key += VALUES_PER_BATCH) {
      long count = Math.min(VALUES_PER_BATCH, end - key);
      List<? extends RandomValues.Write> commands =
          isLogged
              ? LongStream.range(key, key + count)
                  .mapToObj(each -> new RandomValues.Put(each, RandomValues.valueOf(each)))
                  .toList()
              : List.of(new RandomValues.Generate(key, count));
      // Writing a key twice is harmless, so any failure is retried.
      Questions.await(
          "a write",
          () ->
              node.readyTerm() != 0
                  && succeeds(
                      CompletableFuture.allOf(
                          commands.stream()
                              .map(client::propose)
                              .toArray(CompletableFuture<?>[]::new))));
    }
    return end;
  }

  /** Reads a key linearizably, and returns the nanoseconds since the node began to start. */
  private long read(long key) throws IOException, InterruptedException {
    Questions.await("a read", () -> succeeds(node.readIndex()));
    if (!node.readLocally(() -> values.hasValueOf(key)).join()) {
      throw new BenchException("key " + key + " does not have the value that was written");
    }
    return System.nanoTime() - startNanos;
  }

  /** The leader would keep entries for a follower that it still takes to be running. */
  private long compact() throws IOException, InterruptedException {
    Questions.await(
        "the leader to notice the stopped follower",
        () -> !node.status().progress().stream().allMatch(Status.PeerProgress::active));
    return node.takeSnapshot().join();
  }

  static boolean succeeds(CompletableFuture<?> request) {
    return request.handle((result, failure) -> failure == null).join();
  }

  /** What all read calls of this process have returned, cached or not; -1 if that is unknown. */
  private static long bytesRead() throws IOException {
    if (!Files.isReadable(IO_COUNTERS)) {
      return -1;
    }
    return Long.parseLong(Files.readAllLines(IO_COUNTERS).get(0).replace("rchar: ", ""));
  }
}
