// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import org.jspecify.annotations.NullMarked;

/**
 * A fault that the simulator did not inject, or replaced by a milder one, and why. The report
 * counts each, and a test requires a row for it in the manual.
 */
@NullMarked
public enum Withheld {
  // The budget for lost state.
  REORDERING("a reordered write, from a member that cannot be spared"),
  DISK_FAULT("corruption or lost syncs, on a member that cannot be spared"),
  SECOND_DISK_FAULT("a further fault on a disk that is already corrupt"),
  ONLY_SEGMENT("the loss of a log's only segment"),
  REPLACED_DISK("an empty or older disk, for a member that cannot be spared"),
  DATABASE("a lost, older or corrupt database, on a member that cannot be spared"),
  REPLACED_STATE("a call of replaceState, while no peer is sure to supply the state"),
  MEMBERSHIP_CHANGE("a membership change without a sound quorum"),

  // Corruption with repair on.
  LAST_COPY("corruption of the last intact copy of an entry or snapshot"),
  OTHER_ENTRY("corruption of an entry that is not a command"),
  UNLOCATED_ENTRY("corruption of an entry whose bytes cannot be located"),
  SEVERAL_SNAPSHOTS("corruption of a snapshot, while there are several"),
  UNREADABLE_LOG("corruption of a log that has already lost its state"),
  METADATA("corruption of the end file and of member.state"),
  UNDETECTABLE("lying disks and stray writes, with repair on"),
  UNREPAIRABLE_CHANGE("a membership change that leaves too few voters or copies for repair"),

  // Directories.
  SOLE_VOTER_COPY("an older copy of a member that no peer could refuse or repair"),
  UNBOUND_DIRECTORY("an empty disk before all peers know the member's directory"),
  SECOND_DIRECTORY("a second wrong directory at once, without repair"),
  SAME_START_COPY("an older copy from the member's current start, without repair"),
  MAJORITY_ROLLBACK("outdated directories on more than a minority"),
  OPERATOR_POWER_CUT("torn power cuts during an operator's mistakes"),

  // With shards.
  OVERLAPPING_REWIND("a recovery, restore or copy during another one, a resize or a repair"),
  CATALOG_QUORUM("a lost quorum of a shard that would stop the catalog too"),
  RESIZE("a resize during a recovery, or below three voters during a repair"),
  FAILING_COMMAND("a failing command in a shard that is being recovered or restored"),
  USER_SCHEMA("a backup or copy of a database whose schema an upgrade may change"),
  USER_SHARD_COPY("a copy of a shard of a user's service"),
  AIMED_CORRUPTION("corruption that is aimed at a file, entry or snapshot, with shards"),

  // Network, clocks, power and apply.
  ONE_WAY_CUT("a one-way cut while PreVote or CheckQuorum is off"),
  STALL_IN_RESTORE("a stalled disk at the end of a run, during a restore"),
  LAST_COPY_LEFT_OUT("a lasting fault of a member whose data the others need"),
  CLOCK_JUMP("clock jumps and freezes, with leases"),
  SECOND_WRONG_CLOCK("a wrong wall clock on a second host"),
  ONE_DISK_AIMED("a power cut that is aimed at the writes of several disks"),
  SLOW_APPLY("a slow or overloaded apply without an apply pool"),
  NEW_FAILING_COMMAND(
      "a failing command that the group could not halt at, or might skip too early"),

  // Any other planned fault that did not begin.
  AFTER_OLDER_COPY("an operator's mistake after an undetectable older copy has voted"),
  NO_TARGET("a fault that found nothing to act on");

  /** Starts the name of each among the marks. */
  public static final String PREFIX = "withheld: ";

  private final String reason;

  Withheld(String reason) {
    this.reason = reason;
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
