// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.lint.Warnings;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.StateMachine;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Deploys the user's code during a run, and raises the application version. With older code, the
 * members are upgraded, rolled back and upgraded again before the raise. A move from the heap to a
 * database has no rollback.
 */
@NullMarked
public final class Rollout<R> {
  /** One release of the user's machine, and the highest application version that it supports. */
  public record Code<R>(Supplier<? extends StateMachine<R>> machines, int version) {}

  /** All members are to run this code, and the group this version. */
  private record Stage<R>(Code<R> code, int version) {}

  /** A run has so many steps, each of which restarts a member or asks for the raise. */
  private static final int STEPS = 60;

  private static final long MIN_STEP_NANOS = 20_000_000;
  private static final long MAX_HEALED_STEP_NANOS = 100_000_000;

  private final Code<R> current;
  private final boolean hasOlderCode;
  private final boolean isMove;
  private final int lowestVersion;
  private final int firstVersion;
  private final Warnings warnings;
  private final Queue<Stage<R>> stages = new ArrayDeque<>();
  private final Set<StateMachine<R>> ofOlderCode =
      Collections.newSetFromMap(new IdentityHashMap<>());
  private Code<R> deployed;
  private int version = 1;
  private boolean isRefused;
  private BooleanSupplier hasData = () -> false;

  /** Whether each release so far has run on a state with data. */
  private boolean hasDeployedOnData = true;

  /** The same for the current stage. The first needs no restart. */
  private boolean hasRestartedOnData = true;

  /** The member that was asked for a snapshot in the last step, and moves in the next. */
  private @Nullable SimulatedMember<R> nextToMove;

  /**
   * A rollout that has not begun.
   *
   * @param isMove whether the older code is on the heap, and the current code has a database
   * @param lowestVersion below this application version the clients have no command to send
   * @param firstVersion that of the group until the raise; 0 for the one that its code chooses
   */
  public Rollout(
      @Nullable Code<R> older,
      Code<R> current,
      boolean isMove,
      int lowestVersion,
      int firstVersion,
      Warnings warnings) {
    this.firstVersion = firstVersion;
    this.warnings = warnings;
    this.isMove = isMove;
    this.current = current;
    this.hasOlderCode = older != null;
    this.lowestVersion = lowestVersion;
    this.deployed = older == null ? current : older;
    if (older != null) {
      for (Code<R> code : isMove ? List.of(older) : List.of(older, current, older)) {
        stages.add(new Stage<>(code, firstVersion > 0 ? firstVersion : older.version()));
      }
    }
    stages.add(new Stage<>(current, current.version()));
  }

  /** The machine for a member that starts now. */
  public StateMachine<R> newMachine() {
    StateMachine<R> machine = deployed.machines().get();
    if (firstVersion > 0) {
      TypedControl.find(machine)
          .map(TypedControl::migrationControl)
          .orElseThrow()
          .limitFirstRaise(firstVersion);
    }
    if (!deployed.equals(current)) {
      ofOlderCode.add(machine);
    }
    return machine;
  }

  public boolean isOlder(StateMachine<R> machine) {
    return ofOlderCode.contains(machine);
  }

  public boolean hasOlderCode() {
    return hasOlderCode;
  }

  public boolean isMove() {
    return isMove;
  }

  public boolean hasVersions() {
    return current.version() > 1;
  }

  /** Whether all members have had the current code, and the group uses its version. */
  public boolean isComplete() {
    return stages.isEmpty();
  }

  /** Whether members have been upgraded, rolled back and upgraded again, each time with data. */
  public boolean hasUpgradedOnData() {
    return hasOlderCode && (isComplete() || isRefused) && hasDeployedOnData && hasRestartedOnData;
  }

  /** The highest application version that a member has been seen to use. */
  public int version() {
    return version;
  }

  /** Whether no command can be applied before a raise, which needs an answer from every member. */
  public boolean blocksCommands() {
    return version < lowestVersion;
  }

  /** The first steps are left out, so that the old code and version get commands too. */
  public void begin(World<R> world, BooleanSupplier stateHasData) {
    hasData = stateHasData;
    SeededRandom chance = world.chance().fork("rollout");
    long stepNanos = Math.max(MIN_STEP_NANOS, world.setup().durationNanos() / STEPS);
    long delay = blocksCommands() ? 0 : chance.between(STEPS / 10, STEPS / 3) * stepNanos;
    world.schedule(delay, () -> step(world, chance, stepNanos));
  }

  private void step(World<R> world, SeededRandom chance, long stepNanos) {
    List<SimulatedMember<R>> up = world.members().stream().filter(SimulatedMember::isUp).toList();
    up.forEach(member -> version = Math.max(version, member.node().applicationVersion()));
    Stage<R> stage = stages.element();
    deployed = stage.code();
    List<SimulatedMember<R>> outdated =
        up.stream()
            .filter(member -> isOlder(member.machine().delegate()) == deployed.equals(current))
            .toList();
    if (!outdated.isEmpty()) {
      hasRestartedOnData = hasRestartedOnData || hasData.getAsBoolean();

      // The healed cluster must serve within a bound that allows for no restarts.
      if (world.isOpen() && isMove) {
        moveOne(outdated, chance);
      } else if (world.isOpen()) {
        outdated.get(chance.below(outdated.size())).close();
      }
    } else if (version < stage.version() && !up.isEmpty()) {
      raise(world, up.get(chance.below(up.size())), stage.version());
    } else if (version >= stage.version() && world.figures().acknowledged() > 0) {
      // Without a command, newer code would take the group for new, and migrate before the
      // rollback.
      stages.remove();
      hasDeployedOnData &= hasRestartedOnData;
      hasRestartedOnData = isComplete();
    }
    if (!isComplete() && !isRefused) {
      long delay = world.isOpen() ? stepNanos : Math.min(stepNanos, MAX_HEALED_STEP_NANOS);
      world.schedule(delay, () -> step(world, chance, stepNanos));
    }
  }

  /** Each member first takes a snapshot, so that each imports the state of another index. */
  private void moveOne(List<SimulatedMember<R>> onHeap, SeededRandom chance) {
    if (nextToMove != null && onHeap.contains(nextToMove)) {
      nextToMove.close();
      nextToMove = null;
    } else {
      SimulatedMember<R> member = onHeap.get(chance.below(onHeap.size()));
      member.ask(() -> member.node().takeSnapshot());
      nextToMove = member;
    }
  }

  private void raise(World<R> world, SimulatedMember<R> member, int target) {
    world.trace().note("raise", member.id(), "to application version " + target);
    member.ask(
        () ->
            member
                .node()
                .raiseApplicationVersion(target)
                .whenComplete(
                    (done, failure) -> {
                      // Any other failure passes with the fault that has caused it.
                      if (failure != null
                          && RaftException.from(failure)
                              .code()
                              .equals(RefusedException.MIGRATION_REFUSED)) {
                        isRefused = warnings.allowsRefusal(target);
                        if (isRefused) {
                          return;
                        }
                        world.violated(
                            Property.NO_FAILURE,
                            "the migration to version %s fails on the state that the commands have built: %s"
                                    .formatted(target, RaftException.from(failure).getMessage())
                                + Warnings.refusalAdvice(target));
                      }
                    }));
  }
}
