// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.pcollections.HashTreePSet;
import org.pcollections.OrderedPSet;
import org.pcollections.PSet;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/** The twin with a state of persistent collections, which {@code state()} does not copy. */
class PersistentTwinTest {
  record State(
      TreePMap<Integer, PVector<String>> byLength,
      OrderedPSet<String> ordered,
      PSet<String> hashed) {}

  static class Words extends TypedStateMachine<String, Long, State> {
    State state = new State(TreePMap.empty(), OrderedPSet.empty(), HashTreePSet.empty());

    Words() {
      super(Codec.STRING, Codec.LONG, Codec.of(State.class));
    }

    @Override
    protected Long apply(String word, long index) {
      PVector<String> similar = state.byLength().getOrDefault(word.length(), TreePVector.empty());
      state =
          new State(
              state.byLength().plus(word.length(), similar.plus(word)),
              state.ordered().plus(word),
              state.hashed().plus(word));
      return (long) similar.size();
    }

    @Override
    protected State state() {
      return state;
    }

    @Override
    protected void restoreState(State restored) {
      state = restored;
    }
  }

  private static State run(Supplier<Words> machines) {
    try (var test = TestMachine.startWithTwin(Codec.STRING, machines)) {
      // "BB" and "Aa" have one hash code, so a restore may change their order in the hashed set.
      List.of("pear", "BB", "Aa").forEach(test::apply);
      test.snapshot();
      test.restart();
      test.apply("fig");
      return test.read(words -> words.state);
    }
  }

  @Test
  void aCorrectMachinePasses() {
    State state = run(Words::new);
    assertThat(state.byLength()).hasToString("{2=[BB, Aa], 3=[fig], 4=[pear]}");
    assertThat(state.ordered()).containsExactly("pear", "BB", "Aa", "fig");
  }

  @Test
  void aLostInsertionOrderIsFound() {
    class Sorting extends Words {
      @Override
      protected void restoreState(State restored) {
        var sorted = OrderedPSet.from(new TreeSet<>(restored.ordered()));
        state = new State(restored.byLength(), sorted, restored.hashed());
      }
    }
    assertThatThrownBy(() -> run(Sorting::new))
        .hasMessageContainingAll("an order is lost", "state.ordered");
  }
}
