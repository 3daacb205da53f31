// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.node.Agent;
import java.util.function.LongSupplier;

/**
 * Turns one agent of one run of a member: a while after it asked to be, and when it is due.
 *
 * <p>What was brought to it during its turn it looks at at once, as a thread would; but for one
 * that writes the log, each of whose steps takes its time.
 */
public final class Turns {
  /** What an agent is turned by. */
  public interface Member {
    /** Lets this happen on this run of the member; after its pause if it is paused then. */
    void later(long delayNanos, Runnable action);

    /** How long it takes until the agent is turned. */
    long drawDelay(Agent agent);

    /** Whether the agent writes the log: a turn is one step, and leaves the next to the next. */
    boolean writesLog(Agent agent);

    /** Whether a write has begun that has not ended: the next step is due without a reason. */
    boolean isWriting();

    /** Whether the agent's device does nothing now. */
    boolean isHeldUp(Agent agent);

    /** How long it takes until the member's clock shows this; at least 0. */
    long nanosUntil(long clockNanos);

    /** Lets the agent work once; returns how much it did. */
    default int run(Agent agent) {
      return agent.doWork();
    }

    /** The agent has turned; returns whether the member still runs. */
    boolean afterTurn();
  }

  /** An agent that finds ever more to do lets others have their turn. */
  private static final int MAX_AT_ONCE = 16;

  /** When to look again whether a device works by now. */
  private static final long HELD_UP_NANOS = 5_000_000;

  private static final long NEVER = Long.MAX_VALUE;

  private final Agent agent;
  private final Member member;
  private final boolean takesSteps;
  private final LongSupplier now;

  /** When it is turned because it asked to be; {@link #NEVER} if it did not. */
  private long wakeAt = NEVER;

  /** Whether something was brought that the agent has perhaps not taken: not in a write's midst. */
  private boolean hasMore;

  /** When the agent was due by the member's clock when it was asked last. */
  private long dueNanos = NEVER;

  /**
   * For when, by that clock, a look is arranged whether the agent is due; {@link #NEVER} if none
   * is. Not later than it is due: a timer that is put off with each message costs nothing then.
   */
  private long lookNanos = NEVER;

  public Turns(Agent agent, Member member, LongSupplier now) {
    this.agent = agent;
    this.member = member;
    this.takesSteps = member.writesLog(agent);
    this.now = now;
    agent.onWork(
        () -> {
          hasMore = true;
          wakeWithin(member.drawDelay(agent));
        });
    wakeWithin(0);
  }

  /** The clock has jumped: what was arranged by it may be wrong. */
  void onClockChanged() {
    lookNanos = NEVER;
    wakeWithin(0);
  }

  private void wakeWithin(long delayNanos) {
    long at = now.getAsLong() + delayNanos;
    if (at < wakeAt) {
      wakeAt = at;
      member.later(
          delayNanos,
          () -> {
            if (wakeAt == at) {
              turn();
            }
          });
    }
  }

  private void turn() {
    if (member.isHeldUp(agent)) {
      wakeAt = NEVER;
      wakeWithin(HELD_UP_NANOS);
      return;
    }
    int done;
    int turns = 0;
    do {
      wakeAt = NEVER;
      hasMore &= member.isWriting();
      done = member.run(agent);
      if (!member.afterTurn()) {
        return;
      }
    } while (wakeAt != NEVER && !takesSteps && ++turns < MAX_AT_ONCE);
    if (done > 0 && takesSteps && (hasMore || member.isWriting())) {
      wakeWithin(member.drawDelay(agent));
    }
    arrange(agent.dueNanos());
  }

  private void arrange(long due) {
    dueNanos = due;
    if (due >= lookNanos) {
      return;
    }
    lookNanos = due;
    long delay = member.nanosUntil(due);
    if (delay < NEVER) {
      member.later(delay + 1 + member.drawDelay(agent), () -> look(due));
    }
  }

  private void look(long arrangedFor) {
    if (lookNanos != arrangedFor) {
      return;
    }
    lookNanos = NEVER;
    if (dueNanos > arrangedFor) {
      arrange(dueNanos);
    } else {
      turn();
    }
  }
}
