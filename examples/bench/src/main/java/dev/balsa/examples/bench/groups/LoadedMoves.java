// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.groups;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Moves one cluster's shards, one at a time, while a client at each replica sends keyed writes.
 *
 * <p><b>Threads.</b> One caller. Each client is a thread with one write in flight.
 */
@NullMarked
final class LoadedMoves {
  /** A write has failed if so many calls with its key, without a pause, bring no result. */
  private static final int MAX_CALLS = 4;

  final GroupsCluster cluster;
  private final Map<Long, Long> spares = new HashMap<>();
  private final Map<Long, Long> sums = new ConcurrentHashMap<>();
  private final AtomicLong writes = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong redirected = new AtomicLong();
  private final AtomicLong unknown = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong slowestNanos = new AtomicLong();
  private volatile boolean isWriting;

  LoadedMoves(GroupsCluster cluster) {
    this.cluster = cluster;
  }

  /** Returns the milliseconds from the call until the source has deleted its replica. */
  double move(long shard) throws IOException, InterruptedException {
    long to = spares.getOrDefault(shard, ShardsHost.firstSpare(shard));
    List<Long> replicas = ShardsHost.hostsWithout(to);
    long from = replicas.get(ThreadLocalRandom.current().nextInt(replicas.size()));
    List<FutureTask<Long>> clients = new ArrayList<>();
    isWriting = true;
    try {
      for (long host : replicas) {
        long next = write(shard, host); // wakes the shard before the move is timed
        FutureTask<Long> client = new FutureTask<>(() -> keepWriting(shard, next));
        clients.add(client);
        new Thread(client, "writer-" + host).start();
      }
      ask(to, "move", shard, from, to);
      Questions.await("shard " + shard + " to move", () -> ask(to, "moved") > 0);
    } finally {
      isWriting = false;
    }
    for (FutureTask<Long> client : clients) {
      try {
        client.get();
      } catch (ExecutionException e) {
        throw new IOException("a writer has failed: " + e.getCause(), e);
      }
    }
    spares.put(shard, from);
    verify(shard, ShardsHost.hostsWithout(from));
    return ask(to, "moved") / 1e6;
  }

  private long keepWriting(long shard, long firstHost) throws IOException {
    long host = firstHost;
    while (isWriting) {
      host = write(shard, host);
    }
    return host;
  }

  /** Returns the host for the client's next write. */
  private long write(long shard, long firstHost) throws IOException {
    long value = ThreadLocalRandom.current().nextLong();
    long begin = System.nanoTime();
    long host = firstHost;
    writes.incrementAndGet();
    for (int call = 0; call < MAX_CALLS; call++) {
      long answer = ask(host, "write", shard, value);
      if (answer == ShardsHost.APPLIED) {
        sums.merge(shard, value, Long::sum);
        slowestNanos.accumulateAndGet(System.nanoTime() - begin, Math::max);
        return host;
      } else if (answer > 0) {
        redirected.incrementAndGet();
        host = answer;
      } else {
        (answer == ShardsHost.UNKNOWN ? unknown : refused).incrementAndGet();
      }
    }
    failed.incrementAndGet();
    return host;
  }

  private void verify(long shard, List<Long> replicas) throws IOException {
    if (failed.get() > 0) {
      throw new BenchException(failed + " keyed writes failed while shard " + shard + " moved");
    }
    long expected = sums.getOrDefault(shard, 0L);
    for (long host : replicas) {
      long found = ask(host, "sum", shard);
      if (found != expected) {
        throw new BenchException(
            "a write was lost or applied twice: shard %s has the sum %s on host %s, not %s"
                .formatted(shard, found, host, expected));
      }
    }
  }

  private long ask(long id, Object... words) throws IOException {
    MemberJvm host = cluster.hosts().get((int) id - 1);
    synchronized (host) {
      return host.ask(words);
    }
  }

  /** Adds the totals of all moves, including those of the warm-up. */
  void report(Figures figures) {
    figures.add("keyed writes during moves", cluster.size, writes.doubleValue());
    figures.add("failed keyed writes", cluster.size, failed.doubleValue());
    figures.add("calls repeated after NOT_HERE", cluster.size, redirected.doubleValue());
    figures.add("calls repeated after an unknown outcome", cluster.size, unknown.doubleValue());
    figures.add("calls repeated after a refusal", cluster.size, refused.doubleValue());
    figures.add("slowest keyed write, ms", cluster.size, slowestNanos.get() / 1e6);
  }
}
