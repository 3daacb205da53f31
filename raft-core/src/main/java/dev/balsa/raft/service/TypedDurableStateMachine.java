// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DurableStateMachine} with typed commands and client sessions.
 *
 * <p>For each batch, {@link #apply(Object, long)}, {@link #putSessionRow} and {@link
 * #deleteSessionRow} add to one pending write, which {@link #commit} then stores atomically. {@code
 * apply} must see the pending changes of earlier commands, and {@code close} must discard them.
 * Session rows are opaque: keep them apart from your own keys, for example in a column family.
 *
 * <p><b>Threads.</b> As {@link DurableStateMachine}: one call at a time.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
public abstract class TypedDurableStateMachine<C, R> extends TypedMachine<C, R>
    implements DurableStateMachine<Applied<R>> {
  /** Takes the codecs of the commands and the results. */
  protected TypedDurableStateMachine(Codec<C> commands, Codec<R> results) {
    super(commands, results);
  }

  /** As {@link DurableStateMachine#open}: returns the stored index, 0 for a new database. */
  protected abstract long openDatabase(MachineContext context) throws Exception;

  /** As {@link DurableStateMachine#install}. The checkpoint's session rows replace the old ones. */
  protected abstract void installDatabase(Path directory, long index) throws Exception;

  /** Adds a session row to the pending write. The arrays may be kept, but not changed. */
  protected abstract void putSessionRow(byte[] key, byte[] value) throws Exception;

  /** Adds the deletion of a session row, which may not exist, to the pending write. */
  protected abstract void deleteSessionRow(byte[] key) throws Exception;

  /** Passes the key and value of every committed session row to {@code rows}, in any order. */
  protected abstract void readSessionRows(BiConsumer<byte[], byte[]> rows) throws Exception;

  /** Stores the pending write and {@code index} in one atomic write, which need not be synced. */
  protected abstract void commit(long index) throws Exception;

  /**
   * As {@link DurableStateMachine#importSnapshot}, for a service that migrates from a {@link
   * TypedStateMachine}. The default refuses, and changes nothing.
   *
   * @param state to be read with the old machine's state codec
   * @param sessionRows replace the stored ones, before {@code index} is stored
   */
  protected void importDatabase(DataInputStream state, Map<byte[], byte[]> sessionRows, long index)
      throws Exception {
    throw new IOException(
        "the snapshot at index %s was written by an in-memory state machine; run the same kind on every member, or override importDatabase to migrate"
            .formatted(index));
  }

  @Override
  public final void importSnapshot(InputStream snapshot, long index) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(snapshot));
    SessionRows imported = TypedStateMachine.readSessions(in);
    try {
      control.load(imported);
      control.settings.onState();
      importDatabase(in, imported.copy(), index);
      table.restore(imported);
      control.publish();
      requireStored();
    } catch (Exception e) {
      throw asIoException(e);
    }
  }

  @Override
  public final long open(MachineContext context) throws IOException {
    try {
      long index = openDatabase(context);
      if (index > 0) {
        control.settings.onState();
      }
      loadStoredRows();
      return index;
    } catch (Exception e) {
      throw asIoException(e);
    }
  }

  /**
   * As {@link DurableStateMachine#reopenAfterFailure}: returns the stored index. The default
   * refuses.
   */
  protected long reopenDatabaseAfterFailure() throws Exception {
    return DurableStateMachine.super.reopenAfterFailure();
  }

  @Override
  public long reopenAfterFailure() throws IOException {
    try {
      long index = reopenDatabaseAfterFailure();
      loadStoredRows();
      return index;
    } catch (Exception e) {
      throw asIoException(e);
    }
  }

  @Override
  public final void install(Path directory, long index) throws IOException {
    try {
      installDatabase(directory, index);
      control.settings.onState();
      loadStoredRows();
    } catch (Exception e) {
      throw asIoException(e);
    }
  }

  @Override
  final void endBatch(long lastIndex) throws Exception {
    boolean hadRows = table.rows.storedHeader() != null;
    Map<byte[], byte @Nullable []> changes = table.rows.takeChanges();
    for (Map.Entry<byte[], byte @Nullable []> change : changes.entrySet()) {
      byte[] value = change.getValue();
      if (value == null) {
        deleteSessionRow(change.getKey());
      } else {
        putSessionRow(change.getKey(), value);
      }
    }
    commit(lastIndex);
    // A table that is never stored would look like a new one at the next start, and retries would
    // run twice. So the first write is read back.
    if (!hadRows && !changes.isEmpty()) {
      requireStored();
    }
  }

  private void loadStoredRows() throws Exception {
    table.restore(storedRows());
    control.load(table.rows);
    control.publish();
  }

  private void requireStored() throws Exception {
    if (!Arrays.equals(storedRows().storedHeader(), table.rows.storedHeader())) {
      throw SessionRows.corrupt("the rows that were just committed cannot be read back");
    }
  }

  private SessionRows storedRows() throws Exception {
    NavigableMap<byte[], byte[]> stored = SessionRows.newMap();
    readSessionRows((key, value) -> stored.put(key.clone(), value.clone()));
    return SessionRows.load(stored);
  }

  private static IOException asIoException(Exception e) {
    return e instanceof IOException io ? io : new IOException(e);
  }
}
