// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.node.machine.EntrySkipper;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.spi.SkipId;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.WalException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** One stored command as a batch whose result no caller awaits. */
@NullMarked
public final class CommandReplay<R> implements StateMachine.Batch<R> {
  private static final byte[] MARKER =
      "\0balsa durable marker 1\0".getBytes(StandardCharsets.UTF_8);

  private static final int MARKER_BYTES = MARKER.length + Long.BYTES;

  private final long index;
  private final byte[] command;

  private CommandReplay(long index, byte[] command) {
    this.index = index;
    this.command = command;
  }

  /** A log's commands, which can be read more than once. */
  public interface Commands {
    /** Passes on each one with its index, in order. */
    void forEach(BiConsumer<Long, byte[]> sink) throws IOException;
  }

  /** Applies the commands, except for those that an operator has skipped. */
  public static <R> void apply(StateMachine<R> machine, Commands commands) throws IOException {
    EntrySkipper skipper = HostedMachine.find(machine).map(HostedMachine::skipper).orElse(null);
    Map<Long, SkipId> skipped = new TreeMap<>();
    if (skipper != null) {
      // A decision lies behind its entry.
      commands.forEach(
          (index, command) -> {
            SkipId decided = skipper.decisionIn(command);
            if (decided != null) {
              skipped.put(decided.index(), decided);
            }
          });
    }
    commands.forEach(
        (index, command) -> {
          SkipId id = skipped.get(index);
          byte[] entry = skipper == null || id == null ? command : skipper.replacement(id, command);
          machine.apply(new CommandReplay<>(index, entry));
        });
  }

  /**
   * If a snapshot is only the marker of a durable state machine, the index that its database must
   * have reached; otherwise -1. Leaves the stream, which must support marks, where it was.
   */
  public static long markedIndex(InputStream snapshot) throws IOException {
    snapshot.mark(MARKER_BYTES + 1);
    byte[] bytes = snapshot.readNBytes(MARKER_BYTES + 1);
    snapshot.reset();
    return bytes.length == MARKER_BYTES
            && Arrays.equals(bytes, 0, MARKER.length, MARKER, 0, MARKER.length)
        ? ByteBuffer.wrap(bytes).getLong(MARKER.length)
        : -1;
  }

  /** Refuses a marker, which a state machine might restore as an empty state. */
  public static void restore(long group, InputStream snapshot, StateMachine<?> machine)
      throws IOException {
    if (markedIndex(snapshot) >= 0) {
      throw new WalException(
          "the state of group "
              + group
              + " is in the database of its durable state machine; open a copy of that, and use"
              + " LogBackup.applyAfter");
    }
    machine.restore(snapshot);
  }

  @Override
  public int size() {
    return 1;
  }

  @Override
  public long index(int position) {
    return index;
  }

  @Override
  public byte[] command(int position) {
    return command.clone();
  }

  @Override
  public boolean isAwaited(int position) {
    return false;
  }

  @Override
  public void result(int position, R result) {}
}
