// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom.example;

import dev.balsa.raft.maelstrom.MaelstromNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedStateMachine;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** A typed state machine under the {@code lin-kv} workload: {@code maelstrom-node --typed}. */
@NullMarked
final class LinKv {
  private LinKv() {}

  sealed interface Command {}

  record Write(int key, int value) implements Command {}

  record Cas(int key, int from, int to) implements Command {}

  record State(Map<Integer, Integer> values) {}

  static class Registers extends TypedStateMachine<Command, Long, State> {
    private Map<Integer, Integer> values = new TreeMap<>();

    Registers() {
      super(Codec.of(Command.class), Codec.LONG, Codec.of(State.class));
      requireEqualState();
    }

    int get(int key) {
      return Optional.ofNullable(values.get(key))
          .orElseThrow(() -> RejectedException.of("missing", "no key " + key));
    }

    @Override
    protected Long apply(Command command, long index) {
      if (command instanceof Write write) {
        values.put(write.key(), write.value());
      } else if (command instanceof Cas cas && !values.replace(cas.key(), cas.from(), cas.to())) {
        throw RejectedException.of("mismatch", "the value is " + get(cas.key()));
      }
      return index;
    }

    @Override
    protected State state() {
      return new State(new TreeMap<>(values));
    }

    @Override
    protected void restoreState(State state) {
      values = new TreeMap<>(state.values());
    }
  }

  public static void main(String[] args) {
    MaelstromNode.of(new Registers())
        .command("write", Write.class)
        .command("cas", Cas.class)
        .query("read", (machine, json) -> Map.of("value", machine.get(json.get("key").asInt())))
        .error("missing", 20)
        .error("mismatch", 22)
        .run();
  }
}
