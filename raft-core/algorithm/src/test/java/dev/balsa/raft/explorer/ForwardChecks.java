// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.explorer.Bounds.Event;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.message.ProposeResponse;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.SafetyViolation;
import java.util.Arrays;

/** What a leader must do with a forwarded command, in whichever order they arrive. */
final class ForwardChecks {
  private ForwardChecks() {}

  static void check(Bounds bounds, Member before, Propose forwarded, Turn.Outcome outcome) {
    Status status = before.node().status();
    if (!Member.leads(status, forwarded.term())) {
      return;
    }
    boolean isAnswered = outcome.sent().stream().anyMatch(ProposeResponse.class::isInstance);
    byte[] command = forwarded.payloads().get(0);
    boolean wasAppended =
        before.view().image().entries().stream()
            .map(Entry::data)
            .anyMatch(data -> Arrays.equals(data, command));
    if (wasAppended && isAnswered) {
      throw new SafetyViolation("Exactly Once: a duplicate is answered: " + forwarded.first());
    }
    if (!wasAppended && !isAnswered && logShowsEveryForward(bounds)) {
      throw new SafetyViolation("Forward Answered: no answer to " + forwarded.first());
    }
  }

  /** Whether a command that is not in the leader's log cannot have been refused or compacted. */
  private static boolean logShowsEveryForward(Bounds bounds) {
    return bounds.most(Event.TRANSFER) == 0
        && bounds.most(Event.CHANGE) == 0
        && bounds.most(Event.COMPACTION) == 0
        && bounds.most(Event.REPAIR) == 0
        && !bounds.hasFoundingIds()
        && !bounds.hasSuccessor();
  }
}
