// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The commands and waits that make a machine fail without any fault.
 *
 * @param detail the failure of the last step, with its whole stack trace
 * @param states the state before and after that step, if it is known, and any advice
 * @param hasThrown whether the machine has thrown in that step, rather than failed a check
 */
@NullMarked
public record Counterexample(
    Property property, List<String> steps, String detail, String states, boolean hasThrown) {
  private static final int SHOWN_STEPS = 40;

  /** For a test's message. */
  public String summary() {
    return text(Math.max(0, steps.size() - SHOWN_STEPS), Verdict.userSummary(detail));
  }

  /** For the trace file. */
  public String inFull() {
    return text(0, detail);
  }

  private String text(int from, String failure) {
    StringBuilder text = new StringBuilder("the machine fails without any fault, after ");
    text.append(steps.size()).append(steps.size() == 1 ? " step:\n" : " steps:\n");
    text.append(from == 0 ? "" : "  ...\n");
    for (int i = from; i < steps.size(); i++) {
      text.append("  ").append(i + 1).append(". ").append(steps.get(i)).append('\n');
    }
    return text + failure + states;
  }
}
