// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.DatabaseFiles.Step;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Does harm, as planned, until it is told to stop; and starts again whoever crashed. */
public final class Nemesis {
  private static final long SHORTEST_DOWN = 1_000_000;
  private static final long LONGEST_DOWN = 3_000_000_000L;

  private final World<?> world;
  private final List<Strike> strikes;

  /** What ends the faults that last. */
  private final List<Runnable> lasting = new ArrayList<>();

  private final EnumMap<FaultKind, Long> begun = new EnumMap<>(FaultKind.class);

  public Nemesis(World<?> world, List<Strike> strikes) {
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
    List<DatabaseFiles> databases = world.machines().databases();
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
            case LOST_DATABASE, OLDER_DATABASE -> !databases.isEmpty() && !begun.containsKey(kind);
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

  /** Lets the world begin, and all harm come at its time. */
  public void begin() {
    world.begin(this::onCrash);
    strikes.forEach(strike -> world.scheduler().after(strike.atNanos(), () -> begin(strike)));
    world.operator().begin();
  }

  private void begin(Strike strike) {
    if (!world.isOpen()) {
      return;
    }
    Runnable end = strike.kind().fault().begin(world, SeededRandom.ofSeed(strike.draw()));
    if (end == null) {
      return;
    }
    begun.merge(strike.kind(), 1L, Long::sum);
    world.trace().note("fault", 0, strike.draw(), strike);
    if (end != Fault.BY_ITSELF) {
      lasting.add(end);
      world.scheduler().after(strike.forNanos(), () -> end(end));
    }
  }

  private void end(Runnable end) {
    if (lasting.remove(end)) {
      end.run();
    }
  }

  /** A member has crashed: it comes back after a while. */
  private void onCrash(SimulatedMember<?> member) {
    if (world.isOpen()) {
      long down = member.chance().logUniform(SHORTEST_DOWN, LONGEST_DOWN);
      world
          .scheduler()
          .after(
              down,
              () -> {
                if (world.isOpen()) {
                  member.start();
                }
              });
    }
  }

  /** No more harm, and what was done is made good: everybody runs, but those who are left. */
  void healAllBut(List<? extends SimulatedMember<?>> left) {
    world.close();
    world.trace().note("heal", 0, "all but " + left.stream().map(SimulatedMember::id).toList());
    List<Runnable> ends = List.copyOf(lasting);
    lasting.clear();
    // First the disks: what a paused member has yet to write would meet a fault that was planned.
    world.members().forEach(member -> member.disk().heal());
    ends.forEach(Runnable::run);
    for (SimulatedMember<?> member : List.copyOf(world.members())) {
      if (!left.contains(member)) {
        member.heal();
      }
    }
    // Wires that are freed one by one would stay clogged for seconds after their fault has ended.
    world.network().heal();
  }
}
