// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.cluster.Focus;
import dev.balsa.raft.simulator.nemesis.FaultKind;
import java.time.Duration;
import java.util.List;

/**
 * A cluster of some size and what goes wrong in it. A swarm profile draws its faults for each seed;
 * the others have a fixed set of faults in every run. {@code simulate --profiles} lists them.
 *
 * @param name what it is called
 * @param story what goes wrong, in words
 * @param members how many members there are
 * @param duration for how long things go wrong, unless somebody wants it otherwise
 * @param faults what goes wrong
 */
public record Profile(String name, String story, int members, Duration duration, Faults faults) {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HALF_MINUTE = Duration.ofSeconds(30);

  /** The profile for everything: each seed draws its own faults. */
  public static final Profile SWARM =
      new Profile("swarm", "each seed draws which faults it has", 5, MINUTE, Faults.swarm());

  private static final Profile LEASES =
      new Profile(
          "leases",
          "lease reads amid clock drift within the bound, pauses, partitions, transfers and restarts",
          5,
          HALF_MINUTE,
          Faults.focused(
              Focus.LEASES,
              List.of(FaultKind.TRANSFER),
              FaultKind.AMBUSH,
              FaultKind.PAUSE,
              FaultKind.CRASH,
              FaultKind.HALVES,
              FaultKind.DELAY,
              FaultKind.REORDERING,
              FaultKind.STALE_REPLIES,
              FaultKind.CONNECTION_RESET,
              FaultKind.SLOW_DISK,
              FaultKind.DEMOTION,
              FaultKind.PROMOTION));

  /** They are expected to fail, so they are not among {@link #all}. */
  private static final List<Profile> FAILING =
      List.of(
          new Profile(
              "leases-bad-clocks",
              "leases with clock drift beyond the bound",
              LEASES.members,
              LEASES.duration,
              LEASES.faults.focusedOn("leases-bad-clocks")));

  private static final List<Profile> ALL =
      List.of(
          SWARM,
          new Profile("swarm-3", "swarm with three members", 3, MINUTE, Faults.swarm()),
          new Profile(
              "swarm-2",
              "swarm with two members, so every quorum needs both",
              2,
              MINUTE,
              Faults.swarm()),
          new Profile(
              "swarm-1", "swarm with one member, until others join", 1, MINUTE, Faults.swarm()),
          new Profile(
              "swarm-fixed",
              "swarm without planned membership changes",
              5,
              MINUTE,
              Faults.swarmOfFixedSize()),
          new Profile(
              "beyond",
              "the disks of any number are damaged: nothing wrong is done, and who stops says why",
              5,
              MINUTE,
              Faults.swarm().beyondRecovery()),
          new Profile("calm", "nothing fails", 5, MINUTE, Faults.none()),
          new Profile("power-cuts", "everybody dies each second", 3, MINUTE, Faults.powerCuts()),
          new Profile(
              "torn-power-cuts",
              "power-cuts in which some unsynced writes survive",
              3,
              MINUTE,
              Faults.tornPowerCuts()),
          of("leader-isolated", "the leader is isolated", 5, FaultKind.LOST_LEADER),
          of("deaf-leader", "the leader can send but receives nothing", 5, FaultKind.DEAF_LEADER),
          of(
              "deaf-follower",
              "a follower receives nothing and campaigns",
              5,
              FaultKind.DEAF_FOLLOWER),
          of(
              "mute-follower",
              "a follower receives, but its messages are lost",
              5,
              FaultKind.MUTE_FOLLOWER),
          of("star-network", "all members reach only one hub member", 5, FaultKind.ONLY_HUB),
          of(
              "broken-triangle",
              "the leader and a follower reach only the third member",
              3,
              FaultKind.BROKEN_TRIANGLE),
          of(
              "star-network-stale-hub",
              "all members reach only one hub member, whose log is behind",
              5,
              FaultKind.STALE_HUB),
          of(
              "bridge-partition",
              "two halves are connected only through one member",
              5,
              FaultKind.LONG_BRIDGE),
          of("ring-partition", "each member reaches a different majority", 5, FaultKind.LONG_RING),
          of(
              "lossy-member",
              "one member's links lose half of all messages",
              3,
              FaultKind.LONG_FLAPPING),
          of(
              "clogged-links",
              "members' links are clogged one by one, then freed",
              5,
              FaultKind.SWIZZLE_CLOG),
          of(
              "stale-messages",
              "old messages are delivered again after restarts",
              5,
              FaultKind.OLD_MAIL),
          of(
                  "message-storm",
                  "half of all messages are lost, half duplicated, all reordered",
                  5,
                  FaultKind.STORM)
              .lasting(Duration.ofHours(1)),
          of(
              "leader-crashes",
              "the leader crashes, also during an fsync",
              3,
              FaultKind.LEADER_CRASH),
          new Profile(
              "power-cuts-at-io",
              "all members lose power at any I/O",
              3,
              MINUTE,
              Faults.all(FaultKind.TORN_POWER_CUT)),
          of("rolling-kills", "members are killed one after the other", 5, FaultKind.ROLLING_KILL)
              .lasting(Duration.ofMinutes(10)),
          of("leader-paused", "the leader is paused for 30 seconds", 3, FaultKind.LONG_PAUSE),
          of("majority-paused", "a majority is paused", 5, FaultKind.PAUSED_MAJORITY),
          of(
              "crashes-at-io",
              "members crash at an I/O, including the write of a vote",
              5,
              FaultKind.CRASH_AT_IO),
          of(
              "crashes-at-snapshot",
              "members crash while a snapshot replaces the log",
              3,
              FaultKind.CRASH_AT_SNAPSHOT),
          of(
              "broken-snapshots",
              "snapshots break off on their way, and members die while they go on",
              3,
              FaultKind.SNAPSHOT_REQUEST,
              FaultKind.BROKEN_SNAPSHOTS,
              FaultKind.CRASH_AT_SNAPSHOT),
          of("crash-loop", "one member is killed each time it starts", 3, FaultKind.KILLED_FOREVER)
              .lasting(Duration.ofMinutes(10)),
          of(
              "churn",
              "members come, go and change what they are",
              3,
              FaultKind.GROWTH,
              FaultKind.PROMOTION,
              FaultKind.DEMOTION,
              FaultKind.REMOVAL,
              FaultKind.REPLACEMENT,
              FaultKind.RESHUFFLE),
          of(
              "interrupted-membership-change",
              "the leader crashes during a membership change",
              5,
              FaultKind.INTERRUPTED_CHANGE),
          of(
              "early-membership-change",
              "a new leader gets a membership change at once",
              5,
              FaultKind.HASTY_CHANGE),
          of(
              "leader-removed",
              "the leader of two members is removed, and messages are lost",
              2,
              FaultKind.LEADER_REMOVAL,
              FaultKind.GROWTH,
              FaultKind.PROMOTION,
              FaultKind.LOSS),
          of("removed-member-campaigns", "a removed member keeps campaigning", 5, FaultKind.OUTCAST)
              .lasting(Duration.ofMinutes(10)),
          of(
              "missed-promotion",
              "a learner misses its own promotion, and the leader falls silent",
              3,
              FaultKind.UNHEARD_PROMOTION),
          of("foreign-member", "members of another cluster are added", 3, FaultKind.STRANGER),
          of(
              "replace-all-members",
              "all members are replaced one by one, with partitions",
              3,
              FaultKind.SUCCESSION,
              FaultKind.ISOLATION,
              FaultKind.HALVES),
          of(
              "rolling-upgrade",
              "the next version is installed member by member, and rolled back",
              3,
              FaultKind.UPGRADE),
          of(
              "clock-jumps",
              "clocks jump and freeze",
              5,
              FaultKind.CLOCK_STEP,
              FaultKind.CLOCK_FREEZE),
          of("clock-drift", "clocks drift", 5, FaultKind.CLOCK_DRIFT),
          of(
              "failed-leadership-transfer",
              "leadership is transferred to a dead or isolated member",
              3,
              FaultKind.VAIN_TRANSFER),
          of(
              "idle-connections",
              "1,000 connections to each member fall silent",
              3,
              FaultKind.IDLE_CONNECTIONS),
          of(
              "floods",
              "clients ask for too much at once, also where nothing gets on",
              3,
              FaultKind.FLOOD,
              FaultKind.ISOLATION,
              FaultKind.STALLED_DISK),
          of(
              "hand-overs",
              "leadership is handed over, and members die",
              3,
              FaultKind.TRANSFER,
              FaultKind.CRASH),
          of(
              "disk-wiped",
              "a disk is replaced by an empty one",
              3,
              FaultKind.EMPTY_DISK,
              FaultKind.CRASH),
          of(
              "disk-restored",
              "a disk is restored from an older backup",
              5,
              FaultKind.OLDER_COPY,
              FaultKind.CRASH),
          of("disk-full", "disks are full for a while", 3, FaultKind.FULL_DISK),
          of(
              "majority-disks-full",
              "the disks of a majority are full for a while",
              5,
              FaultKind.FULL_MAJORITY),
          of(
              "leader-disk-stall",
              "the leader's disk stalls for 10 seconds",
              5,
              FaultKind.STALLED_LEADER),
          of(
              "bit-rot",
              "bits rot on the disks of a minority, and leaders crash",
              5,
              FaultKind.ROT,
              FaultKind.LEADER_CRASH),
          of(
              "sick-disks",
              "disks of a minority rot, lose sectors or files, write elsewhere, or lie",
              5,
              FaultKind.ROT,
              FaultKind.BAD_SECTOR,
              FaultKind.ZEROED_SECTOR,
              FaultKind.LOST_FILE,
              FaultKind.STRAY_WRITE,
              FaultKind.LYING_DISK,
              FaultKind.POWER_CUT,
              FaultKind.CRASH),
          of(
              "disk-errors",
              "reads, writes and syncs fail, writes are short, state machines throw",
              5,
              FaultKind.SHORT_WRITES,
              FaultKind.APPLY_ERROR,
              FaultKind.READ_ERROR,
              FaultKind.WRITE_ERROR,
              FaultKind.SYNC_ERROR),
          new Profile(
              "repair",
              "any member's log, snapshots or disk is lost, and all repair themselves",
              3,
              MINUTE,
              Faults.corruption()),
          new Profile("repair-5", "repair with five members", 5, MINUTE, Faults.corruption()),
          new Profile(
              "repair-beyond",
              "more is lost than can be repaired: the cluster stays unavailable and says why",
              3,
              MINUTE,
              Faults.corruption().beyondRecovery()),
          of(
              "stale-replies",
              "requests are answered by replies of an earlier term or run",
              5,
              FaultKind.STALE_REPLIES,
              FaultKind.OLD_MESSAGES,
              FaultKind.DEMOTION,
              FaultKind.TRANSFER,
              FaultKind.CRASH,
              FaultKind.LEADER_CRASH,
              FaultKind.ISOLATION),
          new Profile(
              "churn-without-pre-vote",
              "members come and go amid crashes and partitions, with pre-vote off",
              5,
              MINUTE,
              Faults.all(
                      FaultKind.GROWTH,
                      FaultKind.PROMOTION,
                      FaultKind.DEMOTION,
                      FaultKind.REMOVAL,
                      FaultKind.REPLACEMENT,
                      FaultKind.RESHUFFLE,
                      FaultKind.TRANSFER,
                      FaultKind.CRASH,
                      FaultKind.ISOLATION)
                  .withoutPreVote()),
          new Profile(
              "operator",
              "an operator empties, copies, restores and swaps directories, and founds groups twice",
              3,
              MINUTE,
              Faults.operator()),
          new Profile("operator-5", "operator with five members", 5, MINUTE, Faults.operator()),
          new Profile(
              "sessions",
              "keys and sessions are retried, delayed and expire, while replicas restart",
              3,
              HALF_MINUTE,
              Faults.focused(
                  Focus.SESSIONS,
                  List.of(FaultKind.TRANSFER, FaultKind.LATE_REQUESTS, FaultKind.CRASH),
                  FaultKind.AMBUSH,
                  FaultKind.ISOLATION,
                  FaultKind.DEAFNESS,
                  FaultKind.PAUSE,
                  FaultKind.LOSS,
                  FaultKind.DUPLICATION,
                  FaultKind.DELAY,
                  FaultKind.STRAYS,
                  FaultKind.STALE_REPLIES,
                  FaultKind.POWER_CUT)),
          new Profile(
              "durable",
              "databases crash, are lost, flush late and exchange checkpoints",
              3,
              HALF_MINUTE,
              Faults.focused(
                  Focus.DURABLE,
                  List.of(
                      FaultKind.TRANSFER,
                      FaultKind.CRASH,
                      FaultKind.CRASH_IN_MAINTENANCE,
                      FaultKind.SNAPSHOT_REQUEST),
                  FaultKind.AMBUSH,
                  FaultKind.CRASH_IN_APPLY,
                  FaultKind.CRASH_AT_SNAPSHOT,
                  FaultKind.CRASH_AT_IO,
                  FaultKind.LOST_DATABASE,
                  FaultKind.OLDER_DATABASE,
                  FaultKind.TORN_POWER_CUT,
                  FaultKind.ISOLATION,
                  FaultKind.SLOW_SNAPSHOTS,
                  FaultKind.BROKEN_SNAPSHOTS,
                  FaultKind.SLOW_DISK)),
          new Profile(
              "group-churn",
              "replicas are stopped, deleted and readmitted amid elections and late replies",
              3,
              HALF_MINUTE,
              Faults.focused(
                  Focus.GROUP_CHURN,
                  List.of(
                      FaultKind.TRANSFER,
                      FaultKind.STALE_REPLIES,
                      FaultKind.SLOW_SNAPSHOTS,
                      FaultKind.FULL_DISK),
                  FaultKind.AMBUSH,
                  FaultKind.LATE_REQUESTS,
                  FaultKind.CRASH,
                  FaultKind.CRASH_AT_IO,
                  FaultKind.ISOLATION,
                  FaultKind.DELAY,
                  FaultKind.DUPLICATION,
                  FaultKind.REORDERING,
                  FaultKind.STRAYS,
                  FaultKind.SLOW_DISK,
                  FaultKind.STALLED_DISK)),
          new Profile(
              "sleep",
              "idle groups sleep while replicas, hosts and links fail",
              3,
              MINUTE,
              Faults.focused(
                      Focus.SLEEP,
                      List.of(FaultKind.TRANSFER, FaultKind.STALE_REPLIES),
                      FaultKind.DELAY,
                      FaultKind.REORDERING,
                      FaultKind.LATE_REQUESTS)
                  .inRounds(
                      FaultKind.CRASH,
                      FaultKind.CRASH,
                      FaultKind.CRASH,
                      FaultKind.ISOLATION,
                      FaultKind.ISOLATION,
                      FaultKind.DEAFNESS,
                      FaultKind.MUTENESS,
                      FaultKind.PAUSE,
                      FaultKind.LOSS,
                      FaultKind.OLD_MESSAGES,
                      FaultKind.CONNECTION_RESET)),
          LEASES,
          new Profile(
              "shards",
              "shards are created, moved and deleted, and a host is replaced, while hosts and links fail",
              5,
              Duration.ofSeconds(20),
              Faults.shards()),
          new Profile(
              "mixed",
              "each seed draws its features, shards among them, and its faults",
              3,
              HALF_MINUTE,
              Faults.mixed(false)),
          of(
              "transitions",
              "members fail just after a configuration commits, or while they get a snapshot",
              3,
              FaultKind.AMBUSH,
              FaultKind.GROWTH,
              FaultKind.PROMOTION,
              FaultKind.REMOVAL,
              FaultKind.RESHUFFLE,
              FaultKind.SNAPSHOT_REQUEST,
              FaultKind.SLOW_SNAPSHOTS),
          of(
              "forwarded-twice",
              "a restarted leader gets a copy of a command that it has appended",
              3,
              FaultKind.FORWARDED_TWICE),
          of(
              "overtaken-snapshot",
              "the leader takes a snapshot while it sends the last one",
              3,
              FaultKind.OVERTAKEN_SNAPSHOT),
          of(
              "retried-reads",
              "an isolated follower retries its reads until they time out",
              3,
              FaultKind.RETRIED_READS),
          of(
              "removed-in-newer-term",
              "a removed member answers the leader with a newer term",
              5,
              FaultKind.REMOVED_IN_NEWER_TERM),
          of(
              "stale-suffix",
              "a deposed leader with uncommitted entries gets only empty appends",
              3,
              FaultKind.STALE_SUFFIX),
          of(
              "stalled-transfer",
              "the leader's disk stalls, and its transfer of leadership is lost",
              3,
              FaultKind.STALLED_TRANSFER),
          of(
              "full-copy-on-write",
              "a full disk refuses writes to preallocated segments",
              3,
              FaultKind.FULL_COPY_ON_WRITE),
          new Profile(
              "held-back-write",
              "replicas stop while their writes wait for disk space",
              3,
              HALF_MINUTE,
              Faults.all(FaultKind.HELD_BACK_WRITE).focusedOn("group-churn")),
          new Profile(
              "returning-learner",
              "a learner that is behind returns to a sleeping group",
              3,
              MINUTE,
              Faults.all(FaultKind.RETURNING_LEARNER).focusedOn("sleep")),
          new Profile(
              "slow-links",
              "a link is slow, a snapshot's sender falls silent, or the leader's apply hangs",
              3,
              Duration.ofSeconds(40),
              Faults.oneOf(
                  FaultKind.HUNG_LEADER,
                  FaultKind.SILENT_SENDER,
                  FaultKind.SLOW_CATCH_UP,
                  FaultKind.OVERLOAD)),
          new Profile(
              "apply-overload",
              "more commands arrive than apply handles, while members crash, pause or are cut off",
              3,
              Duration.ofSeconds(65),
              Faults.all(FaultKind.APPLY_OVERLOAD).withPreset()),
          new Profile(
              "shard-drills",
              "a sharded cluster is restored or loses volumes or hosts, and an operator recovers it",
              5,
              Duration.ofSeconds(10),
              Faults.drills()),
          new Profile(
              "dead-hosts",
              "mixed with long outages, in which the cluster replaces hosts by itself",
              3,
              HALF_MINUTE,
              Faults.mixed(true)),
          new Profile(
              "dead-host-drills",
              "hosts die one after another, and the cluster replaces each with no operator",
              3,
              HALF_MINUTE,
              Faults.unattendedDeaths()),
          new Profile(
              "torn-churn",
              "torn power cuts with repair on, while members come, go and change what they are",
              3,
              MINUTE,
              Faults.tornChurn()),
          new Profile(
              "corrupt-last-writes",
              "the last writes of all old voters become corrupt while the votes move",
              5,
              MINUTE,
              Faults.all(FaultKind.CORRUPT_LAST_WRITES).withRepair()),
          new Profile(
              "useless-voters",
              "a voter runs but cannot help, and status must not count it",
              3,
              Duration.ofSeconds(10),
              Faults.uselessVoters(50)),
          new Profile(
              "useless-voters-5",
              "useless-voters with one group of five members",
              5,
              Duration.ofSeconds(10),
              Faults.uselessVoters(0)),
          new Profile(
              "corrupt-metadata",
              "the end file, member.state and configuration entries are corrupted",
              3,
              HALF_MINUTE,
              Faults.corruptMetadata()));

  /** Faults that say nothing about repair get it in most seeds, as the library has by default. */
  public Profile {
    faults = faults.withDefaults();
  }

  private static Profile of(String name, String story, int members, FaultKind... kinds) {
    return new Profile(name, story, members, MINUTE, Faults.all(kinds));
  }

  private Profile lasting(Duration longer) {
    return new Profile(name, story, members, longer, faults);
  }

  /** All there are. */
  public static List<Profile> all() {
    return ALL;
  }

  /**
   * The profile with this name.
   *
   * @throws IllegalArgumentException if there is none; the message lists the valid names
   */
  public static Profile named(String name) {
    for (Profile profile : FAILING) {
      if (profile.name.equals(name)) {
        return profile;
      }
    }
    for (Profile profile : ALL) {
      if (profile.name.equals(name)) {
        return profile;
      }
    }
    List<String> names = ALL.stream().map(Profile::name).toList();
    throw new IllegalArgumentException("there is no profile " + name + "; there are " + names);
  }
}
