// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.DatabaseFiles.Step;
import dev.balsa.raft.simulator.service.HostedMachines.Effect;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Injects the planned faults into a cluster, until it is told to stop. */
public final class Nemesis {

  private final Cluster<?> world;
  private final List<Strike> strikes;

  /** What ends the faults that last. */
  private final List<Runnable> lasting = new ArrayList<>();

  private final EnumMap<FaultKind, Long> begun = new EnumMap<>(FaultKind.class);

  private long beganAt;

  public Nemesis(Cluster<?> world, List<Strike> strikes) {
    this.world = world;
    this.strikes = strikes;
  }

  /** All harm that is planned, in order. */
  public List<Strike> strikes() {
    return strikes;
  }

  /** How many faults of each kind there were, apart from what happened to single messages. */
  public Map<FaultKind, Long> begun() {
    return begun;
  }

  /**
   * The names of those enabled kinds that did not take effect. Database faults count only for a
   * durable state machine.
   */
  public List<String> withoutEffect(List<FaultKind> enabled) {
    List<DatabaseFiles> databases = world.databases();
    Predicate<Predicate<DatabaseFiles>> never =
        effect -> !databases.isEmpty() && databases.stream().noneMatch(effect);
    List<String> names = new ArrayList<>();
    for (FaultKind kind : enabled) {
      boolean isMissing =
          switch (kind) {
            case CRASH_IN_APPLY -> never.test(files -> files.hasDiedIn(Step.APPLY));
            case CRASH_IN_MAINTENANCE ->
                never.test(
                    files ->
                        Stream.of(Step.FLUSH, Step.CHECKPOINT, Step.INSTALL)
                            .anyMatch(files::hasDiedIn));
            case LOST_DATABASE, OLDER_DATABASE, CORRUPT_DATABASE ->
                !databases.isEmpty() && !begun.containsKey(kind);
            case HALT, SKIP, REOPEN, LOST_TRANSACTION, REPLACE_STATE ->
                !begun.containsKey(kind)
                    || world.allMachines().stream()
                        .noneMatch(
                            host -> host.hosted().effects.contains(Effect.valueOf(kind.name())));
            default -> !begun.containsKey(kind);
          };
      if (isMissing) {
        names.add(kind.toString());
      }
    }
    if ((enabled.contains(FaultKind.CRASH_IN_APPLY) || enabled.contains(FaultKind.TORN_POWER_CUT))
        && never.test(DatabaseFiles::hasTorn)) {
      names.add("torn-database-write");
    }
    return names;
  }

  /** Schedules the faults, whose times count from now. */
  public void begin() {
    beganAt = world.scheduler().now();
    for (Strike strike : strikes) {
      if (!strike.kind().isProcedure()) {
        world.schedule(strike.atNanos(), () -> begin(strike));
      }
    }
  }

  /**
   * Lets this much time pass from {@link #begin}, and more if a procedure has not ended by then.
   */
  public void run(long durationNanos) {
    long end = beganAt + durationNanos;
    for (Strike strike : strikes) {
      if (strike.kind().isProcedure() && strike.atNanos() < durationNanos) {
        world.runUntil(Math.max(world.scheduler().now(), beganAt + strike.atNanos()));
        if (world.verdict().violation() == null && world.scheduler().now() < end) {
          world.trace().note("procedure", 0, strike.kind().toString());
          begin(strike);
        }
      }
    }
    world.runUntil(Math.max(world.scheduler().now(), end));
  }

  /** A fault that is one of these kinds each time. The caller ends it. */
  public Fault anyOf(List<FaultKind> kinds) {
    return (cluster, chance) ->
        inject(new Strike(kinds.get(chance.below(kinds.size())), 0, 0, chance.nextLong()));
  }

  /** Returns what ends the fault; null if it has not begun. */
  private Runnable inject(Strike strike) {
    Map<String, Long> withheld = world.marks().withheld();
    Runnable end = strike.kind().fault().begin(world, SeededRandom.ofSeed(strike.draw()));
    if (end != null) {
      begun.merge(strike.kind(), 1L, Long::sum);
      world.trace().note("fault", 0, strike.draw(), strike);
    } else if (withheld.equals(world.marks().withheld())) {
      // So a budget that counts nothing itself still shows in the report.
      world
          .marks()
          .withhold(
              strike.kind().isAimedCorruption() && world.has(Feature.SHARDS)
                  ? Withheld.AIMED_CORRUPTION
                  : Withheld.NO_TARGET);
    }
    return end;
  }

  private void begin(Strike strike) {
    if (!world.isOpen()) {
      return;
    }
    Runnable end = inject(strike);
    if (end != null && end != Fault.BY_ITSELF) {
      lasting.add(end);
      world.schedule(strike.forNanos(), () -> end(end));
    }
  }

  private void end(Runnable end) {
    if (lasting.remove(end)) {
      end.run();
    }
  }

  /** No more harm, and what was done is made good: everybody runs, but those who are left. */
  public void healAllBut(List<? extends Machine> left) {
    world.close();
    world.trace().note("heal", 0, "all but " + left.stream().map(Machine::id).toList());
    List<Runnable> ends = List.copyOf(lasting);
    lasting.clear();
    // First the disks: what a paused member has yet to write would meet a fault that was planned.
    world.members().forEach(member -> member.disk().heal());
    ends.forEach(Runnable::run);
    for (Machine member : List.copyOf(world.members())) {
      if (!left.contains(member)) {
        member.heal();
      }
    }
    // Wires that are freed one by one would stay clogged for seconds after their fault has ended.
    world.network().heal();
  }
}
