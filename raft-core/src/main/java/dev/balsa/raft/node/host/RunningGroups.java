// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.loop.HostLoop;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.sched.Task;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Places groups on loops and divides the entry cache among them.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class RunningGroups {
  private final GroupTable<GroupLoop<?>> table;
  private final List<HostLoop> loops;

  /** How many groups each loop has, those that are being started included. */
  private final int[] load;

  /** For how many groups the cache's shares are sized; 0 before the start. */
  private int shares;

  RunningGroups(GroupTable<GroupLoop<?>> table, List<HostLoop> loops) {
    this.table = table;
    this.loops = loops;
    this.load = new int[loops.size()];
  }

  @Nullable GroupLoop<?> find(long id) {
    return table.find(id);
  }

  boolean isEmpty() {
    return table.size() == 0;
  }

  void requireAbsent(long id) {
    if (table.find(id) != null) {
      throw new IllegalStateException(
          "group " + id + " is here already; stop it with stopGroup(...) first, or use another id");
    }
  }

  /** The first of the loops with the fewest groups. The caller gives it a group or vacates it. */
  synchronized HostLoop reserve() {
    int least = 0;
    for (int i = 1; i < load.length; i++) {
      least = load[i] < load[least] ? i : least;
    }
    load[least]++;
    return loops.get(least);
  }

  /** The group that this loop was reserved for does not run there, or no longer. */
  synchronized void vacate(HostLoop loop, long id) {
    load[loops.indexOf(loop)]--;
    loop.peers().forget(id);
  }

  synchronized void add(GroupLoop<?> group) {
    table.add(group);
    maybeResizeShares();
    group.health().count();
    group.post(Task.of(() -> group.host().add(group)));
  }

  synchronized void remove(GroupLoop<?> group) {
    table.remove(group.id());
    vacate(group.host(), group.id());
    maybeResizeShares();
  }

  /** The transport delivers: starts the loops' clocks. */
  synchronized void start() {
    int count = Math.max(1, table.size());
    shares = count;
    for (HostLoop loop : loops) {
      loop.post(Task.of(() -> loop.onStarted(count)));
    }
  }

  /** Resizing visits every group, so it leaves a margin: the cost per group stays constant. */
  private void maybeResizeShares() {
    int count = Math.max(1, table.size());
    if (shares > 0 && (count > shares || count <= shares / 2)) {
      int resized = count + count / 4;
      shares = resized;
      for (HostLoop loop : loops) {
        loop.post(Task.of(() -> loop.shareCache(resized)));
      }
    }
  }
}
