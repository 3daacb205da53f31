// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import static dev.balsa.raft.simulator.fault.MembershipFaults.change;
import static dev.balsa.raft.simulator.mistake.DirectoryMistakes.mistake;
import static dev.balsa.raft.simulator.sharded.Drills.drill;
import static dev.balsa.raft.simulator.sharded.ProblemDrills.problem;
import static dev.balsa.raft.simulator.story.Story.settled;
import static dev.balsa.raft.simulator.story.Story.story;

import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.disk.Damage;
import dev.balsa.raft.simulator.fault.Ambush;
import dev.balsa.raft.simulator.fault.ApplyFaults;
import dev.balsa.raft.simulator.fault.ClockFaults;
import dev.balsa.raft.simulator.fault.DatabaseFaults;
import dev.balsa.raft.simulator.fault.DirectoryFaults;
import dev.balsa.raft.simulator.fault.DiskFaults;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.fault.MemberFaults;
import dev.balsa.raft.simulator.fault.MembershipFaults;
import dev.balsa.raft.simulator.fault.MetadataFaults;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.fault.RepairFaults;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.mistake.DirectoryMistakes;
import dev.balsa.raft.simulator.network.SimulatedNetwork.Mishap;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.simulator.sharded.Deployment;
import dev.balsa.raft.simulator.sharded.Drills;
import dev.balsa.raft.simulator.sharded.ProblemDrills;
import dev.balsa.raft.simulator.sharded.ShardFaults;
import dev.balsa.raft.simulator.sharded.ShardTolerance;
import dev.balsa.raft.simulator.story.AimedStories;
import dev.balsa.raft.simulator.story.ApplyStories;
import dev.balsa.raft.simulator.story.CorruptLastWrites;
import dev.balsa.raft.simulator.story.DeathDrill;
import dev.balsa.raft.simulator.story.ElectionStories;
import dev.balsa.raft.simulator.story.LinkStories;
import dev.balsa.raft.simulator.story.MemberStories;
import dev.balsa.raft.simulator.story.MembershipStories;
import dev.balsa.raft.simulator.story.NetworkStories;
import dev.balsa.raft.simulator.story.ToleranceDrill;
import dev.balsa.raft.simulator.story.VoterFault;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** The fault table: every kind that a run can have, with how often and how long. */
public enum FaultKind {
  // Messages.
  DELAY(seldom(), seconds(), NetworkFaults::delay),
  LOSS(seldom(), seconds(), NetworkFaults.mishap(Mishap.LOSS, 2, 1_000)),
  DUPLICATION(seldom(), seconds(), NetworkFaults.mishap(Mishap.DUPLICATE, 2, 1_000)),
  REORDERING(seldom(), seconds(), NetworkFaults::reordering),
  STRAYS(seldom(), seconds(), NetworkFaults.mishap(Mishap.STRAY, 10, 1_000)),
  CORRUPTION(seldom(), seconds(), NetworkFaults.mishap(Mishap.CORRUPTION, 10, 1_000)),
  OLD_MESSAGES(seldom(), moment(), NetworkFaults::oldMessages),
  CONNECTION_RESET(often(), moment(), NetworkFaults::connectionReset),
  BROKEN_SNAPSHOTS(seldom(), seconds(), NetworkFaults.mishap(Mishap.BROKEN_TRANSFER, 2, 20)),

  // Who can reach whom.
  ISOLATION(often(), briefly(), Victims.oftenLeader(NetworkFaults::isolate)),
  DEAFNESS(often(), briefly(), Victims.oftenLeader(NetworkFaults::deafen)),
  MUTENESS(often(), briefly(), Victims.oftenLeader(NetworkFaults::mute)),
  HALVES(often(), briefly(), NetworkFaults::halves),
  RANDOM_CUTS(often(), briefly(), NetworkFaults::randomCuts),
  MAJORITY_RING(seldom(), briefly(), NetworkFaults::majorityRing),
  BRIDGE(seldom(), briefly(), NetworkFaults::bridge),
  CHAIN(seldom(), briefly(), NetworkFaults::chain),
  HUB(seldom(), briefly(), NetworkFaults::hub),
  FLAPPING(seldom(), seconds(), NetworkFaults::flapping),
  SWIZZLE_CLOG(seldom(), briefly(), NetworkFaults::swizzleClog),

  // Processes.
  CRASH(often(), moment(), MemberFaults::crash),
  LEADER_CRASH(often(), moment(), MemberFaults::leaderCrash),
  CRASH_AT_IO(often(), moment(), MemberFaults::crashAtIo),
  UPGRADE(rarely(), minutes(), story(MemberStories::new, MemberStories::upgrade)),
  KILL_LOOP(seldom(), seconds(), MemberFaults::killLoop),
  POWER_CUT(rarely(), moment(), MemberFaults::powerCut),
  TORN_POWER_CUT(rarely(), moment(), MemberFaults::tornPowerCut),
  PAUSE(often(), briefly(), MemberFaults::pause),
  LEADER_PAUSE(often(), briefly(), MemberFaults::leaderPause),
  MAJORITY_PAUSE(seldom(), briefly(), MemberFaults::majorityPause),
  APPLY_ERROR(seldom(), briefly(), MemberFaults::applyError),

  // Clocks.
  CLOCK_DRIFT(seldom(), seconds(), ClockFaults::drift),
  CLOCK_STEP(seldom(), moment(), shards(ShardFaults::clockStep).or(ClockFaults::step)),
  CLOCK_FREEZE(seldom(), briefly(), ClockFaults::freeze),

  // Disks.
  SLOW_DISK(often(), seconds(), DiskFaults::slow),
  STALLED_DISK(seldom(), briefly(), DiskFaults::stall),
  WRITE_ERROR(seldom(), moment(), DiskFaults.error(Operation.WRITE)),
  SYNC_ERROR(seldom(), moment(), DiskFaults.error(Operation.FORCE)),
  READ_ERROR(seldom(), moment(), DiskFaults.error(Operation.READ)),
  SHORT_WRITES(seldom(), briefly(), DiskFaults::shortWrites),
  FULL_DISK(seldom(), seconds(), DiskFaults::full),
  ROT(seldom(), moment(), DiskFaults.damage(Damage.ROT)),
  BAD_SECTOR(seldom(), moment(), DiskFaults.damage(Damage.UNREADABLE)),
  ZEROED_SECTOR(seldom(), moment(), DiskFaults.damage(Damage.ZEROED)),
  LOST_FILE(seldom(), moment(), DiskFaults.damage(Damage.REMOVED)),
  STRAY_WRITE(seldom(), moment(), DiskFaults.damage(Damage.ASTRAY)),
  LYING_DISK(seldom(), seconds(), DiskFaults::lie),
  EMPTY_DISK(
      seldom(), moment(), service(DirectoryFaults::emptyDisk).or(shards(ShardFaults::emptyDisk))),
  OLDER_COPY(
      seldom(),
      seconds(),
      service(DirectoryFaults::olderCopy).or(shards(ShardFaults::returningVolumes))),

  // Databases of durable state machines.
  CRASH_IN_APPLY(often(), briefly(), DatabaseFaults::crashInApply),
  CRASH_IN_MAINTENANCE(seldom(), seconds(), DatabaseFaults::crashInMaintenance),
  LOST_DATABASE(
      seldom(),
      moment(),
      service(DatabaseFaults::lost).or(ShardFaults.badDatabase(files -> FileImage.EMPTY))),
  OLDER_DATABASE(
      seldom(), seconds(), service(DatabaseFaults::older).or(shards(ShardFaults::olderDatabase))),

  // Membership.
  GROWTH(often(), moment(), change(MembershipFaults::grow)),
  PROMOTION(often(), moment(), change(MembershipFaults::promote)),
  DEMOTION(often(), moment(), change(MembershipFaults::demote)),
  REMOVAL(seldom(), moment(), change(MembershipFaults::remove)),
  REPLACEMENT(seldom(), moment(), change(MembershipFaults::replace)),
  RESHUFFLE(seldom(), moment(), change(MembershipFaults::reshuffle)),
  MISTAKEN_CHANGE(seldom(), moment(), service(MembershipFaults::mistake)),
  INTERRUPTED_CHANGE(rarely(), moment(), service(MembershipStories::interruptedChange)),
  HASTY_CHANGE(rarely(), moment(), service(MembershipStories::hastyChange)),
  LEADER_REMOVAL(rarely(), moment(), change(MembershipStories::leaderRemoval)),
  STRANGER(rarely(), moment(), change(MembershipStories::stranger)),
  OUTCAST(rarely(), minutes(), story(MembershipStories::new, MembershipStories::outcast)),
  UNHEARD_PROMOTION(
      rarely(), minutes(), story(MembershipStories::new, MembershipStories::unheardPromotion)),
  SUCCESSION(rarely(), minutes(), story(MembershipStories::new, MembershipStories::succession)),

  // Leadership.
  TRANSFER(often(), moment(), service(MemberFaults::transfer).or(shards(ShardFaults::transfer))),
  SNAPSHOT_REQUEST(seldom(), moment(), service(MemberFaults::snapshotRequest)),

  // Told alone: what a cluster owes in them it owes only if nothing else is wrong, or it is a part
  // of others.
  LOST_LEADER(soon(), minutes(), settled(NetworkStories::new, NetworkStories::lostLeader)),
  DEAF_LEADER(soon(), minutes(), settled(NetworkStories::new, NetworkStories::deafLeader)),
  DEAF_FOLLOWER(soon(), minutes(), settled(NetworkStories::new, NetworkStories::deafFollower)),
  MUTE_FOLLOWER(soon(), minutes(), settled(NetworkStories::new, NetworkStories::muteFollower)),
  ONLY_HUB(soon(), minutes(), settled(NetworkStories::new, NetworkStories::hub)),
  BROKEN_TRIANGLE(soon(), minutes(), settled(NetworkStories::new, NetworkStories::brokenTriangle)),
  STALE_HUB(soon(), minutes(), settled(NetworkStories::new, NetworkStories::staleHub)),
  LONG_BRIDGE(soon(), minutes(), settled(NetworkStories::new, NetworkStories::longBridge)),
  LONG_RING(soon(), minutes(), settled(NetworkStories::new, NetworkStories::longRing)),
  LONG_FLAPPING(soon(), minutes(), settled(NetworkStories::new, NetworkStories::flapping)),
  OLD_MAIL(soon(), seconds(), settled(NetworkStories::new, NetworkStories::oldMail)),
  STORM(soon(), minutes(), settled(NetworkStories::new, NetworkStories::storm)),
  ROLLING_KILL(soon(), minutes(), story(MemberStories::new, MemberStories::rollingKill)),
  PAUSED_MAJORITY(soon(), minutes(), story(MemberStories::new, MemberStories::pausedMajority)),
  KILLED_FOREVER(soon(), minutes(), story(MemberStories::new, MemberStories::killedForever)),
  VAIN_TRANSFER(soon(), seconds(), settled(MemberStories::new, MemberStories::vainTransfer)),
  STALLED_LEADER(soon(), halfMinute(), settled(MemberStories::new, MemberStories::stalledLeader)),
  LONG_PAUSE(soon(), halfMinute(), MemberFaults::leaderPause),
  FLOOD(soon(), moment(), service(MemberFaults::flood)),
  IDLE_CONNECTIONS(
      soon(), halfMinute(), settled(NetworkStories::new, NetworkStories::idleConnections)),
  CRASH_AT_SNAPSHOT(soon(), moment(), MemberFaults::crashAtSnapshot),
  FULL_MAJORITY(soon(), halfMinute(), story(MemberStories::new, MemberStories::fullMajority)),
  STALE_REPLIES(soon(), minutes(), NetworkFaults::staleReplies),
  LATE_REQUESTS(soon(), seconds(), NetworkFaults::lateRequests),
  SLOW_SNAPSHOTS(soon(), minutes(), NetworkFaults::slowSnapshots),

  // For members with repair on.
  CORRUPT_ENTRY(often(), moment(), service(RepairFaults::corruptEntry)),
  CORRUPT_SNAPSHOT(often(), moment(), service(RepairFaults::corruptSnapshot)),
  CORRUPT_FILE(often(), moment(), service(RepairFaults::corruptFile)),
  ROLLBACK(often(), briefly(), service(RepairFaults::olderCopy)),
  CORRUPT_TRANSFERS(seldom(), briefly(), RepairFaults::corruptTransfers),
  FULL_AT_FINDING(often(), seconds(), RepairFaults::fullAtFinding),

  // For the mixed and sharded profiles. The swarm has only the ambush.
  GRACEFUL_CLOSE(often(), moment(), MemberFaults::close),
  WRONG_WALL_CLOCK(
      seldom(), moment(), shards(ShardFaults::wrongWallClock).or(ClockFaults::wrongWallClock)),
  SLOW_APPLY(seldom(), briefly(), MemberFaults::slowApply),
  LOW_BANDWIDTH(seldom(), seconds(), NetworkFaults::lowBandwidth),
  LONG_DELAY(seldom(), seconds(), NetworkFaults::longDelay),
  SILENT_PEER(seldom(), seconds(), Victims.oftenLeader(NetworkFaults::silence)),
  CORRUPT_DATABASE(
      seldom(),
      moment(),
      service(DatabaseFaults::corrupt).or(ShardFaults.badDatabase(FileImage::overwritten))),
  HALT(seldom(), briefly(), ApplyFaults.of(ApplyFaults::halt)),
  SKIP(often(), seconds(), ApplyFaults.of(ApplyFaults::skip)),
  REPLACE_STATE(often(), briefly(), ApplyFaults.of(ApplyFaults::replaceState)),
  REOPEN(often(), briefly(), DatabaseFaults::passingFault),
  LOST_TRANSACTION(often(), seconds(), DatabaseFaults::lostTransaction),
  ODD_SIZED_SHARD(soon(), seconds(), shards(ShardFaults::oddSizedShard)),
  AMBUSH(soon(), seconds(), Ambush::begin),

  // For the wide workload.
  BACKUP_UNDER_LOAD(soon(), moment(), shards(ShardFaults::backup)),
  COPY_UNDER_LOAD(soon(), moment(), shards(ShardFaults::copy)),
  RECOVERY_UNDER_LOAD(soon(), moment(), shards(ShardFaults::recovery)),
  MIGRATION(soon(), moment(), shards(ShardFaults::migration)),
  OLDER_RELEASE(soon(), briefly(), shards(ShardFaults::olderRelease)),
  REPEATED_REQUESTS(soon(), seconds(), shards(ShardFaults::repeatedRequests)),
  MANY_SHARDS(seldom(), briefly(), shards(ShardFaults::manyShards)),

  // Scenarios with bounds of their own.
  FORWARDED_TWICE(soon(), seconds(), story(AimedStories::new, AimedStories::forwardedTwice)),
  RETRIED_READS(soon(), tenSeconds(), settled(AimedStories::new, AimedStories::retriedReads)),
  RETURNING_LEARNER(soon(), halfMinute(), story(AimedStories::new, AimedStories::returningLearner)),
  OVERTAKEN_SNAPSHOT(
      soon(), briefly(), settled(AimedStories::new, AimedStories::overtakenSnapshot)),
  REMOVED_IN_NEWER_TERM(
      soon(), tenSeconds(), story(ElectionStories::new, ElectionStories::removedInNewerTerm)),
  STALE_SUFFIX(soon(), seconds(), settled(ElectionStories::new, ElectionStories::staleSuffix)),
  STALLED_TRANSFER(
      soon(), tenSeconds(), story(ElectionStories::new, ElectionStories::stalledTransfer)),
  HELD_BACK_WRITE(soon(), briefly(), story(AimedStories::new, AimedStories::heldBackWrite)),
  CORRUPT_LAST_WRITES(
      soon(), new Span(56_000, 56_000), story(CorruptLastWrites::new, CorruptLastWrites::begin)),
  FULL_COPY_ON_WRITE(soon(), briefly(), DiskFaults::fullCopyOnWrite),
  HUNG_LEADER(soon(), halfMinute(), story(LinkStories::new, LinkStories::hungLeader)),
  SILENT_SENDER(soon(), halfMinute(), settled(LinkStories::new, LinkStories::silentSender)),
  SLOW_CATCH_UP(soon(), halfMinute(), story(LinkStories::new, LinkStories::slowCatchUp)),
  OVERLOAD(soon(), tenSeconds(), settled(LinkStories::new, LinkStories::overload)),
  APPLY_OVERLOAD(
      soon(), new Span(56_000, 56_000), story(ApplyStories::new, ApplyStories::overload)),

  // For hosts with replaceAfter.
  OUTAGE(
      new Span(500, 3_000),
      new Span(2_000, 12_000),
      Victims.oftenLeader((world, host) -> host.keepDown())),
  LONG_ISOLATION(seldom(), new Span(1_500, 12_000), Victims.oftenLeader(NetworkFaults::isolate)),
  SPARE(new Span(500, 1_500), moment(), change(MembershipFaults::addSpare)),

  // For the profile corrupt-metadata.
  CORRUPT_END_FILE(often(), moment(), service(MetadataFaults::corruptEndFile)),
  CORRUPT_STATE_FILE(often(), moment(), service(MetadataFaults::corruptStateFile)),
  CORRUPT_CONFIGURATION(often(), moment(), service(MetadataFaults::corruptConfiguration)),

  // Procedures: work of several steps, mostly an operator's. They run one after the other.
  UNATTENDED_DEATHS(
      soon(), moment(), service(DeathDrill::run).or(drill(Drills::loseHostsUnattended))),
  BLOCKED_LOOP(soon(), moment(), uselessVoter(VoterFault.Kind.BLOCKED_LOOP)),
  ONE_WAY_CUT(soon(), moment(), uselessVoter(VoterFault.Kind.ONE_WAY_CUT)),
  LARGE_FRAME_LOSS(soon(), moment(), uselessVoter(VoterFault.Kind.LARGE_FRAME_LOSS)),
  EMPTY_MEMBERS(soon(), moment(), mistake(DirectoryMistakes::emptyAny)),
  EMPTY_ALL_AND_CORRUPT_ONE(soon(), moment(), mistake(DirectoryMistakes::emptyAllAndCorruptOne)),
  EMPTY_AND_JOIN(soon(), moment(), mistake(DirectoryMistakes::emptyAndJoin)),
  EMPTY_QUORUM_BEHIND_PARTITION(
      soon(), moment(), mistake(DirectoryMistakes::emptyQuorumBehindPartition)),
  EMPTY_QUORUM_BESIDE_OTHER_CLUSTER(
      soon(), moment(), mistake(DirectoryMistakes::emptyQuorumBesideOtherCluster)),
  COPIES_BESIDE_ORIGINALS(soon(), moment(), mistake(DirectoryMistakes::copyBeside)),
  COPIES_IN_PLACE(soon(), moment(), mistake(DirectoryMistakes::copyInPlace)),
  RESTORED_EARLIER_STARTS(soon(), moment(), mistake(DirectoryMistakes::restoreEarlierStarts)),
  RESTORED_BACKUPS(soon(), moment(), mistake(DirectoryMistakes::restoreBackups)),
  SWAPPED_DIRECTORIES(soon(), moment(), mistake(DirectoryMistakes::swap)),
  SHARD_FOUNDED_TWICE(soon(), moment(), mistake(DirectoryMistakes::foundShardTwice)),
  RESTORED_SNAPSHOTS(soon(), moment(), drill(Drills::restoreSnapshots)),
  FORCED_RECOVERY(soon(), moment(), drill(Drills::force)),
  UNMOUNTED_START(soon(), moment(), drill(Drills::startUnmounted)),
  DISK_UNDER_SMALL_SHARD(soon(), moment(), drill(Drills::replaceDiskUnderSmallShard)),
  CREATE_ON_DEAD_HOST(soon(), moment(), drill(Drills::createOnDeadHost)),
  IDLE_WITH_SLOW_CLOCK(soon(), moment(), drill(Drills::idleWithSlowClock)),
  LOST_QUORUM(soon(), moment(), drill(Drills::loseQuorum)),
  LOST_MOVE_TARGET(soon(), moment(), drill(Drills::loseMoveTarget)),
  RESTORED_LEFTOVER(soon(), moment(), drill(Drills::restoreLeftover)),
  SHARD_FROM_BACKUP(soon(), moment(), drill(Drills::loseBackedUpShard)),
  CLUSTER_FROM_BACKUP(soon(), moment(), drill(Drills::restoreCluster)),
  STOPPED_HOST(soon(), moment(), problem(ProblemDrills::stopHost)),
  STOPPED_MAJORITY(soon(), moment(), problem(ProblemDrills::stopMajority)),
  ISOLATED_HOST(soon(), moment(), problem(ProblemDrills::isolateHost)),
  RESTARTED_REPLICAS(soon(), moment(), problem(ProblemDrills::restartReplicas)),
  REPLACED_DISK(soon(), moment(), problem(ProblemDrills::replaceDisk)),
  EMPTIED_MAJORITY(soon(), moment(), problem(ProblemDrills::emptyMajority)),
  CATALOG_FOUNDED_TWICE(soon(), moment(), problem(ProblemDrills::foundTwice)),
  SERVING_OLD_COPY(soon(), moment(), problem(ProblemDrills::serveOldCopy)),
  RESTORED_MAJORITY(soon(), moment(), problem(ProblemDrills::restoreMajority)),
  RESTORED_LOGS(soon(), moment(), ProblemDrills.databaseProblem(ProblemDrills::restoreOlderLogs)),
  HALTED_GROUP(soon(), moment(), problem(ProblemDrills::haltGroup)),
  HALTED_REPLICA(soon(), moment(), problem(ProblemDrills::haltReplica)),
  STOPPED_REPLICA(soon(), moment(), problem(ProblemDrills::stopReplica)),
  FILLED_DISK(soon(), moment(), problem(ProblemDrills::fillDisk)),
  FAILING_DISK(soon(), moment(), problem(ProblemDrills::stallDisk)),
  BLOCKED_APPLY(soon(), moment(), problem(ProblemDrills::blockApply)),
  BLOCKED_MOVE(soon(), moment(), problem(ProblemDrills::blockMove)),
  REMOVED_RUNNING_HOST(soon(), moment(), problem(ProblemDrills::removeRunningHost)),
  FILLED_SESSION_TABLE(soon(), moment(), problem(ProblemDrills::fillSessionTable)),
  EDITED_REPLICA(soon(), moment(), ProblemDrills.builtInProblem(ProblemDrills::editReplica)),
  REFUSED_MIGRATION(soon(), moment(), ProblemDrills.builtInProblem(ProblemDrills::refuseMigration)),
  REMOVED_HOSTS_RETURN(soon(), moment(), problem(ProblemDrills::returnRemovedHosts)),
  INTERRUPTED_REMEDY(soon(), moment(), problem(ProblemDrills::interruptRemedy));

  /** From how many milliseconds to how many; each draws its own order of magnitude. */
  private record Span(long fromMillis, long toMillis) {
    long draw(SeededRandom chance) {
      return chance.logUniform(fromMillis, toMillis) * 1_000_000;
    }
  }

  private static Span often() {
    return new Span(500, 20_000);
  }

  private static Span seldom() {
    return new Span(2_000, 40_000);
  }

  /** For what gives the cluster much to do, or most runs would show little else. */
  private static Span rarely() {
    return new Span(5_000, 60_000);
  }

  /** For what is told alone: there is little before it. */
  private static Span soon() {
    return new Span(1_000, 5_000);
  }

  private static Span moment() {
    return new Span(1, 1);
  }

  private static Span briefly() {
    return new Span(10, 4_000);
  }

  private static Span seconds() {
    return new Span(500, 20_000);
  }

  private static Span tenSeconds() {
    return new Span(10_000, 10_000);
  }

  private static Span halfMinute() {
    return new Span(30_000, 30_000);
  }

  private static Span minutes() {
    return new Span(30_000, 600_000);
  }

  /** A fault that needs the main group of a {@link World}. */
  private static Fault service(BiFunction<World<?>, SeededRandom, Runnable> fault) {
    return (cluster, chance) ->
        cluster instanceof World<?> world ? fault.apply(world, chance) : null;
  }

  /** A fault that needs the hosts of a {@link Deployment}. */
  private static Fault shards(BiFunction<Deployment<?>, SeededRandom, Runnable> fault) {
    return (cluster, chance) ->
        cluster instanceof Deployment<?> hosts ? fault.apply(hosts, chance) : null;
  }

  private static Fault uselessVoter(VoterFault.Kind kind) {
    return service((world, chance) -> ToleranceDrill.run(world, chance, kind))
        .or(drill(drills -> ShardTolerance.run(drills, kind)));
  }

  private final String words = name().toLowerCase(Locale.ROOT).replace('_', '-');
  private final Span gap;
  private final Span length;
  private final Fault fault;

  FaultKind(Span gap, Span length, Fault fault) {
    this.gap = gap;
    this.length = length;
    this.fault = fault;
  }

  Fault fault() {
    return fault;
  }

  /** Whether it is for runs that have no other. */
  public boolean isToldAlone() {
    return compareTo(LOST_LEADER) >= 0 && this != AMBUSH;
  }

  /** Whether it is one of the faults that repair is for. */
  public boolean isRepaired() {
    return (compareTo(CORRUPT_ENTRY) >= 0 && compareTo(FULL_AT_FINDING) <= 0)
        || this == EMPTY_DISK
        || this == OLDER_COPY;
  }

  /** Whether it corrupts a chosen part of the main group's files. */
  boolean isAimedCorruption() {
    return compareTo(CORRUPT_ENTRY) >= 0 && compareTo(CORRUPT_FILE) <= 0;
  }

  /** Whether it corrupts the end file, the state file or a configuration entry. */
  public boolean corruptsMetadata() {
    return compareTo(CORRUPT_END_FILE) >= 0 && compareTo(CORRUPT_CONFIGURATION) <= 0;
  }

  /** Whether it can cost a member its term, its vote or the end of its log. */
  public boolean losesState() {
    return isRandomCorruption() || this == ROLLBACK || this == EMPTY_DISK || this == OLDER_COPY;
  }

  /** Whether it corrupts a random place in a segment or snapshot. */
  public boolean isRandomCorruption() {
    return this == CORRUPT_FILE || (compareTo(ROT) >= 0 && compareTo(LOST_FILE) <= 0);
  }

  /** Whether it can lose acknowledged writes so that no member notices. */
  public boolean isUndetectable() {
    return this == LYING_DISK || this == STRAY_WRITE;
  }

  /** Whether it asks the cluster for other members, or for members of another kind. */
  public boolean changesMembership() {
    return compareTo(GROWTH) >= 0 && compareTo(SUCCESSION) <= 0;
  }

  /** Whether it lets time pass until it has ended, so that the next such kind has to wait. */
  public boolean isProcedure() {
    return compareTo(UNATTENDED_DEATHS) >= 0;
  }

  /** Whether it is one of the {@code operator} profiles' mistakes. */
  public boolean isOperatorMistake() {
    return compareTo(EMPTY_MEMBERS) >= 0 && !isDrill();
  }

  /** Whether it is one of the {@link Drills}. */
  public boolean isDrill() {
    return compareTo(RESTORED_SNAPSHOTS) >= 0;
  }

  /** Whether the {@code mixed} profile draws it for a seed with these features. */
  public boolean mixesWith(Set<Feature> features) {
    boolean repairs = features.contains(Feature.REPAIR);
    return switch (this) {
      // Beyond any drift bound that leases could state.
      case CLOCK_STEP, CLOCK_FREEZE -> !features.contains(Feature.LEASES);
      case LYING_DISK, STRAY_WRITE -> !repairs;
      case EMPTY_DISK, OLDER_COPY, MISTAKEN_CHANGE, STRANGER -> features.contains(Feature.MISTAKES);
      case ROLLBACK -> repairs && features.contains(Feature.MISTAKES);
      case OUTAGE, LONG_ISOLATION, SPARE -> features.contains(Feature.REPLACE_AFTER);
      case STALE_REPLIES, SLOW_SNAPSHOTS, CRASH_AT_SNAPSHOT -> true;
      default ->
          isRepaired()
              ? repairs
              : !isToldAlone() || (compareTo(GRACEFUL_CLOSE) >= 0 && compareTo(AMBUSH) <= 0);
    };
  }

  /** Whether the wide workload adds it to a seed with these features. */
  public boolean widens(Set<Feature> features) {
    return switch (this) {
      case LATE_REQUESTS, ODD_SIZED_SHARD -> true;
      case CLOCK_STEP -> mixesWith(features);
      default -> compareTo(BACKUP_UNDER_LOAD) >= 0 && compareTo(MANY_SHARDS) <= 0;
    };
  }

  /** The kinds that go on while such a mistake lasts. */
  public static List<FaultKind> turbulence() {
    return List.of(CRASH, LEADER_CRASH, GRACEFUL_CLOSE, ISOLATION, HALVES);
  }

  /** All strikes of this kind in a run of this length; they do not overlap. */
  public Stream<Strike> strikes(SeededRandom chance, long horizonNanos) {
    SeededRandom own = chance.fork(name());
    long averageGap = gap.draw(own);
    Stream.Builder<Strike> strikes = Stream.builder();
    long at = own.between(0, 2 * averageGap);
    if (this == AMBUSH && own.oneIn(4)) {
      // The founding and the first feature level commit within the first second.
      at = 0;
    }
    while (at < horizonNanos) {
      Strike strike = new Strike(this, at, length.draw(own), own.nextLong());
      strikes.add(strike);
      at += strike.forNanos() + own.between(1, 2 * averageGap);
    }
    return strikes.build();
  }

  static FaultKind named(String name) {
    for (FaultKind kind : values()) {
      if (kind.toString().equals(name)) {
        return kind;
      }
    }
    throw new IllegalArgumentException("there is no fault " + name + "; there are " + all());
  }

  public static List<FaultKind> all() {
    return List.of(values());
  }

  /** Its name in words with hyphens. */
  @Override
  public String toString() {
    return words;
  }
}
