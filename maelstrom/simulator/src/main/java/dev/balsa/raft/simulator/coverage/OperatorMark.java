// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import org.jspecify.annotations.NullMarked;

/** The rare situations of the {@code operator} profiles. */
@NullMarked
public enum OperatorMark {
  FOUNDED_TWICE("a group is founded twice"),
  FOUNDINGS_MEET("two foundings meet"),
  ACCIDENT_STOPS("an accidental founding must stop"),
  NO_PROOF("a log is kept for lack of proof"),
  ENTRY_MISSING("a peer lacks the entry that a proof needs"),
  SECOND_PROCESS_REFUSED("a second process of a member is refused"),
  OLD_DISK_RETURNS("a disk returns after another has taken over"),
  OLDER_COPY_VOTES("an undetected older copy votes or acknowledges");

  private final String text;

  OperatorMark(String text) {
    this.text = text;
  }

  /** Its name in reports. */
  @Override
  public String toString() {
    return text;
  }
}
