// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.spi.StateMachine;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * An in-memory state machine with typed commands, results and state. Its snapshots include the
 * client sessions. It cannot read the log or snapshots of an untyped state machine.
 *
 * <p><b>Threads.</b> As {@link StateMachine}: one call at a time.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <S> the type of the state in a snapshot
 */
@NullMarked
public abstract class TypedStateMachine<C, R, S> extends TypedMachine<C, R> {
  private static final int VERSION = 1;

  private final Codec<S> states;

  /** Takes the codecs of the commands, the results and the state. */
  protected TypedStateMachine(Codec<C> commands, Codec<R> results, Codec<S> states) {
    super(commands, results, DerivedCodecs.shapeOf(states));
    this.states = Objects.requireNonNull(states, "states");
  }

  /**
   * The current state, as an immutable value or a copy: another thread encodes it while further
   * commands are applied.
   */
  protected abstract S state();

  /** Replaces the whole state, at a start or when this member lags too far behind. */
  protected abstract void restoreState(S state);

  @Override
  final void endBatch(long lastIndex) {
    table.rows.discardChanges();
  }

  @Override
  public final Snapshot snapshot() {
    Map<byte[], byte[]> rows = table.rows.copy();
    S state = state();
    int version = control.appliedVersion;
    return stream -> {
      DataOutputStream out = new DataOutputStream(new BufferedOutputStream(stream));
      out.writeByte(VERSION);
      out.writeInt(rows.size());
      for (Map.Entry<byte[], byte[]> row : rows.entrySet()) {
        Encoding.writeBytes(row.getKey(), out);
        Encoding.writeBytes(row.getValue(), out);
      }
      // Members that run older code may receive this snapshot.
      int previous = Encoding.swapVersion(version);
      try {
        states.write(state, out);
      } finally {
        Encoding.swapVersion(previous);
      }
      out.flush();
    };
  }

  @Override
  public final void restore(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(stream));
    SessionRows rows = readSessions(in);
    control.load(rows);
    control.settings.onState();
    S state = states.read(in);
    Encoding.requireEnd(in);
    restoreState(state);
    table.restore(rows);
    control.publish();
  }

  /** Reads a snapshot up to the start of the state. */
  static SessionRows readSessions(DataInputStream in) throws IOException {
    Encoding.requireVersion("the snapshot", in.readUnsignedByte(), VERSION);
    NavigableMap<byte[], byte[]> stored = SessionRows.newMap();
    for (int left = Encoding.readCount(in); left > 0; left--) {
      stored.put(Encoding.readBytes(in), Encoding.readBytes(in));
    }
    return SessionRows.load(stored);
  }
}
