// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.remote.Protocol;
import org.jspecify.annotations.NullMarked;
import org.pcollections.TreePMap;

/** The service: counters in a persistent map, so that a snapshot copies nothing. */
@NullMarked
final class Counters extends TypedStateMachine<Counters.Command, Long, Counters.State> {
  sealed interface Command {}

  /** Creates the keys in a range, and returns the number of keys. */
  record Fill(long from, long to) implements Command {}

  /** Increments a key, and returns its new value. */
  record Increment(long key) implements Command {}

  /** Increments a key, and returns how many such commands were applied before. */
  record Produce(long key) implements Command {}

  sealed interface Query {}

  record Value(long key) implements Query {}

  record Size() implements Query {}

  record Sum() implements Query {}

  record State(TreePMap<Long, Long> values, long produced) {}

  static final Protocol<Command, Long, Query, Long> PROTOCOL =
      Protocol.of(Command.class, Long.class, Query.class, Long.class);

  private TreePMap<Long, Long> values = TreePMap.empty();
  private long produced;

  Counters() {
    super(PROTOCOL.commands(), PROTOCOL.results(), Codec.of(State.class));
  }

  @Override
  protected Long apply(Command command, long index) {
    if (command instanceof Increment increment) {
      return increment(increment.key());
    }
    if (command instanceof Produce produce) {
      increment(produce.key());
      return produced++;
    }
    Fill fill = (Fill) command;
    for (long key = fill.from(); key < fill.to(); key++) {
      values = values.plus(key, 0L);
    }
    return (long) values.size();
  }

  private long increment(long key) {
    long value = values.getOrDefault(key, 0L) + 1;
    values = values.plus(key, value);
    return value;
  }

  long answer(Query query) {
    if (query instanceof Value value) {
      return values.getOrDefault(value.key(), 0L);
    }
    return query instanceof Size
        ? values.size()
        : values.values().stream().mapToLong(Long::longValue).sum();
  }

  @Override
  protected State state() {
    return new State(values, produced);
  }

  @Override
  protected void restoreState(State state) {
    values = state.values();
    produced = state.produced();
  }
}
