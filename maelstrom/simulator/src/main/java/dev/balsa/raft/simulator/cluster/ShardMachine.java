// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** A shard's state machine in memory. */
@NullMarked
final class ShardMachine extends TypedStateMachine<Long, Long, byte[]> {
  /** Ignores padding, so that a scenario can propose a large entry. */
  static final Codec<Long> COMMANDS =
      Codec.of(
          Codec.LONG::write,
          in -> {
            long command = Codec.LONG.read(in);
            in.skipNBytes(in.available());
            return command;
          });

  private final ShardState state;
  private final int paddingBytes;

  /** Snapshots are padded, so that their transfer takes several steps. */
  ShardMachine(ShardState state, int paddingBytes) {
    super(COMMANDS, Codec.LONG, Codec.BYTES);
    this.state = state;
    this.paddingBytes = paddingBytes;
  }

  @Override
  protected Long apply(Long command, long index) {
    return state.apply(command, index);
  }

  @Override
  protected byte[] state() {
    return Arrays.copyOf(state.encode(), ShardState.BYTES + paddingBytes);
  }

  @Override
  protected void restoreState(byte[] bytes) {
    state.restore(bytes);
  }
}
