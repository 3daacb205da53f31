// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.service.Flawed;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;

/** One version of the user's service. Commands pass between versions as bytes. */
@NullMarked
public record Release<C, R, M extends TypedMachine<C, R>>(
    int version,
    Codec<C> codec,
    LongFunction<M> machines,
    Generator<C> workload,
    Function<C, Optional<Function<M, R>>> queries,
    Function<M, String> checkedState) {
  /** Draws the clients' commands. */
  public interface Generator<C> {
    C next(SeededRandom random, long shard);
  }

  /** The version that this unused machine supports. Closes it. */
  public static int versionOf(TypedMachine<?, ?> machine) {
    int version = TypedControl.find(machine).orElseThrow().supportedVersion();
    close(machine);
    return version;
  }

  static void close(TypedMachine<?, ?> machine) {
    if (machine instanceof AutoCloseable closeable) {
      try {
        closeable.close();
      } catch (Exception e) {
        throw new IllegalStateException("the state machine's close() threw", e);
      }
    }
  }

  /** The next release of a built-in service, with a migration to this version. */
  Release<C, R, M> withMigration(int next, boolean isRefused) {
    LongFunction<M> migrating =
        shard -> {
          M machine = machines.apply(shard);
          ((Flawed) machine).flaws().migrateTo(next, isRefused);
          return machine;
        };
    return new Release<>(next, codec, migrating, workload, queries, checkedState);
  }

  byte[] draw(SeededRandom random, long shard) {
    return codec.encode(workload.next(random, shard));
  }
}
