// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RefusedException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The refusals of calls that would wait too long for the state machine, each with the remedy. */
@NullMarked
final class BacklogRefusals {
  private BacklogRefusals() {}

  static RefusedException applyBacklog(
      NodeOptions options, String kind, long waitNanos, long leader, boolean isSustained) {
    // Not formatted(), which is slow for a flood of refusals.
    String detail =
        "the state machine has about "
            + TimeUnit.NANOSECONDS.toMillis(waitNanos)
            + " ms of "
            + kind
            + " to work through before this one (requestTimeout is "
            + options.requestTimeout().toMillis()
            + " ms); send fewer, or make them cheaper";
    return new RefusedException(
        new Refusal(Reason.OVERLOADED, leader, detail),
        isSustained,
        RefusedException.APPLY_BACKLOG);
  }

  static RefusedException tooLate(long waitedNanos, long leader) {
    String detail =
        "the command has waited %s ms for the state machine, and its call is about to end; send fewer commands, or allow them more time"
            .formatted(TimeUnit.NANOSECONDS.toMillis(waitedNanos));
    return new RefusedException(
        new Refusal(Reason.OVERLOADED, leader, detail), RefusedException.APPLY_BACKLOG);
  }
}
