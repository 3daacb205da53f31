// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.context.GroupCore;
import java.util.ArrayList;
import java.util.List;

/**
 * Those who have asked for leadership to be handed over, and wait for it to come about.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
public final class Transfers {
  private final GroupCore core;
  private final Endings<?> endings;
  private final List<Transfer> waiting = new ArrayList<>();

  public Transfers(GroupCore core, Endings<?> endings) {
    this.core = core;
    this.endings = endings;
  }

  public boolean isIdle() {
    return waiting.isEmpty();
  }

  /** The core has answered: with null if it has begun. */
  public void onAnswer(Transfer transfer, Refusal refusal) {
    if (refusal == null) {
      waiting.add(transfer);
    } else {
      endings.end(() -> transfer.refuse(refusal));
    }
  }

  /** Ends those that wait if the hand-over has come about, or been given up. */
  public void settle(RoleType role, long leader) {
    if (waiting.isEmpty()) {
      return;
    }
    boolean leads = role == RoleType.LEADER;
    if (leads && core.status().transferee() != 0) {
      return;
    }
    Refusal refusal = new Refusal(Refusal.Reason.TIMED_OUT, leader);
    for (Transfer transfer : waiting) {
      endings.end(leads ? () -> transfer.refuse(refusal) : () -> transfer.succeed(null));
    }
    waiting.clear();
  }

  /** The node stops: ends all. */
  public void stop(Refusal refusal) {
    for (Transfer transfer : waiting) {
      endings.end(() -> transfer.refuse(refusal));
    }
    waiting.clear();
  }
}
