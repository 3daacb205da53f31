// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.service.Twin;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.MachineControl;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives new machines short random runs of commands, waits and raises. Without a cluster a run is
 * cheap, and can let days pass.
 */
@NullMarked
public final class Search<C, R, M extends TypedMachine<C, R>> {
  private static final int RUNS = 200;
  private static final int RUNS_WITH_TWIN = 5;
  private static final int RUNS_WITH_READ_CHECK = 20;
  private static final int MAX_REPEATS_WITH_TWIN = 5;
  private static final int RUNS_WITH_DATABASE = 8;

  /** Derived commands vary more than written ones, and each run draws from other pools. */
  private static final int DERIVED_RUNS_WITH_DATABASE = 24;

  private static final int MAX_RUNS_WITH_DATABASE = 100;
  private static final int STEPS = 100;
  static final long START_MILLIS = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();
  private static final long MAX_WAIT_MILLIS = Duration.ofDays(2).toMillis();

  /** A later deadline probably stands for "never". */
  private static final long MAX_DEADLINE_MILLIS = Duration.ofDays(400).toMillis();

  private final MachineSpec<R, M> spec;
  private final Codec<C> codec;
  private final Draw.Generator<C> generator;
  private final int olderVersion;
  private final boolean isDerived;
  private final Affinities affinities = new Affinities();
  private final OutcomeCounts outcomes;
  private boolean isStateConstant = true;
  private int repeats;

  /** {@code olderVersion} is that of the previous release, or 0 if groups start on this one. */
  public Search(
      MachineSpec<R, M> spec,
      Codec<C> codec,
      Draw.Generator<C> generator,
      int olderVersion,
      boolean isDerived,
      OutcomeCounts outcomes) {
    this.spec = spec;
    this.codec = codec;
    this.generator = generator;
    this.olderVersion = olderVersion;
    this.outcomes = outcomes;
    this.isDerived = isDerived;
  }

  /** Returns the first failure, shrunk; null if there is none. */
  public @Nullable Counterexample run(long seed) {
    int runs = RUNS;
    for (int run = 0; run < runs; run++) {
      Replay<R, M> replay = new Replay<>(spec, run < RUNS_WITH_TWIN, run < RUNS_WITH_READ_CHECK);
      boolean needsTwin;
      try (replay) {
        play(replay, SeededRandom.ofSeed(seed).fork("search", run));
        needsTwin = run >= RUNS_WITH_TWIN && isWorthRepeating(replay);
        replay.finish();
      }
      if (replay.failure != null) {
        return new Shrinker<>(spec, replay).shrink();
      }
      Counterexample found = needsTwin ? repeatWithTwin(replay) : null;
      if (found != null) {
        return found;
      }
      runs = replay.isOnHeap() ? RUNS : runsWithDatabase();
    }
    if (isStateConstant) {
      spec.warnings()
          .add(
              new Warning(
                  "no command changes the state",
                  "So the simulation tests little. Generate commands that the machine accepts."));
    }
    return null;
  }

  /** Searches longer before it reports a type as always rejected, which may end a long workflow. */
  private int runsWithDatabase() {
    if (!isDerived) {
      return RUNS_WITH_DATABASE;
    }
    return outcomes.hasRejectedType() ? MAX_RUNS_WITH_DATABASE : DERIVED_RUNS_WITH_DATABASE;
  }

  /** The twin is too slow for every run, but one restore shows a field that only rare runs set. */
  private boolean isWorthRepeating(Replay<R, M> replay) {
    return replay.failure == null
        && replay.isOnHeap()
        && repeats < MAX_REPEATS_WITH_TWIN
        && !Twin.restoresAlike(replay.machine, spec.machines().get());
  }

  private @Nullable Counterexample repeatWithTwin(Replay<R, M> replay) {
    repeats++;
    return Shrinker.ofLog(spec, replay.steps.stream().map(Replay.Step::entry).toList());
  }

  private void play(Replay<R, M> replay, SeededRandom chance) {
    replay.earlier.begin(chance.fork("pools").nextLong(), affinities);
    start(replay);
    // Each run has its own pace: with frequent long waits, no state would build up.
    long waitOneIn = replay.control.usesTime() ? chance.logUniform(2, 30) : 0;
    long maxWaitMillis = chance.logUniform(100, MAX_WAIT_MILLIS);
    int raiseAt = chance.below(STEPS / 2);
    for (int step = 0; step < STEPS && replay.failure == null; step++) {
      if (step == raiseAt) {
        raise(replay, replay.control.supportedVersion());
      } else if (chance.oneIn(waitOneIn)) {
        advance(replay, drawWaitMillis(replay.control, maxWaitMillis, chance));
      } else {
        send(replay, new Draw<>(generator, codec, chance, replay.earlier));
      }
    }
  }

  /** Appends what the leader of a new group with the preset appends before the first command. */
  private void start(Replay<R, M> replay) {
    MachineControl control = replay.control;
    boolean migratesFirst = control.migrationControl().orElseThrow().awaitsFirstRaise();
    MachineControl.Settings settings = control.settingsControl().orElseThrow();
    if (settings.lacksFeatureLevel(RaftHost.supportedFeatureLevel())) {
      replay.append(settings.featureLevelEntry(RaftHost.supportedFeatureLevel()));
    }
    byte[] preset = settings.entry(List.of(settings.statement(true)), true, true);
    if (preset != null) {
      replay.append(preset);
    }
    if (control.usesTime()) {
      replay.append(control.exactTimeEntry(0, START_MILLIS));
    }
    raise(replay, olderVersion == 0 && migratesFirst ? control.supportedVersion() : olderVersion);
  }

  private void raise(Replay<R, M> replay, int version) {
    if (replay.control.version() < version) {
      replay.append(replay.control.versionEntry(version));
    }
  }

  private void advance(Replay<R, M> replay, long millis) {
    replay.append(replay.control.exactTimeEntry(millis, 0));
  }

  /** Ends just before the next deadline, at it, past it as after an outage, or anywhere. */
  private static long drawWaitMillis(MachineControl control, long maxMillis, SeededRandom chance) {
    long any = chance.logUniform(1, maxMillis);
    long untilDeadline = control.deadlineMillis() - control.nowMillis();
    if (untilDeadline < 1 || untilDeadline > MAX_DEADLINE_MILLIS) {
      return any;
    }
    return switch (chance.below(6)) {
      case 0 -> untilDeadline - 1;
      case 1 -> untilDeadline;
      case 2 -> untilDeadline + any;
      default -> any;
    };
  }

  private void send(Replay<R, M> replay, Draw<C> draw) {
    C command = draw.command();
    if (codec.requiredVersion(command) > replay.control.version()) {
      return; // a client would refuse it
    }
    Optional<String> before = isStateConstant ? replay.describeState() : Optional.empty();
    Outcome outcome = replay.append(LogEntry.plain(codec.encode(command)), draw);
    isStateConstant = before.isPresent() && before.equals(replay.describeState());
    if (outcome != null) {
      outcomes.add(command, outcome.kind() == Outcome.Kind.REJECTION ? outcome.code() : null);
    }
    if (replay.control.deadlineMillis() <= replay.control.nowMillis()) {
      advance(replay, 0); // in an entry of its own, so that the rules are checked after it
    }
  }
}
