// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.node.context.GroupTask;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The groups that are leaving a loop. One that transfers leadership first, and finishes its
 * requests, gets an election timeout for that.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class Departures {
  private record Departure(GroupLoop<?> group, long deadline, Runnable onLeft) {}

  private final HostLoop loop;
  private final int electionTicks;
  private final List<Departure> waiting = new ArrayList<>();

  Departures(HostLoop loop, int electionTicks) {
    this.loop = loop;
    this.electionTicks = electionTicks;
  }

  /** Refuses the group's further requests, stops it, and runs {@code onLeft}. */
  public void add(GroupLoop<?> group, boolean transfers, Runnable onLeft) {
    group.health().close();
    if (transfers) {
      GroupTask.of(group, group::maybeHandOver).run();
    }
    waiting.add(new Departure(group, transfers ? loop.ticks() + electionTicks : 0, onLeft));
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Returns how many groups have left. */
  int advance() {
    int before = waiting.size();
    if (before > 0) {
      waiting.removeIf(this::maybeLeave);
    }
    return before - waiting.size();
  }

  private boolean maybeLeave(Departure departure) {
    GroupLoop<?> group = departure.group;
    if (loop.ticks() < departure.deadline && (!group.isIdle() || group.isHandingOver())) {
      return false;
    }
    loop.remove(group);
    departure.onLeft.run();
    return true;
  }
}
