// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * A set of keys, as ranges. Those that overlap or adjoin are kept as one, so that it takes no more
 * than a look at one of them to know whether a key is there.
 */
public final class KeyRanges {
  /** A range without an end goes further than all others. */
  private static final Comparator<byte[]> BY_END = Comparator.nullsLast(Arrays::compareUnsigned);

  /** By their first keys. Invariant: none is empty, and no two overlap or adjoin. */
  private final TreeMap<byte[], KeyRange> ranges = new TreeMap<>(Arrays::compareUnsigned);

  public void add(KeyRange range) {
    if (range.isEmpty()) {
      return;
    }
    KeyRange all = range;
    for (KeyRange other = touching(all); other != null; other = touching(all)) {
      ranges.remove(other.from());
      all =
          new KeyRange(
              Arrays.compareUnsigned(other.from(), all.from()) < 0 ? other.from() : all.from(),
              BY_END.compare(other.to(), all.to()) > 0 ? other.to() : all.to());
    }
    ranges.put(all.from(), all);
  }

  /** One of the ranges that overlap or adjoin this one, null if there is none. */
  private KeyRange touching(KeyRange range) {
    Map.Entry<byte[], KeyRange> last =
        range.to() == null ? ranges.lastEntry() : ranges.floorEntry(range.to());
    return last != null && BY_END.compare(range.from(), last.getValue().to()) <= 0
        ? last.getValue()
        : null;
  }

  /** One of the ranges that have keys in common with this one, null if there is none. */
  private KeyRange overlapping(KeyRange range) {
    // Of those that begin before its end, the last one also ends last.
    Map.Entry<byte[], KeyRange> last =
        range.to() == null ? ranges.lastEntry() : ranges.lowerEntry(range.to());
    return last != null && BY_END.compare(range.from(), last.getValue().to()) < 0
        ? last.getValue()
        : null;
  }

  /** Whether they have all keys of this range, which is not empty. */
  public boolean covers(KeyRange range) {
    KeyRange around = containing(range.from());
    return around != null && BY_END.compare(around.to(), range.to()) >= 0;
  }

  /**
   * Whether they have all keys of a sorted set. Looks at one key for each range that has any.
   *
   * @param ceiling returns the set's lowest key that is at least the given one, null for none
   */
  public boolean coversAll(UnaryOperator<byte[]> ceiling) {
    byte[] key = ceiling.apply(new byte[0]);
    while (key != null) {
      KeyRange around = containing(key);
      if (around == null) {
        return false;
      }
      key = around.to() == null ? null : ceiling.apply(around.to());
    }
    return true;
  }

  private KeyRange containing(byte[] key) {
    Map.Entry<byte[], KeyRange> last = ranges.floorEntry(key);
    return last != null && last.getValue().contains(key) ? last.getValue() : null;
  }

  /** Whether they have a key in common. */
  public boolean intersects(KeyRanges other) {
    return ranges.size() > other.ranges.size()
        ? other.intersects(this)
        : ranges.values().stream().anyMatch(range -> other.overlapping(range) != null);
  }

  /**
   * The keys of both, neither of which is to be used any more: the smaller is added to the larger,
   * so that keys are not moved again and again where many sets become one.
   */
  public static KeyRanges union(KeyRanges one, KeyRanges other) {
    if (one.ranges.size() < other.ranges.size()) {
      return union(other, one);
    }
    other.ranges.values().forEach(one::add);
    return one;
  }
}
