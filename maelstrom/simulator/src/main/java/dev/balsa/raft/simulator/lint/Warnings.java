// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** The warnings of one test, and what the user has decided about them. For one thread. */
@NullMarked
public final class Warnings {
  /** A name can contain a rejection's code, of which a machine may have any number. */
  private static final int MAX_KEPT = 100;

  private final Map<String, Warning> found = new LinkedHashMap<>();
  private final Set<String> allowed = new LinkedHashSet<>();
  private final Set<String> notes = new LinkedHashSet<>();
  private boolean areFatal;
  private boolean areFaultsFatal;

  public void makeFatal() {
    areFatal = true;
  }

  /** Makes those fatal that are more than advice. */
  public void makeFaultsFatal() {
    areFaultsFatal = true;
  }

  public boolean areFatal() {
    return areFatal;
  }

  /** Also applies to those that were found before. */
  public void allow(String name) {
    if (name.isBlank()) {
      throw new IllegalArgumentException(
          "the name is empty; pass the first line of a warning, such as \"Locks.apply calls System.nanoTime\"");
    }
    allowed.add(name);
    found.values().removeIf(this::isAllowed);
  }

  private boolean isAllowed(Warning warning) {
    return allowed.contains(warning.name())
        || warning.aliases().stream().anyMatch(allowed::contains);
  }

  /** Whether this warning must fail the test. */
  public boolean isFatal(Warning warning) {
    return (areFatal || (areFaultsFatal && !warning.isAdvice())) && !isAllowed(warning);
  }

  /** Keeps the first of each name, unless it is allowed. */
  public void add(Warning warning) {
    if (!isAllowed(warning) && found.size() < MAX_KEPT) {
      found.putIfAbsent(warning.name(), warning);
    }
  }

  /** Says what a check did not look at. That is no mistake of the machine, so it is never fatal. */
  public void note(String text) {
    notes.add(text);
  }

  /** Removes and returns those found so far. */
  public List<String> drain() {
    List<String> texts = found.values().stream().map(Warning::toString).toList();
    found.clear();
    return texts;
  }

  /** If a warning is fatal, removes all and throws their text. */
  public void maybeFail(Function<String, AssertionError> failure) {
    if (found.values().stream().anyMatch(this::isFatal)) {
      throw failure.apply(String.join("\n", drain()));
    }
  }

  /** Prints to standard error, because tests usually turn Balsa's log off. */
  public void print() {
    found.values().forEach(warning -> System.err.println("Balsa warning: " + warning));
    notes.forEach(note -> System.err.println("Balsa note: " + note));
    notes.clear();
  }

  /** Whether the user expects that some drawn rows refuse the raise to this version. */
  public boolean allowsRefusal(int version) {
    return allowed.contains(refusalName(version));
  }

  /** A further line for a refusal that is not allowed. */
  public static String refusalAdvice(int version) {
    return "\nIf your real rows cannot be like these, add .allow(\"" + refusalName(version) + "\")";
  }

  private static String refusalName(int version) {
    return "the migration to version " + version + " is refused";
  }
}
