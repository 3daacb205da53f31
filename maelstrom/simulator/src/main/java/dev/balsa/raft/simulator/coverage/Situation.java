// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import org.jspecify.annotations.NullMarked;

/** The rare situations that the simulator notes itself, because no core traces them. */
@NullMarked
public enum Situation {
  DAMAGE_FOUND("a member finds its log damaged"),
  END_LOST("a member's log has lost its end"),
  DIRECTORY_REFUSED("another directory is refused"),
  AMBUSH("a fault hits a transition"),
  EXECUTED("a shard applies a command of execute"),
  TABLE_FULL("a full session table rejects a call"),

  // With repair on.
  ENTRIES_REPAIRED("corrupt entries are repaired"),
  SNAPSHOT_REPAIRED("a corrupt snapshot is repaired"),
  LOG_FILE_REPAIRED("a corrupt log file is repaired locally"),
  STATE_REPAIRED("a lost incarnation is replaced"),
  BLOCKED("a repair is blocked"),
  QUORUM_CORRUPT("a quorum has corrupt data at once"),
  SET_ASIDE("corrupt files are set aside"),
  LOG_REPLACED("a log that has lost its state is set aside"),
  CORRUPT_TRANSFER("a snapshot is corrupted in transfer"),
  COPY_DETECTED("an older copy is detected"),
  LOST_ENTRIES("a leader learns of lost entries"),
  COPY_UNDETECTABLE("an older copy is undetectable"),
  FULL_AT_FINDING("the disk is full when a finding must be stored"),
  QUORUM_LOST("no quorum keeps its state"),
  DATA_LOST("needed data survives nowhere"),

  // Power cuts that reorder the last write.
  REORDERING_WITHHELD("a reordered write is withheld from a member that cannot be spared"),
  TORN_FOUND("a member has a torn entry"),
  TORN_ON_SEVERAL("several members have torn entries at once"),
  TORN_DROPPED("all voters drop a torn entry"),
  TORN_DROPPED_WITH_SHARDS("all voters drop a torn entry, with shards"),
  TORN_DROPPED_WITH_LEARNER("all voters drop a torn entry, beside a learner"),
  TORN_DROPPED_IN_JOINT("all voters drop a torn entry, in a joint configuration"),
  CUT_BETWEEN_SYNCS("the power fails between the two syncs of a write"),
  LAST_WRITES_CORRUPT("several last writes become corrupt during a change of members"),
  CUT_IN_CURE("the power fails again before a torn entry is repaired or dropped"),

  // Voters that run, but cannot help.
  USELESS_UNDER_LOAD("status names a useless voter under load"),
  USELESS_WHILE_IDLE("status names a useless voter of an idle group"),
  USELESS_IN_CATALOG("status names a useless voter of the catalog"),

  // The operator profiles.
  FOUNDED_TWICE("a group is founded twice"),
  FOUNDINGS_MEET("two foundings meet"),
  ACCIDENT_STOPS("an accidental founding must stop"),
  NO_PROOF("a log is kept for lack of proof"),
  ENTRY_MISSING("a peer lacks the entry that a proof needs"),
  SECOND_PROCESS_REFUSED("a second process of a member is refused"),
  OLD_DISK_RETURNS("a disk returns after another has taken over"),
  OLDER_COPY_VOTES("an undetected older copy votes or acknowledges");

  private final String text;

  Situation(String text) {
    this.text = text;
  }

  /** Its name in reports. */
  @Override
  public String toString() {
    return text;
  }
}
