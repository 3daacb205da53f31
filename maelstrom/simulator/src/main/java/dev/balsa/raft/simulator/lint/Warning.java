// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A likely mistake in a user's machine or test.
 *
 * @param name identifies it, such as "Locks.apply calls Instant.now"
 * @param detail the facts and the remedy
 * @param aliases wider names that allow it too, such as "Instant.now"
 * @param isAdvice false if replicas can differ, or a migration loses values
 */
@NullMarked
public record Warning(String name, String detail, List<String> aliases, boolean isAdvice) {
  public Warning(String name, String detail) {
    this(name, detail, List.of(), true);
  }

  /** One that fails a simulation unless it is allowed. */
  public static Warning ofFault(String name, String detail, String... aliases) {
    return new Warning(name, detail, List.of(aliases), false);
  }

  @Override
  public String toString() {
    return "%s\n%s  If this is intended, add .allow(\"%1$s\")".formatted(name, detail.indent(2));
  }
}
