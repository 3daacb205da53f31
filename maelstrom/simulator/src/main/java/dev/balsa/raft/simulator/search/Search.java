// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.lint.SinceScan;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.service.Outcome;
import dev.balsa.raft.simulator.service.Twin;
import dev.balsa.raft.simulator.time.SeededRandom;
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

  /** With fewer successes, a type of command gets further runs that lead up to it. */
  private static final int WANTED_SUCCESSES = 100;

  /** With an older version or release, so many runs still begin as a new cluster does. */
  private static final int NEW_CLUSTER_ONE_IN = 4;

  /** How many deadlines fire in a row at the end of a run that stays below the raise. */
  private static final int LAST_DEADLINES = 10;

  /** Enough for the usual limits of three and five attempts. */
  private static final int MAX_RETRIES = 5;

  static final long START_MILLIS = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();
  private static final long MAX_WAIT_MILLIS = Duration.ofDays(2).toMillis();

  /** A later deadline probably stands for "never". */
  private static final long MAX_DEADLINE_MILLIS = Duration.ofDays(400).toMillis();

  private final MachineSpec<R, M> spec;
  private final Codec<C> codec;
  private final Draw.Generator<C> generator;
  private final boolean isDerived;
  private final Affinities affinities = new Affinities();
  private final OutcomeCounts outcomes;
  private final Workflows workflows = new Workflows();
  private final RebuildCheck rebuilds = new RebuildCheck();
  private boolean isStateConstant = true;

  /** Whether the machine has time, and the test names an older version or release. */
  private boolean hasEarlyDeadlines;

  private int repeats;

  public Search(
      MachineSpec<R, M> spec,
      Codec<C> codec,
      Draw.Generator<C> generator,
      boolean isDerived,
      OutcomeCounts outcomes) {
    this.spec = spec;
    this.codec = codec;
    this.generator = generator;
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
        play(replay, SeededRandom.ofSeed(seed).fork("search", run), run, /* isGuided= */ false);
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
    // Three quarters, so that the whole search takes less than twice as long.
    for (int run = 0;
        isDerived && run < runs * 3 / 4 && outcomes.hasTypeBelow(WANTED_SUCCESSES);
        run++) {
      Replay<R, M> replay = new Replay<>(spec, /* wantsTwin= */ false, /* checksReads= */ false);
      try (replay) {
        replay.earlier.guideBy(workflows.new Guide(/* learns= */ true));
        play(replay, SeededRandom.ofSeed(seed).fork("guided", run), run, /* isGuided= */ true);
        replay.finish();
      }
      if (replay.failure != null) {
        return new Shrinker<>(spec, replay).shrink();
      }
    }
    // Half as many again: few deadlines fire in the steps that the runs above have before the
    // raise.
    for (int run = 0;
        hasEarlyDeadlines && run < Math.min(runs, MAX_RUNS_WITH_DATABASE) / 2;
        run++) {
      Replay<R, M> replay = new Replay<>(spec, /* wantsTwin= */ false, /* checksReads= */ false);
      try (replay) {
        playDeadlines(replay, SeededRandom.ofSeed(seed).fork("deadlines", run), run);
        replay.finish();
      }
      if (replay.failure != null) {
        return new Shrinker<>(spec, replay).shrink();
      }
    }
    rebuilds.report(spec.warnings());
    if (isStateConstant) {
      spec.warnings()
          .add(
              new Warning(
                  "no command changes the state",
                  "So the simulation tests little. Generate commands that the machine accepts."));
    }
    return null;
  }

  /** What {@link #run} has learned. */
  public Workflows workflows() {
    return workflows;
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

  private void play(Replay<R, M> replay, SeededRandom chance, int run, boolean isGuided) {
    replay.earlier.begin(chance.fork("pools").nextLong(), affinities);
    boolean hasPast =
        spec.older() != null
            || (spec.oldestVersion() > 0
                && spec.oldestVersion() < replay.control.supportedVersion());
    hasEarlyDeadlines = hasPast && replay.control.usesTime();
    boolean isNewCluster = spec.oldestVersion() > 0 && (run + 1) % NEW_CLUSTER_ONE_IN == 0;
    start(replay, hasPast && !isNewCluster, chance);
    // Each run has its own pace: with frequent long waits, no state would build up.
    long waitOneIn =
        replay.control.usesTime() ? (isGuided ? STEPS / 2 : chance.logUniform(2, 30)) : 0;
    long maxWaitMillis = chance.logUniform(100, MAX_WAIT_MILLIS);
    int raiseAt = chance.below(STEPS / 2) + (hasPast && !isNewCluster ? STEPS / 5 : 0);
    for (int step = 0; step < STEPS && replay.failure == null; step++) {
      if (step == raiseAt) {
        finishDeploy(replay);
        raise(replay, replay.control.supportedVersion());
      } else if (chance.oneIn(waitOneIn)) {
        advance(replay, drawWaitMillis(replay.control, maxWaitMillis, chance));
      } else {
        send(replay, new Draw<>(generator, codec, chance, replay.earlier));
      }
    }
    countOnTimeCalls(replay);
  }

  /** Stays at an older version, as between a deploy and its raise, and lets deadlines fire. */
  private void playDeadlines(Replay<R, M> replay, SeededRandom chance, int run) {
    replay.earlier.begin(chance.fork("pools").nextLong(), affinities);
    if (isDerived && run % 3 != 2) {
      replay.earlier.guideBy(workflows.new Guide(/* learns= */ false));
    }
    start(replay, /* hasPast= */ true, chance);
    // A quick timeout tests the early stages of a workflow, and a slow one lets it get further.
    long fireOneIn = chance.logUniform(1, 8);
    for (int step = 0; step < STEPS && replay.failure == null; step++) {
      long deadline = replay.control.deadlineMillis();
      Draw<C> draw = new Draw<>(generator, codec, chance, replay.earlier);
      send(replay, draw);
      if (replay.control.deadlineMillis() < deadline && chance.oneIn(fireOneIn)) {
        fireNextDeadline(replay);
        // A written generator may rely on never sending a command twice.
        if (isDerived && chance.oneIn(2)) {
          retryAndTimeOut(replay, draw.command());
        }
      }
    }
    for (int i = 0; i < LAST_DEADLINES; i++) {
      fireNextDeadline(replay);
    }
    countOnTimeCalls(replay);
  }

  /** Acts as a worker that keeps dying, which reaches a timer's branch for the last attempt. */
  private void retryAndTimeOut(Replay<R, M> replay, C command) {
    for (int i = 0; i < MAX_RETRIES; i++) {
      long deadline = replay.control.deadlineMillis();
      replay.append(LogEntry.plain(codec.encode(command)));
      if (replay.control.deadlineMillis() >= deadline) {
        return;
      }
      fireNextDeadline(replay);
    }
  }

  private void fireNextDeadline(Replay<R, M> replay) {
    long untilDeadline = replay.control.deadlineMillis() - replay.control.nowMillis();
    if (untilDeadline <= MAX_DEADLINE_MILLIS) {
      advance(replay, Math.max(0, untilDeadline));
    }
  }

  private void countOnTimeCalls(Replay<R, M> replay) {
    if (replay.control.usesTime()) {
      replay.steps.forEach(
          step -> outcomes.addTimedEntry(step.version(), step.kind(), step.hasFiredDeadline()));
    }
  }

  /** Appends what the leader of a new strict group appends before the first command. */
  private void start(Replay<R, M> replay, boolean hasPast, SeededRandom chance) {
    OldRelease<?, ?> older = spec.older();
    TypedControl control = replay.control;
    int version =
        control.migrationControl().awaitsFirstRaise()
            ? control.supportedVersion()
            : spec.oldestVersion();
    if (hasPast) {
      int highest = older == null ? control.supportedVersion() - 1 : older.version();
      version =
          spec.oldestVersion() == 0 ? highest : (int) chance.between(spec.oldestVersion(), highest);
      replay.upgradeAt(Long.MAX_VALUE);
    }
    TypedControl founder = replay.upgrade == null ? control : replay.upgrade.control();
    boolean lacksFirstRelease = control.oldestRunnableVersion() > 1;
    if (lacksFirstRelease) {
      replay.append(control.migrationControl().newGroupEntry());
    }
    recordSettings(replay, founder);
    if (control.usesTime()) {
      replay.append(replay.timeEntryAt(START_MILLIS));
    }
    // With a deployed version or release, this raise is history, which the user cannot correct.
    if (spec.oldestVersion() == 0 && older == null) {
      raise(replay, version);
    } else if (version > 1) {
      replay.append(founder.versionEntry(version));
    }
    if (lacksFirstRelease && control.usesTime() && replay.failure == null) {
      advance(replay, 0); // the first exact entry
    }
  }

  private void recordSettings(Replay<R, M> replay, TypedControl leader) {
    SettingsControl settings = leader.settingsControl();
    if (settings.lacksFeatureLevel(RaftHost.supportedFeatureLevel())) {
      replay.append(settings.featureLevelEntry(RaftHost.supportedFeatureLevel()));
    }
    byte[] strict = settings.entry(List.of(settings.statement(true)), true, true);
    if (strict != null) {
      replay.append(strict);
    }
  }

  /** The last member has got the new code, so the group records its schema and records. */
  private void finishDeploy(Replay<R, M> replay) {
    if (replay.upgrade != null) {
      replay.upgradeIndex = replay.steps.size() + 1L;
      replay.maybeUpgrade();
      recordSettings(replay, replay.control);
    }
  }

  private void raise(Replay<R, M> replay, int version) {
    if (replay.control.version() < version && replay.failure == null) {
      rebuilds.watch(
          replay.machine, version, () -> replay.append(replay.control.versionEntry(version)));
    }
  }

  private void advance(Replay<R, M> replay, long millis) {
    replay.append(replay.control.exactTimeEntry(millis, 0));
  }

  /** Ends just before the next deadline, at it, past it as after an outage, or anywhere. */
  private static long drawWaitMillis(TypedControl control, long maxMillis, SeededRandom chance) {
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
    int needed = codec.requiredVersion(command);
    int supported = replay.control.supportedVersion();
    // The scan covers derived commands. A written generator may leave out a later release's.
    if (needed > supported && !isDerived) {
      spec.warnings().add(SinceScan.warning(command.getClass().getSimpleName(), needed, supported));
    }
    if (needed > replay.control.version() || !replay.admits(codec.encode(command))) {
      replay.earlier.onRefused(draw);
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
