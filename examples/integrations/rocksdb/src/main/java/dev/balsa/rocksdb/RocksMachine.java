// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.spi.DataFiles;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatchWithIndex;
import org.rocksdb.WriteOptions;

/**
 * A typed state machine that keeps its state in RocksDB. A subclass implements {@code apply} with
 * {@link #get}, {@link #scan}, {@link #put} and {@link #delete}. It may implement {@link Timed} and
 * {@link Versioned}.
 *
 * <p>Each batch is one atomic write, which includes the applied index and the sessions. Those are
 * kept apart from the keys of the subclass.
 *
 * <p><b>Threads.</b> One call at a time. Read through {@code RaftNode.read} and its variants.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // openDatabase sets the fields
public abstract class RocksMachine<C, R> extends TypedDurableStateMachine<C, R> {
  // The first byte of a key says what it holds.
  private static final byte DATA = 'd';
  private static final byte SESSION = 's';
  private static final byte[] INDEX = {'i'};
  private static final byte[] OWNER = {'o'};

  static {
    RocksDB.loadLibrary();
  }

  private final ReadOptions reads = new ReadOptions();
  private final WriteOptions writes = new WriteOptions();
  private final WriteBatchWithIndex pending = new WriteBatchWithIndex(true);
  private final Options options = new Options();
  private Path directory;
  private RocksDB db;

  /** Takes the codecs of the commands and the results. */
  protected RocksMachine(Codec<C> commands, Codec<R> results) {
    super(commands, results);
  }

  /** Sets RocksDB's options. These suit many small databases in one process. */
  protected void configure(Options options) {
    options.setWriteBufferSize(4 << 20).setAllowFAllocate(false).setKeepLogFileNum(2);
  }

  /** The value of a key, including the changes of the current batch; null if there is none. */
  protected final byte @Nullable [] get(byte[] key) {
    try {
      return pending.getFromBatchAndDB(database(), reads, prefixed(DATA, key));
    } catch (RocksDBException e) {
      throw unreadable(e);
    }
  }

  /** Adds a value to the current batch. Only for {@code apply} and {@code onTime}. */
  protected final void put(byte[] key, byte[] value) throws RocksDBException {
    requireOpen();
    pending.put(prefixed(DATA, key), value);
  }

  /** Deletes a key, which need not exist. Only for {@code apply} and {@code onTime}. */
  protected final void delete(byte[] key) throws RocksDBException {
    requireOpen();
    pending.delete(prefixed(DATA, key));
  }

  /**
   * Copies the first entries whose keys begin with {@code prefix}, in unsigned byte order,
   * including the changes of the current batch.
   *
   * @param limit the most entries to return; at least 0
   */
  protected final List<Map.Entry<byte[], byte[]>> scan(byte[] prefix, int limit) {
    return scan(prefix, prefix, limit);
  }

  /** As {@link #scan(byte[], int)}, without the keys below {@code from}, which is a whole key. */
  protected final List<Map.Entry<byte[], byte[]>> scan(byte[] prefix, byte[] from, int limit) {
    if (limit < 0) {
      throw new IllegalArgumentException("limit must be at least 0, but is " + limit);
    }
    byte[] common = prefixed(DATA, prefix);
    List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>();
    // The bound keeps RocksDB from stepping over the deleted keys of other prefixes. It does not
    // apply to the pending write.
    byte[] end = endOf(common);
    try (Slice bound = new Slice(end);
        ReadOptions bounded = new ReadOptions();
        RocksIterator stored = database().newIterator(bounded.setIterateUpperBound(bound));
        RocksIterator row = pending.newIteratorWithBase(stored)) {
      row.seek(Arrays.compareUnsigned(from, prefix) > 0 ? prefixed(DATA, from) : common);
      for (; entries.size() < limit && row.isValid(); row.next()) {
        byte[] key = row.key();
        if (Arrays.compareUnsigned(key, end) >= 0) {
          break;
        }
        entries.add(Map.entry(Arrays.copyOfRange(key, 1, key.length), row.value()));
      }
      row.status();
    } catch (RocksDBException e) {
      throw unreadable(e);
    }
    return entries;
  }

  /** All entries and session rows as sorted lines, to compare small replicas in the simulator. */
  public String describeState() {
    HexFormat hex = HexFormat.of();
    List<String> lines = new ArrayList<>();
    for (Map.Entry<byte[], byte[]> entry : scan(new byte[0], Integer.MAX_VALUE)) {
      lines.add(hex.formatHex(entry.getKey()) + " " + hex.formatHex(entry.getValue()));
    }
    try {
      readSessionRows(
          (key, row) -> lines.add("session row " + hex.formatHex(key) + " " + hex.formatHex(row)));
    } catch (RocksDBException e) {
      throw unreadable(e);
    }
    return String.join("\n", lines);
  }

  @Override
  protected void putSessionRow(byte[] key, byte[] value) throws RocksDBException {
    pending.put(prefixed(SESSION, key), value);
  }

  @Override
  protected void deleteSessionRow(byte[] key) throws RocksDBException {
    pending.delete(prefixed(SESSION, key));
  }

  @Override
  protected void readSessionRows(BiConsumer<byte[], byte[]> rows) throws RocksDBException {
    try (RocksIterator row = database().newIterator()) {
      for (row.seek(new byte[] {SESSION}); row.isValid() && row.key()[0] == SESSION; row.next()) {
        byte[] key = row.key();
        rows.accept(Arrays.copyOfRange(key, 1, key.length), row.value());
      }
      row.status(); // a read error ends the loop just as the last row does
    }
  }

  @Override
  protected void commit(long index) throws RocksDBException {
    // One write, so that a crash keeps both the changes and their index, or neither.
    pending.put(INDEX, Codec.LONG.encode(index));
    db.write(writes, pending);
    pending.clear();
  }

  @Override
  protected long openDatabase(MachineContext context) throws IOException, RocksDBException {
    directory = context.directory();
    configure(options.setCreateIfMissing(true));
    db = RocksDB.open(options, directory.toString());
    byte[] owner = db.get(OWNER);
    context.checkOwner(owner == null ? null : new String(owner, UTF_8));
    db.put(OWNER, context.owner().getBytes(UTF_8));
    return storedIndex();
  }

  private long storedIndex() throws IOException, RocksDBException {
    byte[] index = db.get(INDEX);
    return index == null ? 0 : Codec.LONG.decode(index);
  }

  @Override
  public CompletionStage<Long> flush() {
    try {
      database().flushWal(true); // syncWal would miss the buffer of setManualWalFlush
      return CompletableFuture.completedFuture(storedIndex());
    } catch (IOException | RocksDBException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Checkpoint checkpoint(Path target) throws IOException {
    try (var checkpoint = org.rocksdb.Checkpoint.create(database())) {
      checkpoint.createCheckpoint(target.toString()); // hard links to the table files
      return Checkpoint.COMPLETE;
    } catch (RocksDBException e) {
      throw new IOException(e);
    }
  }

  @Override
  protected void installDatabase(Path checkpoint, long index) throws IOException, RocksDBException {
    // RocksDB would create an empty database beside the files of another kind.
    if (!Files.exists(checkpoint.resolve("CURRENT"))) {
      throw new IOException(
          checkpoint + " is no RocksDB checkpoint; use the same database on all members");
    }
    db.close();
    for (Path file : filesIn(directory)) {
      Files.delete(file);
    }
    for (Path file : filesIn(checkpoint)) {
      Path copy = directory.resolve(file.getFileName());
      // The checkpoint must stay as it is, and table files are the only ones that never change.
      // On Windows an open link can keep the checkpoint from being renamed or deleted.
      boolean links = file.toString().endsWith(".sst") && !DataFiles.isWindows();
      DataFiles.sync(links ? Files.createLink(copy, file) : Files.copy(file, copy));
    }
    DataFiles.syncDirectory(directory);
    db = RocksDB.open(options, directory.toString());
    commit(index);
    db.flushWal(true);
  }

  @Override
  public void close() {
    if (db != null) {
      db.close();
    }
    pending.close();
    writes.close();
    reads.close();
    options.close();
  }

  /** RocksDB does not check its handles: a call on a closed one can crash the JVM. */
  private void requireOpen() {
    if (db == null || !db.isOwningHandle()) {
      throw new IllegalStateException("the database is not open; read through RaftNode.read");
    }
  }

  private RocksDB database() {
    requireOpen();
    return db;
  }

  private IllegalStateException unreadable(RocksDBException e) {
    return new IllegalStateException("cannot read " + directory + ": " + e.getMessage(), e);
  }

  /** The lowest key above all that have the prefix, whose first byte is not 0xff. */
  private static byte[] endOf(byte[] prefix) {
    int last = prefix.length - 1;
    while (prefix[last] == (byte) 0xff) {
      last--;
    }
    byte[] end = Arrays.copyOf(prefix, last + 1);
    end[last]++;
    return end;
  }

  private static byte[] prefixed(byte prefix, byte[] key) {
    return ByteBuffer.allocate(1 + key.length).put(prefix).put(key).array();
  }

  private static List<Path> filesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
