// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.load.Source;
import dev.balsa.raft.service.port.PortAttempts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/** One program of a {@link Mix}, and the record of its calls. Times are virtual milliseconds. */
@SuppressWarnings("FutureReturnValueIgnored") // the outcomes are recorded
final class MixCaller {
  enum Kind {
    /** Sends at its own pace, and needs a fair part of the machine. */
    FRONT,
    /** Sends a cheap command each second. */
    LIGHT,
    FLOOD,
    IMPORT,
    READER,
    /** Awaits its results, or sends a single burst. */
    OTHER
  }

  /** Only a session retries. */
  enum Way {
    PLAIN,
    KEY,
    SESSION
  }

  /**
   * How a caller has fared.
   *
   * @param work the time that its served calls have taken in the machine before the load ended
   * @param slowestEarly of the calls that began in the first three quarters of the load
   */
  record Result(Kind kind, String what, long work, long failed, long slowest, long slowestEarly) {}

  private final MixCluster cluster;
  private final Kind kind;
  private final String what;

  /** Its own, so that it sends the same with and without admission. */
  final Random random;

  private final List<Runnable> eachStep = new ArrayList<>();
  private final long begin;
  private final long name;
  private long keys;
  private long work;
  private long failed;
  private long slowest;
  private long slowestEarly;
  int open;

  /** Of each attempt that is not in a session; 0 for none. */
  long deadline;

  MixCaller(MixCluster cluster, Kind kind, String what, long seed) {
    this.cluster = cluster;
    this.kind = kind;
    this.what = what;
    this.random = new Random(seed);
    this.name = seed;
    this.begin = cluster.slow.nowMillis;
  }

  private long now() {
    return cluster.slow.nowMillis - begin;
  }

  /** Has a line of its own at each member, as a remote connection has. */
  final class Connection implements Source {
    private final int shard;
    private final Way way;
    private final boolean isPatient;
    private final Map<Long, ManagedSession<Long, Long>> sessions = new HashMap<>();

    Connection(int shard, Way way, boolean isPatient) {
      this.shard = shard;
      this.way = way;
      this.isPatient = isPatient;
    }

    @Override
    public Object caller() {
      return this;
    }

    @Override
    public boolean isPatient() {
      return isPatient;
    }

    @Override
    public long timeoutNanos() {
      return deadline == 0 || way == Way.SESSION
          ? NO_TIMEOUT
          : TimeUnit.MILLISECONDS.toNanos(deadline);
    }

    CompletableFuture<?> send(long member, long millis) {
      if (cluster.byteNodes != null) {
        return cluster.proposeBytes(member, millis);
      }
      var handle = cluster.handle(shard, member);
      TypedClient<Long, Long> client = PortAttempts.of(handle.client(), this);
      return switch (way) {
        case PLAIN -> client.propose(millis);
        case KEY -> client.proposeOnce(name + " " + keys++, millis);
        case SESSION -> {
          var retrying = client.withTimeLeft(Duration.ofSeconds(isPatient ? 600 : 30));
          yield sessions
              .computeIfAbsent(member, id -> new ManagedSession<>(retrying, handle.node()))
              .execute(retrying, millis);
        }
      };
    }
  }

  private CompletableFuture<?> call(long millis, LongFunction<CompletableFuture<?>> send) {
    long start = now();
    open++;
    return send.apply(millis)
        .handle(
            (result, failure) -> {
              open--;
              long took = now() - start;
              if (failure != null || (deadline > 0 && took > deadline)) {
                failed++;
              } else {
                work += now() <= Mix.LOAD_MILLIS ? millis : 0;
                slowest = Math.max(slowest, took);
                slowestEarly = Math.max(slowestEarly, start < Mix.LOAD_MILLIS / 4 * 3 ? took : 0);
              }
              return null;
            });
  }

  /** Sends at even or at random intervals, whether or not its earlier calls have ended. */
  void steady(
      double perSecond,
      boolean isRandom,
      long from,
      LongSupplier cost,
      LongFunction<CompletableFuture<?>> send) {
    double[] due = {(double) from};
    eachStep.add(
        () -> {
          while (due[0] <= now()) {
            due[0] += 1000 / perSecond * (isRandom ? -StrictMath.log(1 - random.nextDouble()) : 1);
            call(cost.getAsLong(), send);
          }
        });
  }

  /** Awaits each call, and then thinks. */
  void worker(
      long from, LongSupplier think, LongSupplier cost, LongFunction<CompletableFuture<?>> send) {
    long[] due = {from};
    eachStep.add(
        () -> {
          if (now() >= due[0]) {
            due[0] = Long.MAX_VALUE;
            call(cost.getAsLong(), send).thenRun(() -> due[0] = now() + think.getAsLong());
          }
        });
  }

  void burst(long at, long count, long millis, LongFunction<CompletableFuture<?>> send) {
    eachStep.add(
        () -> {
          for (int i = 0; now() == at && i < count; i++) {
            call(millis, send);
          }
        });
  }

  void step() {
    eachStep.forEach(Runnable::run);
  }

  /** A call that is still open counts as failed. */
  Result result() {
    return new Result(kind, what, work, failed + open, slowest, slowestEarly);
  }
}
