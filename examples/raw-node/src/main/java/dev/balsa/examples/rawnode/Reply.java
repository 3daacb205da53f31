// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import dev.balsa.raft.model.Refusal;
import org.jspecify.annotations.NullMarked;

/** The answer to a client: a value or an explanation. */
@NullMarked
record Reply(Outcome outcome, String text) {
  static final Reply OK = new Reply(Outcome.OK, "ok");

  enum Outcome {
    OK,
    NOT_FOUND,
    /** A compare-and-set found another value, and changed nothing. */
    MISMATCH,
    /** Not applied, and it would fail again. */
    INVALID,
    /** Not applied, and it never will be. The client may retry. */
    REFUSED,
    /** It may have been applied, or may be applied later. */
    UNKNOWN
  }

  static Reply refused(Refusal refusal) {
    boolean isInvalid =
        refusal.reason() == Refusal.Reason.INVALID_CHANGE
            || refusal.reason() == Refusal.Reason.TOO_LARGE;
    String leader = refusal.leader() == 0 ? "unknown" : "member " + refusal.leader();
    String text = "%s (the leader is %s) %s".formatted(refusal.reason(), leader, refusal.detail());
    String remedy = refusal.reason() == Refusal.Reason.TOO_LARGE ? "; split the value" : "";
    return new Reply(isInvalid ? Outcome.INVALID : Outcome.REFUSED, text.strip() + remedy);
  }

  static Reply overloaded(String limit) {
    return new Reply(Outcome.REFUSED, "this member is at its limit of " + limit + "; retry later");
  }

  static Reply unknown(String cause) {
    return new Reply(Outcome.UNKNOWN, cause + "; a write may or may not take effect");
  }
}
