// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Returns;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.TypedSimulation;
import dev.balsa.raft.simulator.lint.CallScan;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.search.LogEntry;
import dev.balsa.raft.simulator.service.ReadCheck;
import dev.balsa.raft.simulator.service.Reference;
import dev.balsa.raft.simulator.service.ResultTypes;
import dev.balsa.raft.simulator.service.SharingCheck;
import dev.balsa.raft.simulator.service.TemporaryDirectory;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs one typed state machine in a unit test, without threads or ports.
 *
 * <pre>{@code
 * try (var leases = TestMachine.startWithTwin(Command.CODEC, Leases::new).failOnWarnings()) {
 *   leases.apply(new Acquire("printer", Duration.ofMinutes(5)));
 *   leases.restart();
 *   leases.advance(Duration.ofMinutes(5));
 *   assertTrue(leases.read(Leases::isEmpty));
 * }
 * }</pre>
 *
 * <p>The machine is the sole member of a real host with the default options, so codecs, sessions,
 * rejections and versions work as in production. The log is in memory. A durable machine gets a
 * temporary directory, which {@link #close} deletes. The clock starts at 2030-01-01T00:00:00Z, and
 * only {@link #advance} moves it.
 *
 * <p><b>Threads.</b> Only the thread that has started it. The host runs on that thread, during the
 * calls of this class.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the state machine
 */
@NullMarked
public final class TestMachine<C, R, M extends TypedMachine<C, R>> implements AutoCloseable {
  private static final Duration MAX_ELAPSED = Duration.ofDays(100 * 365);

  private final Codec<C> commands;
  private final NodeOptions options;
  private final ManualHost.Clock clock = new ManualHost.Clock();
  private final TemporaryDirectory directory = new TemporaryDirectory();
  private final WalConfig log =
      WalConfig.of(Path.of("log"), new SimulatedFileSystem()).withSegmentBytes(1 << 20);
  private final NewMachines newMachines = new NewMachines();
  private final Warnings warnings = new Warnings();
  private final ReadCheck reads = new ReadCheck(warnings::add, warnings::note);
  private final Set<Class<?>> scanned = new LinkedHashSet<>();
  private Supplier<? extends M> machines;
  private @Nullable TwinFeed twin;
  private @Nullable Run<R, M> run;
  private @Nullable Throwable failure;
  private boolean isClosed;

  private record Run<R, M>(
      ManualHost runner, RaftNode<Applied<R>> node, M machine, SharingCheck sharing) {}

  private TestMachine(Codec<C> commands, Supplier<? extends M> machines, NodeOptions options) {
    this.commands = commands;
    this.machines = machines;
    this.options = options;
  }

  /**
   * Starts a machine on the heap with an empty state, and checks that a restore changes nothing.
   * Each command, deadline and migration also runs on a <i>twin</i>, which has just restored a
   * snapshot. Each {@link #read} does too. If a result or the state differs, the call throws an
   * {@link AssertionError} that names the command, the difference and the likely mistake.
   *
   * <p>Each command takes about 2 ms more, and encodes the whole state several times.
   *
   * @param machines returns a new machine. It is called for each command, so neither it nor {@code
   *     apply} should have side effects
   */
  public static <C, R, M extends TypedStateMachine<C, R, ?>> TestMachine<C, R, M> startWithTwin(
      Codec<C> commands, Supplier<M> machines) {
    return startWithTwin(commands, machines, options -> {});
  }

  /**
   * As {@link #startWithTwin(Codec, Supplier)}, with the changes that {@link #start(Codec,
   * Supplier, Consumer)} takes.
   */
  public static <C, R, M extends TypedStateMachine<C, R, ?>> TestMachine<C, R, M> startWithTwin(
      Codec<C> commands, Supplier<M> machines, Consumer<NodeOptions.Builder> changes) {
    return start(commands, machines, changes, /* hasTwin= */ true);
  }

  /**
   * Starts a machine with an empty state. For a machine on the heap, prefer {@link
   * #startWithTwin(Codec, Supplier)}.
   *
   * @param machines returns a new machine, now and for each restart
   */
  public static <C, R, M extends TypedMachine<C, R>> TestMachine<C, R, M> start(
      Codec<C> commands, Supplier<M> machines) {
    return start(commands, machines, options -> {});
  }

  /**
   * As {@link #start(Codec, Supplier)}, with changes to the options, such as {@code
   * maxCommandBytes}. Ticks, timeouts, threads, the scrub and periodic state checks cannot be
   * changed.
   */
  public static <C, R, M extends TypedMachine<C, R>> TestMachine<C, R, M> start(
      Codec<C> commands, Supplier<M> machines, Consumer<NodeOptions.Builder> changes) {
    return start(commands, machines, changes, /* hasTwin= */ false);
  }

  /**
   * As {@link #start(Codec, Supplier)}, with the group at the version of the machine's previous
   * release, as it is from a deploy until the raise. That release runs all commands and timers
   * until {@link #raiseVersion}, so a test can try the migrations on rows of its choice.
   *
   * @throws IllegalArgumentException if the machine has neither a kept release nor a source copy
   */
  public static <C, R, M extends TypedMachine<C, R>> TestMachine<C, R, M> startBeforeRaise(
      Codec<C> commands, Supplier<M> machines) {
    return start(commands, () -> limitToPreviousRelease(machines.get()));
  }

  private static <M extends TypedMachine<?, ?>> M limitToPreviousRelease(M machine) {
    TypedControl control = TypedControl.find(machine).orElseThrow();
    if (control.earlierReleases().isEmpty()) {
      Reference.close(machine);
      throw new IllegalArgumentException(
          "%s has no previous release; keep one with 'balsa-admin keep-release', or call start"
              .formatted(machine.getClass().getName()));
    }
    var previous = (StateMachine<?>) control.earlierReleases().get(0);
    int version = TypedControl.find(previous).orElseThrow().supportedVersion();
    control.migrationControl().limitFirstRaise(version);
    return machine;
  }

  private static <C, R, M extends TypedMachine<C, R>> TestMachine<C, R, M> start(
      Codec<C> commands,
      Supplier<M> machines,
      Consumer<NodeOptions.Builder> changes,
      boolean hasTwin) {
    NodeOptions.Builder options = NodeOptions.builder();
    changes.accept(options);
    // A sole member needs ticks only to start, and short ones would slow down a long advance.
    options
        .tick(Duration.ofHours(1))
        .requestTimeout(Duration.ofHours(2))
        .checkRelease(false)
        .loops(1)
        .applyThreads(1)
        .scrubBytesPerSecond(0)
        .stateCheckInterval(Duration.ZERO);
    TestMachine<C, R, M> test = new TestMachine<>(commands, machines, options.build());
    test.twin = hasTwin ? new TwinFeed(machines, test.warnings) : null;
    try {
      test.restart();
      return test;
    } catch (RuntimeException | Error e) {
      test.close();
      throw e;
    }
  }

  /**
   * Makes the next call, or else {@link #close}, throw an {@link AssertionError} for each warning,
   * which is recommended. By default {@code close} prints the warnings to standard error. They are:
   *
   * <ul>
   *   <li>The machine's code reads a clock, random numbers, the default locale or time zone, the
   *       environment, a system property or a file.
   *   <li>A query changes the saved state, or a later command changes a result. Without the twin,
   *       only this call turns on these two checks.
   *   <li>With the twin: a command changes the state, and is then rejected.
   * </ul>
   */
  public TestMachine<C, R, M> failOnWarnings() {
    warnings.makeFatal();
    return this;
  }

  /**
   * Suppresses a harmless warning, as {@link dev.balsa.raft.simulator.TypedSimulation#allow} does.
   *
   * @throws IllegalArgumentException if the name is blank
   */
  public TestMachine<C, R, M> allow(String warning) {
    warnings.allow(warning);
    return this;
  }

  /**
   * Applies a command, and returns its result.
   *
   * @throws RejectedException if the command was rejected
   * @throws IllegalStateException if the machine threw anything else, which is then among the
   *     causes
   * @throws AssertionError if the command declares another type of result with {@link Returns}
   */
  public R apply(C command) {
    return awaitResult(command, client().propose(command)).value();
  }

  /** As {@link #apply}, with an {@linkplain TypedClient#proposeOnce idempotency key}. */
  public Applied<R> applyOnce(String key, C command) {
    return awaitResult(command, client().withRetryTime(Duration.ZERO).proposeOnce(key, command));
  }

  /** As {@link #apply}, for a command that names the type of its result. */
  @SuppressWarnings("unchecked") // the codec checks the command, and apply the result
  public <T extends R> T call(Returns<C, T> command) {
    return (T) apply((C) command);
  }

  /** As {@link #call(Returns)}, with an {@linkplain TypedClient#proposeOnce idempotency key}. */
  @SuppressWarnings("unchecked") // as above
  public <T extends R> T call(String key, Returns<C, T> command) {
    return (T) applyOnce(key, (C) command).value();
  }

  private Applied<R> awaitResult(C command, CompletableFuture<Applied<R>> proposal) {
    SharingCheck sharing = running().sharing();
    sharing.forgetChanged();
    Applied<R> applied = await(proposal);
    if (command instanceof Returns<?, ?>) {
      byte[] entry = LogEntry.plain(commands.encode(command));
      requireNoMismatch(ResultTypes.mismatch(running().machine(), entry, applied::value));
    }
    sharing.check();
    if (isThorough()) {
      sharing.keepResult(command, applied.value());
    }
    requireNoFailure();
    return applied;
  }

  /** Whether to make the checks that encode results and the state, which a plain test may count. */
  private boolean isThorough() {
    return twin != null || warnings.areFatal();
  }

  private static void requireNoMismatch(@Nullable String mismatch) {
    if (mismatch != null) {
      throw new AssertionError(mismatch);
    }
  }

  /**
   * As {@link #read}, for a query that names the type of its answer: {@code ask(Orders::answer, new
   * Get(id))}.
   *
   * @param handler the one that the service gives its remote port. A checked exception from it is
   *     wrapped in an {@link IllegalStateException}
   * @throws AssertionError if the answer has another type
   */
  @SuppressWarnings({"unchecked", "NullAway"}) // the type is checked; null only if the handler's is
  public <Q, T> T ask(TypedSimulation.Handler<? super M, Q> handler, Returns<Q, T> query) {
    Object answer =
        read(
            machine -> {
              try {
                return handler.answer(machine, (Q) query);
              } catch (RuntimeException e) {
                throw e;
              } catch (Exception e) {
                throw new IllegalStateException("the query threw " + e, e);
              }
            });
    requireNoMismatch(ResultTypes.mismatch(query.getClass(), answer));
    readLater(machine -> handler.answer(machine, (Q) query));
    if (isThorough()) {
      running().sharing().keepAnswer(query, answer);
    }
    return (T) answer;
  }

  /**
   * Begins a {@link RaftNode#readWhen}, whose first answer is the current one. Pass its future to
   * {@link #await} after the commands or the {@link #advance} that should end it. A restart fails
   * it.
   */
  public <T extends @Nullable Object> CompletableFuture<T> readWhen(
      Function<? super M, T> query, Predicate<? super T> condition, Duration timeout) {
    M machine = running().machine();
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    Supplier<T> read =
        () -> {
          begun.complete(true);
          return runQuery(query, machine);
        };
    CompletableFuture<T> waiter = node().readWhen(read, condition, timeout);
    var _ = waiter.whenComplete((answer, refusal) -> begun.complete(true));
    await(begun);
    return waiter;
  }

  /** Runs a query as {@link RaftNode#read} does, and throws what it throws. */
  @SuppressWarnings("unchecked") // the twin's machines come from the same supplier
  public <T extends @Nullable Object> T read(Function<? super M, T> query) {
    M machine = running().machine();
    long[] seenMillis = {0};
    Supplier<T> read =
        () -> {
          seenMillis[0] = machine instanceof Timed timed ? timed.now().toEpochMilli() : 0;
          return runQuery(query, machine);
        };
    T answer = await(node().read(read));
    if (twin != null) {
      twin.onRead(machine, machines, other -> query.apply((M) other), seenMillis[0], answer);
      if (capturesOnlyValues(query)) {
        readLater(query::apply);
      }
    }
    return answer;
  }

  /** Any other function may record what it sees for the test, so it must not see a later time. */
  private static boolean capturesOnlyValues(Object query) {
    return Stream.of(query.getClass().getDeclaredFields())
        .allMatch(field -> field.getType().isPrimitive() || field.getType() == String.class);
  }

  @SuppressWarnings("unchecked") // the twin's machines come from the same supplier
  private void readLater(TypedSimulation.Query<M> query) {
    if (twin != null && running().machine() instanceof Timed) {
      M copy = (M) twin.copy();
      reads.runLater(copy, "a read", () -> query.ask(copy));
    }
  }

  private <T extends @Nullable Object> T runQuery(Function<? super M, T> query, M machine) {
    return isThorough()
        ? reads.run(machine, "a read", () -> query.apply(machine))
        : query.apply(machine);
  }

  /** The time that the next command gets. */
  public Instant now() {
    return Instant.ofEpochMilli(clock.epochMillis());
  }

  /**
   * Lets time pass. Deadlines and {@link RaftNode#after} timers fire in order, each at its own
   * time, and idempotency keys expire.
   *
   * @param time at least 0, and at most 100 years over all calls
   * @throws IllegalStateException if the machine threw meanwhile
   */
  public void advance(Duration time) {
    Duration left = MAX_ELAPSED.minusNanos(clock.nanos);
    if (time.isNegative() || time.compareTo(left) > 0) {
      throw new IllegalArgumentException(
          "the time must be 0 to %s days, but is %s".formatted(left.toDays(), time));
    }
    long end = clock.nanos + time.toNanos();
    ManualHost runner = running().runner();
    running().sharing().forgetChanged();
    runner.settle();
    long deadline = fireDeadlines();
    while (clock.nanos < end) {
      runner.step(deadline > clock.nanos ? Math.min(deadline, end) : end);
      deadline = fireDeadlines();
    }
    running().sharing().check();
  }

  /**
   * Logs the time if a deadline is due, which the leader would do only at its next tick. Returns
   * the clock's reading at the next deadline; one that {@code onTime} does not remove is in the
   * past.
   */
  private long fireDeadlines() {
    requireNoFailure();
    TypedControl control = TypedControl.find(running().machine()).orElseThrow();
    long fired = Long.MIN_VALUE;
    while (control.deadlineMillis() <= clock.epochMillis() && control.deadlineMillis() > fired) {
      fired = control.deadlineMillis();
      // This entry adds no time. As before any proposal, the leader first logs its own clock.
      await(RunningNode.of(node()).proposeChecked(CheckedEntry.of(control.exactTimeEntry(0, 0))));
    }
    return clock.nanosAt(control.deadlineMillis());
  }

  /**
   * Takes a snapshot, or flushes a durable machine. The next {@link #restart} begins from there, so
   * it tests {@code state} and {@code restoreState}.
   */
  public void snapshot() {
    await(node().takeSnapshot());
  }

  /**
   * Closes the machine and starts a new one, from the last snapshot or its database, and the log
   * after that. No time passes.
   */
  public void restart() {
    if (isClosed) {
      throw new IllegalStateException("this TestMachine is closed; start another");
    }
    stop();
    failure = null;
    try {
      run = open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ManualHost runner = running().runner();
    long refusals = migrations().refusals();
    runner.runUntil(() -> failure != null || isReady(refusals), runner::tick);
    requireNoFailure();
  }

  private boolean isReady(long refusalsAtStart) {
    MigrationControl migrations = migrations();
    if (migrations.awaitsFirstRaise() && migrations.refusals() > refusalsAtStart) {
      throw new IllegalStateException("the new group cannot migrate: " + migrations.refusal());
    }
    return node().readyTerm() != 0
        && !migrations.awaitsFirstRaise()
        && node().status().membership().featureLevel() == RaftHost.supportedFeatureLevel();
  }

  private MigrationControl migrations() {
    return TypedControl.find(node()).map(TypedControl::migrationControl).orElseThrow();
  }

  /**
   * Raises the application version, which runs the migrations up to it. A machine that has
   * migrations starts at its highest version; to test one on existing data, call {@link
   * #startBeforeRaise}, or start the older code and {@linkplain #restart(Supplier) restart} with
   * the newer.
   *
   * @throws dev.balsa.raft.node.RefusedException if a migration has a wrong statement, or the rows
   *     violate it
   * @throws IllegalArgumentException if the machine does not support the version
   */
  public void raiseVersion(int version) {
    int supported = TypedControl.find(node()).orElseThrow().supportedVersion();
    if (version > supported) {
      throw new IllegalArgumentException(
          "the machine supports version %s, not %s; restart with newer code"
              .formatted(supported, version));
    }
    await(node().raiseApplicationVersion(version));
  }

  /** As {@link #restart()}, with other code from now on, as in an upgrade or a rollback. */
  public void restart(Supplier<? extends M> otherMachines) {
    machines = otherMachines;
    restart();
  }

  /** The node, until the next restart. Wait for its futures with {@link #await}. */
  public RaftNode<Applied<R>> node() {
    return running().node();
  }

  /** A client of the current {@link #node}. Wait for its futures with {@link #await}. */
  public TypedClient<C, R> client() {
    return TypedClient.of(commands, node());
  }

  /**
   * Runs the host until the future is complete, and returns its result or throws its failure. The
   * clock stands still meanwhile.
   *
   * @throws IllegalStateException if the machine has thrown, or after 60 s of real time
   */
  public <T extends @Nullable Object> T await(CompletableFuture<T> future) {
    // A local read gives the group an iteration, for work that would wait for the next tick.
    running()
        .runner()
        .runUntil(
            () -> failure != null || future.isDone(),
            () -> {
              var _ = node().readLocally(() -> true);
            });
    requireNoFailure();
    try {
      return future.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error; // such as an assertion in a query
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /** Closes the machine, deletes its files and reports its warnings. Safe to repeat. */
  @Override
  public void close() {
    isClosed = true;
    try (directory) {
      stop();
    }
    warnings.maybeFail(AssertionError::new);
    warnings.print();
    var _ = warnings.drain();
  }

  private Run<R, M> open() throws IOException {
    M machine = newMachines.take(machines);
    if (scanned.add(machine.getClass())) {
      CallScan.scan(machine, warnings);
    }
    NodeListener listener =
        new NodeListener() {
          @Override
          public void onGroupFailed(long group, Throwable cause) {
            failure = cause;
          }

          @Override
          public void onFatal(Throwable cause) {
            onGroupFailed(1, cause);
          }
        };
    ManualHost runner =
        new ManualHost(
            RaftHost.manualBuilder(clock)
                .storage(Wal.openOrFormat(log, 1, 1, new Random(1)))
                .machineDirectory(directory.path())
                .options(options)
                .listener(listener),
            clock);
    try {
      StateMachine<Applied<R>> hosted = twin == null ? machine : twin.observe(machine, machines);
      RaftNode<Applied<R>> node = runner.host.group(1, hosted, Members.of("1=test:1"));
      runner.host.start();
      TypedControl control = TypedControl.find(machine).orElseThrow();
      return new Run<>(
          runner, node, machine, new SharingCheck(control, warnings::add, warnings::note));
    } catch (IOException | RuntimeException | Error e) {
      stop(runner);
      throw e;
    }
  }

  private void stop() {
    Run<R, M> stopping = run;
    run = null;
    if (stopping != null) {
      stop(stopping.runner());
    }
  }

  private static void stop(ManualHost runner) {
    runner.host.shutdown();
    runner.runUntil(runner.host.terminated()::isDone, runner::tick);
  }

  private Run<R, M> running() {
    if (run == null) {
      throw new IllegalStateException(
          isClosed
              ? "this TestMachine is closed; start another"
              : "the last restart failed; restart with a machine that can open the state");
    }
    return run;
  }

  private void requireNoFailure() {
    warnings.maybeFail(AssertionError::new);
    if (twin != null) {
      twin.requireNoFailure();
    }
    if (failure != null) {
      throw new IllegalStateException(
          "the state machine has failed, which would halt every member: " + failure, failure);
    }
  }
}
