// SPDX-License-Identifier: Apache-2.0
package dev.balsa.ci.mixed;

import dev.balsa.raft.simulator.host.Machine;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Knows the release of the simulated process that is running. The merged classes call it. Outside a
 * process, as in the simulator's own use of the library, the release is the new one, unless all
 * processes are old: the simulator builds their options, whose defaults can differ.
 *
 * <p><b>Threads.</b> One simulation at a time in a JVM.
 */
@NullMarked
public final class Releases {
  /** {@code old}, {@code new}, or {@code mixed}, where each start of a process draws one. */
  public static final String MODE = System.getProperty("balsa.releases", "mixed");

  /** How much of one release has run in this JVM. */
  public static final class Usage {
    public long starts;

    /** Calls of the methods that differ between the releases. */
    public long calls;
  }

  public static final Usage OLD = new Usage();
  public static final Usage NEW = new Usage();

  private record Start(int boot, boolean isOld) {}

  private static final Map<Machine, Start> latestStarts = new HashMap<>();
  private static final Deque<Boolean> callers = new ArrayDeque<>();
  private static boolean isOld = MODE.equals("old");

  private Releases() {}

  /** Forgets the previous seed. */
  public static void beginSeed() {
    latestStarts.clear();
  }

  /**
   * The newest feature level of the simulation, given each release's own. Any start may draw the
   * old release, so no group may rise above that one's level.
   */
  public static int newestLevel(int old, int now) {
    return MODE.equals("new") ? now : old;
  }

  /** The ids of the machines whose latest process in this seed was of the old release. */
  public static List<Long> oldMachines() {
    return latestStarts.entrySet().stream()
        .filter(start -> start.getValue().isOld())
        .map(start -> start.getKey().id())
        .sorted()
        .toList();
  }

  /** Wraps each action that {@link Machine#run} gets, so that it runs as the process's release. */
  public static Runnable inProcess(Machine machine, Runnable action) {
    return () -> {
      enter(startOf(machine).isOld());
      try {
        action.run();
      } finally {
        leave();
      }
    };
  }

  private static Start startOf(Machine machine) {
    Start start = latestStarts.get(machine);
    if (start == null || start.boot() != machine.boot()) {
      // A fork takes no number from the machine's generator, so the rest of the seed is unchanged.
      boolean drawsOld = machine.chance().fork("release", machine.boot()).oneIn(2);
      start = new Start(machine.boot(), MODE.equals("mixed") ? drawsOld : MODE.equals("old"));
      latestStarts.put(machine, start);
      (start.isOld() ? OLD : NEW).starts++;
    }
    return start;
  }

  public static boolean isOld() {
    return isOld;
  }

  /** Counts a call of a method that differs, and returns the argument. */
  public static boolean count(boolean runsOld) {
    (runsOld ? OLD : NEW).calls++;
    return runsOld;
  }

  /** What follows runs as this release, until the matching {@link #leave}. */
  public static void enter(boolean old) {
    callers.push(isOld);
    isOld = old;
  }

  public static void leave() {
    isOld = callers.pop();
  }
}
