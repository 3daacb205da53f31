// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.lasting;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.DiskUsage;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends commands with and without keys at a steady rate, while keys expire.
 *
 * @param rate commands per second of each kind
 * @param periods the length of the run, in times to live
 */
@NullMarked
public record LastingBenchmark(int rate, int timeToLiveSeconds, int periods) {
  /** The manual sets 1,024 MiB for 1,000 keys a second and an hour. */
  private static final long TABLE_BYTES_PER_KEY = (1024L << 20) / (1000 * 3600);

  private static final int INTERVAL_SECONDS = 4;
  private static final double MEBIBYTE = 1 << 20;
  private static final Account.Change ONE = new Account.Change(1);

  /** Prints a row for each interval, and draws the plot if a file is given. */
  public void run(Path directory, PrintWriter out, @Nullable Path plot)
      throws IOException, InterruptedException {
    try (AccountCluster cluster = new AccountCluster(directory)) {
      cluster.start(settings());
      MemberJvm member = cluster.first();
      long maxBytes = TABLE_BYTES_PER_KEY * rate * timeToLiveSeconds;
      Questions.await("the limits", () -> member.ask("limit", maxBytes, timeToLiveSeconds) == 1);
      try (var client = cluster.newClient(commandsPerInterval())) {
        Questions.await(
            "a first answer",
            () -> client.query(new Account.Balance()).handle((any, e) -> e == null).join());
        List<Sample> samples = measure(client, member, MemberJvm.directory(directory, 1), out);
        if (plot != null) {
          Files.writeString(plot, new LastingPlot(samples, timeToLiveSeconds).draw());
        }
        long sent = (long) samples.size() * commandsPerInterval();
        long applied = client.query(new Account.Balance()).join();
        if (applied != sent) {
          throw new BenchException(sent + " commands succeeded, but " + applied + " were applied");
        }
        out.printf("%s commands: none failed, and the balance counts each once%n", sent);
      } catch (CompletionException e) {
        throw new BenchException("a call has failed: " + e.getCause());
      }
    }
  }

  /** The log and its cache are scaled down too, so that they reach their bounds in a short run. */
  private List<String> settings() {
    int snapshotEvery = Math.min(100_000, rate * timeToLiveSeconds);
    return List.of(
        "--remote.session-share-percent=100",
        "--wal.segment-bytes=1MB",
        "--node.entry-cache-bytes=1MB",
        "--node.snapshot-every=" + snapshotEvery,
        "--node.trailing-entries=" + snapshotEvery / 10);
  }

  private int commandsPerInterval() {
    return 2 * rate * INTERVAL_SECONDS;
  }

  private List<Sample> measure(
      RemoteClient<Account.Change, ?, ?, ?> client, MemberJvm member, Path data, PrintWriter out)
      throws IOException, InterruptedException {
    out.println(Sample.HEADINGS);
    List<Sample> samples = new ArrayList<>();
    long start = System.nanoTime();
    while (secondsSince(start) < periods * timeToLiveSeconds) {
      long begin = System.nanoTime();
      double slowestSeconds = sendInterval(client, begin);
      // The heap needs a full GC, so it is measured while no command is open.
      Sample sample =
          new Sample(
              secondsSince(start),
              commandsPerInterval() / secondsSince(begin),
              1000 * slowestSeconds,
              member.ask("heap") / MEBIBYTE,
              DiskUsage.bytes(data) / MEBIBYTE,
              member.ask("table"));
      samples.add(sample);
      out.println(sample.row());
    }
    return samples;
  }

  /** Returns the longest wait, which counts from when the command was due. */
  private double sendInterval(RemoteClient<Account.Change, ?, ?, ?> client, long beginNanos)
      throws InterruptedException {
    List<CompletableFuture<Double>> waits = new ArrayList<>();
    for (int i = 0; i < commandsPerInterval(); i++) {
      long due = beginNanos + TimeUnit.SECONDS.toNanos(i) / (2L * rate);
      TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
      CompletableFuture<?> call =
          i % 2 == 0 ? client.execute(ONE) : client.proposeOnce(UUID.randomUUID().toString(), ONE);
      waits.add(call.thenApply(result -> secondsSince(due)));
    }
    return waits.stream().mapToDouble(CompletableFuture::join).max().orElseThrow();
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
