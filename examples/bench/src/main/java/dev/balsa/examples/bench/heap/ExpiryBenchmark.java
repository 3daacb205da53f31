// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.SumMachine;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** One member in this JVM, whose commands only add a number, so that the session table shows. */
@NullMarked
public final class ExpiryBenchmark {
  private static final int IN_FLIGHT = 256;
  private static final int KEYS_PER_STEP = 4096;
  private static final int PERIODS = 5;
  private static final SessionLimits LARGE = SessionLimits.DEFAULT.withMaxBytes(1L << 40);

  private final Random random = new Random(1);
  private final String address = "127.0.0.1:" + Ports.reserve(1);
  private final Figures figures;
  private final int keys;
  private final boolean usesSqlite;

  /** A benchmark of a table with this many UUID keys. */
  public ExpiryBenchmark(Figures figures, int keys, boolean usesSqlite) {
    this.figures = figures;
    this.keys = keys;
    this.usesSqlite = usesSqlite;
  }

  /** Adds the figures. The members write below the directory. */
  public void run(Path directory) throws IOException, InterruptedException {
    Duration filling;
    try (RaftNode<Applied<Long>> node = start(directory.resolve("full"), newMachine())) {
      TypedClient<Long, Long> client = TypedClient.of(Codec.LONG, node);
      Session<Long, Long> session = client.openSession().join();
      send(keys / 2, () -> session.propose(1L));
      measureRate("session commands", () -> session.propose(1L));
      long heapBytes = Usage.heapBytes();
      filling = fill(client);
      figures.add("heap per key, bytes", keys, (double) (Usage.heapBytes() - heapBytes) / keys);
      long start = System.nanoTime();
      node.checkState().join();
      figures.add("state check, ms", keys, (System.nanoTime() - start) / 1e6);
    }
    StateMachine<Applied<Long>> machine = newMachine();
    long restart = System.nanoTime();
    try (RaftNode<Applied<Long>> node = start(directory.resolve("full"), machine)) {
      TypedClient<Long, Long> client = TypedClient.of(Codec.LONG, node);
      keyed(client).join();
      figures.add("restart, ms", keys, (System.nanoTime() - restart) / 1e6);
      if (!usesSqlite) {
        send(keys, () -> keyed(client)); // until the rows of expired keys go too
        measureRate("keyed commands", () -> keyed(client));
      }
      addLiveBytes("before the timed periods", machine);
      measureSlowest("while keys expire", client, filling);
      addLiveBytes("after them", machine);
    }
    try (RaftNode<Applied<Long>> node = start(directory.resolve("empty"), newMachine())) {
      TypedClient<Long, Long> client = TypedClient.of(Codec.LONG, node);
      keyed(client).join();
      measureSlowest("with an empty table", client, filling);
    }
  }

  /** Shows whether the table was still full when the timing began, and whether expiry kept up. */
  private void addLiveBytes(String when, StateMachine<?> machine) {
    long bytes = TypedControl.find(machine).orElseThrow().liveSessionBytes();
    figures.add("live rows " + when + ", MB", keys, bytes / 1e6);
  }

  private StateMachine<Applied<Long>> newMachine() {
    return usesSqlite ? new InSqlite() : new SumMachine();
  }

  private RaftNode<Applied<Long>> start(Path directory, StateMachine<Applied<Long>> machine)
      throws IOException {
    return RaftNode.<Applied<Long>>builder()
        .self(1)
        .storage(Wal.in(directory.resolve("log")))
        .machineDirectory(directory.resolve("machine"))
        .transport(NettyTransport.builder().bind(address).build())
        .stateMachine(machine)
        .preset()
        .options(options -> options.entryCacheBytes(4 << 20))
        .bootstrap(Members.of("1=" + address))
        .start();
  }

  /** Keeps raising the time to live, so that expiry begins soon after the last key. */
  private Duration fill(TypedClient<Long, Long> client) {
    long start = System.nanoTime();
    for (int left = keys; left > 0; left -= KEYS_PER_STEP) {
      // A key stays for 9/8 of the time to live.
      Duration time = Duration.ofNanos((System.nanoTime() - start) * 8 / 9).plusSeconds(2);
      client.changeLimits(LARGE.withTimeToLive(time)).join();
      send(Math.min(left, KEYS_PER_STEP), () -> keyed(client));
    }
    Duration filling = Duration.ofNanos(System.nanoTime() - start);
    figures.add("filling the table, s", keys, filling.toMillis() / 1e3);
    return filling;
  }

  private CompletableFuture<?> keyed(TypedClient<Long, Long> client) {
    return client.proposeOnce(new UUID(random.nextLong(), random.nextLong()).toString(), 1L);
  }

  private static void send(int count, Supplier<CompletableFuture<?>> call) {
    Queue<CompletableFuture<?>> calls = new ArrayDeque<>();
    for (int sent = 0; sent < count; sent++) {
      if (calls.size() == IN_FLIGHT) {
        calls.remove().join();
      }
      calls.add(call.get());
    }
    calls.forEach(CompletableFuture::join);
  }

  private void measureRate(String name, Supplier<CompletableFuture<?>> call) {
    int count = Math.max(1, keys / 4);
    long cpuNanos = Usage.cpuNanosOfThreads("");
    long start = System.nanoTime();
    send(count, call);
    figures.add(name + " per second", keys, count * 1e9 / (double) (System.nanoTime() - start));
    double cpuMicros = (Usage.cpuNanosOfThreads("") - cpuNanos) / 1e3;
    figures.add(name + ", CPU of each, us", keys, cpuMicros / count);
  }

  private void measureSlowest(String when, TypedClient<Long, Long> client, Duration time)
      throws InterruptedException {
    long worst = 0;
    for (int period = 0; period < PERIODS; period++) {
      long slowest = 0;
      long end = System.nanoTime() + time.toNanos() / PERIODS;
      for (long start = System.nanoTime(); start < end; start = System.nanoTime()) {
        keyed(client).join();
        slowest = Math.max(slowest, System.nanoTime() - start);
        Thread.sleep(2);
      }
      figures.add("slowest command " + when + ", ms", keys, slowest / 1e6);
      worst = Math.max(worst, slowest);
    }
    // The median of the periods would hide a single long stall.
    figures.add("worst period " + when + ", ms", keys, worst / 1e6);
  }

  private static final class InSqlite extends JdbcMachine<Long, Long> {
    InSqlite() {
      super(
          SqlDatabase.sqlite(),
          Codec.LONG,
          Codec.LONG,
          "CREATE TABLE sums (id INTEGER PRIMARY KEY, total INTEGER)");
    }

    @Override
    protected Long apply(Long amount, long index) {
      update(
          "INSERT INTO sums VALUES (1, ?) ON CONFLICT DO UPDATE SET total = total + excluded.total",
          amount);
      return index;
    }
  }
}
