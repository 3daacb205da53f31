// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.cluster.Rollout;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.derive.DerivedGenerator;
import dev.balsa.raft.simulator.derive.Replacements;
import dev.balsa.raft.simulator.lint.CallScan;
import dev.balsa.raft.simulator.lint.KeptJar;
import dev.balsa.raft.simulator.lint.SinceScan;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.search.Counterexample;
import dev.balsa.raft.simulator.search.Draw;
import dev.balsa.raft.simulator.search.EarlierResults;
import dev.balsa.raft.simulator.search.MachineSpec;
import dev.balsa.raft.simulator.search.OldRelease;
import dev.balsa.raft.simulator.search.OutcomeCounts;
import dev.balsa.raft.simulator.search.QueryDraw;
import dev.balsa.raft.simulator.search.SchemaEdits;
import dev.balsa.raft.simulator.search.Search;
import dev.balsa.raft.simulator.search.Workflows;
import dev.balsa.raft.simulator.service.Reference;
import dev.balsa.raft.simulator.service.Rule;
import dev.balsa.raft.simulator.service.Values;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one group of a typed state machine with the preset, and needs no model.
 *
 * <pre>{@code
 * Simulation.of(Desk::new, Desk.COMMANDS)
 *     .query(Desk::waiting)
 *     .invariant("at most 50 wait", desk -> desk.waiting().size() <= 50)
 *     .failOnWarnings()
 *     .check();
 * }</pre>
 *
 * <p>The reference is the same machine, given the committed commands and times without any fault.
 * Every result, rejection and query must agree with it and respect real-time order, and each
 * acknowledged command must be applied once. So it finds what replication can break, such as a
 * local clock or a field that a restore forgets. A wrong business rule needs an {@link #invariant},
 * or a {@link Service} with a model.
 *
 * <p>{@link #check} first searches short runs of commands and waits on the machine alone. A failure
 * is shrunk to few commands, or to few faults if it needs any.
 *
 * <p>Replicas are also compared by {@code state()}, or by the {@code describeState()} of a machine
 * with a database. One on the heap is also restored from a snapshot at every command. A {@code
 * Versioned} machine is raised to its version during each run; see {@link #fromVersion}. If the
 * machine carries a kept release, runs begin with that, as if it were passed to {@link
 * #upgradeFrom} and its version to {@code fromVersion}.
 *
 * <p><b>Threads.</b> For one thread; runs in the calling one.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the state machine
 */
@NullMarked
public final class TypedSimulation<C, R, M extends TypedMachine<C, R>> {
  /**
   * A linearizable read.
   *
   * @param <M> the state machine
   */
  @FunctionalInterface
  public interface Query<M> {
    /**
     * The answer from this state, which must not change it. A {@code RejectedException} is an
     * answer too, and any other exception fails the seed.
     */
    @Nullable Object ask(M machine) throws Exception;
  }

  /**
   * Answers a service's queries, like the handler of its remote port.
   *
   * @param <M> the state machine
   * @param <Q> the type of the queries
   */
  @FunctionalInterface
  public interface Handler<M, Q> {
    /** As {@link Query#ask}. The answer must be immutable or a copy. */
    @Nullable Object answer(M machine, Q query) throws Exception;
  }

  /**
   * A business rule.
   *
   * @param <M> the state machine
   */
  @FunctionalInterface
  public interface Invariant<M> {
    /**
     * Whether this state keeps the rule. It must not change the state; an exception is a failure.
     */
    boolean holds(M machine) throws Exception;
  }

  private static final int SAMPLED_COMMANDS = 100;

  private final Supplier<M> machines;
  private final Codec<C> codec;
  private final Draw.Generator<C> generator;
  private final boolean derivesCommands;
  private final Simulation<Applied<R>> settings;
  private final Rollout.Code<Applied<R>> current;
  private final List<Draw.Generator<QueryDraw<M>>> queries = new ArrayList<>();
  private final List<Rule<M>> invariants = new ArrayList<>();
  private final Warnings warnings = new Warnings();
  private final Replacements replacements = new Replacements();

  /** The generators of commands and queries that are derived from a codec. */
  private final List<DerivedGenerator<?>> derived = new ArrayList<>();

  private final List<Codec<?>> derivedCodecs = new ArrayList<>();

  /** The lowest application version that a command of the generator needs. */
  private final int lowestVersion;

  /** Below this version, the machine or the old release has deleted its code. */
  private int runnableVersion;

  /** That of the release that the machine runs with {@code runPreviousRelease}; 0 without one. */
  private final int keptVersion;

  private @Nullable OldRelease<?, ?> oldRelease;
  private Rollout.@Nullable Code<Applied<R>> older;
  private boolean isMove;

  /** 0 unless the test names one. */
  private int oldestVersion;

  /** What the last search has learned. */
  private @Nullable Workflows learned;

  /** Derives the commands if {@code written} is null. */
  TypedSimulation(
      Supplier<M> machines, Codec<C> codec, @Nullable Function<Chance, ? extends C> written) {
    this.machines = Objects.requireNonNull(machines, "machines");
    this.codec = Objects.requireNonNull(codec, "codec");
    Draw.Generator<? extends C> commands =
        written == null
            ? derive(codec, "Simulation.of(machines, codec, chance -> command)")
            : adapt(written);
    this.generator =
        (random, earlier, context) -> requireEncodable(commands.next(random, earlier, context));
    this.derivesCommands = written == null;
    this.settings =
        Simulation.<Applied<R>>of(machines)
            .preset()
            .seeds(20)
            .duration(Duration.ofSeconds(20))
            .clients(8);
    this.current = new Rollout.Code<>(machines, versionOf(machines));
    this.lowestVersion = written == null ? derived.get(0).lowestVersion() : sampleLowestVersion();
    this.runnableVersion = runnableVersionOf(machines);
    this.keptVersion = keptVersionOf(machines);
    requireCommandsFor(current.version(), "machine");
  }

  private <T> DerivedGenerator<T> derive(Codec<T> from, String remedy) {
    DerivedGenerator<T> values = new DerivedGenerator<>(from, replacements, remedy);
    derived.add(values);
    derivedCodecs.add(from);
    return values;
  }

  private static <T> Draw.Generator<T> adapt(Function<Chance, ? extends T> written) {
    return (random, earlier, context) -> written.apply(new Chance(random, earlier));
  }

  @SuppressWarnings("ReferenceEquality") // each replica needs an instance of its own
  private static int versionOf(Supplier<? extends TypedMachine<?, ?>> machines) {
    TypedMachine<?, ?> one = Objects.requireNonNull(machines.get(), "the supplier returned null");
    TypedMachine<?, ?> other = machines.get();
    if (one == other) {
      throw new IllegalArgumentException(
          "the supplier returned the same %s twice; each member and each start needs a new machine"
              .formatted(one.getClass().getName()));
    }
    int version = TypedControl.find(one).orElseThrow().supportedVersion();
    Reference.close(one);
    Reference.close(other);
    return version;
  }

  private static int runnableVersionOf(Supplier<? extends TypedMachine<?, ?>> machines) {
    TypedMachine<?, ?> machine = machines.get();
    int version = TypedControl.find(machine).orElseThrow().oldestRunnableVersion();
    Reference.close(machine);
    return version;
  }

  private static int keptVersionOf(Supplier<? extends TypedMachine<?, ?>> machines) {
    TypedMachine<?, ?> machine = machines.get();
    int version = KeptJar.versionIn(machine);
    Reference.close(machine);
    return version;
  }

  private static boolean isOnHeap(Supplier<? extends TypedMachine<?, ?>> machines) {
    TypedMachine<?, ?> machine = machines.get();
    Reference.close(machine);
    return machine instanceof TypedStateMachine;
  }

  /** A client would reject such a command before it reaches the machine, so it tests nothing. */
  private C requireEncodable(C command) {
    Objects.requireNonNull(command, "the generator returned null");
    try {
      codec.decode(codec.encode(command));
      return command;
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException(
          "the generator returned %s, which the codec cannot write and read back: %s"
              .formatted(Payloads.describe(Values.text(command)), e),
          e);
    }
  }

  /** A command as at the start of a run. */
  private C sample(SeededRandom random) {
    EarlierResults none = new EarlierResults(() -> 0);
    return generator.next(random, none::pick, none.newContext());
  }

  private int sampleLowestVersion() {
    SeededRandom chance = SeededRandom.ofSeed(0);
    int lowest = Integer.MAX_VALUE;
    for (int i = 0; i < SAMPLED_COMMANDS && lowest > 1; i++) {
      lowest = Math.min(lowest, codec.requiredVersion(sample(chance)));
    }
    return lowest;
  }

  private void requireCommandsFor(int version, String code) {
    if (lowestVersion > version) {
      throw new IllegalArgumentException(
          "the generator's commands need application version %s, but the %s supports only %s; also generate commands that it knows"
              .formatted(lowestVersion, code, version));
    }
  }

  /**
   * Adds a query; by default there is none. A third of the clients' calls are reads, each with one
   * of the queries. Records, arrays and collections in an answer are compared by their contents,
   * sets and maps in any order, and other objects by {@code toString}, or else by their fields.
   */
  public TypedSimulation<C, R, M> query(Query<? super M> query) {
    Objects.requireNonNull(query, "query");
    QueryDraw<M> fixed = new QueryDraw<>("query " + (queries.size() + 1), null, null, query::ask);
    queries.add((random, earlier, context) -> fixed);
    return this;
  }

  /**
   * As {@link #query(Query)}, for generated queries: {@code query(Orders::answer, chance -> new
   * Get(anyId(chance)))}. An answer must have the type that its query declares with {@link
   * dev.balsa.raft.service.Returns}. A query with a {@link dev.balsa.raft.service.Since} may throw
   * below that version.
   *
   * @param requests draws a query, and may use {@linkplain Chance#earlierResult earlier results}
   */
  public <Q> TypedSimulation<C, R, M> query(
      Handler<? super M, Q> handler, Function<Chance, ? extends Q> requests) {
    Objects.requireNonNull(handler, "handler");
    Objects.requireNonNull(requests, "requests");
    return addQueries(handler, null, TypedSimulation.<Q>adapt(requests));
  }

  /**
   * As {@link #query(Handler, Function)}, for queries that are derived from their records as
   * {@linkplain Simulation#of(Supplier, Codec) commands} are: {@code queries(Orders::answer,
   * PROTOCOL.queries())}.
   *
   * @throws IllegalArgumentException if it is a custom codec
   */
  public <Q> TypedSimulation<C, R, M> queries(Handler<? super M, Q> handler, Codec<Q> codec) {
    Objects.requireNonNull(handler, "handler");
    Objects.requireNonNull(codec, "codec");
    Draw.Generator<Q> requests = derive(codec, "query(handler, chance -> query)");
    // The search seeds queries by the log index alone, so every run would ask the same ones.
    return addQueries(
        handler,
        codec,
        (random, earlier, context) ->
            requests.next(
                SeededRandom.ofSeed(random.nextLong() + context.runSeed()), earlier, context));
  }

  private <Q> TypedSimulation<C, R, M> addQueries(
      Handler<? super M, Q> handler, @Nullable Codec<Q> requestCodec, Draw.Generator<Q> requests) {
    String name = "query " + (queries.size() + 1);
    queries.add(
        (random, earlier, context) -> {
          Q request = requests.next(random, earlier, context);
          Objects.requireNonNull(request, "the generator returned null");
          return new QueryDraw<>(
              name, request, requestCodec, machine -> handler.answer(machine, request));
        });
    return this;
  }

  /**
   * Replaces the values of a type wherever derived commands and queries declare it, as in {@code
   * values(Currency.class, chance -> Currency.getInstance("EUR"))}. A mapping or constructor that
   * rejects all drawn values needs this. The type may be that of a whole command, and a primitive
   * type and its wrapper count as one. {@link #check} throws if the type does not occur.
   *
   * @param values takes all randomness from its argument, and never returns null
   */
  public <T> TypedSimulation<C, R, M> values(Class<T> type, Function<Chance, ? extends T> values) {
    replacements.put(type, adapt(Objects.requireNonNull(values, "values")));
    return this;
  }

  /**
   * As {@link #values(Class, Function)}, for one component of a record: {@code
   * values(Acquire.class, "leaseSeconds", chance -> chance.between(1, 5))}. It takes precedence
   * over the values of the component's type. An {@code int} and a {@code long} stand for each
   * other.
   *
   * @throws IllegalArgumentException if the record has no such component
   */
  public TypedSimulation<C, R, M> values(
      Class<? extends Record> owner, String component, Function<Chance, ?> values) {
    replacements.put(owner, component, adapt(Objects.requireNonNull(values, "values")));
    return this;
  }

  /**
   * Adds a rule that must hold after each command, deadline and raise of the version; by default
   * there is none. It runs like a read, and with {@link #upgradeFrom} on the new code only, also
   * before the raise. With a kept release, it runs only from the raise on.
   *
   * @param name what a failure calls it
   */
  public TypedSimulation<C, R, M> invariant(String name, Invariant<? super M> invariant) {
    Objects.requireNonNull(name, "name");
    Objects.requireNonNull(invariant, "invariant");
    invariants.add(new Rule<>("invariant \"" + name + "\"", invariant::holds));
    return this;
  }

  /**
   * Makes {@link #check} fail on each warning, which is recommended. It always fails on these,
   * unless {@link #allow} names them:
   *
   * <ul>
   *   <li>The machine's code reads a clock, random numbers, the default locale or time zone, the
   *       environment, a system property or a file.
   *   <li>A query changes the saved state, or {@code state()} differs after a restore.
   *   <li>A migration rebuilds a table, and loses its rows or a column's values.
   * </ul>
   *
   * <p>By default the others only go to standard error and into the report:
   *
   * <ul>
   *   <li>A command changes the state, and is then rejected.
   *   <li>A later command changes a result.
   *   <li>A type of command is always rejected, or no command changes the state.
   *   <li>A migration rebuilds a table, and loses an index.
   *   <li>A record's {@code @Since} is above the machine's supported version.
   *   <li>All seeds pass, but the search on the machine alone fails. That is always a failure with
   *       an {@link #invariant} or derived values, or if the machine throws and the generator has
   *       no state of its own.
   * </ul>
   */
  public TypedSimulation<C, R, M> failOnWarnings() {
    warnings.makeFatal();
    return this;
  }

  /**
   * Suppresses a harmless warning.
   *
   * @param warning its first line, such as {@code "Locks.apply calls System.nanoTime"}. For a call,
   *     {@code "Locks.apply"} allows all in that method, and {@code "System.nanoTime"} allows it
   *     anywhere
   * @throws IllegalArgumentException if it is blank
   */
  public TypedSimulation<C, R, M> allow(String warning) {
    warnings.allow(warning);
    return this;
  }

  /**
   * Starts all members on the previous release of the machine. Each run then upgrades them, rolls
   * them back, upgrades them again and raises the version, which runs the migrations. The old
   * code's results must equal the new code's, as their codecs store them. Queries run on the new
   * code only, also before the raise. By default there is no upgrade, unless the machine carries a
   * kept release.
   *
   * <p>If the old machine is on the heap and the new one has a database, each run moves the members
   * once, at different log indexes, and does not roll back. Each import must then give the state
   * that the new machine builds from the same commands.
   *
   * @throws IllegalArgumentException if the old machine supports a higher version than the new one,
   *     or a lower one than its {@code runsFrom}, or none of the generator's commands, or only the
   *     old one has a database
   */
  @SuppressWarnings("unchecked") // the old results are only encoded and printed
  public TypedSimulation<C, R, M> upgradeFrom(Supplier<? extends TypedMachine<?, ?>> oldMachines) {
    int version = versionOf(oldMachines);
    if (version > current.version()) {
      throw new IllegalArgumentException(
          "the old machine supports version %s, but the new one only %s; pass the newer code to Simulation.of"
              .formatted(version, current.version()));
    }
    if (version < runnableVersion) {
      throw new IllegalArgumentException(
          "the old machine supports only version %s, but the new one has runsFrom(%s); pass the deployed release to upgradeFrom, or keep its copy with runUntil"
              .formatted(version, runnableVersion));
    }
    boolean wasOnHeap = isOnHeap(oldMachines);
    boolean staysOnHeap = isOnHeap(machines);
    if (!wasOnHeap && staysOnHeap) {
      throw new IllegalArgumentException(
          "only the old machine has a database, and a machine on the heap cannot read its state; simulate each by itself");
    }
    requireCommandsFor(version, "old machine");
    runnableVersion = Math.max(runnableVersion, runnableVersionOf(oldMachines));
    oldRelease = new OldRelease<>(oldMachines, version, null);
    isMove = wasOnHeap && !staysOnHeap;
    older = new Rollout.Code<>(() -> asFounder((TypedMachine<?, R>) oldMachines.get()), version);
    return this;
  }

  /** Code with {@code runsFrom} replays the whole log, so it must be that of a new group. */
  private TypedMachine<?, R> asFounder(TypedMachine<?, R> old) {
    if (runnableVersion > 1) {
      TypedControl.find(old).orElseThrow().migrationControl().requireFirstRaise();
    }
    return old;
  }

  /**
   * As {@link #upgradeFrom(Supplier)}. Until the upgrade, the search also sends the old machine
   * each generated query that it can decode, and requires the same answer. Components that an
   * answer has gained are ignored.
   *
   * @param oldQueries the old release's codec of queries
   */
  public <O extends TypedMachine<?, ?>, Q> TypedSimulation<C, R, M> upgradeFrom(
      Supplier<O> oldMachines, Handler<? super O, Q> oldHandler, Codec<Q> oldQueries) {
    var answers =
        new OldRelease.Answers<O, Q>(
            Objects.requireNonNull(oldQueries, "oldQueries"), oldHandler::answer);
    upgradeFrom(oldMachines);
    oldRelease = new OldRelease<>(oldMachines, Objects.requireNonNull(older).version(), answers);
    return this;
  }

  /**
   * Names the oldest application version that is still deployed. Runs then begin at that version or
   * a later one, and raise it midway, on the state that commands have built. By default a machine
   * with migrations runs them before its first command, and so never meets its old schema. With a
   * kept release, the default is that release's version, and the machine's own leaves out the
   * upgrade.
   *
   * <p>A migration that the drawn rows refuse fails the test, unless you {@link #allow} it, as with
   * {@code "the migration to version 2 is refused"}.
   *
   * @throws IllegalArgumentException unless it is from 1 to the machine's supported version, or if
   *     it is below the version that the machine or its oldest copy passes to {@code runsFrom}
   */
  public TypedSimulation<C, R, M> fromVersion(int version) {
    if (version < 1 || version > current.version()) {
      throw new IllegalArgumentException(
          "the version must be from 1 to supportedVersion()=%s, but is %s; pass the oldest that is deployed"
              .formatted(current.version(), version));
    }
    requireCodeFor(version);
    oldestVersion = version;
    return this;
  }

  private void requireCodeFor(int version) {
    if (keptVersion > 0 && version < runnableVersion) {
      throw new IllegalArgumentException(
          "fromVersion(%s) is below version %s of the kept release; remove the call, and the simulation begins with that release"
              .formatted(version, keptVersion));
    }
    if (version < runnableVersion) {
      throw new IllegalArgumentException(
          "fromVersion(%s) is below runsFrom(%s), where no code can run a command; pass %2$s, or keep the copy of the earlier release with runUntil"
              .formatted(version, runnableVersion));
    }
  }

  /** How many members there are at the start; 1 to 9, by default 3. */
  public TypedSimulation<C, R, M> members(int count) {
    settings.members(count);
    return this;
  }

  /** How many clients call, one operation at a time each; at least 1, by default 8. */
  public TypedSimulation<C, R, M> clients(int count) {
    settings.clients(count);
    return this;
  }

  /**
   * What goes wrong; by default {@link Faults#swarm}.
   *
   * @throws IllegalArgumentException for the faults of an {@code operator} profile
   */
  public TypedSimulation<C, R, M> faults(Faults faults) {
    if (faults.playsOperator()) {
      throw new IllegalArgumentException(
          "the operator profiles do not run your machine; use the default faults, or mixed");
    }
    settings.faults(faults);
    return this;
  }

  /** How many seeds {@link #check} runs; at least 1, by default 20. */
  public TypedSimulation<C, R, M> seeds(int count) {
    settings.seeds(count);
    return this;
  }

  /** The first of these seeds, by default 1. */
  public TypedSimulation<C, R, M> firstSeed(long seed) {
    settings.firstSeed(seed);
    return this;
  }

  /** For how much simulated time each run injects faults; up to 24 hours, by default 20 s. */
  public TypedSimulation<C, R, M> duration(Duration time) {
    settings.duration(time);
    return this;
  }

  /** Receives each event as a line, which slows the run down; off by default. */
  public TypedSimulation<C, R, M> trace(Consumer<String> lines) {
    settings.trace(lines);
    return this;
  }

  /**
   * Scans the machine's class files, searches without faults, and runs all seeds. If the system
   * property {@value Simulation#SEED_PROPERTY} names a seed, that one runs once, without the
   * search's findings and without shrinking.
   *
   * @return a report whose text says what was tested, and what was not
   * @throws SimulationFailure at the first run that violates a property
   * @throws IllegalArgumentException if the codec refuses one of the generator's commands, or a
   *     constructor or mapping rejects all derived values
   */
  public SimulationReport check() {
    return scanAndCheck(
        outcomes -> isReplay() ? checkSeeds(outcomes) : searchAndCheckSeeds(outcomes));
  }

  /**
   * Scans the machine's class files and searches without faults, as {@link #check} does first. It
   * starts no cluster and takes a few seconds, so it suits every edit. It cannot find a mistake
   * that needs a fault, such as an instance field of a machine with a database. Of the cluster's
   * settings it uses only {@link #firstSeed}.
   *
   * @return a report with the outcomes of the commands and the warnings; its other counts are 0
   * @throws SimulationFailure at the first run that violates a property
   * @throws IllegalArgumentException as {@link #check} does
   */
  public SimulationReport checkWithoutFaults() {
    return scanAndCheck(
        outcomes -> {
          Counterexample found = newSearch(outcomes).run(settings.firstSeed());
          if (found != null) {
            throw SimulationFailure.ofSearch(settings.firstSeed(), found);
          }
          outcomes.warnOfRejectedTypes(new OutcomeCounts(), warnings, derivesCommands);
          return SimulationReport.NONE;
        });
  }

  private SimulationReport scanAndCheck(Function<OutcomeCounts, SimulationReport> runs) {
    prepareGenerators();
    requireUneditedSchema();
    scanClassFiles();
    maybeFailOnWarnings();
    OutcomeCounts outcomes = new OutcomeCounts();
    SimulationReport report;
    try {
      report = runs.apply(outcomes);
      maybeFailOnWarnings();
    } finally {
      warnings.print();
    }
    return report.with(
        outcomes, warnings.drain(), keptVersion > 0 ? List.of(Excuse.KEPT_JAR) : List.of());
  }

  /** Runs after the test's own calls, which take precedence. */
  private void maybeUpgradeFromKeptRelease() {
    if (keptVersion == 0 || older != null || oldestVersion > keptVersion) {
      return;
    }
    oldestVersion = oldestVersion == 0 ? keptVersion : oldestVersion;
    // The new machine is never opened. Closing it could close an argument that the two share.
    upgradeFrom(() -> KeptJar.newMachineOf(machines.get()));
  }

  private void prepareGenerators() {
    maybeUpgradeFromKeptRelease();
    if (older != null && older.version() < oldestVersion) {
      throw new IllegalArgumentException(
          "fromVersion(%s) is above version %s of the old machine; pass the deployed release to upgradeFrom"
              .formatted(oldestVersion, older.version()));
    }
    if (oldestVersion > 0) {
      requireCodeFor(oldestVersion); // upgradeFrom may have come after fromVersion
    }
    derived.forEach(DerivedGenerator::prepare);
    if (oldestVersion > 0 && oldestVersion < current.version()) {
      derived.forEach(DerivedGenerator::varyCase);
    }
    replacements.requireAllUsed();
  }

  private Search<C, R, M> newSearch(OutcomeCounts outcomes) {
    Search<C, R, M> search = new Search<>(spec(), codec, generator, derivesCommands, outcomes);
    learned = search.workflows();
    return search;
  }

  /** A seed that runs alone must draw the same commands as it does after the search. */
  private Workflows learn() {
    if (learned == null && derivesCommands) {
      var _ = newSearch(new OutcomeCounts()).run(settings.firstSeed());
    }
    return Objects.requireNonNullElseGet(learned, Workflows::new);
  }

  /**
   * With an old release, the highest version that still leaves a raise. Otherwise the seeds take
   * turns.
   */
  private int firstVersion(long seed) {
    int choices = current.version() - oldestVersion;
    if (oldestVersion == 0 || choices == 0) {
      return oldestVersion;
    }
    return older == null
        ? oldestVersion + Math.floorMod(seed - 1, choices)
        : Math.min(older.version(), current.version() - 1);
  }

  private static boolean isReplay() {
    return Long.getLong(Simulation.SEED_PROPERTY) != null;
  }

  private void scanClassFiles() {
    warnings.makeFaultsFatal();
    M machine = machines.get();
    CallScan.scan(machine, warnings);
    SinceScan.scan(TypedControl.find(machine).orElseThrow(), derivedCodecs, warnings);
    Reference.close(machine);
  }

  private void requireUneditedSchema() {
    String edit =
        oldRelease == null
            ? null
            : SchemaEdits.between(oldRelease.machines().get(), machines.get());
    if (edit != null) {
      throw SimulationFailure.ofSchemaEdit(settings.firstSeed(), edit);
    }
  }

  private void maybeFailOnWarnings() {
    warnings.maybeFail(text -> SimulationFailure.ofWarnings(settings.firstSeed(), text));
  }

  private SimulationReport searchAndCheckSeeds(OutcomeCounts outcomes) {
    OutcomeCounts searched = new OutcomeCounts();
    Search<C, R, M> search = newSearch(searched);
    Warning finding;
    SimulationReport report;
    if (isStrict() || isGeneratorRepeatable()) {
      finding = runSearch(search, /* failsIfThrown= */ true);
      report = checkSeeds(outcomes);
    } else {
      // The search could use up the generator's list, or take its counter out of the machine's
      // range.
      report = checkSeeds(outcomes);
      finding = runSearch(search, /* failsIfThrown= */ false);
    }
    outcomes.addOnTimeCalls(searched);
    if (finding == null) {
      outcomes.warnOfRejectedTypes(searched, warnings, derivesCommands);
    } else {
      warnings.add(finding);
    }
    return report;
  }

  /** Any other test may have been written for a release without the search. */
  private boolean isStrict() {
    return warnings.areFatal() || !invariants.isEmpty() || !derived.isEmpty();
  }

  /** Whether the generator's commands follow from its argument alone. */
  private boolean isGeneratorRepeatable() {
    SeededRandom one = SeededRandom.ofSeed(0);
    SeededRandom other = SeededRandom.ofSeed(0);
    for (int i = 0; i < SAMPLED_COMMANDS; i++) {
      if (!Arrays.equals(codec.encode(sample(one)), codec.encode(sample(other)))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Throws a finding in a strict test, and otherwise returns it as a warning.
   *
   * @param failsIfThrown whether an exception from the machine, which would halt a real group,
   *     fails any test
   */
  private @Nullable Warning runSearch(Search<C, R, M> search, boolean failsIfThrown) {
    String name = "the search without faults fails";
    Counterexample found;
    try {
      found = search.run(settings.firstSeed());
    } catch (RuntimeException | AssertionError e) {
      if (isStrict()) {
        throw e;
      }
      return new Warning(name, Verdict.summary(Verdict.describe(e)));
    }
    if (found == null) {
      return null;
    }
    if (isStrict() || (failsIfThrown && found.hasThrown())) {
      throw SimulationFailure.ofSearch(settings.firstSeed(), found);
    }
    return new Warning(name, found.summary());
  }

  private MachineSpec<R, M> spec() {
    return new MachineSpec<>(
        machines, invariants, queries, warnings, !derived.isEmpty(), oldestVersion, oldRelease);
  }

  private SimulationReport checkSeeds(OutcomeCounts outcomes) {
    return settings.check(seed -> checkSeed(seed, outcomes));
  }

  private SeedResult checkSeed(long seed, OutcomeCounts outcomes) {
    FailedSeed.Run run = run(settings, seed, outcomes);
    if (run.result().violation() == null) {
      return run.result();
    }
    FailedSeed failed =
        new FailedSeed(run, faults -> run(settings.withOnly(faults), seed, new OutcomeCounts()));
    throw isReplay() ? failed.describe() : failed.shrink(spec());
  }

  /**
   * Runs one seed, and returns its result also if it violates a property. Unlike {@link #check}, it
   * does not scan or shrink. With derived commands it searches once, only to learn their order.
   */
  public SeedResult run(long seed) {
    prepareGenerators();
    return run(settings, seed, new OutcomeCounts()).result();
  }

  private FailedSeed.Run run(Simulation<Applied<R>> simulation, long seed, OutcomeCounts outcomes) {
    Rollout<Applied<R>> rollout =
        new Rollout<>(
            older,
            current,
            isMove,
            Math.max(lowestVersion, runnableVersion),
            firstVersion(seed),
            warnings);
    try (var conversation =
        new ReferenceConversation<>(spec(), learn(), codec, generator, rollout, outcomes, seed)) {
      SeedResult result =
          simulation.run(seed, rollout::newMachine, conversation, conversation::begin);
      return new FailedSeed.Run(result, conversation.timeline());
    }
  }
}
