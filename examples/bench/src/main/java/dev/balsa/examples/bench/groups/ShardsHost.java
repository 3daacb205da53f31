// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.groups;

import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.bench.measure.SumMachine;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** One host of {@link MovesBenchmark}, as a process with default options. */
@NullMarked
@SuppressWarnings("NullAway.Init") // the question "start" sets the fields
final class ShardsHost implements MetricVisitor {
  static final int HOSTS = 4;

  // The answers to "write". A positive one is the host that NOT_HERE names.
  static final long APPLIED = 0;
  static final long UNKNOWN = -1;
  static final long REFUSED = -2;

  private final Map<String, LongSupplier> gauges = new HashMap<>();
  private final long self;
  private final Path directory;
  private final Members members;
  private RaftHost host;
  private Shards<Long, Long, SumMachine> shards;
  private CompletableFuture<Long> moveNanos;
  private int starts;

  private ShardsHost(long self, Path directory, Members members) {
    this.self = self;
    this.directory = directory;
    this.members = members;
  }

  /** Takes the member's id, its directory, and all members as {@code id=host:port}. */
  public static void main(String[] arguments) {
    Members members = Members.of(Arrays.copyOfRange(arguments, 2, arguments.length));
    Questions.serve(
        () -> new ShardsHost(Long.parseLong(arguments[0]), Path.of(arguments[1]), members)::answer);
  }

  /** The host that has no replica of a new shard. */
  static long firstSpare(long shard) {
    return 1 + shard % HOSTS;
  }

  static List<Long> hostsWithout(long spare) {
    return LongStream.rangeClosed(1, HOSTS).filter(id -> id != spare).boxed().toList();
  }

  private long answer(String name, long[] numbers) throws Exception {
    return switch (name) {
      case "start" -> start();
      case "stop" -> {
        host.close();
        yield 0;
      }
      case "ready" -> shards.hosts().handle((hosts, failure) -> failure == null ? 1 : 0).join();
      case "create" -> create(numbers[0], numbers[1]);
      case "move" -> beginMove(numbers[0], numbers[1], numbers[2]);
      case "moved" -> moveNanos.getNow(0L);
      case "write" -> write(numbers[0], numbers[1]);
      case "sum" -> shards.read(numbers[0], SumMachine::state).join();
      // The catalog does not count.
      case "awake" -> Math.max(0, gauge("groups") - gauge("groups_sleeping") - 1);
      default -> gauge(name);
    };
  }

  /** Each start founds a new cluster. */
  private long start() throws IOException {
    host =
        RaftHost.builder()
            .self(self)
            .storage(Wal.in(directory.resolve("run-" + ++starts)))
            .transport(
                NettyTransport.builder()
                    .bind(Objects.requireNonNull(members.addresses().get(self)))
                    .build())
            .bootstrap(members)
            .start();
    host.metrics().visit(this);
    shards = Shards.on(host, Codec.LONG, id -> new SumMachine()).start();
    return starts;
  }

  /** Creates this host's share of these shards. */
  private long create(long first, long count) {
    LongStream.range(first, first + count)
        .filter(id -> firstSpare(id) == self)
        .mapToObj(
            id -> shards.create(id, Set.copyOf(hostsWithout(self))).orTimeout(5, TimeUnit.MINUTES))
        .toList()
        .forEach(CompletableFuture::join);
    return count;
  }

  private long beginMove(long shard, long from, long to) {
    long begin = System.nanoTime();
    moveNanos = shards.move(shard, from, to).thenApply(moved -> System.nanoTime() - begin);
    return 0;
  }

  private long write(long shard, long value) {
    try {
      shards.client(shard).proposeOnce(Long.toString(value), value).join();
      return APPLIED;
    } catch (CompletionException e) {
      if (e.getCause() instanceof ShardException refused && !refused.replicas().isEmpty()) {
        return refused.replicas().get(0).id();
      }
      System.err.println("write to shard " + shard + ": " + e.getCause());
      return e.getCause() instanceof OutcomeUnknownException ? UNKNOWN : REFUSED;
    }
  }

  private long gauge(String name) {
    return Objects.requireNonNull(gauges.get(name), name).getAsLong();
  }

  @Override
  public void gauge(Metric metric, LongSupplier value) {
    gauges.put(metric.name(), value);
  }

  @Override
  public void counter(Metric metric, LongSupplier value) {}

  @Override
  public void histogram(Metric metric, HostMetrics.Histogram values) {}
}
