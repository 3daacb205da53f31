// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * One version of a sharded service, for a {@link ShardedSimulation}: its state machine, its
 * workload and its model.
 *
 * <p><b>Threads.</b> Called by the one thread of the simulation.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results; immutable
 * @param <M> the type of the state machines, in memory or durable
 */
@NullMarked
public interface ShardedService<C, R, M extends TypedMachine<C, R>> {
  /**
   * What the model sees of one operation.
   *
   * @param <C> the type of the commands
   * @param command the client's command
   * @param now the replicated time at which it ran; the epoch unless the machine is {@code Timed}
   * @param version the shard's application version at that point
   */
  record Input<C>(C command, Instant now, int version) {}

  /** The codec of the commands. */
  Codec<C> commands();

  /**
   * A new state machine for a shard. One that is {@link AutoCloseable} is closed once, perhaps
   * without having been opened.
   */
  M machine(long shard);

  /** A client's next command for a shard. Take every random choice from {@code chance}. */
  C command(Chance chance, long shard);

  /**
   * The query that answers this command by a linearizable read. By default there is none, and the
   * command is proposed with an idempotency key. If the read's time has passed a deadline whose
   * {@code onTime} has not run yet, the answer may also be the model's just before that deadline.
   */
  default Optional<Function<M, R>> query(C command) {
    return Optional.empty();
  }

  /**
   * The specification of one shard. Each step first handles the deadlines up to {@link Input#now}.
   * Return a {@link RejectingModel} if the state machine rejects commands. Any other model does not
   * see rejected commands, which count in {@link SimulationReport#uncheckedRejections}.
   */
  Model<?, Input<C>, R> model();

  /**
   * The state as text, without the applied index. Replicas that run the same version must give
   * equal text at equal indexes.
   */
  String describeState(M machine);

  /**
   * Throws if the state is wrong. Called after each batch, restore and restart, but not while a
   * kept release runs.
   */
  default void checkInvariants(M machine) {}
}
