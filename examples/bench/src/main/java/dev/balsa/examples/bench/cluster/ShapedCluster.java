// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.cluster;

import com.google.protobuf.ByteString;
import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.PutResponse;
import dev.balsa.examples.kv.proto.StatusResponse;
import dev.balsa.raft.harness.network.Latency;
import dev.balsa.raft.harness.network.TcpNetwork;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Measures a cluster of three whose members connect over links with a delay and a rate limit.
 * Clients connect directly.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class ShapedCluster implements AutoCloseable {
  private static final int KEYS = 64;
  private static final int PUT_TIMEOUT_SECONDS = 10;
  private static final int FILL_BYTES_IN_FLIGHT = 256 << 10;
  private static final long RECONNECT_MILLIS = 2_000;

  /**
   * What became of the offered puts.
   *
   * @param goodput the values acknowledged while load was offered, in percent of a link's capacity
   * @param refused percent of the puts
   * @param unknown percent of the puts, which ended with any other error
   */
  public record Overload(double goodput, double refused, double unknown, long elections) {}

  /**
   * How a member caught up.
   *
   * @param percent the time that it took, in percent of the values' transfer time
   * @param isComplete false if the measurement gave up at that time
   */
  public record CatchUp(double percent, boolean isComplete, long elections) {}

  private record Outcome(Status.Code code, long nanos) {}

  private final TimedCluster cluster;
  private final TcpNetwork network;
  private final long bytesPerSecond;
  private final int valueBytes;
  private final Random random = new Random(1);

  /** Routes the members, which must not have started, through the links. */
  public ShapedCluster(
      TimedCluster cluster, long bytesPerSecond, double roundTripMillis, int valueBytes)
      throws IOException {
    this.cluster = cluster;
    this.bytesPerSecond = bytesPerSecond;
    this.valueBytes = valueBytes;
    network =
        new TcpNetwork(
            new Latency(roundTripMillis / 2, Latency.Distribution.CONSTANT),
            new Random(1),
            () ->
                cluster.members().stream()
                    .filter(MemberProcess::isAlive)
                    .collect(Collectors.toMap(MemberProcess::name, MemberProcess::pid)));
    for (MemberProcess member : cluster.members()) {
      member.advertisePeerPort(network.represent(member.name(), member.peerPort()));
    }
  }

  /** Offers the leader {@code load} times a link's capacity, without waiting for replies. */
  public Overload overload(double load, double seconds) throws InterruptedException {
    MemberProcess leader = settle();
    long term = term();
    network.limit(bytesPerSecond);
    long intervalNanos = Math.max(1, (long) (1e9 * valueBytes / (load * bytesPerSecond)));
    long begin = System.nanoTime();
    long end = begin + (long) (seconds * 1e9);
    List<CompletableFuture<Outcome>> puts = new ArrayList<>();
    for (long due = begin; due < end; due += intervalNanos) {
      TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
      puts.add(put(leader));
    }
    double inTime = 0;
    double refused = 0;
    double unknown = 0;
    for (CompletableFuture<Outcome> put : puts) {
      Outcome outcome = put.join();
      switch (outcome.code) {
        case OK -> inTime += outcome.nanos <= end ? 1 : 0;
        case RESOURCE_EXHAUSTED -> refused++;
        default -> unknown++;
      }
    }
    settle();
    return new Overload(
        100 * inTime * valueBytes / (bytesPerSecond * seconds),
        100 * refused / puts.size(),
        100 * unknown / puts.size(),
        term() - term);
  }

  /** Leaves a follower so many bytes behind, reconnects it, and cuts off the other follower. */
  public CatchUp catchUp(long bytes) throws InterruptedException {
    MemberProcess leader = settle();
    List<MemberProcess> followers = new ArrayList<>(cluster.members());
    followers.remove(leader);
    MemberProcess behind = followers.get(0);
    network.isolate(behind.name());
    double transferNanos = 1e9 * fill(leader, bytes) / bytesPerSecond;
    long index = status(leader).getRaftAppliedIndex();
    if (index == 0) {
      throw new BenchException(cluster.name() + "'s leader does not report its applied index");
    }
    long term = term();
    network.limit(bytesPerSecond);
    network.reconnect();
    long begin = System.nanoTime();
    boolean isComplete;
    long elapsed;
    do {
      Thread.sleep(50);
      isComplete = status(behind).getRaftAppliedIndex() >= index;
      elapsed = System.nanoTime() - begin;
      // Not at once: without any connected follower, the leader would be right to step down.
      if (elapsed > TimeUnit.MILLISECONDS.toNanos(RECONNECT_MILLIS)) {
        network.isolate(followers.get(1).name());
      }
    } while (!isComplete && elapsed < Math.max(4 * transferNanos, 30e9));
    long elections = term() - term;
    network.reconnect();
    settle();
    return new CatchUp(100 * elapsed / transferNanos, isComplete, elections);
  }

  /** Writes at least so many bytes, and returns how many. */
  private long fill(MemberProcess leader, long bytes) {
    long written = 0;
    while (written < bytes) {
      List<CompletableFuture<Outcome>> puts = new ArrayList<>();
      for (long left = Math.min(FILL_BYTES_IN_FLIGHT, bytes - written);
          left > 0;
          left -= valueBytes) {
        puts.add(put(leader));
      }
      long acknowledged = puts.stream().filter(put -> put.join().code == Status.Code.OK).count();
      if (acknowledged == 0) {
        throw new BenchException(
            cluster.name() + " takes no put without a rate limit: " + puts.get(0).join().code);
      }
      written += acknowledged * valueBytes;
    }
    return written;
  }

  /** Lifts the rate limit, waits until every member takes a put, and returns the leader. */
  private MemberProcess settle() {
    network.limit(0);
    cluster.firstPut(cluster.members(), Duration.ofMillis(200));
    return cluster.leader();
  }

  private long term() {
    return cluster.members().stream()
        .mapToLong(member -> status(member).getRaftTerm())
        .max()
        .orElseThrow();
  }

  private static StatusResponse status(MemberProcess member) {
    StatusResponse status = LocalCluster.status(member);
    return status == null ? StatusResponse.getDefaultInstance() : status;
  }

  private CompletableFuture<Outcome> put(MemberProcess member) {
    byte[] value = new byte[valueBytes];
    random.nextBytes(value);
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k" + random.nextInt(KEYS)))
            .setValue(ByteString.copyFrom(value))
            .build();
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    KVGrpc.newStub(member.channel())
        .withDeadlineAfter(PUT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .put(
            request,
            new StreamObserver<PutResponse>() {
              @Override
              public void onNext(PutResponse response) {}

              @Override
              public void onError(Throwable error) {
                outcome.complete(
                    new Outcome(Status.fromThrowable(error).getCode(), System.nanoTime()));
              }

              @Override
              public void onCompleted() {
                outcome.complete(new Outcome(Status.Code.OK, System.nanoTime()));
              }
            });
    return outcome;
  }

  @Override
  public void close() {
    network.close();
  }
}
