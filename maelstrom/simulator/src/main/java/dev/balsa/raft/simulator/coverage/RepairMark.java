// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import org.jspecify.annotations.NullMarked;

/** The rare situations of runs with repair on. */
@NullMarked
public enum RepairMark {
  ENTRIES_REPAIRED("corrupt entries are repaired"),
  SNAPSHOT_REPAIRED("a corrupt snapshot is repaired"),
  LOG_FILE_REPAIRED("a corrupt log file is repaired locally"),
  STATE_REPAIRED("a lost incarnation is replaced"),
  BLOCKED("a repair is blocked"),
  QUORUM_CORRUPT("a quorum has corrupt data at once"),
  SET_ASIDE("corrupt files are set aside"),
  LOG_REPLACED("a log that has lost its state is set aside"),
  OTHER_GROUP("a further group is repaired"),
  CORRUPT_TRANSFER("a snapshot is corrupted in transfer"),
  COPY_DETECTED("an older copy is detected"),
  LOST_ENTRIES("a leader learns of lost entries"),
  COPY_UNDETECTABLE("an older copy is undetectable"),
  FULL_AT_FINDING("the disk is full when a finding must be stored"),
  QUORUM_LOST("no quorum keeps its state"),
  DATA_LOST("needed data survives nowhere");

  private final String text;

  RepairMark(String text) {
    this.text = text;
  }

  /** Its name in reports. */
  @Override
  public String toString() {
    return text;
  }
}
