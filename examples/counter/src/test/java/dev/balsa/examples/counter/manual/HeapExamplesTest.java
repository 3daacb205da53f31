// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs the first machine of docs/3-build/typed-commands.md. */
class HeapExamplesTest {
  sealed interface Command {}

  record Add(String queue, String job) implements Command {}

  record Take(String queue) implements Command {}

  record State(Map<String, Deque<String>> queues) {}

  static class Queues extends TypedStateMachine<Command, String, State> {
    private Map<String, Deque<String>> queues = new LinkedHashMap<>();

    Queues() {
      super(Codec.of(Command.class), Codec.STRING, Codec.of(State.class));
    }

    @Override
    protected String apply(Command command, long index) {
      if (command instanceof Add add) {
        queues.computeIfAbsent(add.queue(), name -> new ArrayDeque<>()).add(add.job());
        return add.job();
      }
      Deque<String> jobs = queues.get(((Take) command).queue());
      return jobs == null ? null : jobs.poll();
    }

    @Override
    protected State state() {
      Map<String, Deque<String>> copy = new LinkedHashMap<>();
      queues.forEach((name, jobs) -> copy.put(name, new ArrayDeque<>(jobs)));
      return new State(copy);
    }

    @Override
    protected void restoreState(State state) {
      queues = state.queues();
    }
  }

  @Test
  void jobsKeepTheirOrderOverARestart() {
    try (var queues = TestMachine.startWithTwin(Codec.of(Command.class), Queues::new)) {
      queues.apply(new Add("mail", "welcome"));
      queues.apply(new Add("mail", "invoice"));
      queues.snapshot();
      queues.restart();
      queues.apply(new Add("mail", "goodbye"));
      assertThat(queues.apply(new Take("mail"))).isEqualTo("welcome");
      assertThat(queues.apply(new Take("mail"))).isEqualTo("invoice");
      assertThat(queues.apply(new Take("other"))).isNull();
    }
  }
}
