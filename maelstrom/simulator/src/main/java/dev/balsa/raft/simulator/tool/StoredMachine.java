// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.simulator.service.ApplyHook;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A typed state machine on a {@link FileStore}. */
@NullMarked
abstract class StoredMachine<C> extends TypedDurableStateMachine<C, Long> implements ApplyHook {
  static final String SESSION = "session/";
  static final HexFormat HEX = HexFormat.of();
  private static final String INDEX = "index";

  /** The rows that the current batch has written. */
  final TreeMap<String, byte[]> pending = new TreeMap<>();

  Runnable afterCommand = () -> {};
  private @Nullable Path home;
  private @Nullable FileStore store;

  StoredMachine(Codec<C> commands) {
    super(commands, Codec.LONG);
  }

  final FileStore store() {
    return Objects.requireNonNull(store, "the database is not open");
  }

  @Override
  public void afterEachCommand(Runnable hook) {
    afterCommand = hook;
  }

  /** The timed machines keep a transaction open across batches, and the others commit each. */
  @Override
  protected long openTransactionBytes() {
    return this instanceof Timed ? pending.size() : super.openTransactionBytes();
  }

  final void commitPending() {
    try {
      commitOpenTransaction();
    } catch (Exception e) {
      throw new IllegalStateException("cannot commit", e);
    }
  }

  @Override
  protected long reopenDatabaseAfterFailure() {
    pending.clear();
    return storedIndex();
  }

  @Override
  protected void putSessionRow(byte[] key, byte[] value) {
    pending.put(SESSION + HEX.formatHex(key), value);
  }

  @Override
  protected void deleteSessionRow(byte[] key) {
    putSessionRow(key, FileStore.NONE);
  }

  @Override
  protected void readSessionRows(BiConsumer<byte[], byte[]> rows) {
    store()
        .rows(SESSION)
        .forEach((key, value) -> rows.accept(HEX.parseHex(key.substring(SESSION.length())), value));
  }

  @Override
  protected SessionLookup sessionLookup() {
    return new SessionLookup() {
      @Override
      public byte @Nullable [] get(byte[] key) {
        byte[] value = store().get(SESSION + HEX.formatHex(key));
        return value.length == 0 ? null : value;
      }

      @Override
      public void read(byte[] first, byte[] end, BiConsumer<byte[], byte[]> rows) {
        readSessionRows(
            (key, value) -> {
              if (Arrays.compareUnsigned(key, first) >= 0 && Arrays.compareUnsigned(key, end) < 0) {
                rows.accept(key, value);
              }
            });
      }
    };
  }

  @Override
  protected void commit(long index) throws IOException {
    pending.put(INDEX, ByteBuffer.allocate(Long.BYTES).putLong(index).array());
    writePending();
  }

  final void writePending() throws IOException {
    store().write(pending);
    pending.clear();
  }

  private long storedIndex() {
    byte[] index = store().get(INDEX);
    return index.length == 0 ? 0 : ByteBuffer.wrap(index).getLong();
  }

  @Override
  protected long openDatabase(MachineContext context) throws IOException {
    home = context.directory();
    store = new FileStore(home);
    return storedIndex();
  }

  @Override
  public CompletionStage<Long> flush() {
    commitPending();
    try {
      store().flush();
      return CompletableFuture.completedFuture(storedIndex());
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Checkpoint checkpoint(Path directory) throws IOException {
    commitPending();
    return store().checkpoint(directory);
  }

  @Override
  protected void installDatabase(Path directory, long index) throws IOException {
    pending.clear();
    store = FileStore.install(Objects.requireNonNull(home), directory);
    commit(index);
  }

  @Override
  public void close() {
    store = null;
  }
}
