// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

/** What of a budget is used. */
final class Spending {
  private static final int ASK_EVERY = 1024;

  private final Budget budget;
  private long steps;
  private long bytes;
  private long nextAsked = ASK_EVERY;
  private boolean over;
  private boolean isFull;

  Spending(Budget budget) {
    this.budget = budget;
  }

  /** One more step; false if that is one too many. */
  boolean step() {
    steps++;
    over |= steps > budget.maxSteps();
    if (steps >= nextAsked) {
      nextAsked = steps + ASK_EVERY;
      over |= budget.isOver().getAsBoolean();
    }
    return !over && !isFull;
  }

  /** Something took as long as this many steps. */
  void work(long steps) {
    this.steps += steps;
  }

  /** As much more memory is in use; negative if it was freed. */
  void use(long more) {
    bytes += more;
    isFull |= bytes > budget.maxBytes();
  }

  /** Turns to a search that holds this much memory. Another's lack of memory does not end it. */
  void switchTo(long heldBytes) {
    bytes = heldBytes;
    isFull = bytes > budget.maxBytes();
  }

  boolean isExhausted() {
    return over || isFull;
  }

  long steps() {
    return steps;
  }
}
