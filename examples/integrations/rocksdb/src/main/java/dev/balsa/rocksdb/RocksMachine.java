// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A typed state machine that keeps its state in RocksDB. A subclass implements {@code apply} with
 * {@link #get}, {@link #scan}, {@link #put} and {@link #delete}. It may implement {@link Timed} and
 * {@link Versioned}. To succeed a machine on the heap, override {@link #importState}.
 *
 * <p>The writes of many batches gather on the heap (above 8 MiB, in native memory), where reads see
 * them, and are stored in one atomic write with the applied index and the sessions. A subclass that
 * overrides {@link #commit} gets a write for each batch. The library's keys are kept apart from
 * those of the subclass. A command that throws {@code RejectedException.of} leaves none of its
 * writes. A storage error fails the batch, even if {@code apply} catches it.
 *
 * <p>RocksDB cannot open a path with a character beyond U+FFFF, such as an emoji. The start is then
 * refused.
 *
 * <p><b>Threads.</b> One call at a time. Read through {@code RaftNode.read} and its variants.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // openDatabase sets the fields
public abstract class RocksMachine<C, R> extends TypedDurableStateMachine<C, R> implements Checked {
  private static final Logger LOG = LoggerFactory.getLogger(RocksMachine.class);

  /** This file says that no table file needs an option that {@link SafeOptions} leaves out. */
  private static final String SAFE_OPTIONS = "BALSA-SAFE-OPTIONS";

  // The first byte of a key says what it holds.
  private static final byte DATA = 'd';
  private static final byte SESSION = 's';
  private static final byte[] INDEX = {'i'};
  private static final byte[] OWNER = {'o'};

  static {
    try {
      RocksNative.loadEarly(); // a subclass may create a cache or a filter in its constructor
    } catch (IOException e) {
      LOG.warn(
          "RocksDB's library is loaded only when a database opens, so a cache or filter in a field fails with UnsatisfiedLinkError; create it in configure, or set java.io.tmpdir to a directory without noexec. The cause: {}",
          e.getMessage());
    }
  }

  private final List<RocksView> views = new ArrayList<>();
  private final boolean overridesCommit = overrides(getClass(), "commit", long.class);
  private SafeOptions options;
  private MachineContext context;
  private Path directory;
  private RocksDB db;

  /** Replaced after a commit, never cleared: a read on another thread must not lose entries. */
  private volatile PendingWrites pending = new PendingWrites();

  private boolean hasWarnedOfWrite;
  private boolean isHalfInstalled;

  /** The releases after and before this one; see {@link #runUntil}. */
  private @Nullable RocksMachine<?, ?> newer;

  private @Nullable RocksMachine<?, ?> older;

  /** Why the pending write must not be committed; null if it may. */
  private @Nullable RocksDBException failure;

  /** Takes the codecs of the commands and the results. */
  protected RocksMachine(Codec<C> commands, Codec<R> results) {
    super(commands, results);
  }

  /**
   * Sets RocksDB's options. These suit many small databases in one process. An option that could
   * lose data or make replicas differ, such as a compaction filter, refuses the start of a new
   * database. So do WAL filters, FIFO compaction, comparators, plain tables, hashed memtables,
   * paths outside the machine's directory, in-place updates, memory-mapped writes, and options that
   * hide corruption. An existing database opens, and ignores them with a warning. One that was
   * written with a comparator, plain tables or other paths keeps those.
   */
  protected void configure(Options options) {
    options.setWriteBufferSize(4 << 20).setAllowFAllocate(false).setKeepLogFileNum(2);
  }

  @Override
  protected final Class<?> shareDatabaseWith(TypedDurableStateMachine<?, ?> copy) {
    if (!(copy instanceof RocksMachine<?, ?> other)) {
      throw new IllegalArgumentException(
          "%s has another kind of database than %s; pass runUntil a copy of the previous release"
              .formatted(copy.getClass().getName(), getClass().getName()));
    }
    other.newer = this;
    older = other;
    return RocksMachine.class;
  }

  /** The machine that has the database: this one, unless it is the copy of an earlier release. */
  private RocksMachine<?, ?> owner() {
    return newer == null ? this : newer.owner();
  }

  /** The value of a key, including uncommitted changes; null if there is none. */
  protected final byte @Nullable [] get(byte[] key) {
    if (newer != null) {
      return newer.get(key);
    }
    checkQuery();
    try {
      return pending.get(database(), prefixed(DATA, key));
    } catch (RocksDBException e) {
      throw unreadable(e);
    }
  }

  /** Adds a value to the current batch. Only for {@code apply}, {@code onTime} and migrations. */
  protected final void put(byte[] key, byte[] value) throws RocksDBException {
    owner().beforeWrite(key, value);
    owner().pending.put(prefixed(DATA, key), value.clone());
  }

  /** Deletes a key, which need not exist. Only for {@code apply}, {@code onTime} and migrations. */
  protected final void delete(byte[] key) throws RocksDBException {
    owner().beforeWrite(key);
    owner().pending.put(prefixed(DATA, key), null);
  }

  private void beforeWrite(byte[]... parts) {
    requireOpen();
    if (!isStateChangeInProgress()) {
      onWriteInRead();
    }
    recordWriteForReplay((Object[]) parts);
  }

  private void onWriteInRead() {
    String why =
        "put and delete are only for apply and onTime: elsewhere they change this replica alone."
            + " Propose a command instead";
    if (context.isStrict() || groupSettings().isStrict()) {
      throw new IllegalStateException(why);
    }
    if (!hasWarnedOfWrite) {
      hasWarnedOfWrite = true;
      LOG.warn("{}: {}; strict mode refuses this", directory, why, new Throwable("the write"));
    }
  }

  @Override
  protected R aroundCommand(Callable<R> command) throws Exception {
    owner().pending.beginCommand();
    R result;
    try {
      result = command.call();
    } catch (Exception e) {
      // Whatever apply has made of a storage error, the other replicas did not see it.
      requireNoFailure();
      throw e;
    }
    requireNoFailure();
    return result;
  }

  @Override
  protected void undoRejectedCommand() throws RocksDBException {
    owner().pending.undoCommand();
  }

  @Override
  protected boolean hasDatabaseFailed() {
    return owner().failure != null;
  }

  private void requireNoFailure() throws RocksDBException {
    RocksDBException met = owner().failure;
    if (met != null) {
      throw met;
    }
  }

  /**
   * Copies the first entries whose keys begin with {@code prefix}, in unsigned byte order,
   * including uncommitted changes.
   *
   * @param limit the most entries to return; at least 0
   */
  protected final List<Map.Entry<byte[], byte[]>> scan(byte[] prefix, int limit) {
    return scan(prefix, prefix, limit);
  }

  /** As {@link #scan(byte[], int)}, without the keys below {@code from}, which is a whole key. */
  protected final List<Map.Entry<byte[], byte[]>> scan(byte[] prefix, byte[] from, int limit) {
    if (newer != null) {
      return newer.scan(prefix, from, limit);
    }
    if (limit < 0) {
      throw new IllegalArgumentException("limit must be at least 0, but is " + limit);
    }
    requireOpen();
    checkQuery();
    byte[] common = prefixed(DATA, prefix);
    byte[] first = Arrays.compareUnsigned(from, prefix) > 0 ? prefixed(DATA, from) : common;
    // The bound keeps RocksDB from stepping over the deleted keys of other prefixes.
    byte[] end = endOf(common);
    try (Slice bound = new Slice(end);
        ReadOptions bounded = inOrder()) {
      bounded.setIterateUpperBound(bound);
      QueryGuard guard = guard();
      Runnable onRow = guard == null ? () -> {} : guard::onRow;
      return pending.scan(() -> database().newIterator(bounded), first, end, limit, onRow);
    } catch (RocksDBException e) {
      throw unreadable(e);
    }
  }

  /** Null outside a query: a command that stopped on one member would split the replicas. */
  private @Nullable QueryGuard guard() {
    return isClientReadInProgress() ? QueryGuard.current() : null;
  }

  private void checkQuery() {
    QueryGuard guard = guard();
    if (guard != null) {
      guard.onStep();
    }
  }

  /** With a prefix extractor, a seek would otherwise skip the files that lack its prefix. */
  private ReadOptions inOrder() {
    ReadOptions ordered = new ReadOptions();
    return ordered.setTotalOrderSeek(!options.hasForeignFormat);
  }

  @Override
  public Snapshot canonicalState() throws IOException {
    requireOpen();
    if (options.hasForeignFormat) {
      throw new IOException("a state check needs RocksDB's default comparator and table format");
    }
    commitOpenBatches();
    views.removeIf(RocksView::isReleased);
    RocksView view = new RocksView(database(), directory, DATA);
    views.add(view);
    return view;
  }

  /** All entries and session rows as sorted lines, to compare small replicas in the simulator. */
  public String describeState() {
    HexFormat hex = HexFormat.of();
    List<String> lines = new ArrayList<>();
    for (Map.Entry<byte[], byte[]> entry : scan(new byte[0], Integer.MAX_VALUE)) {
      lines.add(hex.formatHex(entry.getKey()) + " " + hex.formatHex(entry.getValue()));
    }
    try {
      commitOpenBatches(); // session rows are written only at a commit
      readSessionRows(
          (key, row) -> {
            if (isReplicatedSessionRow(key)) {
              lines.add("session row " + hex.formatHex(key) + " " + hex.formatHex(row));
            }
          });
    } catch (RocksDBException e) {
      throw unreadable(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return String.join("\n", lines);
  }

  @Override
  protected void putSessionRow(byte[] key, byte[] value) throws RocksDBException {
    pending.put(prefixed(SESSION, key), value);
  }

  @Override
  protected void deleteSessionRow(byte[] key) throws RocksDBException {
    pending.put(prefixed(SESSION, key), null);
  }

  @Override
  protected void readSessionRows(BiConsumer<byte[], byte[]> rows) throws RocksDBException {
    try (ReadOptions ordered = inOrder()) {
      readSessionRows(ordered, new byte[0], rows);
    } catch (RocksDBException e) {
      throw RocksFailures.causedBy(RocksFailures.classify(directory, e), e);
    }
  }

  private void readSessionRows(ReadOptions how, byte[] first, BiConsumer<byte[], byte[]> rows)
      throws RocksDBException {
    try (RocksIterator row = database().newIterator(how)) {
      if (options.hasForeignFormat) {
        row.seekToFirst();
      } else {
        row.seek(prefixed(SESSION, first)); // the last keys
      }
      for (; row.isValid(); row.next()) {
        byte[] key = row.key();
        if (key.length > 0 && key[0] == SESSION) {
          rows.accept(Arrays.copyOfRange(key, 1, key.length), row.value());
        }
      }
      row.status(); // a read error ends the loop just as the last row does
    }
  }

  @Override
  protected final @Nullable SessionLookup sessionLookup() {
    if (options.hasForeignFormat) {
      return null;
    }
    // It may store the rows elsewhere, where a lookup would miss them and run retries twice.
    if (overrides(getClass(), "putSessionRow", byte[].class, byte[].class)) {
      LOG.info("{} overrides putSessionRow, so all idempotency keys are on the heap", getClass());
      return null;
    }
    return new SessionLookup() {
      @Override
      public byte @Nullable [] get(byte[] key) throws IOException {
        try {
          return database().get(prefixed(SESSION, key));
        } catch (RocksDBException e) {
          throw RocksFailures.classify(directory, e);
        }
      }

      @Override
      public void read(byte[] first, byte[] end, BiConsumer<byte[], byte[]> rows)
          throws IOException {
        // The bound keeps RocksDB from stepping over the deleted keys behind it.
        try (Slice bound = new Slice(prefixed(SESSION, end));
            ReadOptions bounded = inOrder()) {
          readSessionRows(bounded.setIterateUpperBound(bound), first, rows);
        } catch (RocksDBException e) {
          throw RocksFailures.classify(directory, e);
        }
      }
    };
  }

  @Override
  protected void commit(long index) throws RocksDBException {
    requireNoFailure();
    // One write, so that a crash keeps both the changes and their index, or neither.
    pending.put(INDEX, Codec.LONG.encode(index));
    try {
      pending.writeTo(database());
    } catch (RocksDBException e) {
      failure = RocksFailures.causedBy(RocksFailures.classify(directory, e), e);
      throw failure;
    }
    discardPending();
  }

  @Override
  protected long openTransactionBytes() {
    // An override may rely on its call after each batch. A scan merges the pending writes in byte
    // order, which a foreign format lacks. A failure must fail the batch that has met it.
    boolean commitsNow = overridesCommit || options.hasForeignFormat || failure != null;
    return commitsNow ? Long.MAX_VALUE : pending.bytes();
  }

  private static boolean overrides(Class<?> type, String method, Class<?>... parameters) {
    try {
      return type.getDeclaredMethod(method, parameters).getDeclaringClass() != RocksMachine.class;
    } catch (NoSuchMethodException e) {
      return overrides(Objects.requireNonNull(type.getSuperclass()), method, parameters);
    }
  }

  private void commitOpenBatches() throws IOException {
    try {
      commitOpenTransaction();
    } catch (RocksDBException e) {
      throw RocksFailures.classify(directory, e);
    } catch (IOException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IOException(e);
    }
  }

  private void discardPending() {
    PendingWrites discarded = pending;
    pending = new PendingWrites();
    discarded.release();
    failure = null;
  }

  @Override
  protected long openDatabase(MachineContext context) throws IOException, RocksDBException {
    this.context = context;
    directory = context.directory();
    if (options == null) {
      RocksNative.load(context.temporaryDirectory());
      options = new SafeOptions();
    }
    chooseOptions();
    return openFiles();
  }

  private void chooseOptions() {
    options.mayHaveUnsafeFiles =
        RocksFiles.hasCurrent(directory) && !Files.exists(directory.resolve(SAFE_OPTIONS));
    options.addKeyFilters();
    configure(options.setCreateIfMissing(true));
    options.resetUnsafe();
    // Stored data must open, and its group may have begun with these options.
    if (context.isStrict() && !options.ignored.isEmpty() && !RocksFiles.hasCurrent(directory)) {
      throw new IllegalArgumentException(
          "configure(Options) sets what a replicated database cannot use: "
              + String.join(", ", options.ignored)
              + "; remove it");
    }
    if (!options.ignored.isEmpty()) {
      LOG.warn("{}: ignoring these RocksDB options: {}", directory, options.ignored);
    }
    if (!options.kept.isEmpty()) {
      LOG.warn(
          "{}: the existing files need these RocksDB options, with which replicas can differ: {}; move the data into a group that starts without them",
          directory,
          options.kept);
    }
  }

  private long openFiles() throws IOException, RocksDBException {
    if (!RocksFiles.hasDatabase(directory)) {
      markOptionsSafe(); // first, or a crash would leave files that seem to be an earlier release's
    }
    try {
      db = RocksDB.open(options, RocksNative.nameOf(directory));
      checkAndStoreOwner();
      markOptionsSafe();
      return storedIndex();
    } catch (RocksDBException e) {
      throw RocksFailures.classify(directory, e);
    }
  }

  private void checkAndStoreOwner() throws RocksDBException {
    byte[] owner = db.get(OWNER);
    context.checkOwner(owner == null ? null : new String(owner, UTF_8));
    db.put(OWNER, context.owner().getBytes(UTF_8));
  }

  private void markOptionsSafe() throws IOException {
    Path marker = directory.resolve(SAFE_OPTIONS);
    if (options.kept.isEmpty() && !Files.exists(marker)) {
      try {
        Files.createFile(marker);
      } catch (IOException e) {
        throw new TransientStorageException("cannot create " + marker + ": " + e, e);
      }
    }
  }

  @Override
  protected long reopenDatabaseAfterFailure() throws IOException, RocksDBException {
    closeDatabase();
    if (isHalfInstalled) {
      throw new CorruptDataException("an install into " + directory + " has not finished", null);
    }
    return openFiles();
  }

  private long storedIndex() throws IOException, RocksDBException {
    byte[] index = db.get(INDEX);
    return index == null ? 0 : Codec.LONG.decode(index);
  }

  @Override
  public CompletionStage<Long> flush() {
    try {
      commitOpenBatches();
      database().flushWal(true); // syncWal would miss the buffer of setManualWalFlush
      return CompletableFuture.completedFuture(storedIndex());
    } catch (RocksDBException e) {
      return CompletableFuture.failedFuture(RocksFailures.classify(directory, e));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Checkpoint checkpoint(Path target) throws IOException {
    commitOpenBatches();
    try {
      RocksCheckpoints.create(database(), directory, target);
      return Checkpoint.COMPLETE;
    } catch (RocksDBException e) {
      throw RocksFailures.classify(directory, e);
    }
  }

  @Override
  public void verifyCheckpoint(Path checkpoint) throws IOException {
    RocksNative.loadEarly();
    if (options == null || !options.hasForeignFormat) {
      RocksFiles.verify(checkpoint, OWNER);
    }
  }

  @Override
  protected void installDatabase(Path checkpoint, long index) throws IOException, RocksDBException {
    RocksFiles.requireCheckpoint(checkpoint);
    closeDatabase();
    isHalfInstalled = true;
    try {
      RocksFiles.replace(directory, checkpoint);
    } catch (IOException e) {
      throw new TransientStorageException("cannot copy " + checkpoint + ": " + e, e);
    }
    markOptionsSafe();
    try {
      db = RocksDB.open(options, RocksNative.nameOf(directory));
      // At the next start, the host could not distinguish a restored database from a foreign one.
      checkAndStoreOwner();
      commit(index);
      db.flushWal(true);
      isHalfInstalled = false;
    } catch (RocksDBException e) {
      throw RocksFailures.classify(directory, e);
    }
  }

  @Override
  protected void aroundImport(Migration.Action writes) throws Exception {
    if (importsState()) {
      try {
        deleteAllInPendingWrite();
      } catch (RocksDBException | IllegalStateException e) {
        LOG.warn("{}: cannot read the database, which the snapshot replaces", directory, e);
        closeDatabase();
        RocksFiles.delete(directory);
        isHalfInstalled = false;
        openFiles();
      }
    }
    writes.run();
  }

  /** The import is then one atomic write, also over a database from before a rollback. */
  private void deleteAllInPendingWrite() throws RocksDBException {
    discardPending();
    try (ReadOptions ordered = inOrder();
        RocksIterator row = database().newIterator(ordered)) {
      for (row.seekToFirst(); row.isValid(); row.next()) {
        if (!Arrays.equals(row.key(), OWNER)) {
          pending.put(row.key(), null);
        }
      }
      row.status();
    }
  }

  private void closeDatabase() {
    views.forEach(RocksView::release);
    views.clear();
    if (db != null) {
      db.close();
    }
    discardPending();
  }

  @Override
  public void close() {
    try {
      if (older != null) {
        older.close();
      }
    } finally {
      if (options != null) {
        closeDatabase();
        options.close();
      }
    }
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
    IOException classified = RocksFailures.classify(directory, e);
    if (isStateChangeInProgress()) {
      // apply may catch the exception, and would then go on with data that others do not have.
      failure = RocksFailures.causedBy(classified, e);
    } else {
      context.reportFailure(classified);
    }
    return new IllegalStateException(
        "cannot read " + directory + ": " + e.getMessage(), classified);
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
}
