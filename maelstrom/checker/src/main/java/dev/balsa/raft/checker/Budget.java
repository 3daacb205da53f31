// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import java.util.Objects;
import java.util.function.BooleanSupplier;

/**
 * What a search may use. The problem is NP-complete (Gibbons and Korach, 1997): most histories take
 * a step or two an operation, but nobody can promise it.
 *
 * @param maxSteps how many operations may be tried in some place, for the whole history
 * @param maxBytes about how much memory what has been tried may take
 * @param isOver asked every thousand steps; ends the search when it says true, so that a deadline
 *     can be given by whatever clock there is
 */
public record Budget(long maxSteps, long maxBytes, BooleanSupplier isOver) {
  /** Enough for what tests of a service produce: 27 million steps, 256 MiB, no deadline. */
  public static final Budget STANDARD = new Budget(27_000_000, 256L << 20, () -> false);

  /** Steps and bytes are at least 1. */
  public Budget {
    if (maxSteps < 1 || maxBytes < 1) {
      throw new IllegalArgumentException("steps " + maxSteps + ", bytes " + maxBytes);
    }
    Objects.requireNonNull(isOver, "isOver");
  }

  /** The same with another number of steps. */
  public Budget steps(long maxSteps) {
    return new Budget(maxSteps, maxBytes, isOver);
  }

  /** The same with another amount of memory. */
  public Budget bytes(long maxBytes) {
    return new Budget(maxSteps, maxBytes, isOver);
  }

  /** The same, over also when this says so. */
  public Budget until(BooleanSupplier isOver) {
    return new Budget(maxSteps, maxBytes, isOver);
  }
}
