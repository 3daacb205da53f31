// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets derived codecs know that they write or read the state of a snapshot. Commands and results
 * need canonical bytes and must not change. A state needs its order back, and will be changed.
 *
 * <p><b>Threads.</b> The mode is per thread, so that it reaches a derived codec through any codec
 * or state machine that a user wraps around it.
 */
@NullMarked
public final class SnapshotMode {
  private static final ThreadLocal<SnapshotMode> CURRENT =
      ThreadLocal.withInitial(SnapshotMode::new);

  /** Null unless a snapshot is being written. */
  private @Nullable Set<String> dropped;

  private boolean ignoresOrder;
  private boolean isRestoring;

  private SnapshotMode() {}

  /** Decodes a state. */
  public interface Reader<S> {
    S read() throws IOException;
  }

  /** Writes a snapshot, and returns the components whose values its version has left out. */
  public static Set<String> write(Snapshot snapshot, OutputStream out) throws IOException {
    SnapshotMode mode = CURRENT.get();
    Set<String> outer = mode.dropped;
    Set<String> dropped = outer == null ? new TreeSet<>() : outer;
    mode.dropped = dropped;
    try {
      snapshot.writeTo(out);
      return dropped;
    } finally {
      mode.dropped = outer;
    }
  }

  /**
   * Writes a snapshot for comparing replicas, with each plain {@code Map} and {@code Set} sorted. A
   * correct machine may hold a {@code HashMap} before a restore and a linked map after it.
   */
  public static void writeSorted(Snapshot snapshot, OutputStream out) throws IOException {
    SnapshotMode mode = CURRENT.get();
    boolean outer = mode.ignoresOrder;
    mode.ignoresOrder = true;
    try {
      snapshot.writeTo(out);
    } finally {
      mode.ignoresOrder = outer;
    }
  }

  /** Reads a state whose collections are modifiable. */
  public static <S> S read(Reader<S> state) throws IOException {
    SnapshotMode mode = CURRENT.get();
    boolean outer = mode.isRestoring;
    mode.isRestoring = true;
    try {
      return state.read();
    } finally {
      mode.isRestoring = outer;
    }
  }

  public static boolean isWriting() {
    return CURRENT.get().dropped != null;
  }

  /** Whether a plain {@code Map} or {@code Set} that has an order is written in that order. */
  public static boolean keepsOrder() {
    return isWriting() && !CURRENT.get().ignoresOrder;
  }

  public static boolean isRestoring() {
    return CURRENT.get().isRestoring;
  }

  /** Records a component, such as {@code State.payments}, whose value is left out. */
  public static void onDropped(String component) {
    Set<String> dropped = CURRENT.get().dropped;
    if (dropped != null) {
      dropped.add(component);
    }
  }
}
