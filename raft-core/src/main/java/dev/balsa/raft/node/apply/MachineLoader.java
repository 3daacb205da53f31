// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.durable.Marker;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LoadProgress;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads stored snapshots into one group's state machine.
 *
 * <p><b>Threads.</b> The one that starts the group, then its apply tasks or their slow calls.
 */
@NullMarked
final class MachineLoader {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final int MAX_INITIAL_BYTES = 1 << 20;

  private final HostContext context;
  private final long group;
  private final GroupHealth health;
  private final StateMachine<?> machine;

  /** Null if the state is in memory. */
  private final @Nullable DurableMachine durable;

  /** The size of the snapshot that was loaded last; 0 if none was. */
  long loadedBytes;

  /** The state at index 0, for which the log has no snapshot; null if it was not kept. */
  private byte @Nullable [] initialState;

  MachineLoader(
      HostContext context,
      GroupHealth health,
      StateMachine<?> machine,
      @Nullable DurableMachine durable) {
    this.durable = durable;
    this.context = context;
    this.group = health.id();
    this.health = health;
    this.machine = machine;
  }

  /** Does nothing at index 0, where every machine is empty. */
  void load(EntryId snapshot) throws IOException {
    if (snapshot.index() == 0) {
      return;
    }
    LoadProgress.begin();
    health.loading.begin("loading", snapshot.index());
    try (SnapshotStore.Source source = open(snapshot)) {
      loadedBytes = source.size();
      health.loading.totalBytes = loadedBytes;
      DurableMachine database = durable;
      Marker marker = database == null ? null : Marker.read(source);
      if (database == null) {
        restoreOnHeap(source);
      } else if (marker != null) {
        // The source of a recovery has the state already. A fetched marker has the snapshot's
        // index.
        if (marker.machineIndex() == snapshot.index()
            || database.storedIndex() < marker.machineIndex()) {
          database.replacer().install(snapshot.index());
        }
      } else {
        SnapshotInput.read(
            source, this::onRead, in -> database.replacer().importSnapshot(in, snapshot.index()));
      }
    } finally {
      LoadProgress.end();
      health.loading.end();
    }
  }

  private void onRead(long position) {
    health.loading.advanceTo(position);
    // Otherwise the diagnosis takes a long load for a hang, and advises a restart.
    health.activity().step(context.clock.nanoTime());
  }

  private void restoreOnHeap(SnapshotStore.Source source) throws IOException {
    // The error below may hit another thread first, which could not name the cause.
    if (source.size() > Runtime.getRuntime().maxMemory() / 2) {
      LOG.warn("group {}: {}", group, heapRule(source.size()));
    }
    try {
      SnapshotInput.read(source, this::onRead, machine::restore);
    } catch (OutOfMemoryError e) {
      OutOfMemoryError explained =
          new OutOfMemoryError(e.getMessage() + "; " + heapRule(source.size()));
      explained.initCause(e);
      throw explained;
    }
  }

  private static String heapRule(long snapshotBytes) {
    return ("the snapshot has %s MiB, and the heap's limit is %s MiB. Let the heap hold the state twice,"
            + " because a running member may keep its old state while it reads a snapshot: raise -Xmx."
            + " If a running member has run out of memory, a restart may be enough for now"
            + " (see docs/5-reference/state-machines.md#heap-size)")
        .formatted(snapshotBytes >> 20, Runtime.getRuntime().maxMemory() >> 20);
  }

  /** The marker that is stored for this snapshot; null if it holds a state. */
  @Nullable Marker markerOf(EntryId snapshot) throws IOException {
    try (SnapshotStore.Source source = open(snapshot)) {
      return Marker.read(source);
    }
  }

  private SnapshotStore.Source open(EntryId snapshot) throws IOException {
    SnapshotStore.Source source = context.storage.snapshots().open(group, snapshot);
    if (source == null) {
      throw CorruptDataException.missing(
          "the snapshot "
              + snapshot
              + " that the log of group "
              + group
              + " begins with is missing",
          "put the file back, or start with repair on; otherwise remove this member from the cluster and add it anew"
              + " under another id, with an empty one");
    }
    return durable == null ? Objects.requireNonNull(Marker.requireState(group, source)) : source;
  }

  /** Copies an in-memory state that has had no command, so that {@link #rollBack} can return. */
  void keepInitialState() {
    try {
      StateMachine.Snapshot view = machine.snapshot();
      try {
        BoundedBytes out = new BoundedBytes();
        view.writeTo(out);
        initialState = out.bytes.toByteArray();
      } finally {
        view.release();
      }
    } catch (IOException | RuntimeException e) {
      // A machine need not be able to store its empty state. A skip then takes a restart.
      LOG.debug("group {}: the initial state is not kept", group, e);
    }
  }

  /** Whether {@link #rollBack} has a state to return to, if the log begins at this index. */
  boolean canRollBack(long snapshotIndex) {
    return snapshotIndex > 0 || initialState != null;
  }

  /** Takes an in-memory state back to the snapshot that the log begins with. */
  void rollBack(EntryId snapshot) throws IOException {
    if (snapshot.index() > 0) {
      load(snapshot);
    } else if (initialState != null) {
      machine.restore(new ByteArrayInputStream(initialState));
    } else {
      throw new IOException(
          "there is no snapshot yet, and the initial state did not encode in "
              + MAX_INITIAL_BYTES
              + " bytes");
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
      if (length > MAX_INITIAL_BYTES - bytes.size()) {
        throw new IOException("the state has over " + MAX_INITIAL_BYTES + " bytes");
      }
      bytes.write(data, offset, length);
    }
  }
}
