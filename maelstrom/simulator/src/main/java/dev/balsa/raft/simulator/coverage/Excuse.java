// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import org.jspecify.annotations.NullMarked;

/**
 * Why a run was not held to a promise. Each is a case that the library cannot make safe or live;
 * the report counts the seeds, and the manual names the case.
 */
@NullMarked
public enum Excuse {
  COPY_EMPTIED("an undetectable older copy was emptied before it voted"),
  LEVEL_0_ENTRIES("at feature level 0 no member that may lead has the corrupt entries"),
  CONFIGURATION_LOST("a member lost the configuration that allows its repair, and stopped"),
  RESTORE_WITHDRAWN("a restart withdrew a restore request that no voter could answer"),
  FOREIGN_STOPPED("the simulator stopped a foreign directory that a restarted peer let in"),
  LYING_DISK_STOPPED("the simulator kept a member down whose disk had lost writes unnoticed"),
  GROUP_DELETED("the simulator deleted a further group that had lost replicas"),
  COPY_DISCARDED("the simulator discarded a replica that was kept for lack of proof"),
  DISCARD_REQUESTED("a replica of an old founding was deleted on request, without proof"),
  CORRUPTION_NOT_REPORTED(
      "the simulator deleted a database whose machine did not report it as corrupt"),
  REPLICA_RESTARTED("the simulator restarted a host whose replica failed on a lost database"),
  HISTORY_REWRITTEN("a restore or a forced recovery dropped committed entries"),
  RESTORED_HOST_RESTARTED(
      "the simulator restarted a host that stopped after a restore or a forced recovery"),
  OUTDATED_REPLAY("an outdated host replayed a history that its shard had left"),
  REPLACED_DATABASE("a restore set aside a database that had durable writes"),
  PLACEMENT_REWRITTEN("a shard gave up a replica after a restore or a forced recovery"),
  BETWEEN_FOUNDINGS("a replica was between two foundings during a recovery"),
  FENCED_SILENCE("a replica that was fenced as superseded did not have to answer"),
  NEWER_THAN_SNAPSHOTS("a shard that was in none of the restored snapshots did not have to serve"),
  TWO_CATALOGS("intact shards did not have to serve while the catalog was founded twice"),
  REMOUNTED_LOG("a host stopped for repair or replaced its log after its volumes returned"),
  RESTART_AFTER_FULL_DISK("the simulator restarted a host whose new group failed on a full disk"),
  ABSENT_VOTER("a group with a torn write waited for an absent voter"),
  LOST_VOTER("a group with a torn write needs a recovery, because a voter has no log"),
  DISCARD_NEEDS_LEVEL("below feature level 3 a torn write was withheld, or cost a member its log"),
  BETWEEN_FOLLOWERS("status counted on two followers whose link to each other was faulty"),
  HUNG_FUTURES("requests outlasted their timeout on a member whose apply hung or was overloaded"),
  SMALL_INBOX("a quiet caller found a small inbox filled by loud ones"),
  TIME_LAGS("the time lagged after a clock was set back"),
  BOTH_CLOCKS_JUMPED("the time followed a leader or reader whose two clocks had jumped together"),
  QUORUM_AHEAD("the time followed the wall clocks of a quorum that were ahead"),
  READ_PAST_DEADLINE("a read's time had passed a deadline whose onTime had not run"),
  STOPPED_AT_FAILURE("the simulator restarted a replica that an injected failure had stopped"),
  READY_AGAIN("a leader was ready twice in one term after an injected failure"),
  FOUNDER_SPARED("a founder was spared a fault because the founding still needed it"),
  IDLE_CHECK_DELAYED("late messages changed an idle replica's leader and put off its check"),
  RESTORED_STATE_CHECK("the entry of a state check was not compared after a restore"),
  SECOND_FOUNDING("founders that could not know of the group founded it again and took writes"),
  ENDS_AFTER_COPY("an undetectable older copy voted, and the operator made no further mistake"),
  COPY_LOSES_WRITES("an undetectable older copy voted, and the group lost or forked writes"),
  COPY_BLOCKS_ORIGINAL("an undetectable older copy voted, and the real disks need an operator"),
  COPY_INTERRUPTS_REPAIR("an undetectable older copy voted, and its original returned in a repair"),
  COPY_DISPLACES_ORIGINAL(
      "an undetectable older copy voted, and a log with the last copy of a write was set aside");

  /** Starts the name of each among the marks. */
  public static final String PREFIX = "excused: ";

  private final String reason;

  Excuse(String reason) {
    this.reason = reason;
  }

  /** Its name among the marks. */
  @Override
  public String toString() {
    return PREFIX + reason;
  }
}
