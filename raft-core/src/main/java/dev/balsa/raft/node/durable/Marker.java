// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The payload that the snapshot store holds in place of a durable state machine's state.
 *
 * @param machineIndex the lowest index at which the database has the state of the snapshot. Below
 *     the snapshot's index if only entries of Raft itself lie between
 */
@NullMarked
public record Marker(long machineIndex) implements StateMachine.Snapshot {
  /** The feature level from which a group's snapshots may be markers. */
  public static final int FEATURE_LEVEL = 1;

  private static final byte[] MAGIC = "\0balsa durable marker 1\0".getBytes(StandardCharsets.UTF_8);
  private static final int BYTES = MAGIC.length + Long.BYTES;

  @Override
  public void writeTo(OutputStream out) throws IOException {
    out.write(bytes());
  }

  byte[] bytes() {
    return ByteBuffer.allocate(BYTES).put(MAGIC).putLong(machineIndex).array();
  }

  /** Returns null for an ordinary snapshot. */
  public static @Nullable Marker read(SnapshotStore.Source source) throws IOException {
    if (source.size() != BYTES) {
      return null;
    }
    byte[] bytes = new byte[BYTES];
    for (int done = 0; done < BYTES; ) {
      int count = source.read(done, bytes, done, BYTES - done);
      if (count <= 0) {
        throw new EOFException("the snapshot ends at byte " + done + " of " + BYTES);
      }
      done += count;
    }
    return Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length)
        ? new Marker(ByteBuffer.wrap(bytes).getLong(MAGIC.length))
        : null;
  }

  /**
   * Returns {@code source}, or closes it and throws if it is a marker: an in-memory state machine
   * might restore those bytes without complaint, and go on with an empty state.
   */
  public static SnapshotStore.@Nullable Source requireState(
      long group, SnapshotStore.@Nullable Source source) throws IOException {
    boolean isState = false;
    try {
      if (source != null && read(source) != null) {
        throw new IOException(
            "the log of group "
                + group
                + " was compacted for a DurableStateMachine, so its snapshot holds no state for an"
                + " in-memory state machine; run the durable one on every member");
      }
      isState = true;
      return source;
    } finally {
      if (!isState && source != null) {
        source.close();
      }
    }
  }
}
