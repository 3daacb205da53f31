// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Nagle's algorithm for the groups of one loop. If commands are spread over many groups, a batch
 * has only one or two, and costs its own messages and iterations on every member. So when one
 * iteration of the loop sends batches of four groups or more, they form a <em>round</em>, and
 * further small batches wait until the round is applied. They then leave as the next round,
 * together with the commands that clients have proposed in response.
 *
 * <p>The delay is limited in four ways:
 *
 * <ul>
 *   <li>A loop that keeps up serves few groups at a time, and starts no round.
 *   <li>A round that was delayed without making batches larger starts no further delay.
 *   <li>A group is not awaited if it still had commands in flight. It may be far away or stuck.
 *   <li>No command waits for more than 10 ms.
 * </ul>
 *
 * <p><b>Threads.</b> The loop's alone. Times are in nanoseconds.
 */
@NullMarked
final class BatchDelay {
  private static final int MIN_GROUPS = 4;
  private static final int MIN_MEAN_BATCH = 2;
  private static final long MAX_DELAY = 10_000_000;

  private final List<Ticket> held = new ArrayList<>();

  /** Identifies the round in flight, or the one that this iteration may start. */
  private long round = 1;

  private int groups;
  private int commands;
  private int awaited;
  private boolean isInFlight;
  private boolean wasDelayed;
  private long deadline;

  /** One group's state. */
  final class Ticket {
    private final Runnable wake;
    private boolean isHeld;
    private long awaitedIn;

    /** {@code wake} schedules an iteration of the group. */
    Ticket(Runnable wake) {
      this.wake = wake;
    }

    /** Decides whether the group's waiting commands stay back in this iteration, if they may. */
    boolean maybeHold(boolean mayWait) {
      boolean wasHeld = isHeld;
      isHeld = mayWait && isInFlight;
      if (isHeld && !wasHeld) {
        held.add(this);
      }
      return isHeld;
    }

    boolean isHeld() {
      return isHeld;
    }

    /** The group has sent this many commands; {@code isFirst} if it had none in flight. */
    void onSent(int count, boolean isFirst) {
      if (isInFlight) {
        return;
      }
      groups++;
      commands += count;
      if (isFirst) {
        awaitedIn = round;
        awaited++;
      }
    }

    /** The group has no command in flight any more. */
    void onAnswered() {
      if (awaitedIn == round) {
        awaitedIn = 0;
        awaited--;
      }
    }
  }

  /** The loop begins an iteration. If the round is over, the delayed groups take part. */
  void beforeIteration(long now) {
    if (isInFlight && (awaited == 0 || now - deadline >= 0)) {
      forgetRound();
      wasDelayed = !held.isEmpty();
      for (Ticket ticket : held) {
        if (ticket.isHeld) {
          ticket.isHeld = false;
          ticket.wake.run();
        }
      }
      held.clear();
    }
  }

  /** All groups of the iteration that began at {@code now} have sent their commands. */
  void afterSending(long now) {
    if (isInFlight) {
      return;
    }
    if (groups >= MIN_GROUPS && (!wasDelayed || commands >= MIN_MEAN_BATCH * groups)) {
      isInFlight = true;
      deadline = now + MAX_DELAY;
    } else {
      forgetRound();
    }
  }

  private void forgetRound() {
    round++;
    groups = 0;
    commands = 0;
    awaited = 0;
    isInFlight = false;
    wasDelayed = false;
  }

  /** When the loop must run {@link #beforeIteration}; {@code Long.MAX_VALUE} if nothing waits. */
  long dueNanos() {
    if (held.isEmpty()) {
      return Long.MAX_VALUE;
    }
    return awaited == 0 ? deadline - MAX_DELAY : deadline;
  }
}
