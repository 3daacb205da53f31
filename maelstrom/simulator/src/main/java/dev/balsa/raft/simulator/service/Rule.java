// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Verdict;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What must hold for a user's machine after each command, deadline and raise.
 *
 * @param name such as {@code invariant "one holder"}
 */
@NullMarked
public record Rule<M extends TypedMachine<?, ?>>(String name, Condition<M> condition) {
  /** The user's code. */
  public interface Condition<M> {
    boolean holds(M machine) throws Exception;
  }

  /** A rule that does not hold, and the text for the user. */
  public record Breach(String name, String detail) {}

  /** Checks the rules as a client's read would, and returns the first that is false or throws. */
  public static <M extends TypedMachine<?, ?>> @Nullable Breach firstBreach(
      List<Rule<M>> rules, M machine) {
    TypedControl control = TypedControl.find(machine).orElseThrow();
    List<Breach> breaches = new ArrayList<>();
    control.runReads(
        control.nowMillis(), () -> rules.forEach(rule -> rule.check(machine, breaches)));
    return breaches.isEmpty() ? null : breaches.get(0);
  }

  private void check(M machine, List<Breach> breaches) {
    try {
      if (!condition.holds(machine)) {
        breaches.add(new Breach(name, name + " does not hold"));
      }
    } catch (Exception | AssertionError e) {
      breaches.add(new Breach(name, name + " throws " + Verdict.describe(e)));
    }
  }
}
