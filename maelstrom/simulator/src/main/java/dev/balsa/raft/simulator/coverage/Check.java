// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import org.jspecify.annotations.NullMarked;

/** What a run has checked of a user's service. The report lists them by their marks. */
@NullMarked
public enum Check {
  REFERENCE("results against a fault-free run", "no command has changed the state"),
  MODEL("business rules", "write a model"),
  INVARIANTS("invariants", "they run only after the raise"),
  QUERIES("queries", "add one with query"),
  STATES("equal replicas", "give the machine a describeState method"),
  TWIN("restores at every command", ""),
  UPGRADE("upgrade and rollback", "use upgradeFrom, or longer seeds"),
  MOVE("the move to a database", "run longer seeds"),
  RAISE(
      "the raise of the version",
      "use fromVersion, longer seeds, or values that the migration accepts");

  private final String words;
  private final String remedy;

  Check(String words, String remedy) {
    this.words = words;
    this.remedy = remedy;
  }

  /** What the user can do if no seed has made this check. */
  public String remedy() {
    return remedy;
  }

  /** The mark of a run that has made this check. */
  public String made() {
    return "checked: " + words;
  }

  /** The mark of a run to whose service this check applies, and that has not made it. */
  public String missed() {
    return "not checked: " + words;
  }

  /** One of these two marks. */
  public String madeIf(boolean isMade) {
    return isMade ? made() : missed();
  }

  @Override
  public String toString() {
    return words;
  }
}
