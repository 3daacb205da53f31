// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.cluster;

import com.google.protobuf.ByteString;
import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Measurement;
import dev.balsa.examples.kv.probe.CallStatus;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.StatusResponse;
import dev.balsa.examples.kv.proto.WatchGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Closed-loop clients of one target: each has one request outstanding and issues the next when the
 * answer arrives. Clients share few connections, and take them by turns, so that all members get
 * the same load however few clients there are.
 *
 * <p>Everything but the timing of phases happens on one event loop thread: a generator that needs
 * more than one core would measure itself on the machine it shares with the servers.
 */
public final class LoadGenerator implements AutoCloseable {
  /** Includes the class loading of a first call. A refused connection fails at once. */
  private static final Duration CONNECT = Duration.ofSeconds(60);

  private static final Duration DRAIN = Duration.ofSeconds(15);
  private static final long PAUSE_AFTER_ERROR_MILLIS = 10;

  /** Who write, each one put after the other, while events are measured. */
  private static final int WRITERS = 64;

  /** Stands for the callers' use of all connections in turn. */
  private static final int ALL = -1;

  private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final Target target;
  private final Workload workload;
  private final ServerProcesses servers;
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final EventLoop loop = group.next();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<KVGrpc.KVStub> stubs = new ArrayList<>();

  /** At zero when no request of the load is open any more. Replaced on the event loop only. */
  private volatile CountDownLatch drained;

  // Touched by the event loop alone.
  private final Histogram latencies = new Histogram(LONGEST_NANOS, 3);
  private boolean recording;
  private boolean stopping;
  private int onlyConnection = ALL;
  private int outstanding;
  private long errors;
  private String firstError;

  /** Null unless events are measured. */
  private Watchers watchers;

  public LoadGenerator(Target target, Workload workload) {
    this.target = target;
    this.workload = workload;
    this.servers = ServerProcesses.of(target);
  }

  /** The first error's text, if there was any. Between runs only. */
  public Optional<String> firstError() {
    return Optional.ofNullable(firstError);
  }

  /**
   * Sees to it that there are this many connections, spread over the endpoints, at least one to
   * each.
   *
   * @throws BenchException naming the endpoint that does not answer
   */
  public void connect(int connections) {
    int wanted = Math.max(connections, target.endpoints().size());
    while (channels.size() < wanted) {
      String endpoint = target.endpoints().get(channels.size() % target.endpoints().size());
      NettyChannelBuilder way =
          NettyChannelBuilder.forAddress(Target.hostOf(endpoint), Target.portOf(endpoint))
              .directExecutor()
              .eventLoopGroup(group)
              .channelType(NioSocketChannel.class)
              .maxInboundMessageSize(Integer.MAX_VALUE);
      ManagedChannel channel =
          (target.tls() == null ? way.usePlaintext() : way.sslContext(target.tls())).build();
      channels.add(channel);
      stubs.add(KVGrpc.newStub(channel));
      greet(endpoint, channel);
    }
  }

  private static void greet(String endpoint, ManagedChannel channel) {
    RangeRequest read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health")).build();
    try {
      KVGrpc.newBlockingStub(channel)
          .withDeadlineAfter(CONNECT.toMillis(), TimeUnit.MILLISECONDS)
          .range(read);
    } catch (io.grpc.StatusRuntimeException e) {
      throw new BenchException(
          endpoint
              + " does not answer a linearizable read ("
              + describe(e)
              + "); start that cluster, e.g. with balsa-cluster up, or give other endpoints");
    }
  }

  /** One run. */
  public Measurement run(Load load, Duration warmUp, Duration measured)
      throws InterruptedException {
    begin(load);
    Thread.sleep(warmUp.toMillis());
    onLoop(
        () -> {
          latencies.reset();
          errors = 0;
          recording = true;
        });
    double cpuBefore = servers.cpuSeconds();
    double diskBefore = servers.diskBytes();
    long startNanos = System.nanoTime();
    Thread.sleep(measured.toMillis());
    onLoop(() -> recording = false);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    double cpuSeconds = servers.cpuSeconds() - cpuBefore;
    double diskBytes = servers.diskBytes() - diskBefore;
    end();
    return Measurement.of(latencies, seconds, errors, cpuSeconds, diskBytes);
  }

  /** From now on there is this load. */
  public void begin(Load load) throws InterruptedException {
    int connections = Math.max(connectionsFor(load.clients()), target.endpoints().size());
    connect(connections);
    boolean watching = load.operation() == Operation.WATCH;
    if (watching) {
      openWatchers(load.clients(), connections);
    }
    int callers = watching ? WRITERS : load.clients();
    // A follower adds a round trip, which would be most of a lone caller's wait.
    int only = callers == 1 && !load.isPaced() ? connectionToLeader() : ALL;
    onLoop(
        () -> {
          stopping = false;
          onlyConnection = only;
          drained = new CountDownLatch(1);
          if (load.isPaced()) {
            outstanding = 1;
            new Pacer(load, connections).run();
            return;
          }
          outstanding = callers;
          for (int i = 0; i < callers; i++) {
            new Client(load.operation(), i, connections).next();
          }
        });
  }

  /** {@link #ALL} if none of the endpoints leads. */
  private int connectionToLeader() {
    for (int i = 0; i < target.endpoints().size(); i++) {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(channels.get(i))
              .withDeadlineAfter(CONNECT.toMillis(), TimeUnit.MILLISECONDS)
              .status(StatusRequest.getDefaultInstance());
      if (status.getLeader() == status.getHeader().getMemberId()) {
        return i;
      }
    }
    return ALL;
  }

  /** No more of it; returns when all is answered. */
  public void end() throws InterruptedException {
    onLoop(() -> stopping = true);
    drain();
    onLoop(
        () -> {
          if (watchers != null) {
            watchers.close();
            watchers = null;
          }
        });
  }

  private void openWatchers(int count, int connections) throws InterruptedException {
    CountDownLatch ready = new CountDownLatch(count);
    onLoop(
        () -> {
          watchers = new Watchers(workload.keys(), this::record);
          for (int i = 0; i < count; i++) {
            watchers.open(WatchGrpc.newStub(channels.get(i % connections)), ready, this::onFailure);
          }
        });
    ready.await();
  }

  private void record(long nanos) {
    if (recording) {
      latencies.recordValue(Math.min(nanos, LONGEST_NANOS));
    }
  }

  private void onFailure(Throwable failure) {
    errors++;
    if (firstError == null) {
      firstError = describe(failure);
    }
  }

  /** Writes every key once. */
  public void load(int clients) throws InterruptedException {
    int connections = Math.max(connectionsFor(clients), target.endpoints().size());
    connect(connections);
    onLoop(
        () -> {
          stopping = false;
          drained = new CountDownLatch(1);
          outstanding = clients;
          errors = 0;
          int[] nextKey = {0};
          for (int i = 0; i < clients; i++) {
            new Loader(i, connections, nextKey).next();
          }
        });
    drained.await();
    if (errors > 0) {
      throw new BenchException(
          errors + " writes failed while loading " + target + ": " + firstError);
    }
  }

  private void finish() {
    if (--outstanding == 0) {
      drained.countDown();
    }
  }

  private void drain() throws InterruptedException {
    if (drained.await(DRAIN.toSeconds(), TimeUnit.SECONDS)) {
      return;
    }
    throw new BenchException(
        target
            + " has requests open that are not answered for "
            + DRAIN.toSeconds()
            + " s; see the members' logs"
            + (firstError == null ? "" : " (first error: " + firstError + ")"));
  }

  /** Few connections, as a service in front of many users has: more clients share more of them. */
  static int connectionsFor(int clients) {
    if (clients <= 1) {
      return 1;
    }
    return clients <= 16 ? 4 : clients <= 64 ? 8 : clients <= 256 ? 16 : 32;
  }

  private void onLoop(Runnable action) throws InterruptedException {
    loop.submit(action).sync();
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    try {
      // They still need the event loop to end.
      for (ManagedChannel channel : channels) {
        channel.awaitTermination(1, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  private static String describe(Throwable failure) {
    Status status = CallStatus.of(failure);
    Throwable cause = status.getCause();
    String text = status.getCode() + ": " + status.getDescription();
    return cause == null || cause.getMessage() == null ? text : text + ": " + cause.getMessage();
  }

  /** One caller. */
  private class Client implements StreamObserver<Object> {
    private final Operation operation;
    private final int connections;
    private final SplittableRandom random;
    private long turn;
    long issuedNanos;

    Client(Operation operation, int number, int connections) {
      this.operation = operation;
      this.connections = connections;
      this.random = workload.random(number);
      this.turn = number;
    }

    void next() {
      if (stopping) {
        finish();
        return;
      }
      issue(operation, random.nextInt(workload.keys()));
    }

    // The one observer serves answers of every type: it looks at none.
    @SuppressWarnings({"unchecked", "rawtypes"})
    final void issue(Operation operation, int key) {
      KVGrpc.KVStub stub =
          stubs.get(onlyConnection == ALL ? (int) (turn++ % connections) : onlyConnection);
      issuedNanos = System.nanoTime();
      switch (operation) {
        case PUT -> stub.put(workload.put(key, random), (StreamObserver) this);
        case LRANGE -> stub.range(workload.range(key, false), (StreamObserver) this);
        case SRANGE -> stub.range(workload.range(key, true), (StreamObserver) this);
        case WATCH -> {
          watchers.onPut(key);
          stub.put(workload.put(key, random), (StreamObserver) this);
        }
        case MIXED -> {
          if (random.nextBoolean()) {
            stub.put(workload.put(key, random), (StreamObserver) this);
          } else {
            stub.range(workload.range(key, false), (StreamObserver) this);
          }
        }
      }
    }

    @Override
    public void onNext(Object answer) {}

    @Override
    public void onError(Throwable thrown) {
      // Not always told on the event loop: a refused connection is not.
      loop.schedule(
          () -> {
            onFailure(thrown);
            next();
          },
          PAUSE_AFTER_ERROR_MILLIS,
          TimeUnit.MILLISECONDS);
    }

    @Override
    public void onCompleted() {
      if (!loop.inEventLoop()) {
        loop.execute(this::onCompleted);
        return;
      }
      if (operation != Operation.WATCH) {
        record(System.nanoTime() - issuedNanos);
      }
      next();
    }
  }

  /** Makes requests at even times, whether earlier ones are answered or not. */
  private final class Pacer implements Runnable {
    private final Load load;
    private final int connections;
    private int requests;
    private long dueNanos = System.nanoTime();

    Pacer(Load load, int connections) {
      this.load = load;
      this.connections = connections;
    }

    @Override
    public void run() {
      if (stopping) {
        finish();
        return;
      }
      long now = System.nanoTime();
      for (; dueNanos <= now; dueNanos += load.pauseNanos()) {
        outstanding++;
        new Once(load.operation(), requests++, connections, dueNanos).next();
      }
      loop.schedule(this, dueNanos - now, TimeUnit.NANOSECONDS);
    }
  }

  /** A caller with a single request, whose time counts from when it was due. */
  private final class Once extends Client {
    private final long dueNanos;
    private boolean isIssued;

    Once(Operation operation, int number, int connections, long dueNanos) {
      super(operation, number, connections);
      this.dueNanos = dueNanos;
    }

    @Override
    void next() {
      if (isIssued) {
        finish();
      } else {
        isIssued = true;
        super.next();
        issuedNanos = dueNanos;
      }
    }
  }

  /** A caller that writes the next key nobody has written yet. */
  private final class Loader extends Client {
    private final int[] nextKey;

    Loader(int number, int connections, int[] nextKey) {
      super(Operation.PUT, number, connections);
      this.nextKey = nextKey;
    }

    @Override
    void next() {
      if (nextKey[0] >= workload.keys() || errors > 0) {
        finish();
      } else {
        issue(Operation.PUT, nextKey[0]++);
      }
    }
  }
}
