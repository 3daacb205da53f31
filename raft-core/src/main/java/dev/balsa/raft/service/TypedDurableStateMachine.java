// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.machine.Transactions;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.codec.Streams;
import dev.balsa.raft.service.release.KeptRelease;
import dev.balsa.raft.service.release.Overrides;
import dev.balsa.raft.service.release.Release;
import dev.balsa.raft.service.snapshot.StateScope;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.MachineContext;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
  private static final Logger LOG = LoggerFactory.getLogger(TypedDurableStateMachine.class);

  private static final String ONLY_ONE_CALL =
      "%s calls runPreviousRelease, and also runUntil or runsFrom; keep only runPreviousRelease";

  private @Nullable SessionWitness witness;

  /** The last index of the open transaction; 0 if every batch is committed. */
  private long openIndex;

  /** The next release, whose database this one shares; null for the newest. */
  private @Nullable TypedDurableStateMachine<?, ?> newer;

  private long openBytes;
  private long maxOpenBytes;

  /** Whether a host or a tool has begun to use this machine, so that its copies are final. */
  private volatile boolean isInUse;

  /** Takes the codecs of the commands and the results. */
  protected TypedDurableStateMachine(Codec<C> commands, Codec<R> results) {
    super(commands, results);
  }

  /**
   * Lets the deployed jar run all commands and timers until the group's application version is
   * raised, so that this machine's code needs no {@link Versioned#version} checks. Call it in the
   * constructor of a {@code JdbcMachine} or {@code RocksMachine}, from the first release on, and
   * not beside {@link #runUntil} or {@link #runsFrom}; see docs/3-build/versions.md.
   *
   * <p>{@code balsa-admin keep-release} stores that jar as the resource {@code previous.release},
   * which a first release lacks. This machine then supports at least the version after that jar's,
   * and all that {@link #runUntil} says of a copy holds for the jar. A member refuses to start if
   * its build has other code for the group's version than the group runs.
   *
   * @param arguments for the previous release's constructor, which takes those that it needs by
   *     their types. None may be null, or of one of the team's own classes
   * @throws IllegalArgumentException if the next release could not keep this one, as with a hook
   *     for opening or committing the database. A previous release that does not fit fails the
   *     start
   */
  protected final void runPreviousRelease(Object... arguments) {
    if (control.kept != null) {
      return; // a superclass, or another constructor, has called it
    }
    requireConstructor();
    if (ownRelease.firstVersion() > 1) {
      throw new IllegalStateException(ONLY_ONE_CALL.formatted(getClass().getName()));
    }
    // Now, because the next release cannot change this one.
    Overrides.ofMachine(getClass(), TypedDurableStateMachine.class)
        .requireNoStateHook("runPreviousRelease", Migration.Action.class);
    KeptRelease kept = new KeptRelease(getClass(), arguments);
    if (kept.firstVersion() > 1) {
      runsFrom(kept.firstVersion());
    }
    control.kept = kept;
  }

  /** Not in the constructor, where the directory of the database is not known yet. */
  @Override
  final synchronized void loadKeptRelease(@Nullable Path directory) throws IOException {
    KeptRelease kept = control.kept;
    if (kept == null || !kept.hasPrevious() || ownRelease.copy() != null) {
      return;
    }
    try {
      var previous = (TypedDurableStateMachine<?, ?>) kept.newMachine(directory);
      shareWith(previous);
      control.traits().requireFit(previous.control.traits(), kept.firstVersion());
      previous.requireFittingCopies();
      ownRelease.attach(previous.ownRelease);
    } catch (IllegalArgumentException e) {
      throw new WrongBuildException(String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Lets the previous release run all commands and timers, until the group's application version is
   * raised to {@code version}. {@link #runPreviousRelease} calls it, and a kept release may. Do not
   * call it in new code: nothing checks that the copy is the code that is deployed.
   *
   * <p>This machine then supports at least {@code version}, and a new group is raised before its
   * first command. Until the raise, a command that the copy cannot decode is rejected with {@code
   * VERSION_TOO_LOW}. The copy uses this machine's database, is never opened, and is closed with
   * this machine.
   *
   * <p>A start is refused unless the copy supports exactly {@code version - 1}, and has this
   * machine's schema, migrations and records up to that version. So a new command needs {@link
   * Since}. If the copy is {@link Timed}, this machine must be.
   *
   * @param version from 2
   * @param copy a new object of the previous release's machine, whose package was copied under
   *     another name. It may have a copy of its own
   * @throws IllegalArgumentException if the copy has another kind of database, or either machine
   *     overrides a hook for opening, installing, reopening, importing or committing
   */
  protected final void runUntil(int version, TypedDurableStateMachine<?, ?> copy) {
    Objects.requireNonNull(copy, "copy; call runsFrom if it has been deleted");
    // Its fields and its database would belong to another group.
    if (copy.isInUse) {
      throw new IllegalArgumentException(
          "this %s is already in use; pass runUntil a new object"
              .formatted(copy.getClass().getName()));
    }
    beginAt(version, copy.ownRelease);
    shareWith(copy);
  }

  private void shareWith(TypedDurableStateMachine<?, ?> copy) {
    Class<?> base = shareDatabaseWith(copy);
    copy.newer = this;
    new Overrides(getClass(), base).requireNoStateHook("runUntil", Migration.Action.class);
    new Overrides(copy.getClass(), base).requireNoStateHook("runUntil", Migration.Action.class);
  }

  /**
   * Takes the place of {@link #runUntil} once the copy is deleted, so that an old log or backup
   * never runs with this machine's rules. Below {@code version}, the machine then has no deadline,
   * and rejects commands with {@code VERSION_TOO_LOW}. A command that is already in the log stops
   * the member with an error that asks for the copy. So does a time entry at which a member with
   * the copy may have called {@code onTime}, and a method migration of the deleted release, unless
   * the group is new. Call it once, in the constructor.
   *
   * <p>This machine then supports at least {@code version}, and a new group is raised before its
   * first command.
   *
   * @param version from 2
   */
  protected final void runsFrom(int version) {
    beginAt(version, null);
  }

  private void beginAt(int version, @Nullable Release<TypedMachine<?, ?>> copy) {
    requireConstructor();
    if (control.kept != null) {
      throw new IllegalStateException(ONLY_ONE_CALL.formatted(getClass().getName()));
    }
    ownRelease.beginAt(version, copy);
  }

  /** A later call would take effect at another log index on each member. */
  private void requireConstructor() {
    if (isInUse || ownRelease.isCopy()) {
      throw new IllegalStateException(
          "call runPreviousRelease, runUntil and runsFrom only in the constructor");
    }
  }

  /**
   * For a base class for a database that supports {@link #runUntil}: lets the copy's reads and
   * writes go to this machine's database, and this machine's {@code close} call the copy's. Called
   * in the constructor. The default refuses.
   *
   * @return the base class, which alone may override the hooks that open the database
   * @throws IllegalArgumentException if the copy has another kind of database, or another schema
   */
  protected Class<?> shareDatabaseWith(TypedDurableStateMachine<?, ?> copy) {
    throw new IllegalArgumentException(
        "runUntil needs a JdbcMachine or a RocksMachine, but %s has a database of its own; ask version() in its place"
            .formatted(getClass().getName()));
  }

  @Override
  final void requireFittingCopies() {
    if (isInUse) {
      return;
    }
    for (Release<TypedMachine<?, ?>> newer : ownRelease.chain()) {
      Release<TypedMachine<?, ?>> copy = newer.copy();
      if (copy != null) {
        newer
            .machine()
            .control
            .traits()
            .requireFit(copy.machine().control.traits(), newer.firstVersion());
      }
    }
    isInUse = true;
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

  /** Reads committed session rows by their keys. It is called as {@code apply} is. */
  protected interface SessionLookup {
    /** The value of the row with this key, or null. */
    byte @Nullable [] get(byte[] key) throws Exception;

    /** Passes on the rows from {@code first} to below {@code end}, as unsigned bytes compare. */
    void read(byte[] first, byte[] end, BiConsumer<byte[], byte[]> rows) throws Exception;
  }

  /**
   * Override this if the database is on disk and can find a session row by its key. From feature
   * level 9, the idempotency keys then take no heap, and a new group gets a larger bound for them;
   * see {@link SessionLimits#withMaxBytes}. Called whenever the database has been opened or
   * replaced. All members must answer alike. Keep it once a group has many keys, or a start reads
   * them all.
   *
   * @return null, the default, to keep all keys on the heap
   */
  protected @Nullable SessionLookup sessionLookup() {
    return null;
  }

  /**
   * Whether replicas agree on the session row with this key. The others list a database's
   * idempotency keys for expiry, and a comparison of replicas must leave them out.
   */
  protected static boolean isReplicatedSessionRow(byte[] key) {
    return key.length == 0 || key[0] != StoredKeys.LOCAL;
  }

  /**
   * Whether the session rows show that the group has refused a migration that is in its log. For
   * {@link #openDatabase}, which must then not change the schema: a new member replays that
   * migration, and needs the schema that it was logged for.
   *
   * @param rows returns the stored value of a key, or null
   */
  protected static boolean hasRefusedMigration(Function<byte[], byte @Nullable []> rows) {
    return Migrations.hasRefusal(rows);
  }

  /** Stores the pending write and {@code index} in one atomic write, which need not be synced. */
  protected abstract void commit(long index) throws Exception;

  /**
   * The heap, in bytes, that the pending write holds. Override it to let the pending write span
   * batches; {@code flush} and {@code checkpoint} must then begin with {@link
   * #commitOpenTransaction}. The host commits before a read (but not on SQLite), when the group is
   * idle or stops, and at the latest after 5 s, 250 ms of {@code apply}, or 2 MiB (16 MiB for all
   * groups of a host). A batch also commits once 2,048 idempotency keys are new, or 256 have
   * expired.
   *
   * @return {@link Long#MAX_VALUE}, the default, to commit at the end of this batch
   */
  protected long openTransactionBytes() {
    return Long.MAX_VALUE;
  }

  /** Commits the batches that {@link #openTransactionBytes} has left open, if there are any. */
  protected final void commitOpenTransaction() throws Exception {
    if (newer != null) {
      newer.commitOpenTransaction(); // a kept release writes into its successor's transaction
    }
    // The writes of an unfinished batch would be stored under an earlier index, and run twice.
    if (openIndex != 0 && !hasUnfinishedBatch) {
      commitUpTo(openIndex);
    }
  }

  @Override
  final Optional<Transactions> transactions() {
    return Optional.of(
        new Transactions() {
          @Override
          public void commitAbove(long bytes) {
            maxOpenBytes = bytes;
          }

          @Override
          public long uncommittedBytes() {
            return openBytes;
          }

          @Override
          public void commit() throws Exception {
            commitOpenTransaction();
          }
        });
  }

  /**
   * Writes the state of the {@link TypedStateMachine} that this machine succeeds into the database.
   * Override it in a {@code JdbcMachine} or {@code RocksMachine} to move a service off the heap;
   * see docs/3-build/heap-to-database.md. The default refuses.
   *
   * <p>The database is empty, apart from what its schema creates. Write as in {@code apply}. Balsa
   * adds the sessions, idempotency keys, time, version, settings and index, and commits all at
   * once. After an exception or a crash, the next start imports again.
   *
   * <p>Each member imports a snapshot of another index. So write exactly what {@code apply} would
   * have left for this state, and nothing that depends on the moment of the import, such as {@code
   * now()} or a row counter.
   *
   * <p><b>Threads.</b> Called as {@code apply} is, with no other call running.
   *
   * @param state to be read to its end, with the old machine's state codec
   */
  protected void importState(DataInputStream state) throws Exception {
    throw new IOException("override importState, and do not call the inherited method");
  }

  /**
   * Whether an import uses {@link #importState}: the subclass overrides it, and not {@link
   * #importDatabase}. For a base class for a database; safe on any thread.
   */
  protected final boolean importsState() {
    return overrides("importState", DataInputStream.class) && !importsDatabase();
  }

  private boolean importsDatabase() {
    return overrides("importDatabase", DataInputStream.class, Map.class, long.class);
  }

  /** Whether other members may still keep the state on the heap. */
  final boolean succeedsHeap() {
    return importsState() || importsDatabase();
  }

  private boolean overrides(String method, Class<?>... parameters) {
    return new Overrides(getClass(), TypedDurableStateMachine.class).has(method, parameters);
  }

  /**
   * Runs {@link #importState} or {@link #importDatabase} by calling {@code writes}. A base class
   * for a database overrides this to support the former: if {@link #importsState}, it first removes
   * all data and session rows, so that a crash cannot leave an index without its data. Balsa then
   * adds the session rows, commits, and waits for a flush.
   */
  protected void aroundImport(Migration.Action writes) throws Exception {
    if (importsState()) {
      throw new IOException(
          "importState needs a base class that empties the database; extend JdbcMachine or RocksMachine, or override aroundImport");
    }
    writes.run();
  }

  /**
   * As {@link DurableStateMachine#importSnapshot}, for a service that migrates from a {@link
   * TypedStateMachine}. It must store the state, the session rows and the index, and flush them.
   * Prefer {@link #importState}, which leaves all but the state to Balsa. The default refuses, and
   * changes nothing.
   *
   * @param state to be read with the old machine's state codec
   * @param sessionRows replace the stored ones, before {@code index} is stored
   */
  protected void importDatabase(DataInputStream state, Map<byte[], byte[]> sessionRows, long index)
      throws Exception {
    throw new IOException(
        "the snapshot at index %s was written by an in-memory state machine; run the same kind on every member, or override importState (on a database of your own, importDatabase) to migrate"
            .formatted(index));
  }

  @Override
  public final void importSnapshot(InputStream snapshot, long index) throws IOException {
    DataInputStream in = Streams.buffered(snapshot);
    NavigableMap<byte[], byte[]> rows = SessionRows.newMap();
    TypedStateMachine.readSessions(in, rows::put);
    SessionRows imported = SessionRows.load(rows::forEach);
    Thread outer = control.enter(); // so that SQL libraries may use the connection
    try {
      control.load(imported);
      control.settings.onState();
      control.calls++;
      replace(
          () -> {
            if (importsState()) {
              control.isImporting = true;
              importWithState(in, rows, index);
              control.isImporting = false;
              control.load(imported); // the database that was replaced may have had other steps
            } else {
              aroundImport(() -> readingSnapshot(() -> importDatabase(in, rows, index)));
              requireImported(imported, index);
            }
            return index;
          });
      restore(imported);
      control.publish();
      requireStored();
      witness(index);
    } catch (Exception e) {
      throw asIoException(e);
    } finally {
      control.isImporting = false;
      control.caller = outer;
    }
  }

  private void importWithState(DataInputStream in, Map<byte[], byte[]> rows, long index)
      throws Exception {
    aroundImport(
        () -> {
          DataInputStream unclosable =
              new DataInputStream(in) {
                @Override
                public void close() {}
              };
          readingSnapshot(() -> importState(unclosable));
          // A codec that is not the old machine's can return a part of the state without an error.
          if (in.read() >= 0) {
            throw new IOException(
                "importState has not read all of the snapshot at index %s; decode it with the old machine's state codec"
                    .formatted(index));
          }
        });
    for (Map.Entry<byte[], byte[]> row : rows.entrySet()) {
      putSessionRow(row.getKey(), row.getValue());
    }
    commit(index);
    flush().toCompletableFuture().get();
  }

  /** Derived codecs then decode as they do for {@link TypedStateMachine#restoreState}. */
  private void readingSnapshot(Migration.Action reader) throws IOException {
    StateScope.read(
        groupSettings().featureLevel(),
        () -> {
          try {
            reader.run();
            return true;
          } catch (Exception e) {
            throw asIoException(e);
          }
        });
  }

  /** Refuses an {@link #importDatabase} that has left out the session rows or the index. */
  private void requireImported(SessionRows imported, long index) throws Exception {
    NavigableMap<byte[], byte[]> stored = SessionRows.newMap();
    readSessionRows(stored::put);
    boolean hasSessions = Arrays.equals(stored.get(SessionRows.HEADER), imported.storedHeader());
    if (hasSessions && !stored.isEmpty()) {
      return;
    }
    boolean hasIndex = flush().toCompletableFuture().getNow(index) == index;
    if (hasSessions && hasIndex) {
      return;
    }
    if (hasIndex) {
      // Otherwise the next start would skip the import, and retried commands would run twice.
      commit(0);
      var _ = flush();
    }
    throw new IOException(
        "after importDatabase, the session rows and the index %s cannot be read back. In a JdbcMachine or RocksMachine, override importState in its place, and write only your own data there. Otherwise store and commit both"
            .formatted(index));
  }

  @Override
  public final long open(MachineContext context) throws IOException {
    // Its writes would go to its owner's database.
    if (ownRelease.isCopy()) {
      throw new IllegalStateException(
          "this %s was passed to runUntil, and cannot run by itself; create a new one"
              .formatted(getClass().getName()));
    }
    requireFittingCopies();
    loadKeptRelease(null); // a host has already loaded it
    // Unit tests of a machine that does not use its context pass null.
    if (context != null) {
      checks.onCorruption = context::reportFailure;
      witness = new SessionWitness(context);
      facts.notes = DatabaseNotes.of(context);
    }
    return load(() -> openDatabase(context));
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
    return load(this::reopenDatabaseAfterFailure);
  }

  @Override
  public final void install(Path directory, long index) throws IOException {
    load(
        () -> {
          installDatabase(directory, index);
          return index;
        });
  }

  @Override
  final void endBatch(long lastIndex) throws Exception {
    long rowBytes = table.rows.changedBytes();
    long ownBytes = openTransactionBytes();
    // The first rows are read back, and a failure of that must fail the batch.
    boolean hasFirstRows = rowBytes > 0 && table.rows.storedHeader() == null;
    if (hasFirstRows || table.rows.hasManyChangedKeys() || ownBytes >= maxOpenBytes - rowBytes) {
      commitUpTo(lastIndex);
    } else {
      openIndex = lastIndex;
      openBytes = Math.max(1, ownBytes + rowBytes);
    }
  }

  @Override
  final void commitUpTo(long lastIndex) throws Exception {
    forgetOpenTransaction(); // first, because a failed commit must not be repeated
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
    if (witness != null && table.rows.storedHeader() == null) {
      witness.beforeCommitWithoutRows(lastIndex);
    }
    commit(lastIndex);
    // A table that is never stored would look like a new one at the next start, and retries would
    // run twice. So the first write is read back.
    if (!hadRows && !changes.isEmpty()) {
      requireStored();
    }
    witness(lastIndex);
  }

  /**
   * Opens or replaces the database by {@code change}, which returns its index, and reads the rows.
   */
  private long load(Callable<Long> change) throws IOException {
    try {
      long index = replace(change);
      if (index > 0) {
        control.settings.onState();
      }
      SessionRows stored = storedRows();
      if (witness != null && stored.storedHeader() == null) {
        witness.requireNoRowsAt(index);
      }
      restore(stored);
      facts.load(table.rows, index); // first, because it has the remedy for a wrong build
      control.load(table.rows);
      control.publish();
      witness(index);
      return index;
    } catch (Exception e) {
      throw asIoException(e);
    }
  }

  private long replace(Callable<Long> change) throws Exception {
    checks.releaseView();
    forgetOpenTransaction();
    isChanging = true;
    try {
      return change.call();
    } finally {
      isChanging = false;
    }
  }

  private void forgetOpenTransaction() {
    openIndex = 0;
    openBytes = 0;
  }

  private void witness(long index) {
    if (witness != null && table.rows.storedHeader() != null) {
      witness.onRowsAt(index);
    }
  }

  private void requireStored() throws Exception {
    if (!Arrays.equals(storedRows().storedHeader(), table.rows.storedHeader())) {
      throw RowBytes.corrupt("the rows that were just committed cannot be read back");
    }
  }

  private SessionRows storedRows() throws Exception {
    SessionLookup lookup = sessionLookup();
    StoredKeys keys = lookup == null ? null : StoredKeys.open(key -> lookUp(lookup, key));
    if (lookup == null || keys == null) {
      return SessionRows.load(this::readSessionRows);
    }
    return SessionRows.<Exception>load(
        rows -> {
          lookup.read(SessionRows.HEADER, new byte[] {SessionRows.KEY}, rows);
          lookup.read(new byte[] {SessionRows.CONTROL}, new byte[] {StoredKeys.LOCAL}, rows);
        },
        keys);
  }

  private void restore(SessionRows rows) {
    SessionLookup lookup = sessionLookup();
    rows.database = lookup == null ? null : key -> lookUp(lookup, key);
    // During a move, other members would have to keep that many keys on their heaps.
    control.settings.hasDiskForKeys = lookup != null && !succeedsHeap();
    table.restore(rows);
  }

  private static byte @Nullable [] lookUp(SessionLookup lookup, byte[] key) {
    try {
      return lookup.get(key);
    } catch (Exception e) {
      throw new IllegalStateException("cannot read a session row: " + e.getMessage(), e);
    }
  }

  private static IOException asIoException(Exception e) {
    if (e instanceof UncheckedIOException unchecked) {
      return Objects.requireNonNull(unchecked.getCause());
    }
    return e instanceof IOException io ? io : new IOException(e);
  }

  /**
   * Remembers, in a file beside the database's directory, an index at which the session table had
   * rows. A table never loses its header row, so one without rows at that index or later was lost
   * or cannot be read. The database alone cannot show that: it looks like one without sessions.
   */
  private static final class SessionWitness {
    private static final long NONE = Long.MAX_VALUE;
    private static final int MAX_FILE_BYTES = 1024;

    private final Path file;

    /** Names the log, since an index of another one proves nothing. */
    private final String prefix;

    private long since = NONE;

    SessionWitness(MachineContext context) {
      Path directory = context.directory().toAbsolutePath();
      file = directory.resolveSibling(directory.getFileName() + ".sessions");
      prefix = context.owner() + " member " + context.member() + " has session rows from index ";
      try (InputStream in = Files.newInputStream(file)) {
        String text = new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8);
        if (text.startsWith(prefix) && text.endsWith("\n")) {
          since = Long.parseLong(text.substring(prefix.length()).strip());
        }
      } catch (IOException | NumberFormatException e) {
        LOG.debug("{} is missing or unreadable, and proves nothing", file, e);
      }
    }

    /**
     * A restore or recovery continues in a new generation of indexes, possibly from a state that is
     * older than the first row. So the file proves nothing about another generation.
     */
    private boolean provesRowsAt(long index) {
      return index >= since && Founding.generationOf(index) == Founding.generationOf(since);
    }

    void requireNoRowsAt(long index) throws IOException {
      if (provesRowsAt(index)) {
        throw RowBytes.corrupt(
            "it has no rows at index %s, but %s shows that it had some at index %s, so retried commands would run twice"
                .formatted(index, file, since));
      }
    }

    /** The log has led to this index without rows, so the file is of another history. */
    void beforeCommitWithoutRows(long index) throws IOException {
      if (index >= since) {
        Files.deleteIfExists(file);
        since = NONE;
      }
    }

    void onRowsAt(long index) {
      if (!provesRowsAt(index)) {
        since = index;
        try {
          Files.writeString(file, prefix + index + "\n");
        } catch (IOException e) {
          LOG.warn("cannot write {}; the next start tries again: {}", file, e.toString());
        }
      }
    }
  }
}
