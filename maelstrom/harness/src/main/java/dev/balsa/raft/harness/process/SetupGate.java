// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.process;

import dev.balsa.raft.harness.network.Envelope;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Delays messages to a restarted node until it has acknowledged the workload's setup. A node that
 * got a broadcast before its topology would acknowledge the value, and forward it to no neighbor.
 *
 * <p><b>Threads.</b> Safe for any thread.
 */
@NullMarked
final class SetupGate implements Consumer<Envelope> {
  private final Consumer<Envelope> node;
  private List<Envelope> held = new ArrayList<>();
  private Predicate<Envelope> passes;

  SetupGate(Consumer<Envelope> node, Predicate<Envelope> passes) {
    this.node = node;
    this.passes = passes;
  }

  @Override
  public synchronized void accept(Envelope message) {
    if (passes.test(message)) {
      node.accept(message);
    } else {
      held.add(message);
    }
  }

  /** Delivers these messages too, beginning with those that are held. */
  synchronized void admit(Predicate<Envelope> further) {
    passes = passes.or(further);
    List<Envelope> earlier = held;
    held = new ArrayList<>();
    earlier.forEach(this);
  }
}
