// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.simulator.cluster.Focus;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import dev.balsa.raft.simulator.nemesis.Lulls;
import dev.balsa.raft.simulator.nemesis.Strike;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Which faults the runs of a simulation have. */
public final class Faults {
  /** Draws the harm of one run. */
  @FunctionalInterface
  private interface Plan {
    Stream<Strike> draw(SeededRandom chance, long horizonNanos);
  }

  /** What each seed has: a run in which nobody but the first leader leads proves little. */
  private static final List<FaultKind> ALWAYS = List.of(FaultKind.TRANSFER, FaultKind.AMBUSH);

  /** Without these, few seeds with {@code replaceAfter} would replace a host. */
  private static final List<FaultKind> FOR_REPLACEMENTS =
      List.of(FaultKind.OUTAGE, FaultKind.SPARE);

  /** Most mistakes take longer, and then follow each other at once. */
  private static final long MISTAKE_NANOS = 4_000_000_000L;

  private static final int NEWEST_LEVEL = RaftHost.supportedFeatureLevel();

  private final Predicate<FaultKind> enabled;
  private final Plan plan;
  private final boolean mustRecover;
  private final Mix mix;
  private final boolean playsOperator;
  private final boolean withoutPreVote;
  private final Focus focus;
  private final int firstLevel;

  private Faults(Predicate<FaultKind> enabled, Plan plan) {
    this(enabled, plan, true, Mix.NONE, false, false, Focus.NONE, NEWEST_LEVEL);
  }

  private Faults(
      Predicate<FaultKind> enabled,
      Plan plan,
      boolean mustRecover,
      Mix mix,
      boolean playsOperator,
      boolean withoutPreVote,
      Focus focus,
      int firstLevel) {
    this.enabled = enabled;
    this.plan = plan;
    this.mustRecover = mustRecover;
    this.mix = mix;
    this.playsOperator = playsOperator;
    this.withoutPreVote = withoutPreVote;
    this.focus = focus;
    this.firstLevel = firstLevel;
  }

  /** A world in which nothing fails. */
  public static Faults none() {
    return new Faults(kind -> false, (chance, horizon) -> Stream.empty());
  }

  /**
   * Each seed draws for itself which kinds of faults there are, each with an even chance, and how
   * often and how strong they are (leadership transfers and faults aimed at rare situations are in
   * all): faults of messages, of wires, of processes, of clocks and of disks, and changes of the
   * leader.
   *
   * <p>Runs that each lack most kinds of faults find more than runs that have a little of
   * everything: one fault hides another (Groce and others, "Swarm testing", 2012).
   *
   * <p>Half of the seeds turn repair off. Only those have lying disks and stray writes, which
   * repair cannot detect.
   */
  public static Faults swarm() {
    return swarm(kind -> true).withRepairIn(50);
  }

  /**
   * The same without changes of membership, but for the members that a damaged disk ends: somebody
   * takes their place.
   */
  static Faults swarmOfFixedSize() {
    return swarm(kind -> !kind.changesMembership()).withRepairIn(50);
  }

  private static Faults swarm(Predicate<FaultKind> isWanted) {
    return mixed(
        kind -> !kind.isToldAlone() && isWanted.test(kind),
        (kind, chance) -> ALWAYS.contains(kind) || chance.fork("has " + kind).oneIn(2));
  }

  private static Faults mixed(
      Predicate<FaultKind> enabled, BiPredicate<FaultKind, SeededRandom> isDrawn) {
    return new Faults(
        enabled,
        (chance, horizon) -> {
          Lulls lulls = new Lulls(chance.fork("lulls"), horizon);
          return lulls.spare(
              FaultKind.all().stream()
                  .filter(kind -> enabled.test(kind) && isDrawn.test(kind, chance))
                  .flatMap(kind -> kind.strikes(chance, horizon)));
        });
  }

  /**
   * These faults without mercy: the disks of any number of members may come to hold something else
   * than what was written. Then nobody can promise that the cluster goes on, and it need not; but
   * it must do nothing wrong, and each member that stops must say what is damaged.
   */
  public Faults beyondRecovery() {
    return new Faults(enabled, plan, false, mix, playsOperator, withoutPreVote, focus, firstLevel);
  }

  /**
   * Corrupts any member's log, snapshots and snapshot transfers, and brings members back with old
   * or empty disks, {@linkplain #withRepair with repair on}. Each seed also draws a quarter of the
   * other faults of {@link #swarm}.
   *
   * <p>A quorum always keeps its term, vote and entry identities, and all needed data survives on
   * some voter. So every member must end repaired and voting, with no operator. {@link
   * #beyondRecovery} lifts that limit: a cluster that is past it must stay unavailable and report
   * what is missing.
   */
  public static Faults corruption() {
    return mixed(
            kind -> !kind.isUndetectable() && (kind.isRepaired() || !kind.isToldAlone()),
            Faults::isDrawnWithRepair)
        .withRepair();
  }

  /**
   * Corrupts metadata among a quarter of the faults of {@link #corruption}, mostly with repair on.
   */
  static Faults corruptMetadata() {
    return mixed(
            corruption().enabled.or(FaultKind::corruptsMetadata),
            (kind, chance) ->
                ALWAYS.contains(kind)
                    || kind.corruptsMetadata()
                    || chance.fork("has " + kind).oneIn(4))
        .with(Mix.NONE.with(75, Feature.REPAIR));
  }

  /** An operator's mistakes, which run with a state machine and settings of their own. */
  static Faults operator() {
    List<FaultKind> mistakes =
        FaultKind.all().stream().filter(FaultKind::isOperatorMistake).toList();
    Plan plan =
        (chance, horizon) ->
            LongStream.iterate(0, at -> at < horizon, at -> at + MISTAKE_NANOS)
                .mapToObj(
                    at ->
                        new Strike(
                            mistakes.get(chance.below(mistakes.size())), at, 0, chance.nextLong()));
    Mix mix =
        Mix.NONE
            .with(80, Feature.REPAIR)
            .with(33, Feature.ALL_FOUNDERS)
            .with(25, Feature.LEASES, Feature.PRESET)
            .with(100, Feature.MISTAKES);
    return new Faults(
        kind -> mistakes.contains(kind) || FaultKind.turbulence().contains(kind),
        plan,
        true,
        mix,
        true,
        false,
        Focus.NONE,
        NEWEST_LEVEL);
  }

  /**
   * Each seed draws the other features by itself, and a quarter of the kinds that go with them.
   *
   * @param replaces whether all seeds have {@code replaceAfter}, or none
   */
  static Faults mixed(boolean replaces) {
    Mix mix =
        Mix.NONE
            .with(50, Feature.values())
            .with(33, Feature.REPAIR, Feature.PRESET)
            .with(replaces ? 100 : 0, Feature.REPLACE_AFTER);
    Set<Feature> all = EnumSet.allOf(Feature.class);
    all.removeIf(feature -> mix.percent().get(feature) == 0);
    Set<Feature> mistakes = EnumSet.of(Feature.MISTAKES);
    return mixed(
            kind -> kind.mixesWith(all) || kind.mixesWith(mistakes),
            (kind, chance) ->
                kind.mixesWith(mix.draw(chance))
                    && (ALWAYS.contains(kind)
                        || FOR_REPLACEMENTS.contains(kind)
                        || chance.fork("has " + kind).oneIn(4)))
        .with(mix);
  }

  /** Hosts die one after another, and no operator acts. Half of the seeds have shards. */
  static Faults unattendedDeaths() {
    FaultKind kind = FaultKind.UNATTENDED_DEATHS;
    Mix mix =
        Mix.NONE
            .with(100, Feature.REPLACE_AFTER)
            .with(50, Feature.SHARDS, Feature.DATABASES, Feature.REPAIR)
            .with(33, Feature.TIME, Feature.LEASES, Feature.PRESET);
    // At once, before the sharded workload can retire one of the five hosts.
    Plan plan = (chance, horizon) -> Stream.of(new Strike(kind, 0, 0, chance.nextLong()));
    return new Faults(kind::equals, plan).with(mix);
  }

  /** One fault that leaves a voter running but useless. This share of the seeds has shards. */
  static Faults uselessVoters(int shardsPercent) {
    List<FaultKind> kinds =
        List.of(FaultKind.BLOCKED_LOOP, FaultKind.ONE_WAY_CUT, FaultKind.LARGE_FRAME_LOSS);
    Mix mix =
        Mix.NONE
            .with(shardsPercent, Feature.SHARDS)
            .with(50, Feature.REPAIR)
            .with(25, Feature.DATABASES, Feature.TIME, Feature.LEASES, Feature.PRESET);
    Plan plan =
        (chance, horizon) ->
            Stream.of(new Strike(kinds.get(chance.below(kinds.size())), 0, 0, chance.nextLong()));
    return new Faults(kinds::contains, plan).with(mix);
  }

  /** Each seed has one of these kinds, so that its bounds apply. */
  static Faults oneOf(FaultKind... kinds) {
    return new Faults(
        List.of(kinds)::contains,
        (chance, horizon) ->
            kinds[chance.fork("kind").below(kinds.length)].strikes(chance, horizon));
  }

  /** Each seed of a sharded service ends with one drill. */
  static Faults drills() {
    List<FaultKind> drills = FaultKind.all().stream().filter(FaultKind::isDrill).toList();
    Mix mix =
        Mix.NONE
            .with(100, Feature.SHARDS, Feature.REPAIR, Feature.MISTAKES)
            .with(50, Feature.DATABASES, Feature.ALL_FOUNDERS)
            .with(33, Feature.TIME, Feature.LEASES, Feature.PRESET, Feature.EARLY_CHECKS);
    Plan plan =
        (chance, horizon) -> {
          Set<Feature> features = mix.draw(chance);
          List<FaultKind> kinds =
              drills.stream()
                  .filter(
                      kind ->
                          kind != FaultKind.IDLE_WITH_SLOW_CLOCK || features.contains(Feature.TIME))
                  .filter(
                      kind ->
                          kind != FaultKind.RESTORED_LOGS || features.contains(Feature.DATABASES))
                  .toList();
          FaultKind kind = kinds.get(chance.below(kinds.size()));
          return Stream.of(new Strike(kind, chance.between(0, horizon / 2), 0, chance.nextLong()));
        };
    return new Faults(drills::contains, plan).with(mix);
  }

  /** The faults of a {@link ShardedSimulation} by default, with repair on. */
  static Faults shards() {
    return focused(
            Focus.NONE,
            List.of(
                FaultKind.CRASH,
                FaultKind.LEADER_CRASH,
                FaultKind.CRASH_IN_APPLY,
                FaultKind.AMBUSH),
            FaultKind.CRASH_AT_IO,
            FaultKind.CRASH_IN_MAINTENANCE,
            FaultKind.GRACEFUL_CLOSE,
            FaultKind.POWER_CUT,
            FaultKind.TORN_POWER_CUT,
            FaultKind.PAUSE,
            FaultKind.ISOLATION,
            FaultKind.HALVES,
            FaultKind.LOSS,
            FaultKind.DELAY,
            FaultKind.EMPTY_DISK,
            FaultKind.WRONG_WALL_CLOCK,
            FaultKind.TRANSFER)
        .with(
            Mix.NONE
                .with(100, Feature.SHARDS, Feature.REPAIR)
                .with(50, Feature.TIME, Feature.DATABASES));
  }

  /**
   * Exactly these faults, with the settings and features that each seed has here. This replays what
   * {@code simulate --minimize} wrote down, for any profile.
   *
   * @param strikes as for {@link #exactly}
   * @throws IllegalArgumentException if one cannot be read
   */
  public Faults only(String... strikes) {
    Faults schedule = exactly(strikes);
    return with(schedule.enabled, schedule.plan);
  }

  /**
   * The names of the features that this seed draws, such as {@code repair} or {@code leases}. A
   * service of your own decides by itself whether it has {@code shards}, {@code sessions}, {@code
   * time} and {@code databases}; {@code simulate} picks a built-in one that has those drawn.
   */
  public SortedSet<String> features(long seed) {
    SortedSet<String> names = new TreeSet<>();
    features(SeededRandom.ofSeed(seed)).forEach(feature -> names.add(feature.toString()));
    return names;
  }

  Set<Feature> features(SeededRandom seed) {
    return mix.draw(seed.fork("faults"));
  }

  /** Those of the seed's features that are settings of the hosts, whatever the service. */
  Set<Feature> settings(SeededRandom seed) {
    Set<Feature> features = features(seed);
    features.removeAll(List.of(Feature.SHARDS, Feature.SESSIONS, Feature.TIME, Feature.DATABASES));
    return features;
  }

  /**
   * Whether these are the faults of an {@code operator} profile. Such a run tests the library: it
   * uses a state machine and clients of its own instead of the service, and draws its own options.
   */
  public boolean playsOperator() {
    return playsOperator;
  }

  private static boolean isDrawnWithRepair(FaultKind kind, SeededRandom chance) {
    // Lost state on a minority leaves little room to corrupt the others' data.
    if (kind.losesState() && chance.fork("keeps state").oneIn(4)) {
      return false;
    }
    return ALWAYS.contains(kind) || kind.isRepaired() || chance.fork("has " + kind).oneIn(4);
  }

  /** These faults, for members that run with {@code NodeOptions.repair} on. */
  public Faults withRepair() {
    return with(mix.with(100, Feature.REPAIR));
  }

  /**
   * These faults and a wider workload; off by default. Each seed adds about half of these while the
   * clients run: late requests, clock jumps and, in a {@link ShardedSimulation}, repeated requests,
   * backups and restores, recoveries from a lost quorum, hosts on the release of {@link
   * ShardedSimulation#upgradeFrom}, and more shards of other sizes. A restore or a recovery takes a
   * shard's history back, and the model follows it.
   *
   * <p>A service may need the newest feature level, so older ones take {@link #fromFeatureLevel}.
   */
  public Faults wide() {
    // Leases state a bound on the drift of clocks, which a jump would break.
    Function<SeededRandom, Set<Feature>> features =
        chance -> focus.hasLeases() ? EnumSet.of(Feature.LEASES) : mix.draw(chance);
    Plan more =
        (chance, horizon) ->
            FaultKind.all().stream()
                .filter(kind -> !enabled.test(kind) && kind.widens(features.apply(chance)))
                .filter(kind -> chance.fork("has " + kind).oneIn(2))
                .flatMap(kind -> kind.strikes(chance, horizon));
    return with(
        enabled.or(kind -> kind.widens(Set.of())),
        (chance, horizon) -> Stream.concat(plan.draw(chance, horizon), more.draw(chance, horizon)));
  }

  /**
   * These faults, on a cluster that is upgraded from an older feature level. All hosts start
   * limited to this level, and restart without the limit. From level 8 on they restart one at a
   * time, and half of the seeds also roll them back once. From a lower one they restart together.
   * Most seeds then raise the level. By default hosts have no limit.
   *
   * @param level a level at which the service works; with shards at least 2
   * @throws IllegalArgumentException unless the level is 0 to {@link
   *     RaftHost#supportedFeatureLevel}, or if these faults have drills or operators' mistakes
   */
  public Faults fromFeatureLevel(int level) {
    if (level < 0 || level > NEWEST_LEVEL) {
      throw new IllegalArgumentException(
          "the feature level must be 0 to %s, but is %s".formatted(NEWEST_LEVEL, level));
    }
    if (level < NEWEST_LEVEL && enabled().stream().anyMatch(FaultKind::isProcedure)) {
      throw new IllegalArgumentException(
          "drills and operators' mistakes need feature level %s, not %s; use a profile such as mixed or shards"
              .formatted(NEWEST_LEVEL, level));
    }
    return new Faults(enabled, plan, mustRecover, mix, playsOperator, withoutPreVote, focus, level);
  }

  /** The level that was given to {@link #fromFeatureLevel}; the newest if none was. */
  public int firstFeatureLevel() {
    return firstLevel;
  }

  /**
   * With repair, which is the library's default, in this share of the seeds. Only then can a power
   * cut reorder the writes of a quorum. Repair assumes that disks do not lie.
   */
  Faults withRepairIn(int percent) {
    Mix repairs = mix.with(percent, Feature.REPAIR);
    Plan fitting =
        (seed, nanos) -> {
          boolean isOn = repairs.draw(seed).contains(Feature.REPAIR);
          return plan.draw(seed, nanos).filter(one -> !(isOn && one.kind().isUndetectable()));
        };
    return with(enabled.and(kind -> percent < 100 || !kind.isUndetectable()), fitting)
        .with(repairs);
  }

  /**
   * With repair in three of four seeds, unless these faults have made their own choice. The further
   * groups of a focus run only without it, as do disks that lie.
   */
  Faults withDefaults() {
    return mix.percent().containsKey(Feature.REPAIR)
            || focus != Focus.NONE
            || enabled().stream().anyMatch(FaultKind::isUndetectable)
        ? this
        : withRepairIn(75);
  }

  /** With the preset and repair in every seed. */
  Faults withPreset() {
    return with(mix.with(100, Feature.PRESET)).withRepairIn(100);
  }

  private Faults with(Predicate<FaultKind> kinds, Plan strikes) {
    return new Faults(
        kinds, strikes, mustRecover, mix, playsOperator, withoutPreVote, focus, firstLevel);
  }

  private Faults with(Focus area) {
    return new Faults(
        enabled, plan, mustRecover, mix, playsOperator, withoutPreVote, area, firstLevel);
  }

  private Faults with(Mix features) {
    return new Faults(
        enabled, plan, mustRecover, features, playsOperator, withoutPreVote, focus, firstLevel);
  }

  /** These faults, for members that never run with pre-vote. Otherwise each seed draws that. */
  public Faults withoutPreVote() {
    return new Faults(enabled, plan, mustRecover, mix, playsOperator, true, focus, firstLevel);
  }

  /**
   * These faults, with the options, further groups and checks of a focused profile.
   *
   * @param profile {@code sessions}, {@code durable}, {@code group-churn}, {@code sleep} or {@code
   *     leases}
   * @throws IllegalArgumentException if it is none of these
   */
  public Faults focusedOn(String profile) {
    for (Focus each : Focus.values()) {
      if (each.profile().equals(profile)) {
        return with(each);
      }
    }
    throw new IllegalArgumentException(
        "there is no focus " + profile + "; use sessions, durable, group-churn, sleep or leases");
  }

  /** The name that was given to {@link #focusedOn}; empty if none was. */
  public String focus() {
    return focus.profile();
  }

  /**
   * Whether a run needs a change of leader to count. The other faults are for scenarios of their
   * own, in many of which the leader must stay.
   */
  boolean needsLeaderChange() {
    return enabled.test(FaultKind.TRANSFER) && mustRecover && !playsOperator;
  }

  Focus area() {
    return focus;
  }

  /** Each seed has the first kinds, and each of the others with a chance of two in three. */
  static Faults focused(Focus focus, List<FaultKind> always, FaultKind... others) {
    Plan plan =
        (chance, horizon) ->
            Stream.concat(
                    always.stream(),
                    Arrays.stream(others).filter(kind -> !chance.fork("has " + kind).oneIn(3)))
                .flatMap(kind -> kind.strikes(chance, horizon));
    return new Faults(kind -> always.contains(kind) || List.of(others).contains(kind), plan)
        .with(focus);
  }

  /**
   * Adds one of these kinds to two of three rounds. It ends in that round's opening or the next.
   */
  Faults inRounds(FaultKind... kinds) {
    Plan rounds =
        (chance, horizon) -> {
          SeededRandom own = chance.fork("rounds");
          List<Strike> strikes = new ArrayList<>();
          for (long at = Focus.ROUND_NANOS; at < horizon; at += Focus.ROUND_NANOS) {
            long begin = own.between(0, Focus.OPENING_NANOS);
            long length =
                own.between(1, Focus.OPENING_NANOS - begin + 1)
                    + (own.oneIn(2) ? Focus.ROUND_NANOS : 0);
            if (!own.oneIn(3)) {
              strikes.add(
                  new Strike(kinds[own.below(kinds.length)], at + begin, length, own.nextLong()));
            }
          }
          return Stream.concat(plan.draw(chance, horizon), strikes.stream());
        };
    return with(enabled.or(List.of(kinds)::contains), rounds);
  }

  /** Whether the members run with repair on. */
  public boolean hasRepair() {
    return mix.percent().getOrDefault(Feature.REPAIR, 0) == 100 || playsOperator;
  }

  /** Whether the members never run with pre-vote. */
  public boolean isWithoutPreVote() {
    return withoutPreVote;
  }

  /** Whether the cluster has to serve again once all is healed. */
  public boolean mustRecover() {
    return mustRecover;
  }

  /** The power of all members fails at once, about once a second; what was not synced is lost. */
  public static Faults powerCuts() {
    return everySecond(FaultKind.POWER_CUT);
  }

  /**
   * As {@link #powerCuts}, but of what was not synced some part is on the disk, in any order, and
   * torn.
   */
  public static Faults tornPowerCuts() {
    return everySecond(FaultKind.TORN_POWER_CUT);
  }

  /** Torn power cuts about once a second, while the membership changes. Repair is on. */
  static Faults tornChurn() {
    Faults cuts = tornPowerCuts();
    Faults changes = all(FaultKind.GROWTH, FaultKind.PROMOTION, FaultKind.DEMOTION);
    Faults joint = everySecond(FaultKind.RESHUFFLE);
    return new Faults(
            cuts.enabled.or(changes.enabled).or(joint.enabled),
            (chance, horizon) ->
                Stream.of(cuts, changes, joint).flatMap(each -> each.plan.draw(chance, horizon)))
        .withRepair();
  }

  private static Faults everySecond(FaultKind kind) {
    return new Faults(
        kind::equals,
        (chance, horizon) -> {
          List<Strike> strikes = new ArrayList<>();
          long at = 0;
          while ((at += chance.between(1, 2_000_000_000L)) < horizon) {
            strikes.add(new Strike(kind, at, 0, chance.nextLong()));
          }
          return strikes.stream();
        });
  }

  /** All of these kinds in every run, and nothing else. */
  static Faults all(FaultKind... kinds) {
    return new Faults(
        List.of(kinds)::contains,
        (chance, horizon) -> Arrays.stream(kinds).flatMap(kind -> kind.strikes(chance, horizon)));
  }

  /**
   * Exactly these in every run, as a failure or {@code simulate --minimize} wrote them down.
   *
   * @param strikes each as kind, moment and length in nanoseconds, and what its choices follow from
   * @throws IllegalArgumentException if one cannot be read
   */
  public static Faults exactly(String... strikes) {
    return exactly(Arrays.stream(strikes).map(Strike::parse).toList());
  }

  static Faults exactly(List<Strike> strikes) {
    return new Faults(
        kind -> strikes.stream().anyMatch(strike -> strike.kind() == kind),
        (chance, horizon) -> strikes.stream());
  }

  /** The kinds that some seed can draw. */
  List<FaultKind> enabled() {
    return FaultKind.all().stream().filter(enabled).toList();
  }

  /** All harm of one run, in order. */
  List<Strike> draw(SeededRandom chance, long horizonNanos) {
    return plan.draw(chance.fork("faults"), horizonNanos).sorted().toList();
  }
}
