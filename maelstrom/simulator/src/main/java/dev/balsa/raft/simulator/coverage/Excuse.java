// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import static dev.balsa.raft.simulator.coverage.Excuse.Total.BOOKKEEPING;
import static dev.balsa.raft.simulator.coverage.Excuse.Total.DATA_LOST;
import static dev.balsa.raft.simulator.coverage.Excuse.Total.OPERATOR;

import org.jspecify.annotations.NullMarked;

/**
 * Why a run was not held to a promise. Each is a case that the library cannot make safe or live;
 * the report counts the seeds, and the manual names the case.
 */
@NullMarked
public enum Excuse {
  COPY_EMPTIED(OPERATOR, "an undetectable older copy was emptied before it voted"),
  CONFIGURATION_LOST(
      OPERATOR, "a member lost the configuration that allows its repair, and stopped"),
  RESTORE_WITHDRAWN(OPERATOR, "a restart withdrew a restore request that no voter could answer"),
  FOREIGN_STOPPED(
      OPERATOR, "the simulator stopped a foreign directory that a restarted peer let in"),
  LYING_DISK_STOPPED(
      OPERATOR, "the simulator kept a member down whose disk had lost writes unnoticed"),
  GROUP_DELETED(DATA_LOST, "the simulator deleted a further group that had lost replicas"),
  COPY_DISCARDED(OPERATOR, "the simulator discarded a replica that was kept for lack of proof"),
  DISCARD_REQUESTED(
      DATA_LOST, "a replica of an old founding was deleted on request, without proof"),
  CORRUPTION_NOT_REPORTED(
      OPERATOR, "the simulator deleted a database whose machine did not report it as corrupt"),
  REPLICA_RESTARTED(
      OPERATOR, "the simulator restarted a host whose replica failed on a lost database"),
  HISTORY_REWRITTEN(DATA_LOST, "a restore or a forced recovery dropped committed entries"),
  RESTORED_HOST_RESTARTED(
      OPERATOR, "the simulator restarted a host that stopped after a restore or a forced recovery"),
  OUTDATED_REPLAY(BOOKKEEPING, "an outdated host replayed a history that its shard had left"),
  REPLACED_DATABASE(DATA_LOST, "a restore set aside a database that had durable writes"),
  PLACEMENT_REWRITTEN(
      BOOKKEEPING, "a shard gave up a replica after a restore or a forced recovery"),
  BETWEEN_FOUNDINGS(BOOKKEEPING, "a replica was between two foundings during a recovery"),
  FENCED_SILENCE(BOOKKEEPING, "a replica that was fenced as superseded did not have to answer"),
  NEWER_THAN_SNAPSHOTS(
      DATA_LOST, "a shard that was in none of the restored snapshots did not have to serve"),
  TWO_CATALOGS(OPERATOR, "intact shards did not have to serve while the catalog was founded twice"),
  REMOUNTED_LOG(
      BOOKKEEPING, "a host stopped for repair or replaced its log after its volumes returned"),
  RESTART_AFTER_FULL_DISK(
      OPERATOR, "the simulator restarted a host whose new group failed on a full disk"),
  ABSENT_VOTER(OPERATOR, "a group with a torn write waited for an absent voter"),
  LOST_VOTER(OPERATOR, "a group with a torn write needs a recovery, because a voter has no log"),
  BETWEEN_FOLLOWERS(
      OPERATOR, "status counted on two followers whose link to each other was faulty"),
  HUNG_FUTURES(
      BOOKKEEPING,
      "requests outlasted their timeout on a member whose apply hung or was overloaded"),
  SMALL_INBOX(BOOKKEEPING, "a quiet caller found a small inbox filled by loud ones"),
  TIME_LAGS(BOOKKEEPING, "the time lagged after a clock was set back"),
  BOTH_CLOCKS_JUMPED(
      BOOKKEEPING, "the time followed a leader or reader whose two clocks had jumped together"),
  QUORUM_AHEAD(BOOKKEEPING, "the time followed the wall clocks of a quorum that were ahead"),
  READ_PAST_DEADLINE(BOOKKEEPING, "a read's time had passed a deadline whose onTime had not run"),
  STOPPED_AT_FAILURE(
      OPERATOR, "the simulator restarted a replica that an injected failure had stopped"),
  READY_AGAIN(BOOKKEEPING, "a leader was ready twice in one term after an injected failure"),
  FOUNDER_SPARED(BOOKKEEPING, "a founder was spared a fault because the founding still needed it"),
  IDLE_CHECK_DELAYED(
      BOOKKEEPING, "late messages changed an idle replica's leader and put off its check"),
  RESTORED_STATE_CHECK(BOOKKEEPING, "the entry of a state check was not compared after a restore"),
  LEVEL_ROLLBACK_TOO_LATE(
      OPERATOR, "the simulator cancelled a rollback because a new group had the newer level"),
  KEPT_JAR(BOOKKEEPING, "a kept jar was not scanned for clocks and random numbers"),
  SECOND_FOUNDING(DATA_LOST, "the operator had a group founded a second time, and it took writes"),
  ENDS_AFTER_COPY(
      BOOKKEEPING, "an undetectable older copy voted, and the operator made no further mistake"),
  COPY_LOSES_WRITES(
      DATA_LOST, "an undetectable older copy voted, and the group lost or forked writes"),
  COPY_BLOCKS_ORIGINAL(
      OPERATOR, "an undetectable older copy voted, and the real disks need an operator"),
  COPY_INTERRUPTS_REPAIR(
      OPERATOR, "an undetectable older copy voted, and its original returned in a repair"),
  COPY_DISPLACES_ORIGINAL(
      DATA_LOST,
      "an undetectable older copy voted, and a log with the last copy of a write was set aside");

  /** Starts the name of each among the marks. */
  public static final String PREFIX = "excused: ";

  /** The totals into which a search sorts its exemptions, from the worst to the mildest. */
  public enum Total {
    /** Acknowledged writes were lost, or may have been. */
    DATA_LOST("data lost"),

    /** No write was lost, but a group or a member did not recover by itself. */
    OPERATOR("operator needed"),

    /** A bound or a check did not apply. */
    BOOKKEEPING("bookkeeping");

    private final String words;

    Total(String words) {
      this.words = words;
    }

    @Override
    public String toString() {
      return words;
    }
  }

  private final Total total;
  private final String reason;

  Excuse(Total total, String reason) {
    this.total = total;
    this.reason = reason;
  }

  public Total total() {
    return total;
  }

  /** Its name in reports. */
  public String reason() {
    return reason;
  }

  /** Its name among the marks. */
  @Override
  public String toString() {
    return PREFIX + reason;
  }
}
