// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.cluster;

import com.google.protobuf.ByteString;
import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/**
 * A local cluster, of three by default, that measures when its members answer again. Requests are
 * sent at a fixed rate without waiting for replies, so one that hangs does not distort the
 * measurement.
 */
@NullMarked
public final class TimedCluster extends LocalCluster {
  private static final ByteString KEY = ByteString.copyFromUtf8("probe");
  private static final Duration READ_INTERVAL = Duration.ofMillis(50);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final Path program;
  private final ScheduledExecutorService probes = Executors.newSingleThreadScheduledExecutor();

  public TimedCluster(Path program, List<String> flags, Path directory) {
    this(program, flags, List.of("m0", "m1", "m2"), directory);
  }

  TimedCluster(Path program, List<String> flags, List<String> names, Path directory) {
    super(List.of(program.toString()), flags, names, directory, directory);
    this.program = program;
  }

  /** The file name of the members' program. */
  public String name() {
    return program.getFileName().toString();
  }

  public Target target() {
    return new Target(members().stream().map(MemberProcess::endpoint).toList(), null);
  }

  public MemberProcess leader() {
    return awaitLeader(TIMEOUT);
  }

  /** Starts members, and returns the time until each has answered a linearizable read. */
  public Duration start(List<MemberProcess> stopped) {
    long begin = System.nanoTime();
    stopped.forEach(this::start);
    RangeRequest read = RangeRequest.newBuilder().setKey(KEY).build();
    long last =
        firstReplies(stopped, READ_INTERVAL, (kv, reply) -> kv.range(read, new Reply<>(reply)))
            .max()
            .orElse(begin);
    return Duration.ofNanos(last - begin);
  }

  /** The {@link System#nanoTime} at which the first of these members acknowledges a put. */
  public long firstPut(List<MemberProcess> members, Duration interval) {
    PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(KEY).build();
    return firstReplies(members, interval, (kv, reply) -> kv.put(put, new Reply<>(reply)))
        .min()
        .orElseThrow();
  }

  private LongStream firstReplies(
      List<MemberProcess> members,
      Duration interval,
      BiConsumer<KVGrpc.KVStub, CompletableFuture<Long>> request) {
    List<CompletableFuture<Long>> replies = new ArrayList<>();
    for (MemberProcess member : members) {
      CompletableFuture<Long> reply = new CompletableFuture<>();
      Runnable send =
          () -> {
            // Otherwise the channel waits longer and longer before it reconnects.
            member.channel().resetConnectBackoff();
            request.accept(KVGrpc.newStub(member.channel()), reply);
            if (!member.isAlive()) {
              String log = Processes.tail(member.logFile(), 5);
              reply.completeExceptionally(
                  new BenchException(program + " has ended; it said: " + log));
            }
          };
      ScheduledFuture<?> sending =
          probes.scheduleAtFixedRate(send, 0, interval.toNanos(), TimeUnit.NANOSECONDS);
      replies.add(
          reply
              .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
              .whenComplete((time, failure) -> sending.cancel(false)));
    }
    return replies.stream().mapToLong(TimedCluster::await);
  }

  private static long await(CompletableFuture<Long> reply) {
    try {
      return reply.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof BenchException known
          ? known
          : new BenchException(
              "a member has answered nothing for " + TIMEOUT.toMinutes() + " minutes");
    }
  }

  /** A member's resident memory in MB; NaN where there is no {@code /proc}. */
  public static double residentMegabytes(MemberProcess member) {
    try {
      for (String line : Files.readAllLines(Path.of("/proc/" + member.pid() + "/status"))) {
        if (line.startsWith("VmRSS:")) {
          return Double.parseDouble(line.replaceAll("\\D", "")) * 1024 / 1e6;
        }
      }
    } catch (IOException e) {
      // Reported as unknown.
    }
    return Double.NaN;
  }

  @Override
  public void close() {
    probes.shutdownNow();
    super.close();
  }

  /** Records the time of a successful reply, and ignores errors. */
  private record Reply<T>(CompletableFuture<Long> time) implements StreamObserver<T> {
    @Override
    public void onNext(T reply) {
      time.complete(System.nanoTime());
    }

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }
}
