// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The configurations that a search has come to: which operations are placed, and the state that
 * they lead to. From one that it knows the search need not go on (Lowe, 2017).
 *
 * <p>An operation of unknown outcome need never be placed. So of two configurations with the same
 * state and the same certain operations, the one that has placed fewer of the unknown ones can do
 * all that the other can: of those sets only the smallest are kept, and whatever contains one of
 * them is known. Without that, every unknown operation would double the search.
 */
final class Visited<S> {
  private static final int STATE_BYTES = 64;
  private static final int CONFIGURATION_BYTES = 120;
  private static final int SET_BYTES = 24;

  /** About how many sets can be compared in the time of a step. */
  private static final int COMPARED_IN_A_STEP = 16;

  /** Which certain operations are placed, and the state's number. */
  private static final class Key {
    private final int firstWord;
    private final long[] words;
    private final int state;
    private final int hash;

    Key(int firstWord, long[] words, int state) {
      this.firstWord = firstWord;
      this.words = words;
      this.state = state;
      this.hash = 31 * (31 * Arrays.hashCode(words) + firstWord) + state;
    }

    @Override
    public int hashCode() {
      return hash;
    }

    @Override
    public boolean equals(Object object) {
      return object instanceof Key other
          && other.hash == hash
          && other.firstWord == firstWord
          && other.state == state
          && Arrays.equals(other.words, words);
    }
  }

  private final Spending spending;
  private final Map<S, Integer> states = new HashMap<>();
  private final Map<Key, List<long[]>> configurations = new HashMap<>();
  private long used;
  private long count;

  Visited(Spending spending) {
    this.spending = spending;
  }

  /**
   * Notes a configuration.
   *
   * @param placed the certain operations, a bit each
   * @param firstWord all bits of the words before it are set
   * @param lastWord no bit of the words behind it is set
   * @param unknown the operations of unknown outcome that are placed, a bit each
   * @return false if the search knows what comes of it
   */
  boolean add(long[] placed, int firstWord, int lastWord, long[] unknown, S state) {
    long[] words = Arrays.copyOfRange(placed, firstWord, Math.max(firstWord, lastWord + 1));
    Key key = new Key(firstWord, words, number(state));
    List<long[]> sets = configurations.get(key);
    if (sets == null) {
      sets = new ArrayList<>(1);
      configurations.put(key, sets);
      use(CONFIGURATION_BYTES + (long) words.length * Long.BYTES);
    } else if (isKnown(sets, unknown)) {
      return false;
    }
    long bytes = SET_BYTES + (long) unknown.length * Long.BYTES;
    int before = sets.size();
    sets.removeIf(set -> contains(set, unknown));
    use((sets.size() - before) * bytes);
    sets.add(unknown.clone());
    use(bytes);
    count++;
    return true;
  }

  private boolean isKnown(List<long[]> sets, long[] unknown) {
    spending.work(sets.size() / COMPARED_IN_A_STEP);
    for (long[] set : sets) {
      if (contains(unknown, set)) {
        return true;
      }
    }
    return false;
  }

  private int number(S state) {
    Integer number = states.get(state);
    if (number == null) {
      number = states.size();
      states.put(state, number);
      use(STATE_BYTES);
    }
    return number;
  }

  private static boolean contains(long[] whole, long[] part) {
    for (int i = 0; i < part.length; i++) {
      if ((part[i] & ~whole[i]) != 0) {
        return false;
      }
    }
    return true;
  }

  private void use(long bytes) {
    used += bytes;
    spending.use(bytes);
  }

  /** How many configurations were noted. */
  long count() {
    return count;
  }

  long bytes() {
    return used;
  }

  /** Gives the memory back. */
  void clear() {
    states.clear();
    configurations.clear();
    spending.use(-used);
    used = 0;
  }
}
