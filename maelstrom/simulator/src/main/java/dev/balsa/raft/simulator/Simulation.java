// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.Budget;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.Wiring;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.mistake.Fleet;
import dev.balsa.raft.simulator.nemesis.Ending;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Nemesis;
import dev.balsa.raft.simulator.nemesis.Strike;
import dev.balsa.raft.simulator.service.Conversation;
import dev.balsa.raft.simulator.service.Judgement;
import dev.balsa.raft.simulator.service.Machines;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Runs a replicated service in a world of its own, many times over, each time with other faults,
 * and checks after every event that Raft's promises hold.
 *
 * <pre>{@code
 * Simulation.of(new CounterService())
 *     .members(3)
 *     .clients(4)
 *     .faults(Faults.swarm())
 *     .seeds(200)
 *     .check();
 * }</pre>
 *
 * <p>The state machine is the user's own; core, host, log and message codec are the real ones.
 * Network, disks, clocks and the order of events are simulated, in one thread, and follow from the
 * seed alone. So a seed that fails fails again: run the same test with {@code -Dseed=N}.
 *
 * <p>The state machine must be deterministic, and so must the bytes of its snapshot: states are
 * compared by them, unless a {@link Service} describes them or supplies a digest.
 *
 * <p><b>Threads.</b> To be used by one thread; runs in the calling one.
 *
 * @param <R> what applying a command results in
 */
public final class Simulation<R> {
  /** The system property that names the one seed to run. */
  public static final String SEED_PROPERTY = "seed";

  private static final Duration LONGEST = Duration.ofDays(1);
  private static final Path DIRECTORY = Path.of("target", "simulation");

  private final Supplier<? extends StateMachine<R>> machines;

  /** Null until there is a service or a workload. */
  private Supplier<? extends Conversation<R>> conversations;

  private int members = 3;
  private int clients = 4;
  private int digestEvery = 8;
  private int seeds = 100;
  private long firstSeed = 1;
  private Duration duration = Duration.ofSeconds(60);
  private Faults faults = Faults.swarm();
  private Wiring wiring = Wiring.STRAIGHT;
  private Budget search = ServiceConversation.EXPLANATION;
  private Consumer<String> lines;
  private boolean hasPreset;

  private Simulation(Supplier<? extends StateMachine<R>> machines) {
    this.machines = Objects.requireNonNull(machines, "machines");
  }

  /**
   * A simulation of a typed state machine that needs no model and no generator: the commands are
   * derived from their records.
   *
   * <p>Every type of command is sent. Most values come from small pools, and from earlier commands
   * and results with a similar name or the same type. Some are awkward: empty, negative, very
   * large, or with an emoji. A value that a record's constructor or a mapping rejects is drawn
   * again, and {@link TypedSimulation#values(Class, Function) values} replaces what is drawn. A
   * seed gives the same commands on every JVM, but may give others in another release of Balsa.
   *
   * @param machines returns a new machine for each member and each start
   * @param codec the machine's codec of commands, from {@link Codec#of(Class)} or {@code
   *     Protocol.of}
   * @throws IllegalArgumentException if it is a custom codec, which needs {@linkplain #of(Supplier,
   *     Codec, Function) a generator}; or for that method's reasons
   */
  public static <C, R, M extends TypedMachine<C, R>> TypedSimulation<C, R, M> of(
      Supplier<M> machines, Codec<C> codec) {
    return new TypedSimulation<>(machines, codec, null);
  }

  /**
   * A simulation of a typed state machine that needs no model: the reference is the same machine,
   * run without faults.
   *
   * @param machines returns a new machine for each member and each start
   * @param codec the machine's codec of commands
   * @param commands draws a client's next command, with all randomness from its argument, which
   *     also has {@linkplain Chance#earlierResult earlier results}
   * @throws IllegalArgumentException if the supplier returns one machine twice, or the machine
   *     supports the version of none of the commands
   */
  public static <C, R, M extends TypedMachine<C, R>> TypedSimulation<C, R, M> of(
      Supplier<M> machines, Codec<C> codec, Function<Chance, ? extends C> commands) {
    return new TypedSimulation<>(machines, codec, Objects.requireNonNull(commands, "commands"));
  }

  /**
   * A simulation of an untyped state machine, whose commands are the bytes of a {@link #workload}.
   * The supplier is called for an empty one at each start.
   */
  public static <R> Simulation<R> of(Supplier<? extends StateMachine<R>> machines) {
    return new Simulation<>(machines);
  }

  /**
   * A simulation of this service, whose clients' history is compared with its model at the end of
   * each run.
   */
  public static <M extends StateMachine<R>, R, I, O> Simulation<R> of(Service<M, R, I, O> service) {
    Simulation<R> simulation = new Simulation<>(service::machine);
    simulation.conversations = () -> new ServiceConversation<>(service, simulation.search);
    return simulation;
  }

  private static byte[] numbered(Chance chance, long client, long sequence) {
    return (client + "/" + sequence).getBytes(StandardCharsets.UTF_8);
  }

  /** How many members there are, 3 by default. */
  public Simulation<R> members(int members) {
    require(members >= 1 && members <= 9, "members: 1 to 9");
    this.members = members;
    return this;
  }

  /** How many clients call, one operation at a time each, 4 by default. */
  public Simulation<R> clients(int clients) {
    require(clients >= 1, "clients: at least 1");
    this.clients = clients;
    return this;
  }

  /**
   * What the clients propose, if there is no model to compare the results with. A third of their
   * calls are linearizable reads.
   */
  public Simulation<R> workload(Workload workload) {
    Objects.requireNonNull(workload, "workload");
    this.conversations = () -> new WorkloadConversation<>(workload);
    return this;
  }

  /** What goes wrong, {@link Faults#swarm} by default. */
  public Simulation<R> faults(Faults faults) {
    this.faults = Objects.requireNonNull(faults, "faults");
    return this;
  }

  /**
   * Runs every seed with the preset's four apply threads, and with repair. Off by default. Lying
   * disks and stray writes, which repair cannot detect, are then not injected.
   */
  public Simulation<R> preset() {
    hasPreset = true;
    return this;
  }

  /** How many seeds {@link #check} runs, 100 by default. */
  public Simulation<R> seeds(int seeds) {
    require(seeds >= 1, "seeds: at least 1");
    this.seeds = seeds;
    return this;
  }

  /** The first of these seeds, 1 by default; the others follow it. */
  public Simulation<R> firstSeed(long firstSeed) {
    this.firstSeed = firstSeed;
    return this;
  }

  /** How long each run goes on with faults, in virtual time, 60 s by default. */
  public Simulation<R> duration(Duration duration) {
    require(!duration.isNegative() && duration.compareTo(LONGEST) <= 0, "duration: 0 to 24 hours");
    this.duration = duration;
    return this;
  }

  /**
   * After about how many entries the states of the members are compared, 8 by default. More for a
   * state machine whose snapshot is large.
   */
  public Simulation<R> digestEvery(int entries) {
    require(entries >= 1, "digestEvery: at least 1");
    this.digestEvery = entries;
    return this;
  }

  /** Replaces parts of the members, to see that the checkers find what is wrong with them. */
  Simulation<R> wiring(Wiring wiring) {
    this.wiring = wiring;
    return this;
  }

  /** Replaces the budget of the search for a linearization, so that a test can exhaust it. */
  Simulation<R> search(Budget search) {
    this.search = search;
    return this;
  }

  long firstSeed() {
    return firstSeed;
  }

  /** A copy that runs a seed with only these of its faults, and without a trace. */
  Simulation<R> withOnly(List<String> strikes) {
    Simulation<R> copy = new Simulation<>(machines);
    copy.hasPreset = hasPreset;
    return copy.members(members)
        .clients(clients)
        .duration(duration)
        .digestEvery(digestEvery)
        .faults(faults.only(strikes.toArray(String[]::new)));
  }

  private static void require(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalArgumentException(rule);
    }
  }

  /**
   * Runs all seeds, or the one that the system property {@value #SEED_PROPERTY} names.
   *
   * @return what happened, in figures
   * @throws SimulationFailure at the first seed in which a promise was broken
   * @throws IllegalStateException if every seed is {@linkplain SimulationReport#undecided
   *     undecided}. If only some are, the report counts them, and a warning goes to standard error
   */
  public SimulationReport check() {
    return check(this::run);
  }

  SimulationReport check(LongFunction<SeedResult> runs) {
    SimulationReport report = SimulationFailure.check(firstSeed, seeds, runs);
    // Otherwise a wrong service would pass without one history checked against its model.
    if (report.undecided() == report.seeds()) {
      throw new IllegalStateException(
          "no history was checked: the search for a linearization ran out of budget in every seed ("
              + report.seeds()
              + " run); override Model.key and Model.isReadOnly, or use fewer clients or a shorter duration");
    }
    if (report.undecided() > 0) {
      // Most tests drop the report, and would pass without a word.
      System.err.printf(
          "warning: %s of %s seeds are undecided, so their histories may be wrong; override Model.key and Model.isReadOnly, or use fewer clients or a shorter duration%n",
          report.undecided(), report.seeds());
    }
    return report;
  }

  /**
   * Who is handed each event of a run as a line to read, beside what is checked; nobody by default.
   * Costs several times what the run does.
   */
  public Simulation<R> trace(Consumer<String> lines) {
    this.lines = lines;
    return this;
  }

  /** Runs one seed and tells what happened, also if a promise was broken. */
  public SeedResult run(long seed) {
    return conversations == null
        ? run(
            seed,
            machines,
            new WorkloadConversation<>(Simulation::numbered),
            Simulation::requireUntyped)
        : run(seed, machines, conversations.get(), world -> {});
  }

  /** A typed machine cannot decode the default workload's commands. */
  private static void requireUntyped(World<?> world) {
    for (SimulatedMember<?> member : world.members()) {
      if (member.isUp() && member.machine().delegate() instanceof TypedMachine<?, ?> typed) {
        throw new IllegalArgumentException(
            "%s is a typed state machine, so the simulator needs its commands; call Simulation.of(machines, codec, chance -> command)"
                .formatted(typed.getClass().getName()));
      }
    }
  }

  /** Runs one seed with these machines and clients. {@code onBegun} runs before the first event. */
  SeedResult run(
      long seed,
      Supplier<? extends StateMachine<R>> factory,
      Conversation<R> conversation,
      Consumer<World<R>> onBegun) {
    Faults faults = hasPreset ? this.faults.withPreset() : this.faults;
    SeededRandom chance = SeededRandom.ofSeed(seed);
    List<Strike> strikes = faults.draw(chance, duration.toNanos());
    Set<Feature> features = faults.settings(chance);
    if (faults.playsOperator()) {
      return playOperator(seed, new Fleet(chance, members, features), strikes);
    }
    World.Setup<R> setup =
        new World.Setup<>(
            factory,
            () -> conversation,
            members,
            clients,
            duration.toNanos(),
            digestEvery,
            faults.mustRecover(),
            faults.isWithoutPreVote(),
            faults.area(),
            features,
            wiring);
    boolean upgrades = faults.firstFeatureLevel() < RaftHost.supportedFeatureLevel();
    World<R> world = new World<>(setup, chance, Strike.areOfOneKind(strikes) && !upgrades);
    world.levels().startAt(faults.firstFeatureLevel());
    if (lines != null) {
      world.trace().tell(lines);
    }
    if (conversation instanceof ServiceConversation<?, ?, ?, ?> modeled) {
      modeled.watch(world);
    }
    Nemesis nemesis = new Nemesis(world, strikes);
    Machines<R> machines = world.machines();
    try (machines) {
      world.begin();
      onBegun.accept(world);
      nemesis.begin();
      world.operator().begin();
      world.levels().begin(duration.toNanos());
      nemesis.run(duration.toNanos());
      new Ending<>(world, nemesis).check();
    }
    Judgement judgement = judge(world);
    return SeedResult.of(seed, world, faults, nemesis, judgement);
  }

  private SeedResult playOperator(long seed, Fleet fleet, List<Strike> strikes) {
    if (lines != null) {
      fleet.trace().tell(lines);
    }
    Nemesis nemesis = new Nemesis(fleet, strikes);
    fleet.begin(nemesis.anyOf(FaultKind.turbulence()));
    nemesis.begin();
    nemesis.run(duration.toNanos());
    return SeedResult.of(seed, fleet, faults, nemesis, Judgement.NONE);
  }

  /** Compares what the clients were told with the model, if nothing else is wrong. */
  private static <R> Judgement judge(World<R> world) {
    if (world.verdict().violation() != null) {
      return Judgement.NONE;
    }
    Judgement judgement = world.conversation().judge(world.checkers().machines().commands());
    if (judgement.violation() != null) {
      Verdict.Violation violation = judgement.violation();
      world.violated(violation.property(), violation.detail());
    }
    return judgement;
  }

  /** Where failures are written: {@code target/simulation}. */
  public static Path directory() {
    return DIRECTORY;
  }

  static Path picture(SeedResult result) {
    return DIRECTORY.resolve(result.seed() + ".html");
  }

  /**
   * Writes down what was broken in a run, its faults and its last events; and beside it, as a page,
   * what in the clients' history is wrong, if that is what was broken.
   *
   * @return the file
   */
  public static Path write(SeedResult result) throws IOException {
    return write(result, "");
  }

  static Path write(SeedResult result, String preface) throws IOException {
    Path file = DIRECTORY.resolve(result.seed() + ".txt");
    Files.createDirectories(DIRECTORY);
    String strikes = String.join("\n", result.strikes());
    write(file, preface + result.violation() + "\n\n" + strikes + "\n\n" + result.lastEvents());
    if (result.picture() != null) {
      write(picture(result), result.picture());
    }
    return file;
  }

  /**
   * Unlike {@code Files.writeString}, it accepts half an emoji, which a faulty machine can make.
   */
  private static void write(Path file, String text) throws IOException {
    Files.write(file, text.getBytes(StandardCharsets.UTF_8));
  }
}
