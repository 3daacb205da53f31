// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import dev.balsa.raft.simulator.time.Digests;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Favours the marks that a campaign has seen least. Every fourth run is a rerun: it repeats an
 * earlier seed that reached such a mark, with a fault attached to the mark.
 *
 * <p>A rerun has a seed of its own, whose last 13 digits are the original seed and whose first 6
 * name the mark and the fault. So it replays from its number, without the campaign.
 */
@NullMarked
public final class Reruns {
  private static final long ORIGINALS = 10_000_000_000_000L;
  private static final int FIRST_CODE = 10_000;
  private static final int CODES = 80_000;
  private static final int ATTEMPTS = 10;
  private static final int EVERY = 4;

  /** A rerun is planned so many runs ahead, which can run in parallel meanwhile. */
  private static final int MIN_LEAD = 20;

  private static final int MAX_LEAD = 4_096;

  /** By mark: the latest original seed that reached it. */
  public final SortedMap<String, Long> origins = new TreeMap<>();

  /** By mark: how many reruns have been aimed at it. */
  public final SortedMap<String, Long> attempts = new TreeMap<>();

  /** By the seed that it replaces, as text: the seed of a rerun. */
  public final SortedMap<String, Long> planned = new TreeMap<>();

  /** The seed from which a run draws its settings, faults and clients. */
  public static long original(long seed) {
    long code = seed / ORIGINALS / ATTEMPTS;
    return code >= FIRST_CODE && code < FIRST_CODE + CODES ? seed % ORIGINALS : seed;
  }

  /** Whether the seed is a rerun that is aimed at this mark. */
  public static boolean aimsAt(long seed, String mark) {
    return seed / ORIGINALS / ATTEMPTS == codeOf(mark);
  }

  private static long codeOf(String mark) {
    return (long) FIRST_CODE + Math.floorMod(mark.hashCode(), CODES);
  }

  /** For how many further runs {@link #seedAt} is final when so many have been added. */
  public static long lead(long runs) {
    return Math.min(MAX_LEAD, MIN_LEAD + runs / 8);
  }

  /** The seed that runs in the place of this one. */
  public long seedAt(long place) {
    return planned.getOrDefault(Long.toString(place), place);
  }

  /**
   * The run in this place has passed. Runs are added in the order of their places.
   *
   * @param marks those that it has reached
   * @param runs how many runs were added before it
   * @param seen by mark: in how many runs it was reached
   */
  public void add(long place, Collection<String> marks, long runs, Map<String, Long> seen) {
    if (planned.remove(Long.toString(place)) == null && place >= 0 && place < ORIGINALS) {
      marks.stream()
          .filter(mark -> mark.startsWith(Marks.TARGET))
          .forEach(mark -> origins.put(mark, place));
    }
    if (runs % EVERY == 0 && !origins.isEmpty()) {
      // A rerun sees its mark again, so the marks take turns.
      Comparator<String> rarestFirst =
          Comparator.<String>comparingLong(
                  mark -> seen.getOrDefault(mark, 0L) + attempts.getOrDefault(mark, 0L))
              .thenComparingLong(mark -> Digests.mix(mark.hashCode() + place));
      String mark = Collections.min(origins.keySet(), rarestFirst);
      long attempt = attempts.merge(mark, 1L, Long::sum) % ATTEMPTS;
      long aim = codeOf(mark.substring(Marks.TARGET.length())) * ATTEMPTS + attempt;
      planned.put(
          Long.toString(place + lead(runs)), aim * ORIGINALS + origins.getOrDefault(mark, 0L));
    }
  }
}
