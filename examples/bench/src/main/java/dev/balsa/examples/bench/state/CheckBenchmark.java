// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.state;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** Measures state checks of three members in this process, while clients write. */
@NullMarked
public final class CheckBenchmark {
  private static final int CLIENTS = 16;
  private static final int ROWS_PER_MEGABYTE = 1_000_000 / RandomRows.VALUE_BYTES;

  private final List<String> databases;
  private final List<Integer> sizes;
  private final int runs;

  private record Writes(long nanos, double perSecond, long longestNanos) {}

  public CheckBenchmark(List<String> databases, List<Integer> sizes, int runs) {
    this.databases = databases.stream().distinct().toList();
    this.sizes = sizes;
    this.runs = runs;
  }

  /** Runs the benchmark, once. */
  public void run(Path directory, Figures figures) throws IOException {
    for (String database : databases) {
      for (int size : sizes) {
        List<RaftNode<Applied<Long>>> nodes = new ArrayList<>();
        try {
          start(database, directory.resolve(database + "-" + size), nodes);
          // Another member can win the first election, and then transfers leadership.
          Questions.await("member 1 to lead", () -> nodes.get(0).readyTerm() != 0);
          measure(database, size, nodes, figures);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new IOException("interrupted while waiting for member 1 to lead", e);
        } finally {
          nodes.forEach(RaftNode::close);
        }
      }
    }
  }

  private static void start(String database, Path directory, List<RaftNode<Applied<Long>>> nodes)
      throws IOException {
    Members members = Members.of(MemberJvm.reserveAddresses(3).toArray(String[]::new));
    for (long id = 1; id <= 3; id++) {
      String address = Objects.requireNonNull(members.addresses().get(id));
      nodes.add(
          RaftNode.<Applied<Long>>builder()
              .self(id)
              .storage(Wal.in(directory.resolve("wal-" + id)))
              .machineDirectory(directory.resolve("machine-" + id))
              .transport(NettyTransport.builder().bind(address).build())
              .stateMachine(RandomRows.machine(database))
              // An election would fail the writes in flight.
              .options(options -> options.electionTicks(30).requestTimeout(Duration.ofMinutes(1)))
              .bootstrap(members.withPriority(1, 1))
              .start());
    }
  }

  private void measure(
      String database, int size, List<RaftNode<Applied<Long>>> nodes, Figures figures) {
    RaftNode<Applied<Long>> leader = nodes.get(0);
    TypedClient<RandomRows, Long> client = TypedClient.of(RandomRows.CODEC, leader);
    for (long done = 0; done < size; done++) {
      RandomRows rows = new RandomRows(done * ROWS_PER_MEGABYTE, ROWS_PER_MEGABYTE);
      client.proposeOnce("fill " + done, rows).join();
      if (done % 16 == 0) {
        // A follower that fell behind would not be compared.
        nodes.forEach(node -> node.readIndex().join());
      }
    }
    long keys = (long) size * ROWS_PER_MEGABYTE;
    writeFor(client, keys, TimeUnit.SECONDS.toNanos(Math.min(5, 1 + size / 100))); // warm-up
    for (int run = 0; run < runs; run++) {
      nodes.forEach(node -> node.readIndex().join());
      CompletableFuture<StateCheck> check = leader.checkState();
      Writes during = write(client, keys, check::isDone);
      if (check.join().verdict() != StateCheck.Verdict.EQUAL) {
        throw new BenchException("the replicas were not found equal: " + check.join());
      }
      Writes without = writeFor(client, keys, during.nanos);
      figures.add(database + ": hashed, MB", size, check.join().replicas().get(0).bytes() / 1e6);
      figures.add(database + ": check, s", size, during.nanos / 1e9);
      figures.add(database + ": writes/s with a check", size, during.perSecond);
      figures.add(database + ": writes/s without", size, without.perSecond);
      figures.add(database + ": slowest write with a check, ms", size, during.longestNanos / 1e6);
      figures.add(database + ": slowest write without, ms", size, without.longestNanos / 1e6);
    }
  }

  private static Writes writeFor(TypedClient<RandomRows, Long> client, long keys, long nanos) {
    long begin = System.nanoTime();
    return write(client, keys, () -> System.nanoTime() - begin >= nanos);
  }

  private static Writes write(
      TypedClient<RandomRows, Long> client, long keys, BooleanSupplier isOver) {
    Semaphore idle = new Semaphore(CLIENTS);
    AtomicLong longest = new AtomicLong();
    AtomicReference<Throwable> failure = new AtomicReference<>();
    long count = 0;
    long begin = System.nanoTime();
    do {
      idle.acquireUninterruptibly();
      long sent = System.nanoTime();
      var _ =
          client
              .propose(new RandomRows(ThreadLocalRandom.current().nextLong(keys), 1))
              .whenComplete(
                  (result, cause) -> {
                    if (cause != null) {
                      failure.set(cause);
                    }
                    longest.accumulateAndGet(System.nanoTime() - sent, Math::max);
                    idle.release();
                  });
      count++;
    } while (!isOver.getAsBoolean() && failure.get() == null);
    idle.acquireUninterruptibly(CLIENTS);
    long nanos = System.nanoTime() - begin;
    if (failure.get() != null) {
      throw new BenchException("a write failed: " + failure.get());
    }
    return new Writes(nanos, count * 1e9 / nanos, longest.get());
  }
}
