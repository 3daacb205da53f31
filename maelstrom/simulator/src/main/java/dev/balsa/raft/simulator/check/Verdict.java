// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

/**
 * Holds the first violation of a run. Noted rather than thrown: checkers are called from within the
 * host, which would catch what they throw and take it for a failure of its own.
 */
public final class Verdict {
  /**
   * A property that did not hold.
   *
   * @param property which
   * @param detail the facts
   */
  public record Violation(Property property, String detail) {
    @Override
    public String toString() {
      return property + ": " + detail;
    }
  }

  private Violation first;

  /** Notes a violation; only the first one counts. */
  public void violated(Property property, String detail) {
    if (first == null) {
      first = new Violation(property, detail);
    }
  }

  /** The exception and where it came from, as the facts of a violation. */
  public static String describe(Throwable failure) {
    StringBuilder text = new StringBuilder(failure.toString());
    for (StackTraceElement element : failure.getStackTrace()) {
      text.append("\n    at ").append(element);
    }
    if (failure.getCause() != null) {
      text.append("\n  caused by ").append(describe(failure.getCause()));
    }
    return text.toString();
  }

  /** The first violation, null if there is none so far. */
  public Violation violation() {
    return first;
  }
}
