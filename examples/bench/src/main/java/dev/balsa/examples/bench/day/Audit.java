// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import dev.balsa.examples.bench.measure.BenchException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks the clients' results for commands that were lost, applied twice or reordered, and keeps
 * the first problem.
 *
 * <p><b>Threads.</b> Safe for any thread.
 */
@NullMarked
final class Audit {
  private final Map<Integer, BitSet> acknowledged = new HashMap<>();
  private @Nullable String problem;

  /** Each increment of a key must return another value. */
  synchronized void onIncremented(int key, long value) {
    BitSet values = acknowledged.computeIfAbsent(key, any -> new BitSet());
    if (values.get((int) value)) {
      report("a write was lost: two increments of key " + key + " returned " + value);
    }
    values.set((int) value);
  }

  /** The least value that a read of the key may return if it begins now. */
  synchronized long highestAcknowledged(int key) {
    BitSet values = acknowledged.get(key);
    return values == null ? 0 : values.length() - 1;
  }

  void onRead(ClientKind client, int key, long value, long least) {
    if (value < least) {
      report(
          "the %s got %s for key %s, which had reached %s"
              .formatted(client.label(), value, key, least));
    }
  }

  void expect(String what, long actual, long expected) {
    if (actual != expected) {
      report(what + " is " + actual + ", but should be " + expected);
    }
  }

  synchronized void report(String found) {
    if (problem == null) {
      problem = found;
    }
  }

  synchronized boolean hasProblem() {
    return problem != null;
  }

  synchronized void requireNoProblem() {
    if (problem != null) {
      throw new BenchException(problem);
    }
  }
}
