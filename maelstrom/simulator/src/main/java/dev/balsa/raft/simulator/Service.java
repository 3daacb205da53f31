// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.spi.StateMachine;

/**
 * A user's replicated service, as it is simulated: its state machine, what its clients ask, and
 * what they should be told.
 *
 * <pre>{@code
 * final class CounterService implements Service<Counter, Long, Long, Long> {
 *   public Counter machine() {
 *     return new Counter();
 *   }
 *
 *   public Call<Counter, Long, Long, Long> call(Chance chance, long client, long sequence) {
 *     long amount = chance.between(0, 9);
 *     return amount == 0
 *         ? Call.read(amount, Counter::value)
 *         : Call.command(amount, Counter.add(amount), sum -> sum);
 *   }
 *
 *   public Model<Long, Long, Long> model() {
 *     return Model.of(0L, (sum, amount) -> new Model.Step<>(sum + amount, sum + amount));
 *   }
 * }
 * }</pre>
 *
 * <p><b>Threads.</b> Called by the one thread of the simulation.
 *
 * @param <M> the state machine
 * @param <R> the results of its commands
 * @param <I> what clients ask for, in the model's words; with {@code equals} and {@code hashCode}
 * @param <O> what they are told, in the model's words; immutable
 */
public interface Service<M extends StateMachine<R>, R, I, O> {
  /**
   * A new state machine, at each start of a member. One that is {@link AutoCloseable} is closed
   * exactly once: when its member crashes or stops, or the seed ends. A durable one is given a real
   * directory that survives crashes.
   */
  M machine();

  /**
   * A client's next call.
   *
   * @param chance the client's own; to be used for every choice
   * @param client the client's number, from 1. A client has one {@linkplain Call#retried retried}
   *     call open at a time, so such calls also come from extra clients with higher numbers
   * @param sequence the call's number with this client, from 1
   */
  Call<M, R, I, O> call(Chance chance, long client, long sequence);

  /**
   * What clients should be told. Return a {@link RejectingModel} if the state machine rejects
   * commands. With any other model, a rejection passes only where its step changes nothing, and
   * counts in {@link SimulationReport#uncheckedRejections}.
   */
  Model<?, I, O> model();

  /**
   * The state as text, preferably one fact a line, or null (the default). Unless there is a {@link
   * #stateDigest}, members are compared by it instead of by their snapshots, so equal states must
   * give equal text. A report shows the lines that differ. A durable state machine needs this or a
   * digest; leave out its applied index, which may differ between equal states.
   */
  default String describeState(M machine) {
    return null;
  }

  /** Bytes by which members are compared, equal for equal states, or null (the default). */
  default byte[] stateDigest(M machine) {
    return null;
  }

  /**
   * A log entry's command as traces print it. By default its text, or else hex; long ones are cut
   * off.
   */
  default String describeCommand(byte[] command) {
    return Payloads.describe(command);
  }

  /**
   * Throws an exception or an {@link AssertionError} if the state is wrong. Called after each
   * batch, restore and restart, but not while a kept release runs.
   */
  default void checkInvariants(M machine) {}

  /**
   * Called at each start of a member, to start what runs beside the state machine, such as a
   * leader-only job. Take timers from {@link dev.balsa.raft.node.RaftNode#after}. Commands proposed
   * here are not in the history, so they must not change what the {@link #model} predicts; check
   * them with {@link #checkInvariants}.
   *
   * @return receives this run's {@code onLeaderReady} and {@code onLeaderLost}, and no other
   *     callback
   */
  default NodeListener onStart(Replica<M, R> replica) {
    return NodeListener.NONE;
  }
}
