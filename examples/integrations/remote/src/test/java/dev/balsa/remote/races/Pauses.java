// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Holds threads for 1 to 100 ms at a few shared accesses, as the operating system's scheduler can.
 * Each run draws other sites. A few long pauses find more than many short ones, because a race
 * needs the other threads to get far meanwhile.
 *
 * <p><b>Threads.</b> Any.
 */
public final class Pauses {
  /** The threads with this prefix call Balsa. They pass few sites, so they stop at more of them. */
  static final String CALLER = "caller-";

  private static final int CALLER_PERCENT = 12;
  private static final int WORKER_PERCENT = 3;
  private static final int MAX_MILLIS = 100;

  private static volatile Pauses current = new Pauses();

  private final long salt = ThreadLocalRandom.current().nextLong();
  private final Set<Integer> finishedSites = ConcurrentHashMap.newKeySet();
  private final Queue<String> taken = new ConcurrentLinkedQueue<>();

  private Pauses() {}

  static void draw() {
    current = new Pauses();
  }

  /** The pauses since the last draw, in the order in which they began. */
  static List<String> taken() {
    return List.copyOf(current.taken);
  }

  /** Called by the code that {@link PauseInserter} inserts. */
  public static void at(int site) {
    Pauses pauses = current;
    if (pauses.isDrawn(site) && ThreadLocalRandom.current().nextInt(3) == 0) {
      pauses.pause(site);
    }
  }

  private boolean isDrawn(int site) {
    // The mixing function of SplitMix64.
    long hash = salt + site * 0x9E3779B97F4A7C15L;
    hash = (hash ^ (hash >>> 30)) * 0xBF58476D1CE4E5B9L;
    hash = (hash ^ (hash >>> 27)) * 0x94D049BB133111EBL;
    int percentile = Math.floorMod(hash ^ (hash >>> 31), 100);
    return percentile < CALLER_PERCENT
        && (percentile < WORKER_PERCENT || Thread.currentThread().getName().startsWith(CALLER))
        && !finishedSites.contains(site);
  }

  private void pause(int site) {
    // Otherwise a site in a busy loop would take all the time of the run.
    if (ThreadLocalRandom.current().nextBoolean()) {
      finishedSites.add(site);
    }
    long millis = (long) Math.pow(MAX_MILLIS, ThreadLocalRandom.current().nextDouble());
    Object frame = StackWalker.getInstance().walk(all -> all.skip(2).findFirst().orElseThrow());
    taken.add(Thread.currentThread().getName() + " for " + millis + " ms at " + frame);
    try {
      // Parking would use up a wake-up that is meant for the code under test.
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
