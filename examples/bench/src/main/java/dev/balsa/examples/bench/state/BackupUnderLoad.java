// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.state;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** Times a backup, a plain copy and a restore in one member's process, while clients write. */
@NullMarked
final class BackupUnderLoad {
  private static final int CLIENTS = 4;
  private static final long PAUSE_MILLIS = 10;

  private final RaftNode<Applied<Long>> node;
  private final TypedClient<RandomValues.Write, Long> client;
  private final Path directory;
  private final Path file;
  private final RandomValues restoredValues = new RandomValues();
  private final RaftNodeBuilder<Applied<Long>> restored;

  /** Of the last step. */
  final AtomicLong longestWriteNanos = new AtomicLong();

  BackupUnderLoad(
      RaftNode<Applied<Long>> node, TypedClient<RandomValues.Write, Long> client, Path directory) {
    this.node = node;
    this.client = client;
    this.directory = directory;
    this.file = directory.resolve("backup.tar");
    Members alone = Members.of(MemberJvm.reserveAddresses(1).toArray(String[]::new));
    restored =
        RaftNode.<Applied<Long>>builder()
            .self(1)
            .storage(Wal.in(directory.resolve("restored-wal")))
            .machineDirectory(directory.resolve("restored-machine"))
            .transport(
                NettyTransport.builder()
                    .bind(Objects.requireNonNull(alone.addresses().get(1L)))
                    .build())
            .stateMachine(restoredValues)
            .bootstrap(alone, "restore-1");
  }

  /** Runs one step while clients overwrite keys below {@code keys}, and returns its nanoseconds. */
  long time(String step, long keys) throws Exception {
    Path copy = directory.resolve("copy.tar");
    long nanos =
        whileWriting(
            keys,
            switch (step) {
              case "backup" -> () -> node.backup(BackupWriter.to(file));
              case "copy" -> () -> copyTo(copy);
              case "restore" -> () -> restored.restore(Backup.open(file));
              default -> () -> idle();
            });
    Files.deleteIfExists(copy);
    return nanos;
  }

  private static boolean idle() throws InterruptedException {
    Thread.sleep(2_000);
    return true;
  }

  private Path copyTo(Path copy) throws IOException {
    try (FileChannel out = FileChannel.open(Files.copy(file, copy), StandardOpenOption.WRITE)) {
      out.force(true);
    }
    return copy;
  }

  private long whileWriting(long keys, Callable<?> step) throws Exception {
    longestWriteNanos.set(0);
    AtomicBoolean isOver = new AtomicBoolean();
    ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    List<Future<?>> writers = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      writers.add(threads.submit(() -> write(keys, isOver)));
    }
    long begin = System.nanoTime();
    long nanos;
    try {
      step.call();
      nanos = System.nanoTime() - begin;
    } finally {
      isOver.set(true);
      threads.shutdown();
    }
    for (Future<?> writer : writers) {
      writer.get();
    }
    return nanos;
  }

  /** A write that fails is repeated, and lasts until it succeeds. */
  private boolean write(long keys, AtomicBoolean isOver) throws IOException, InterruptedException {
    do {
      long key = ThreadLocalRandom.current().nextLong(keys);
      RandomValues.Put put = new RandomValues.Put(key, RandomValues.valueOf(key));
      long sent = System.nanoTime();
      Questions.await("a write", () -> StateMember.succeeds(client.propose(put)));
      longestWriteNanos.accumulateAndGet(System.nanoTime() - sent, Math::max);
      Thread.sleep(PAUSE_MILLIS);
    } while (!isOver.get());
    return true;
  }

  /** Starts the restored member, checks every value, and returns the nanoseconds of its start. */
  long startRestored(long keys) throws IOException, InterruptedException {
    long begin = System.nanoTime();
    try (RaftNode<Applied<Long>> member = restored.start()) {
      Questions.await("the restored member", () -> StateMember.succeeds(member.readIndex()));
      long nanos = System.nanoTime() - begin;
      if (!member
          .readLocally(() -> LongStream.range(0, keys).allMatch(restoredValues::hasValueOf))
          .join()) {
        throw new BenchException("the restored member lacks a value that was written");
      }
      return nanos;
    }
  }
}
