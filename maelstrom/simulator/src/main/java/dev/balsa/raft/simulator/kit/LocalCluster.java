// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.service.TemporaryDirectory;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The members of one group in the test's JVM, with the default options and real threads, logs and
 * sockets.
 *
 * <pre>{@code
 * try (var cluster = LocalCluster.start(3, Codec.LONG, Total::new)) {
 *   cluster.client().proposeOnce("first", 5L).get();
 *   cluster.stop(cluster.leader());
 *   assertEquals(7, cluster.client().proposeOnce("second", 2L).get().value());
 * }
 * }</pre>
 *
 * <p>The members have the ids 1 to {@code size}, and listen on free ports of 127.0.0.1. Their files
 * are in a temporary directory, which {@link #close} deletes. Calls that wait give up after 60 s.
 *
 * <p><b>Threads.</b> Safe for any thread but the members' own.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the state machine
 */
@NullMarked
public final class LocalCluster<C, R, M extends TypedMachine<C, R>> implements AutoCloseable {
  private static final int MAX_SIZE = 15;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final Codec<C> commands;
  private final Supplier<M> machines;
  private final Starter<R, M> starter;
  private final NewMachines newMachines = new NewMachines();
  private final TemporaryDirectory directory = new TemporaryDirectory();
  private final List<ReservedPort> ports = new ArrayList<>();

  /** The last run of each member. A stopped one stays, so that a client always has a member. */
  private final Map<Long, Run<R, M>> runs = new ConcurrentSkipListMap<>();

  private Members members = Members.none();
  private boolean isClosed;

  private record Run<R, M>(RaftNode<Applied<R>> node, M machine) {
    boolean isRunning() {
      return !node.terminated().isDone();
    }
  }

  /**
   * Starts a member, and whatever the service runs beside it.
   *
   * @param <R> the type of the results
   * @param <M> the state machine
   */
  @FunctionalInterface
  public interface Starter<R, M> {
    /**
     * Called for each start of each member.
     *
     * @param builder is complete; add options or a listener, and call its {@code start}
     * @param machine the new machine that the builder has
     */
    RaftNode<Applied<R>> start(RaftNodeBuilder<Applied<R>> builder, M machine) throws IOException;
  }

  private LocalCluster(Codec<C> commands, Supplier<M> machines, Starter<R, M> starter) {
    this.commands = commands;
    this.machines = machines;
    this.starter = starter;
  }

  /**
   * Starts a new cluster, and waits until every member has served a read and all features are on.
   *
   * @param size 1 to 15
   * @param machines returns a new machine for each start of each member
   */
  public static <C, R, M extends TypedMachine<C, R>> LocalCluster<C, R, M> start(
      int size, Codec<C> commands, Supplier<M> machines) throws IOException {
    return start(size, commands, machines, (builder, machine) -> builder.start());
  }

  /** As {@link #start(int, Codec, Supplier)}, with your own code to start each member. */
  public static <C, R, M extends TypedMachine<C, R>> LocalCluster<C, R, M> start(
      int size, Codec<C> commands, Supplier<M> machines, Starter<R, M> starter) throws IOException {
    if (size < 1 || size > MAX_SIZE) {
      throw new IllegalArgumentException("the size must be 1 to " + MAX_SIZE + ", but is " + size);
    }
    LocalCluster<C, R, M> cluster = new LocalCluster<>(commands, machines, starter);
    try {
      cluster.found(size);
      return cluster;
    } catch (IOException | RuntimeException | Error e) {
      cluster.close();
      throw e;
    }
  }

  private synchronized void found(int size) throws IOException {
    for (long id = 1; id <= size; id++) {
      ReservedPort port = ReservedPort.take();
      ports.add(port);
      members = members.and(id, port.address(), "");
    }
    for (long id = 1; id <= size; id++) {
      restart(id);
    }
    for (long id = 1; id <= size; id++) {
      var _ = read(id, machine -> true);
    }
  }

  /**
   * A client of the running members, also of those that restart later. Its {@code proposeOnce} and
   * sessions retry through an election; its {@code propose} does not.
   */
  public TypedClient<C, R> client() {
    return TypedClient.ofMembers(commands, this::clientNodes).withRetryTime(PATIENCE);
  }

  private List<RaftNode<Applied<R>>> clientNodes() {
    List<RaftNode<Applied<R>>> running =
        runs.values().stream().filter(Run::isRunning).map(Run::node).toList();
    return running.isEmpty() ? List.of(node(1)) : running;
  }

  /** A {@link RaftNode#readWhen} on this member. It is not repeated, so a stop fails it. */
  public <T extends @Nullable Object> CompletableFuture<T> readWhen(
      long id, Function<? super M, T> query, Predicate<? super T> condition, Duration timeout) {
    Run<R, M> run = run(id);
    return run.node().readWhen(() -> query.apply(run.machine()), condition, timeout);
  }

  /** A linearizable read on this member, repeated while it is refused for a passing reason. */
  public <T extends @Nullable Object> T read(long id, Function<? super M, T> query) {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      Run<R, M> run = run(id);
      if (!run.isRunning()) {
        throw new IllegalStateException(
            "member " + id + " has stopped or failed; restart it, or read on another",
            run.node().terminated().handle((none, cause) -> cause).join());
      }
      try {
        return run.node().read(() -> query.apply(run.machine())).join();
      } catch (CompletionException e) {
        if (e.getCause() instanceof Error error) {
          throw error; // such as an assertion in the query
        }
        if (!RaftException.from(e).isRetryable()) {
          throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
        pause(deadline, "member " + id + " has served no read", e);
      }
    }
  }

  /** Waits for a {@linkplain RaftNode#readyTerm ready} leader, and returns its id. */
  public long leader() {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      long leader = 0;
      long highest = 0;
      for (Run<R, M> run : runs.values()) {
        long term = run.node().readyTerm();
        if (term > highest) {
          highest = term;
          leader = run.node().self().id();
        }
      }
      if (leader != 0) {
        return leader;
      }
      pause(deadline, "no member has become the leader", null);
    }
  }

  /** A member's node from its last start. */
  public RaftNode<Applied<R>> node(long id) {
    return run(id).node();
  }

  /** Closes a member, which keeps its files and its port. A leader transfers leadership first. */
  public synchronized void stop(long id) {
    node(id).close();
  }

  /**
   * Starts a member again with a new machine, and stops it first if it runs. Does not wait for a
   * quorum.
   */
  public synchronized void restart(long id) throws IOException {
    if (isClosed) {
      throw new IllegalStateException("this LocalCluster is closed; start another");
    }
    String address = members.addresses().get(id);
    if (address == null) {
      throw unknown(id);
    }
    M machine = newMachines.take(machines);
    if (runs.containsKey(id)) {
      stop(id);
    }
    Path data = directory.path().resolve("member-" + id);
    RaftNodeBuilder<Applied<R>> builder =
        RaftNode.<Applied<R>>builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(data.resolve("log")).withSegmentBytes(1 << 20)))
            .machineDirectory(data.resolve("machines"))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(machine)
            .bootstrap(members)
            .options(options -> options.checkRelease(false));
    runs.put(id, new Run<>(starter.start(builder, machine), machine));
  }

  /** Stops all members and deletes their files. Safe to repeat. */
  @Override
  public synchronized void close() {
    isClosed = true;
    try (directory) {
      runs.keySet().forEach(this::stop);
    } finally {
      ports.forEach(ReservedPort::close);
    }
  }

  private Run<R, M> run(long id) {
    Run<R, M> run = runs.get(id);
    if (run == null) {
      throw unknown(id);
    }
    return run;
  }

  private IllegalArgumentException unknown(long id) {
    return new IllegalArgumentException(
        "there is no member " + id + "; the members are " + runs.keySet());
  }

  private void pause(long deadline, String problem, @Nullable Throwable cause) {
    if (System.nanoTime() - deadline > 0) {
      List<Long> running = runs.keySet().stream().filter(id -> run(id).isRunning()).toList();
      throw new IllegalStateException(
          "%s in %s s; of the members %s, %s are running"
              .formatted(problem, PATIENCE.toSeconds(), runs.keySet(), running),
          cause);
    }
    try {
      Thread.sleep(10);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the wait was interrupted", e);
    }
  }
}
