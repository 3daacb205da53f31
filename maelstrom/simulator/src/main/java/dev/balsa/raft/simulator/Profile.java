// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.simulator.nemesis.FaultKind;
import java.time.Duration;
import java.util.List;

/**
 * A cluster of some size and what goes wrong in it. Those named as stories in {@code scenarios.md}
 * have nothing but the faults of that story, and have them in every run.
 *
 * @param name what it is called
 * @param story what goes wrong, in words
 * @param members how many members there are
 * @param duration for how long things go wrong, unless somebody wants it otherwise
 * @param faults what goes wrong
 */
public record Profile(String name, String story, int members, Duration duration, Faults faults) {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** The profile for everything: each seed draws its own faults. */
  public static final Profile SWARM =
      new Profile("swarm", "each seed draws which faults it has", 5, MINUTE, Faults.swarm());

  private static final List<Profile> ALL =
      List.of(
          SWARM,
          new Profile("swarm-3", "the same with three members", 3, MINUTE, Faults.swarm()),
          new Profile(
              "swarm-2", "with two, of which none can be spared", 2, MINUTE, Faults.swarm()),
          new Profile("swarm-1", "with one, until others join it", 1, MINUTE, Faults.swarm()),
          new Profile(
              "swarm-fixed",
              "the same with five, and nobody comes or goes",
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
              "and some of what was not synced stays",
              3,
              MINUTE,
              Faults.tornPowerCuts()),
          of("N01", "the leader is cut off", 5, FaultKind.LOST_LEADER),
          of("N02", "the leader is cut off and comes back", 5, FaultKind.LOST_LEADER),
          of("N03", "the leader hears nothing and is heard", 5, FaultKind.DEAF_LEADER),
          of("N04", "a follower hears nothing and campaigns", 5, FaultKind.DEAF_FOLLOWER),
          of("N05", "a follower hears and is not heard", 5, FaultKind.MUTE_FOLLOWER),
          of("N06", "all but one reach only that one", 5, FaultKind.ONLY_HUB),
          of("N07", "the leader and a follower reach only the third", 3, FaultKind.BROKEN_TRIANGLE),
          of("N08", "all reach only one whose log is behind", 5, FaultKind.STALE_HUB),
          of("N09", "two halves with a bridge between them", 5, FaultKind.LONG_BRIDGE),
          of("N10", "each sees another majority", 5, FaultKind.LONG_RING),
          of("N11", "one member's wires lose half of everything", 3, FaultKind.LONG_FLAPPING),
          of("N12", "all are clogged one by one, and freed", 5, FaultKind.SWIZZLE_CLOG),
          of("N13", "old messages come back over restarts", 5, FaultKind.OLD_MAIL),
          of("N14", "half is lost, half comes twice, none in order", 5, FaultKind.STORM)
              .lasting(Duration.ofHours(1)),
          of("P01", "the leader dies, also while it syncs", 3, FaultKind.LEADER_CRASH),
          of("P02", "the power of all fails, at any I/O", 3, FaultKind.TORN_POWER_CUT),
          of("P03", "one after the other is killed", 5, FaultKind.ROLLING_KILL)
              .lasting(Duration.ofMinutes(10)),
          of("P04", "the leader is paused for half a minute", 3, FaultKind.LONG_PAUSE),
          of("P05", "a majority is paused", 5, FaultKind.PAUSED_MAJORITY),
          of("P06", "members die at an I/O, votes among them", 5, FaultKind.CRASH_AT_IO),
          of("P07", "members die while a snapshot replaces log", 3, FaultKind.CRASH_AT_SNAPSHOT),
          of(
              "broken-snapshots",
              "snapshots break off on their way, and members die while they go on",
              3,
              FaultKind.SNAPSHOT_REQUEST,
              FaultKind.BROKEN_SNAPSHOTS,
              FaultKind.CRASH_AT_SNAPSHOT),
          of("P08", "one member dies whenever it runs", 3, FaultKind.KILLED_FOREVER)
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
              "M01",
              "members change, and the leader dies while they do",
              5,
              FaultKind.INTERRUPTED_CHANGE),
          of("M02", "a new leader is asked for a change at once", 5, FaultKind.HASTY_CHANGE),
          of(
              "M03",
              "the leader of two is removed, and messages are lost",
              2,
              FaultKind.LEADER_REMOVAL,
              FaultKind.GROWTH,
              FaultKind.PROMOTION,
              FaultKind.LOSS),
          of("M04", "a removed member goes on campaigning", 5, FaultKind.OUTCAST)
              .lasting(Duration.ofMinutes(10)),
          of(
              "M05",
              "a learner is promoted and does not hear of it, and the leader falls silent",
              3,
              FaultKind.UNHEARD_PROMOTION),
          of("M06", "members of another cluster are added", 3, FaultKind.STRANGER),
          of(
              "M07",
              "all are replaced one by one, with partitions",
              3,
              FaultKind.SUCCESSION,
              FaultKind.ISOLATION,
              FaultKind.HALVES),
          of(
              "U01",
              "the next version is installed one by one, and taken back",
              3,
              FaultKind.UPGRADE),
          of("C01", "clocks jump and stand still", 5, FaultKind.CLOCK_STEP, FaultKind.CLOCK_FREEZE),
          of("C02", "clocks drift", 5, FaultKind.CLOCK_DRIFT),
          of("T01", "leadership is handed over to the dead", 3, FaultKind.VAIN_TRANSFER),
          of(
              "T02",
              "a thousand connect to each member and fall silent",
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
          of("P09", "a disk is replaced by an empty one", 3, FaultKind.EMPTY_DISK, FaultKind.CRASH),
          of("P10", "a backup of a disk is restored", 5, FaultKind.OLDER_COPY, FaultKind.CRASH),
          of("D01", "disks are full for a while", 3, FaultKind.FULL_DISK),
          of("D02", "the disks of a majority are full for a while", 5, FaultKind.FULL_MAJORITY),
          of("D03", "and get room again", 5, FaultKind.FULL_MAJORITY),
          of("D04", "the leader's disk stalls for ten seconds", 5, FaultKind.STALLED_LEADER),
          of(
              "D05",
              "disks of a minority rot, leaders die",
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
              FaultKind.SYNC_ERROR));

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
   * The one of this name.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Profile named(String name) {
    for (Profile profile : ALL) {
      if (profile.name.equals(name)) {
        return profile;
      }
    }
    List<String> names = ALL.stream().map(Profile::name).toList();
    throw new IllegalArgumentException("there is no profile " + name + "; there are " + names);
  }
}
