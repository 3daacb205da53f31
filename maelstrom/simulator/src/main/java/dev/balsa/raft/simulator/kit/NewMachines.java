// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Refuses a machine that has run before: it would apply the log on top of its old state. */
@NullMarked
final class NewMachines {
  private final Set<Object> used = Collections.newSetFromMap(new IdentityHashMap<>());

  <M> M take(Supplier<? extends M> machines) {
    M machine = Objects.requireNonNull(machines.get(), "the supplier of machines returned null");
    if (!used.add(machine)) {
      throw new IllegalArgumentException(
          "the supplier returned the same %s twice; each start needs a new machine"
              .formatted(machine.getClass().getName()));
    }
    return machine;
  }
}
