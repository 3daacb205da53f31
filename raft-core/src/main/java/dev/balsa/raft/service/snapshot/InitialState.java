// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that a typed machine on the heap had when it was new. Restoring it frees the old state
 * before a large snapshot is decoded, so that the heap need not hold both. That only saves memory,
 * so a failure here is ignored.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
public final class InitialState<S> {
  private static final Logger LOG = LoggerFactory.getLogger(InitialState.class);
  private static final int MAX_BYTES = 1 << 20;

  /** A snapshot is large from this fraction of the heap: its objects can take 16 times as much. */
  private static final int HEAP_FRACTION = 32;

  private final Decoder<S> states;
  private boolean hasChanged;
  private byte @Nullable [] encoded;

  /** Reads a state, as its codec does. */
  public interface Decoder<S> {
    S read(DataInputStream in) throws IOException;
  }

  public InitialState(Decoder<S> states) {
    this.states = states;
  }

  /** Whether the machine has applied or restored anything. */
  public boolean hasChanged() {
    return hasChanged;
  }

  /** Called before the state changes. Keeps it the first time, unless the view is null. */
  public void beforeChange(Supplier<@Nullable Snapshot> views) {
    if (hasChanged) {
      return;
    }
    hasChanged = true;
    try {
      Snapshot view = views.get();
      if (view != null) {
        BoundedBytes out = new BoundedBytes();
        view.writeTo(out);
        encoded = out.bytes.toByteArray();
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("the initial state is not kept", e);
    }
  }

  /** A copy of the initial state; null if it was not kept. */
  public @Nullable S decode() throws IOException {
    return encoded == null ? null : decode(encoded);
  }

  private S decode(byte[] bytes) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    return SnapshotMode.read(() -> states.read(in));
  }

  /** Passes the initial state to {@code restore} if a snapshot of this size is large. */
  public void maybeRestore(long snapshotBytes, Consumer<S> restore) {
    byte[] bytes = encoded;
    if (bytes == null || snapshotBytes < Runtime.getRuntime().maxMemory() / HEAP_FRACTION) {
      return;
    }
    try {
      restore.accept(decode(bytes));
    } catch (IOException | RuntimeException e) {
      LOG.debug("the old state stays on the heap while a snapshot is read", e);
    }
  }

  private static final class BoundedBytes extends OutputStream {
    final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] data, int offset, int length) throws IOException {
      if (length > MAX_BYTES - bytes.size()) {
        throw new IOException("the state has over " + MAX_BYTES + " bytes");
      }
      bytes.write(data, offset, length);
    }
  }
}
