// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** The state machine: the set of applied commands, each of which is a number that is used once. */
@NullMarked
final class Journal implements StateMachine<Integer> {
  private final BiConsumer<Long, Integer> onApplied;
  private BitSet commands = new BitSet();

  /** {@code onApplied} receives the index and the command. */
  Journal(BiConsumer<Long, Integer> onApplied) {
    this.onApplied = onApplied;
  }

  static byte[] encode(int command) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(command).array();
  }

  static int decode(byte[] command) {
    return ByteBuffer.wrap(command).getInt();
  }

  BitSet commands() {
    return (BitSet) commands.clone();
  }

  @Override
  public void apply(Batch<Integer> batch) {
    for (int i = 0; i < batch.size(); i++) {
      int command = decode(batch.command(i));
      commands.set(command);
      onApplied.accept(batch.index(i), command);
      batch.result(i, command);
    }
  }

  @Override
  public Snapshot snapshot() {
    byte[] state = commands.toByteArray();
    return out -> out.write(state);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    commands = BitSet.valueOf(in.readAllBytes());
  }
}
