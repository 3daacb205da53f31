// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import org.jspecify.annotations.NullMarked;

/** How a client's call has ended. Only {@link #FAILED} is the service's fault for certain. */
@NullMarked
public enum CallOutcome {
  SERVED,
  /** The state machine, or a limit of its session table, has said no. */
  REJECTED,
  /** The caller's error. A query that has thrown is among them, as its argument may be bad. */
  INVALID,
  /** Refused for load. */
  OVERLOADED,
  /** It has timed out, has an unknown outcome, or has found no group that serves. */
  FAILED,
  /** Not counted, because the caller goes on, usually at another member. */
  REDIRECTED;

  /** The outcome of a failure with this reason, as {@code RaftException.reasonName} gives it. */
  public static CallOutcome of(String reason) {
    return switch (reason) {
      case "DECLINED", "CONSTRAINT_VIOLATED", "LIMIT_REACHED", "VERSION_TOO_LOW", "SKIPPED" ->
          REJECTED;
      case "OVERLOADED", "TOO_MANY_UNCOMMITTED" -> OVERLOADED;
      case "NOT_HERE", "NOT_LEADER", "NOT_A_MEMBER", "TRANSFERRING", "OUT_OF_ORDER" -> REDIRECTED;
      case "TIMED_OUT",
          "OUTCOME_UNKNOWN",
          "INTERNAL",
          "NO_LEADER",
          "NO_QUORUM",
          "NO_COMMIT_IN_TERM",
          "LEADER_CHANGED",
          "STORAGE_FULL",
          "RESTORING",
          "STOPPED",
          "HALTED",
          "LOST" ->
          FAILED;
      // A new reason must not page anybody until it is listed above.
      default -> INVALID;
    };
  }
}
