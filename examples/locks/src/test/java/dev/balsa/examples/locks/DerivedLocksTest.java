// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.TypedSimulation;
import java.time.Instant;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Gives the same injected bugs to derived commands and to the tutorial's generator. */
@Tag("slow")
class DerivedLocksTest {
  private static TypedSimulation<?, ?, Locks> derived(Supplier<Locks> machines) {
    return withChecks(Simulation.of(machines, Locks.PROTOCOL.commands()));
  }

  private static TypedSimulation<?, ?, Locks> written(Supplier<Locks> machines) {
    return withChecks(Simulation.of(machines, Locks.PROTOCOL.commands(), LocksTest::anyCommand));
  }

  private static TypedSimulation<?, ?, Locks> withChecks(TypedSimulation<?, ?, Locks> simulation) {
    return simulation
        .queries(Locks::holder, Locks.PROTOCOL.queries())
        .invariant("no ticket outlives its lease", new TestingPagesTest()::hasOnlyLiveTickets)
        .failOnWarnings()
        .seeds(2);
  }

  private static void assertBothFind(Supplier<Locks> machines, String symptom) {
    assertThatThrownBy(derived(machines)::check).hasMessageContaining(symptom);
    assertThatThrownBy(written(machines)::check).hasMessageContaining(symptom);
  }

  @Test
  void bothFindALeaseThatEndsTooLate() {
    class Late extends Locks {
      @Override
      public void onTime(Instant now) {
        super.onTime(now.minusMillis(1));
      }
    }
    assertBothFind(Late::new, "no ticket outlives its lease");
  }

  @Test
  void bothFindASnapshotThatReordersTheQueue() {
    class Sorting extends Locks {
      @Override
      protected State state() {
        return new State(new TreeMap<>(super.state().tickets()));
      }
    }
    assertBothFind(Sorting::new, "an order is lost");
  }

  @Test
  void bothFindAnIndexThatKeepsAnExpiredOwner() {
    class Indexed extends Locks {
      private Set<String> owners = new TreeSet<>();

      @Override
      protected Long apply(Command command, long index) {
        if (command instanceof Acquire acquire && owners.contains(acquire.owner())) {
          throw RejectedException.of("duplicate", "use a new owner");
        }
        Long token = super.apply(command, index);
        if (command instanceof Acquire acquire) {
          owners.add(acquire.owner());
        } else if (command instanceof Release release) {
          owners.remove(release.owner());
        }
        return token;
      }

      @Override
      protected void restoreState(State state) {
        super.restoreState(state);
        owners = new TreeSet<>(state.tickets().keySet());
      }
    }
    assertBothFind(Indexed::new, "apply or onTime has left owners inconsistent");
  }
}
