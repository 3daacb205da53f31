// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.netty.ProtobufMessageCodec;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.disk.Groups;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.network.Surroundings;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.FailingCommands;
import dev.balsa.raft.simulator.time.Scheduler;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The time, network, machines and checkers of one seed. A subclass adds a workload.
 *
 * @param <M> its machines
 */
@NullMarked
public abstract class Cluster<M extends Machine> {
  private static final long LOOK_NANOS = 50_000_000;

  private final SeededRandom chance;
  private final NodeOptions options;
  private final Set<Feature> features = EnumSet.noneOf(Feature.class);
  private final Scheduler scheduler;
  private final Trace trace;
  private final Verdict verdict = new Verdict();
  private final Marks marks = new Marks();
  private final Groups groups;
  private final SimulatedNetwork network;
  private final Surroundings transports;
  private final SeededRandom turnDelays;

  /** All that ever existed, by address from 1 on. */
  private final List<M> machines = new ArrayList<>();

  private final Triggers triggers;
  private final LevelUpgrade levels;
  private final FoundingOperator orders;
  private final ReplacementChecker replacements;
  private final Map<Long, FailingCommands> failingCommands = new TreeMap<>();
  private final boolean setsLeases;
  private long crashes;
  private boolean isOpen = true;

  @SuppressWarnings("this-escape") // its parts call the subclass only once the run has begun
  protected Cluster(SeededRandom chance, NodeOptions options, Set<Feature> features) {
    this.chance = chance;
    this.options = options;
    this.features.addAll(features);
    this.setsLeases = features.contains(Feature.LEASES);
    if (options.repair()) {
      this.features.add(Feature.REPAIR);
    }
    this.scheduler = new Scheduler(chance);
    this.trace = new Trace(scheduler);
    this.triggers = new Triggers(marks, trace);
    this.levels = new LevelUpgrade(this);
    this.orders = new FoundingOperator(this);
    this.replacements = new ReplacementChecker(this);
    this.groups = new Groups(options, this::onViolation);
    this.turnDelays = chance.fork("turn delays");
    this.network = new SimulatedNetwork(scheduler, chance, trace);
    this.transports =
        new Surroundings(
            network,
            chance.fork("transports"),
            trace,
            new ProtobufMessageCodec(),
            id -> member(id).transport());
  }

  /** Adds the options that these features stand for. */
  public static NodeOptions.Builder with(Set<Feature> features, NodeOptions.Builder options) {
    options.repair(features.contains(Feature.REPAIR));
    // So few that some seeds reach the limit, and the operator has to skip.
    options.automaticSkipsPerMinute(features.contains(Feature.AUTOMATIC_SKIPS) ? 3 : 0);
    if (features.contains(Feature.REPLACE_AFTER)) {
      // Above three of the longest election timeouts, and below many crashes and partitions.
      options.preVote(true).checkQuorum(true).replaceAfter(Duration.ofSeconds(2));
    }
    if (features.contains(Feature.PRESET)) {
      options.preset();
    }
    // The default interval would never end within a run.
    options.stateCheckInterval(Duration.ofSeconds(3));
    return options.earlyStateCheckInterval(
        Duration.ofSeconds(features.contains(Feature.EARLY_CHECKS) ? 1 : 0));
  }

  public static String addressOf(long id) {
    return "member" + id + ":7000";
  }

  /** The members with these ids, each at the address of the machine with its id. */
  public static Members membersOf(LongStream ids) {
    Map<Long, String> addresses = new TreeMap<>();
    ids.forEach(id -> addresses.put(id, addressOf(id)));
    return Members.of(addresses);
  }

  /** Connects a machine, whose id must be the next. */
  protected final void attach(M machine) {
    machines.add(machine);
    network.attach(machine.id(), machine);
  }

  /** All that ever existed. */
  public final List<M> allMachines() {
    return machines;
  }

  public final M member(long id) {
    return machines.get((int) id - 1);
  }

  public final M anyMember(SeededRandom own) {
    return members().get(own.below(members().size()));
  }

  /** The machines that faults can hit. */
  public abstract List<M> members();

  /** The founders, from which the cluster's id follows. */
  public abstract Members bootstrap();

  /** What the workload's clients have achieved. */
  public abstract Figures figures();

  /** In how many terms a member has led. */
  public long leaders() {
    return groups.leaders();
  }

  /** A machine that leads a group; null if none does. */
  public @Nullable M leader() {
    List<M> leaders = members().stream().filter(Machine::leadsAnyGroup).toList();
    return leaders.isEmpty() ? null : leaders.get(turnDelays.below(leaders.size()));
  }

  /**
   * The fault budget: whether this member's volume may be corrupted or lost now. Every fault that
   * can cost a member its state asks here first.
   */
  public abstract boolean canSpare(long member);

  /** The databases that have been opened so far. */
  public List<DatabaseFiles> databases() {
    return List.of();
  }

  public final FailingCommands failingCommands(long group) {
    return failingCommands.computeIfAbsent(group, any -> new FailingCommands());
  }

  /** A Raft checker of this group has found a violation. */
  protected void onViolation(
      long group, Set<Founding> foundings, Property property, String detail) {
    verdict.violated(property, "group " + group + ": " + detail);
  }

  /** Takes back one cut of a link. */
  public void mend(long from, long to) {
    network.mend(from, to);
  }

  /** No new faults from now on. */
  public void close() {
    isOpen = false;
  }

  /** Whether faults may still begin. */
  public final boolean isOpen() {
    return isOpen;
  }

  public final void violated(Property property, String detail) {
    verdict.violated(property, detail);
  }

  public final void schedule(long delayNanos, Runnable action) {
    scheduler.after(delayNanos, action);
  }

  /** The same, unless the faults have ended by then. */
  public final void scheduleIfOpen(long delayNanos, Runnable action) {
    schedule(
        delayNanos,
        () -> {
          if (isOpen) {
            action.run();
          }
        });
  }

  /** Lets time pass until then, or until a property is violated. */
  public final void runUntil(long nanos) {
    while (verdict.violation() == null && scheduler.runNext(nanos)) {
      // The events call the checkers.
    }
  }

  public final void pass(long nanos) {
    runUntil(scheduler.now() + nanos);
  }

  /** Lets time pass until this holds; false if it does not in time, or a property is violated. */
  public final boolean await(long nanos, BooleanSupplier condition) {
    return await(nanos, LOOK_NANOS, condition);
  }

  /** The same, with this time between two tests of the condition. */
  public final boolean await(long nanos, long stepNanos, BooleanSupplier condition) {
    long deadline = scheduler.now() + nanos;
    while (!condition.getAsBoolean()) {
      if (verdict.violation() != null || scheduler.now() >= deadline) {
        return false;
      }
      pass(stepNanos);
    }
    return true;
  }

  /** So many election timeouts, in nanoseconds. */
  public final long timeouts(long count) {
    return count * options.electionTicks() * options.tick().toNanos();
  }

  public final boolean has(Feature feature) {
    return features.contains(feature);
  }

  /** Notes a feature that the workload turns out to use. */
  public final void use(Feature feature) {
    features.add(feature);
  }

  /** Notes the features that this state machine uses. */
  public final void useFeaturesOf(StateMachine<?> machine) {
    if (machine instanceof TypedMachine) {
      use(Feature.SESSIONS);
    }
    if (machine instanceof Timed) {
      use(Feature.TIME);
    }
    if (machine instanceof DurableStateMachine) {
      use(Feature.DATABASES);
    }
  }

  /** Whether each new leader sets lease reads anew. A scenario that sets its own does not count. */
  final boolean setsLeases() {
    return setsLeases;
  }

  /** The marks at which faults can be aimed. */
  public final Triggers triggers() {
    return triggers;
  }

  /** The feature levels that the hosts support. */
  public final LevelUpgrade levels() {
    return levels;
  }

  public final FoundingOperator orders() {
    return orders;
  }

  public final ReplacementChecker replacements() {
    return replacements;
  }

  public final SeededRandom chance() {
    return chance;
  }

  public final NodeOptions options() {
    return options;
  }

  /** Whether the members run with repair on. */
  public final boolean repairs() {
    return options.repair();
  }

  public final Scheduler scheduler() {
    return scheduler;
  }

  public final Trace trace() {
    return trace;
  }

  public final Verdict verdict() {
    return verdict;
  }

  public final Marks marks() {
    return marks;
  }

  public final Groups groups() {
    return groups;
  }

  public final SimulatedNetwork network() {
    return network;
  }

  public final long crashes() {
    return crashes;
  }

  final void onCrash() {
    crashes++;
  }

  final Surroundings transports() {
    return transports;
  }

  /** How long it takes until an agent that has work is run, apart from its disk. */
  final long drawTurnDelay(boolean isSlow) {
    return isSlow ? turnDelays.between(10_000, 5_000_000) : turnDelays.between(500, 20_000);
  }
}
